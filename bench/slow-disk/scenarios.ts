import { type Blocked, sampleBlocked } from "../measurement/blocked-threads.ts";
import { nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { metadata } from "../../test/harness/protocol/requests.ts";
import { makeTopic, type Running, type RunningBroker, withConnection } from "../../test/harness/systems/system.ts";
import { BATCH_RECORDS, RECORD_BYTES } from "../tiering/history.ts";
import { steadily } from "../workloads/pace.ts";
import { p99Of, type Sent, SteadyProducer } from "../workloads/steady-batches.ts";

export const DISK_BYTES_PER_SECOND = 80e6;
const BULK_TOPICS = Array.from({ length: 6 }, (_, index) => `bulk-${index}`);
const SETTLE_MS = 1500;

export interface Scenario {
  /** Of the bulk producers together. The disk gets three replicas of it. */
  readonly bytesPerSecond: number;
  readonly config: Readonly<Record<string, string>>;
  readonly dirtyBytesMax?: number;
}

export const SCENARIOS = {
  sync: { bytesPerSecond: 12e6, config: { "log.unsynced.max.age.ms": "4000" } },
  roll: { bytesPerSecond: 12e6, config: { "log.segment.bytes": "6000000" } },
  overload: { bytesPerSecond: 28e6, config: {}, dirtyBytesMax: 128e6 },
} as const satisfies Record<string, Scenario>;

export interface Outcome {
  readonly produceP99Ms: number;
  /** Of a request that needs no disk. */
  readonly metadataP99Ms: number;
  readonly blocked: Blocked;
}

const timeMetadata = (broker: RunningBroker, windowMs: number): Promise<Sent[]> =>
  withConnection(broker, (connection) =>
    steadily({ rate: 100, windowMs }, async () => {
      const dueMs = nowMs();
      await metadata(connection, "steady");
      return { dueMs, tookMs: nowMs() - dueMs };
    }),
  );

/** The first broker leads all partitions, and is the one that is sampled. */
export async function runScenario(running: Running, scenario: Scenario, windowMs: number): Promise<Outcome> {
  const leader = running.brokers[0]!;
  for (const name of ["steady", ...BULK_TOPICS]) {
    await makeTopic(leader, { name, partitions: 1, replicas: running.brokers.map(({ id }) => id) });
    await writeToEach(running, name);
  }
  const shared = { leader, recordBytes: RECORD_BYTES };
  const periodMs = (1000 * BULK_TOPICS.length * BATCH_RECORDS * RECORD_BYTES) / scenario.bytesPerSecond;
  const bulk = BULK_TOPICS.map((topic) => new SteadyProducer({ ...shared, topic, periodMs, records: BATCH_RECORDS }));
  const steady = new SteadyProducer({ ...shared, topic: "steady", periodMs: 5, records: 10 });
  await sleep(SETTLE_MS);
  const span = { fromMs: nowMs(), untilMs: nowMs() + windowMs };
  const sampling = sampleBlocked({ pid: leader.pid, windowMs });
  const [blocked, requests] = await Promise.all([sampling, timeMetadata(leader, windowMs)]);
  const [sent] = await Promise.all([steady.stop(), ...bulk.map((producer) => producer.stop())]);
  return { produceP99Ms: p99Of(sent, span), metadataP99Ms: p99Of(requests, span), blocked };
}
