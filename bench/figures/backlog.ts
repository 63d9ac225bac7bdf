import { run } from "../systems/jars.ts";
import { leadersOf } from "../protocol/log-ends.ts";
import { cpuSeconds, nowMs, residentBytes, sleep } from "../measurement/machine.ts";
import type { Row } from "../report/report.ts";
import { makeTopic, type RunningBroker } from "../systems/system.ts";
import { fill, readAll } from "../workloads/backlog.ts";
import { type Context, type Figures, note, type OnRound, type Pair, row, say } from "./context.ts";
import { withOldBacklogs } from "./old-backlog.ts";
import { deletingAfterAll } from "./topics.ts";
import { alternate, repeating, warmTurns, warmUp } from "./turns.ts";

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
      while (nowMs() < endMs) bytes += (await readAll(leader, topic)).bytes;
      return bytes / 1e6 / (cpuSeconds([leader.pid]) - cpu);
    },
    figureOf: (megabytes) => megabytes,
    describe: ({ system }, megabytes) => `${system.name}: read ${Math.round(megabytes)} MB per leader CPU-second`,
    seen,
  });

/** The same records, read by a consumer group. */
async function consumeAll(context: Context, pairs: readonly Pair[], consumed: Figures): Promise<void> {
  const { consume } = context.client;
  if (consume === null) return;
  const read = ({ running }: Pair) => consume(running, { topic, records: context.extent.backlogRecords });
  const round = repeating(async (pair) => (await read(pair)).megabytes);
  await warmUp(context, pairs, "read a backlog with a consumer group", round);
  await alternate(context, pairs, async (pair) => {
    const { megabytes, brokerCpuSeconds } = await read(pair);
    const efficiency = megabytes / brokerCpuSeconds;
    say(`${pair.system.name}: a group read ${Math.round(efficiency)} MB per broker CPU-second`);
    note(consumed, pair.system.name, efficiency);
  });
}

async function newBacklogRows(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const [growth, perCpu, consumed]: [Figures, Figures, Figures] = [{}, {}, {}];
  await withBacklogs(context, pairs, async () => {
    // Memory grows during the first read, so it is measured before the warm-up.
    for (const pair of pairs) {
      const leader = await leaderOf(pair);
      await sleep(3000);
      const before = residentBytes(leader.pid);
      note(growth, pair.system.name, Math.max(0, ((await readAll(leader, topic)).residentMax - before) / 1e6));
    }
    await backlogRuns(context, pairs, ({ system }, megabytes) => note(perCpu, system.name, megabytes));
    await consumeAll(context, pairs, consumed);
  });
  return [
    row(growth, {
      group: "Consume",
      figure: "leader memory added by reading a backlog",
      unit: "MB",
      better: "less",
    }),
    row(perCpu, {
      group: "Consume",
      figure: "read a backlog, per leader CPU-second",
      unit: "MB",
      better: "more",
    }),
    row(consumed, {
      group: "Consume",
      figure: "read a backlog from the page cache with a consumer group, per broker CPU-second",
      unit: "MB",
      better: "more",
    }),
  ];
}

/** What reading a long backlog costs the leader: CPU time, and memory that it did not hold before. */
export async function backlogFigures(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const [cached, evicted]: [Figures, Figures] = [{}, {}];
  const into =
    (figures: Figures): OnRound =>
    ({ system }, megabytes) =>
      note(figures, system.name, megabytes);
  const seen = { cached: into(cached), evicted: into(evicted) };
  const rows = await withOldBacklogs(context, pairs, seen, () => newBacklogRows(context, pairs));
  const oldRow = (figures: Figures, source: string): Row => {
    const figure = `read a backlog older than ten minutes from ${source}, per leader CPU-second`;
    return row(figures, { group: "Consume", figure, unit: "MB", better: "more" });
  };
  return [...rows, oldRow(cached, "the page cache"), oldRow(evicted, "disk")];
}
