import assert from "node:assert/strict";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";
import { type BatchOptions, RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import type { KafkaClient } from "../../../client/kafka-client.ts";
import type { Address } from "../../../client/network/dial.ts";
import { EARLIEST, offsetsOnLeader, topicMetadata } from "../../../client/topic-metadata.ts";
import type { Application } from "./cycle.ts";

const RECORDS_PER_BATCH = 10;
/** Large batches fill this topic's cache of recent records within a few cycles. Until then, the cache would grow. */
export const BULK_TOPIC = "steady-tiered";

export interface Partition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly leader: Address;
}

export async function partitionsOf(kafka: KafkaClient, topic: string): Promise<[Partition, ...Partition[]]> {
  const { id: topicId, leaders, brokers } = await topicMetadata(kafka, topic, { createsTopics: false });
  const [first, ...rest] = leaders.map((id, partition) => {
    return { topic, topicId, partition, leader: brokers.get(id) ?? assert.fail(`${topic}-${partition} has no leader`) };
  });
  return [first!, ...rest];
}

async function append(
  kafka: KafkaClient,
  to: Partition,
  options: BatchOptions & { transactionalId: string | null },
): Promise<void> {
  const writer = new RecordBatchWriter();
  const value = Buffer.alloc(to.topic === BULK_TOPIC ? 60_000 : 200, "v");
  for (let key = 0; key < RECORDS_PER_BATCH; key++) {
    writer.add({ key: Buffer.from(`${key}`), value, timestamp: Date.now(), headers: [] });
  }
  const topicData = [{ name: to.topic, partitionData: [{ index: to.partition, records: writer.batch(options) }] }];
  const { transactionalId } = options;
  await kafka.request(produce, { transactionalId, acks: -1, timeoutMs: 15_000, topicData }, to.leader);
}

/** Writes a batch to every partition, as a new idempotent producer. */
export async function write(kafka: KafkaClient, topic: string): Promise<void> {
  const identity = await kafka.request(initProducerId, { transactionalId: null, transactionTimeoutMs: 0 });
  const producer = { id: identity.producerId, epoch: identity.producerEpoch, baseSequence: 0 };
  const partitions = await partitionsOf(kafka, topic);
  await Promise.all(partitions.map((to) => append(kafka, to, { producer, transactionalId: null })));
}

/** Reads the first partition from its start, which may be in the object store, in a new fetch session. */
export async function read(kafka: KafkaClient, topic: string): Promise<void> {
  const [from] = await partitionsOf(kafka, topic);
  const query = { partitions: [from], timestamp: EARLIEST, isCommittedOnly: false };
  const [start] = await offsetsOnLeader(kafka, from.leader, query);
  const partitions = [{ partition: 0, fetchOffset: Number(start!.offset), partitionMaxBytes: 100_000 }];
  const topics = [{ topic, topicId: from.topicId, partitions }];
  const request = { maxWaitMs: 500, minBytes: 1, isolationLevel: 1, topics, forgottenTopicsData: [] };
  const { sessionId } = await kafka.request(fetch, { ...request, sessionEpoch: 0 }, from.leader);
  await kafka.request(fetch, { ...request, topics: [], maxWaitMs: 0, sessionId, sessionEpoch: -1 }, from.leader);
}

/** Writes records and an offset in a transaction. Cycles take turns to commit it, abort it, and let it time out. */
export async function transact({ kafka, admin, name, number }: Application, topics: readonly string[]): Promise<void> {
  const partitions = await Promise.all(topics.map(async (topic) => (await partitionsOf(kafka, topic))[0]));
  const [transactionalId, groupId] = [name, `${name}-transactional`];
  const coordinator = await kafka.coordinator("transaction", transactionalId);
  const groupCoordinator = await kafka.coordinator("group", groupId);
  const outcome = (["commit", "abort", "timeout"] as const)[number % 3];
  const init = { transactionalId, transactionTimeoutMs: outcome === "timeout" ? 3000 : 60_000 };
  const { producerId, producerEpoch } = await kafka.request(initProducerId, init, coordinator);
  const identity = { transactionalId, producerId, producerEpoch };
  const added = {
    transactions: [{ ...identity, topics: topics.map((topic) => ({ name: topic, partitions: [0] })) }],
    ...{ v3AndBelowTransactionalId: "", v3AndBelowProducerId: 0, v3AndBelowProducerEpoch: 0, v3AndBelowTopics: [] },
  };
  // The client chooses the newest version, which needs ClusterAction.
  await admin.call((superuser) => superuser.request(addPartitionsToTxn, added, coordinator));
  const producer = { id: producerId, epoch: producerEpoch, baseSequence: 0 };
  await Promise.all(partitions.map((to) => append(kafka, to, { producer, transactionalId, isTransactional: true })));
  const { topic, topicId } = partitions[0]!;
  const offset = { partitionIndex: 0, committedOffset: 1, committedMetadata: null };
  const offsets = { ...identity, groupId, memberId: "", topics: [{ name: topic, topicId, partitions: [offset] }] };
  await kafka.request(txnOffsetCommit, offsets, groupCoordinator);
  if (outcome !== "timeout") await kafka.request(endTxn, { ...identity, committed: outcome === "commit" }, coordinator);
}
