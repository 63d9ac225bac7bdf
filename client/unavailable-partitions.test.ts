import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { leaderEpoch, offset } from "#base/ids.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { stampPosition } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { AdminClient } from "./admin/admin-client.ts";
import { knownOffsets, unknownOffsetLines } from "./admin/known-offsets.ts";
import { TopicReader } from "./consumer/topic-reader.ts";
import { failureText, KafkaError } from "./errors.ts";
import { directDial } from "./network/dial.ts";
import { ScriptedBroker } from "./testing/scripted-broker.ts";

// Topic t has two records in each partition. Until the other brokers return, partition 0 has no leader, and the leader
// of partition 1 is new and below min ISR, with a high watermark of 1.
let haveBrokersReturned: boolean;
let broker: ScriptedBroker;
let admin: AdminClient;
const isUnconfirmed = (partition: number): boolean => partition === 1 && !haveBrokersReturned;

function batchAt(baseOffset: number): Uint8Array {
  const batch = buildBatch([{ value: "v", timestamp: 1 }]);
  stampPosition(batch, 0, { baseOffset: offset(baseOffset), leaderEpoch: leaderEpoch(0) });
  return batch;
}

beforeEach(async () => {
  haveBrokersReturned = false;
  broker = await ScriptedBroker.started();
  admin = new AdminClient({ brokers: [broker.address], name: "c", dial: directDial, security: {}, close() {} });
  broker
    .on(metadata, () => {
      const partitions = [haveBrokersReturned ? 0 : -1, 0, 0].map((leaderId, partitionIndex) => {
        return { errorCode: 0, partitionIndex, leaderId, replicaNodes: [], isrNodes: [] };
      });
      const brokers = [{ nodeId: 0, host: "127.0.0.1", port: broker.port }];
      return { brokers, topics: [{ errorCode: 0, name: "t", partitions }] };
    })
    .on(listOffsets, ({ topics }) => {
      const partitions = topics[0]!.partitions.map(({ partitionIndex, timestamp }) => {
        const errorCode = timestamp === -1 && isUnconfirmed(partitionIndex) ? kafkaErrors.OFFSET_NOT_AVAILABLE : 0;
        return { partitionIndex, errorCode, offset: timestamp === -1 ? 2 : 0 };
      });
      return { topics: [{ name: "t", partitions }] };
    })
    .on(fetch, ({ topics }) => {
      const partitions = topics[0]!.partitions.map(({ partition, fetchOffset }) => {
        const end = isUnconfirmed(partition) ? 1 : 2;
        const records = fetchOffset < end ? batchAt(fetchOffset) : null;
        return { partitionIndex: partition, errorCode: 0, highWatermark: end, lastStableOffset: end, records };
      });
      return { responses: [{ partitions }] };
    });
});

afterEach(() => {
  admin.close();
  broker.close();
});

test("the offsets of available partitions are reported, with the cause of each unknown offset", async () => {
  const places = [0, 1, 2].map((partition) => ({ topic: "t", partition }));
  const offsets = [...(await knownOffsets(admin, places, { retryBudgetMs: 0 })).values()];
  expect(offsets.map(({ beginning, end }) => [beginning, end])).toEqual([
    [null, null],
    [0n, null],
    [0n, 2n],
  ]);
  expect(unknownOffsetLines(offsets)).toEqual([
    "offsets of t-0 are unknown: the partition has no leader",
    expect.stringMatching(/^offsets of t-1 are unknown: .*min\.insync\.replicas.*\(OFFSET_NOT_AVAILABLE\)$/),
  ]);
});

test("a reader delivers what is available before it waits for the rest, and repeats nothing", async () => {
  const read: string[] = [];
  await admin.call((kafka) =>
    new TopicReader(kafka, { topic: "t", from: "c", isCommittedOnly: true, warn() {} }).readToEnd(
      { kind: "beginning" },
      null,
      {
        isOver: () => false,
        onCursors() {},
        async onRecords(records) {
          read.push(...records.map((record) => `${record.partition}@${record.offset}`));
          haveBrokersReturned ||= read.includes("1@0");
        },
      },
    ),
  );
  expect([read.slice(0, 3), read.slice(3).sort()]).toEqual([
    ["2@0", "2@1", "1@0"],
    ["0@0", "0@1", "1@1"],
  ]);
});

test("an error asks whether the cluster is running only if no broker responded", () => {
  expect(failureText(new KafkaError(kafkaErrors.NOT_COORDINATOR))).toMatch(/^the coordinator .*\(NOT_COORDINATOR\)$/);
  expect(failureText(new Error("connect ECONNREFUSED"))).toBe("connect ECONNREFUSED; is the cluster running?");
});
