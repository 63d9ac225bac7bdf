import { cpuSeconds, nowMs } from "../../test/harness/measurement/machine.ts";
import { run } from "../../test/harness/systems/jars.ts";
import { makeTopic, type RunningBroker } from "../../test/harness/systems/system.ts";
import { fill } from "../workloads/backlog.ts";
import { reassign } from "../workloads/reassignment.ts";
import type { Context, OnRound, Pair } from "./context.ts";
import { deletingAfter, deletingAfterAll } from "./topics.ts";
import { warmTurns } from "./turns.ts";

const topic = "catch-up";
const RECORDS_PER_BATCH = 127;

/** Broker CPU-seconds until a new replica is in sync. Its removal is not counted. */
async function copyOnce(pair: Pair): Promise<number> {
  const { brokers, pids } = pair.running;
  // Without topics, this only waits until the removed replica's files are gone.
  return await deletingAfter(pair, [], async () => {
    const before = cpuSeconds(pids);
    await reassign(topic, brokers.slice(0, 2));
    const used = cpuSeconds(pids) - before;
    await reassign(topic, brokers.slice(0, 1));
    return used;
  });
}

/** A new replica copies a partition from the leader's page cache. Reports megabytes per broker CPU-second. */
export async function catchUpRuns(context: Context, pairs: readonly Pair[], seen: OnRound): Promise<void> {
  await deletingAfterAll(pairs, [topic], async () => {
    let sizeBytes = 0;
    for (const { running } of pairs) {
      const leader = running.brokers[0] as RunningBroker;
      await makeTopic(leader, { name: topic, partitions: 1, replicas: [leader.id] });
      const records = context.extent.backlogRecords;
      sizeBytes = await fill(leader, { topic, records, recordsPerBatch: RECORDS_PER_BATCH });
    }
    await run("sync", []);
    await warmTurns<number>(context, pairs, {
      workload: "a follower catches up",
      async measure(pair, { windowMs }) {
        let [copies, used] = [0, 0];
        for (const endMs = nowMs() + windowMs; nowMs() < endMs; copies++) used += await copyOnce(pair);
        return (copies * sizeBytes) / 1e6 / used;
      },
      figureOf: (megabytes) => megabytes,
      describe: ({ system }, megabytes) => `${system.name}: copied ${Math.round(megabytes)} MB per broker CPU-second`,
      seen,
    });
  });
}
