import { sleep } from "#base/clock.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ClusterClient } from "../clients/cluster-client.ts";
import { LogReader } from "../clients/log-reader.ts";
import { type ExpectedLog, nameOfLog, restoredRecordsProblem } from "../oracle/invariant-23-restored-records.ts";
import type { RestoredLog } from "../oracle/invariant-24-restored-transactions.ts";
import { type DrivenCluster, RestoreViolation } from "./driven-cluster.ts";

export const RESTORED_RECORDS = 23;
const RETRY_MS = 100;

/** Asks until the result is not null. */
export async function retried<Result>(client: ClusterClient, ask: () => Promise<Result | null>): Promise<Result> {
  for (;;) {
    const result = await ask();
    if (result !== null) return result;
    await sleep(client.process.clock, RETRY_MS);
  }
}

export function rowOf(restored: DrivenCluster, { topic, partition }: ExpectedLog): PartitionRow | null {
  const topicId = restored.topics.findLast(({ name }) => name === topic)?.topicId;
  return topicId === undefined ? null : restored.cluster.oracle.facts.partition(topicId, partition).row;
}

/** Reads the logs through the Kafka protocol, from their leaders or from all replicas, and checks their records. */
export function readAndCompare(
  restored: DrivenCluster,
  logs: readonly ExpectedLog[],
  from: "leaders" | "replicas",
): RestoredLog[] {
  const reads = logs.flatMap((expected) => {
    // Followers do not serve internal topics.
    const brokers =
      from === "leaders" || expected.isInternal ? [undefined] : (rowOf(restored, expected)?.replicas ?? []);
    return brokers.map((broker) => ({ expected, broker }));
  });
  const nameOf = ({ expected, broker }: (typeof reads)[number]): string =>
    nameOfLog(expected) + (broker === undefined ? "" : ` on broker ${broker}`);
  const unfinished = new Map<LogReader, string>();
  const state = (): string =>
    unfinished
      .entries()
      .map(([reader, name]) => `${name} ${reader.state}`)
      .next().value ?? "";
  const topics = [...new Set(logs.map(({ topic }) => topic))];
  return restored.withClient({ topics, state }, (client) => {
    const results = reads.map(async (one) => {
      const { expected, broker } = one;
      const slot = restored.cluster.brokers[broker ?? -1];
      const replica = slot && { broker: slot.id, rack: slot.machine.name };
      const reader = new LogReader(client, { ...expected, replica });
      unfinished.set(reader, nameOf(one));
      const read = await reader.read();
      unfinished.delete(reader);
      const problem = restoredRecordsProblem(expected, read);
      if (problem !== null) throw new RestoreViolation(RESTORED_RECORDS, `${nameOf(one)} ${problem}`);
      return { expected, read };
    });
    return Promise.all(results);
  });
}
