import { run } from "../../test/harness/systems/jars.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import { cpuSeconds, nowMs } from "../../test/harness/measurement/machine.ts";
import { makeTopic, type RunningBroker } from "../../test/harness/systems/system.ts";
import { fill, readAll } from "../workloads/backlog.ts";
import type { Context, Pair } from "./context.ts";
import { deletingAfterAll } from "./topics.ts";
import { warmTurns } from "./turns.ts";

const topic = "backlog";

/** Runs `use` while each system has a partition of `backlogRecords` records. */
export const withBacklogs = (context: Context, pairs: readonly Pair[], use: () => Promise<void>): Promise<void> =>
  deletingAfterAll(pairs, [topic], async () => {
    for (const pair of pairs) {
      await makeTopic(pair.running.brokers[0] as RunningBroker, { name: topic, partitions: 1 });
      await fill(await leaderOf(pair), { topic, records: context.extent.backlogRecords });
    }
    // The kernel would otherwise write the backlogs to disk during the first rounds.
    await run("sync", []);
    await use();
  });

const leaderOf = async ({ running }: Pair): Promise<RunningBroker> => (await leadersOf(running, topic))[0]!;

/** Within {@link withBacklogs}: warms up, then calls `seen` with each round's megabytes per leader CPU-second. */
export const backlogRuns = (
  context: Context,
  pairs: readonly Pair[],
  seen: (pair: Pair, megabytes: number) => void,
): Promise<void> =>
  warmTurns<number>(context, pairs, {
    workload: "read a backlog",
    async measure(pair, { windowMs }) {
      const leader = await leaderOf(pair);
      const [cpu, endMs] = [cpuSeconds([leader.pid]), nowMs() + windowMs];
      let bytes = 0;
      while (nowMs() < endMs) bytes += await readAll(leader, topic);
      return bytes / 1e6 / (cpuSeconds([leader.pid]) - cpu);
    },
    figureOf: (megabytes) => megabytes,
    describe: ({ system }, megabytes) => `${system.name}: read ${Math.round(megabytes)} MB per leader CPU-second`,
    seen,
  });
