/* Writes, uploads and reads the history of a topic, in the same way on both systems. */
import type { BrokerId, PartitionIndex } from "#base/ids.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { cpuSeconds, nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { ask } from "../../test/harness/protocol/ask.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import { fetchRecords, nextOffset, recordBatch } from "../../test/harness/protocol/requests.ts";
import {
  makeTopic,
  produceSurely,
  type Running,
  type RunningBroker,
  until,
  withConnection,
} from "../../test/harness/systems/system.ts";

export const RECORD_BYTES = 1024;
/** As many as fit into a batch of 128 KiB. */
export const BATCH_RECORDS = 126;
const FETCH_BYTES = 1024 * 1024;
const LATEST = -1;
const EARLIEST_LOCAL = -4;

/** Lets a topic's last records be uploaded and dropped seconds after the load has ended. */
export const PROMPT_RETENTION = {
  "log.retention.check.interval.ms": "500",
  "log.segment.delete.delay.ms": "0",
  "remote.log.manager.task.interval.ms": "500",
};
export const TIERED = { "remote.storage.enable": "true" };
export const COLD = { ...TIERED, "local.retention.ms": "1000" };

interface NewHistory {
  readonly name: string;
  readonly partitions: number;
  readonly sizeBytes: number;
  readonly config: Record<string, string>;
  readonly replicas?: readonly number[];
}

/** Creates a topic, and fills all its partitions evenly and at the same time. */
export async function writeHistory(running: Running, history: NewHistory): Promise<void> {
  const { name: topic, partitions, sizeBytes } = history;
  await makeTopic(running.brokers[0]!, history);
  const fill = (leader: RunningBroker, partition: number): Promise<void> =>
    withConnection(leader, async (connection) => {
      for (let leftBytes = sizeBytes / partitions; leftBytes > 0; leftBytes -= BATCH_RECORDS * RECORD_BYTES) {
        await produceSurely(connection, { topic, partition, batch: currentBatch() });
      }
    });
  await Promise.all((await leadersOf(running, topic)).map(fill));
}

let latest: { readonly batch: Buffer; readonly timestampMs: number } | null = null;

function currentBatch(): Buffer {
  const timestampMs = Date.now();
  if (latest === null || timestampMs - latest.timestampMs > 100) {
    latest = { batch: recordBatch({ count: BATCH_RECORDS, valueBytes: RECORD_BYTES, timestampMs }), timestampMs };
  }
  return latest.batch;
}

async function offsetOf(
  leader: RunningBroker,
  { topic, partition, timestamp }: { topic: string; partition: number; timestamp: number },
): Promise<number> {
  const partitions = [{ partitionIndex: partition as PartitionIndex, timestamp }];
  const request = { replicaId: -1 as BrokerId, isolationLevel: 0, topics: [{ name: topic, partitions }] };
  const { topics } = await withConnection(leader, (connection) => ask(connection, listOffsets, 8, request));
  const found = topics[0]?.partitions[0];
  if (found?.errorCode !== 0) throw new Error(`ListOffsets of ${topic}-${partition}: code ${found?.errorCode}`);
  return found.offset;
}

/** Waits until no leader has a record of the topic on its disk. A tiered topic has then been uploaded completely. */
export async function untilDropped(running: Running, topic: string): Promise<void> {
  for (const [partition, leader] of (await leadersOf(running, topic)).entries()) {
    await until(
      `the local records of ${topic}-${partition} to be dropped`,
      async () => {
        const endOffset = await offsetOf(leader, { topic, partition, timestamp: LATEST });
        if ((await offsetOf(leader, { topic, partition, timestamp: EARLIEST_LOCAL })) === endOffset) return true;
        await sleep(250);
        return undefined;
      },
      { limitMs: 300_000 },
    );
  }
}

interface Reading {
  readonly topic: string;
  readonly windowMs: number;
}

export interface Read {
  readonly megabytesPerSecond: number;
  readonly megabytesPerCpuSecond: number;
}

/** Reads partition 0 from start to end, again and again, with one fetch of 1 MiB at a time. */
export async function readHistory(running: Running, reading: Reading): Promise<Read> {
  const { topic, windowMs } = reading;
  const leader = (await leadersOf(running, topic))[0]!;
  return await withConnection(leader, async (connection) => {
    const [startMs, cpu] = [nowMs(), cpuSeconds(running.pids)];
    let sizeBytes = 0;
    for (let offset = 0; nowMs() - startMs < windowMs;) {
      const response = await fetchRecords(connection, { topic, partition: 0, offset, maxBytes: FETCH_BYTES });
      if (response.errorCode !== 0) throw new Error(`a fetch of ${topic} failed with code ${response.errorCode}`);
      const next = nextOffset(response.records);
      if (next < 0) continue;
      // Kafka ends a response with a part of a batch, which the next fetch reads again.
      sizeBytes += (next - offset) * RECORD_BYTES;
      offset = next % response.highWatermark;
    }
    return {
      megabytesPerSecond: sizeBytes / 1000 / (nowMs() - startMs),
      megabytesPerCpuSecond: sizeBytes / 1e6 / (cpuSeconds(running.pids) - cpu),
    };
  });
}
