import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, type LeaderEpoch, offset, type Offset, type PartitionIndex } from "#base/ids.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { TopicMirror } from "#contract/mirror.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Network } from "#ports/network.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { deleteRecords } from "#protocol/apis/21-delete-records.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import { describeTransactions } from "#protocol/apis/65-describe-transactions.ts";
import { appendMirrored } from "#protocol/apis/32051-append-mirrored.ts";
import { describeMirror } from "#protocol/apis/32052-describe-mirror.ts";
import { emptyBatch, stampLogAppendTime, withBody } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { withoutRecords } from "#protocol/records/record-filter.ts";
import { addMirrorMetrics } from "../../http/mirror-metrics.ts";
import { copiesOf } from "../../replication/mirror/lag-reporter.ts";
import { Peers } from "../../peers/peers.ts";
import type { Replica } from "../../replication/replica.ts";
import {
  COPYING,
  firstOf,
  placed,
  sourceBatch,
  sourceMarker,
  transactionOf,
} from "../../replication/testing/source-log.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { Alone } from "../../testing/alone.ts";
import { EMPTY } from "../../testing/played-controller.ts";
import { brokerRow } from "../../testing/test-broker.ts";

const { POLICY_VIOLATION, NOT_ENOUGH_REPLICAS, CORRUPT_MESSAGE, INVALID_RECORD } = kafkaErrors;
const FIRST = 0 as PartitionIndex;
const HIGH = 2 ** 33 + 5;

let disk: MemoryDisk;
let alone: Alone;

beforeEach(async () => {
  disk = new MemoryDisk();
  alone = new Alone(disk, { otherTopics: [{ name: TRANSACTIONS_TOPIC, id: 3 }] });
  await alone.start(1);
  setMirror({});
});

afterEach(() => expect(alone.broker.bugs).toEqual([]));

const replica = (): Replica => alone.manager.getByName("t", 0)!;

/** Null makes the topic writable. */
function setMirror(change: Partial<TopicMirror> | null): void {
  const { mirror: _, ...row } = alone.broker.image.topicByName("t")!;
  const topics: TopicRow[] = [change === null ? row : { ...row, mirror: { ...COPYING, ...change } }];
  alone.broker.apply({ topics });
  alone.manager.applyRows({ ...EMPTY, topics });
}

async function pass(ms: number): Promise<void> {
  for (let step = 0; step < 20; step++) await alone.broker.clock.advance(ms / 20);
}

async function settled<T>(response: Promise<T>): Promise<T> {
  await pass(100);
  return response;
}

type Fields = Partial<Record<"expectedLogEnd" | "gapEnd" | "sourceLogStart" | "sourceHighWatermark", number>>;

async function append(batches: readonly Uint8Array[], fields: Fields = {}, { isClosing = false } = {}) {
  const partition = { partition: FIRST, expectedLogEnd: replica().log.logEnd, ...(fields as Record<string, Offset>) };
  const partitions = [{ ...partition, records: Buffer.concat(batches) }];
  const topics = [{ name: "t", sourceTopicId: COPYING.sourceTopicId, partitions }];
  const body = { timeoutMs: 1000, sourceClusterId: "old", isClosing, topics };
  return (await alone.client.request(appendMirrored, 0, body)).topics[0]!.partitions[0]!;
}

const close = () => append([], {}, { isClosing: true });

async function produced(records: Uint8Array) {
  const topicData = [{ name: "t", partitionData: [{ index: FIRST, records }] }];
  const { responses } = await alone.client.request(produce, 11, { acks: -1, timeoutMs: 1000, topicData });
  return responses[0]!.partitionResponses[0]!;
}

describe("the source's batches", () => {
  test("keep their offsets and everything that the CRC covers, whatever the local limits are", async () => {
    const stamped = sourceBatch(7);
    stampLogAppendTime(stamped, 0, 5 as never);
    const batches = [
      sourceBatch(3, { compression: "gzip" }),
      placed(4, withoutRecords(sourceBatch(4, firstOf(1)), 0)),
      stamped,
      placed(8, buildBatch([{ value: "x".repeat(1_200_000), timestamp: 1e15 }])),
    ];
    expect(await append(batches, { gapEnd: 12 })).toMatchObject({ errorCode: 0, logEnd: 12 });
    const { log } = replica();
    for (const [at, from] of [3, 4, 7, 8].entries()) {
      const stored = Buffer.concat(await log.read(offset(from), { endOffset: offset(from + 1), maxBytes: 1 }));
      expect([Number(stored.readBigInt64BE(0)), stored.readInt32BE(12)]).toEqual([from, 1]);
      expect(stored.subarray(16).equals(batches[at]!.subarray(16))).toBe(true);
    }
  });

  test("may start above 2^32, also after a restart, and the log start follows the source's", async () => {
    expect(await append([sourceBatch(HIGH)], { sourceLogStart: HIGH })).toMatchObject({ errorCode: 0 });
    expect((await alone.fetch(HIGH - 1)).errorCode).toBe(kafkaErrors.OFFSET_OUT_OF_RANGE);
    await append([], { sourceLogStart: HIGH + 100 });
    expect(replica().log.logStart).toBe(HIGH + 1);
    await append([sourceBatch(HIGH + 100)]);
    await alone.stop();
    await alone.start(2);
    expect(replica().log.logStart).toBe(HIGH + 1);
    expect((await alone.fetch(HIGH + 1)).text).toContain(`<r${HIGH + 100}>`);
  });

  test("stay committed if the mirror has aborted the deleted start of their transaction", async () => {
    await append([sourceBatch(0, transactionOf(7))], { sourceLogStart: 50 });
    const rest = [sourceBatch(50, transactionOf(7)), sourceMarker(51, 7)];
    await append([sourceMarker(1, 7, { isCommit: false }), ...rest], { sourceLogStart: 50 });
    const partitions = [{ partition: FIRST, fetchOffset: offset(50), partitionMaxBytes: 10_000 }];
    const topics = [{ topic: "t", topicId: COPYING.sourceTopicId, partitions }];
    const request = { isolationLevel: 1, maxWaitMs: 0, minBytes: 1, topics, forgottenTopicsData: [] };
    const { responses } = await alone.client.request(fetch, 12, request);
    expect(responses[0]!.partitions).toMatchObject([
      { logStartOffset: 50, lastStableOffset: 52, abortedTransactions: [] },
    ]);
  });

  test("are appended once, at the expected log end", async () => {
    const [first, retry] = await Promise.all([0, 1].map(() => append([sourceBatch(0)], { expectedLogEnd: 0 })));
    expect([first!.errorCode, retry!.errorCode, retry!.logEnd]).toEqual([0, kafkaErrors.OFFSET_OUT_OF_RANGE, 1]);
  });

  test("may include a placeholder that starts below the log end", async () => {
    await append([sourceBatch(0)]);
    const placeholder = emptyBatch({ baseOffset: offset(0), lastOffset: offset(5), leaderEpoch: 99 as LeaderEpoch });
    expect(await append([placeholder])).toMatchObject({ errorCode: 0, logEnd: 6 });
  });

  test("wait while appends are held, and keep their order", async () => {
    replica().writes.pauseAppends();
    const responses = [0, 1].map((at) => append([sourceBatch(at)], { expectedLogEnd: at }));
    await pass(20);
    expect(replica().log.logEnd).toBe(0);
    replica().writes.resumeAppends();
    expect((await Promise.all(responses)).map(({ errorCode }) => errorCode)).toEqual([0, 0]);
  });

  test("are rejected while a disk is nearly full, unlike a heartbeat", async () => {
    const partitions = [{ ...replica().row, isr: [1, 2] as BrokerId[], partitionEpoch: 200 as never }];
    alone.broker.apply({ brokers: [brokerRow(2, { diskShortage: "refused" })], partitions });
    const codes = [await append([sourceBatch(0)]), await append([])].map(({ errorCode }) => errorCode);
    expect(codes).toEqual([kafkaErrors.KAFKA_STORAGE_ERROR, 0]);
  });

  const header = (fields: object): Uint8Array => withBody(sourceBatch(2), 0, { body: new Uint8Array(9), ...fields });
  test.each<[string, Uint8Array, number]>([
    ["a truncated batch", sourceBatch(2).subarray(0, 100), CORRUPT_MESSAGE],
    ["a few bytes", new Uint8Array(5), CORRUPT_MESSAGE],
    ["a wrong CRC", sourceBatch(2).fill(1, 100, 101), CORRUPT_MESSAGE],
    ["a record count that damage has set to 0", sourceBatch(2).fill(0, 57, 61), CORRUPT_MESSAGE],
    ["message format 1", sourceBatch(2).fill(1, 16, 17), kafkaErrors.UNSUPPORTED_FOR_MESSAGE_FORMAT],
    ["an offset that falls", sourceBatch(1), INVALID_RECORD],
    ["an absurd offset", sourceBatch(2 ** 50), INVALID_RECORD],
    ["too many records", header({ recordsCount: 2 }), INVALID_RECORD],
    ["an unknown codec", header({ attributes: 7 }), INVALID_RECORD],
    ["a transaction without a producer", header({ attributes: 0x10 }), INVALID_RECORD],
  ])("are all rejected with %s among them", async (_, batch, errorCode) => {
    expect(await append([sourceBatch(1), batch])).toMatchObject({ errorCode, logEnd: 0 });
  });

  test.each<[Partial<TopicMirror> | null, number]>([
    [null, POLICY_VIOLATION],
    [{ state: "checking" }, POLICY_VIOLATION],
    [{ state: "closing" }, POLICY_VIOLATION],
    [{ failure: { reason: "Truncated", message: "m" } }, POLICY_VIOLATION],
    [{ sourceClusterId: "other" }, kafkaErrors.INCONSISTENT_TOPIC_ID],
  ])("are rejected if the topic's mirror is %j", async (change, errorCode) => {
    setMirror(change);
    expect(await append([sourceBatch(0)])).toMatchObject({ errorCode, logEnd: 0 });
  });
});

describe("a mirrored topic", () => {
  test("tells producers why it rejects them, and lets them retry during the promotion", async () => {
    expect(await produced(sourceBatch(0))).toMatchObject({
      errorCode: POLICY_VIOLATION,
      errorMessage:
        "topic t is a read-only mirror of cluster old; write to that cluster, or run `tidemark mirror promote t`",
    });
    setMirror({ state: "draining" });
    expect((await produced(sourceBatch(0))).errorCode).toBe(NOT_ENOUGH_REPLICAS);
  });

  test("rejects the markers of clients, DeleteRecords, and closing before the promotion", async () => {
    await append([sourceBatch(0, transactionOf(7))]);
    const marker = { producerId: 7, producerEpoch: 0, transactionResult: true, coordinatorEpoch: 0 };
    const markers = [{ ...marker, topics: [{ name: "t", partitionIndexes: [FIRST] }] }];
    const written = await alone.client.request(writeTxnMarkers, 1, { markers });
    const topics = [{ name: "t", partitions: [{ partitionIndex: FIRST, offset: offset(1) }] }];
    const deleted = await alone.client.request(deleteRecords, 2, { topics, timeoutMs: 1000 });
    const results = [written.markers[0]!.topics[0]!.partitions[0]!, deleted.topics[0]!.partitions[0]!, await close()];
    expect(results.map(({ errorCode }) => errorCode)).toEqual([POLICY_VIOLATION, POLICY_VIOLATION, POLICY_VIOLATION]);
    expect(replica().log).toMatchObject({ logStart: 0, logEnd: 1 });
  });

  test("reports its lag, in metrics too", async () => {
    const { metrics, image } = alone.broker;
    addMirrorMetrics(metrics, { topics: () => image.topics(), copies: () => copiesOf(alone.manager.replicas()) });
    const measured = (): string[] =>
      metrics.read().flatMap(({ name, samples }) => {
        return name.startsWith("tidemark_mirror") ? Array.from(samples, ({ value }) => `${name} ${value}`) : [];
      });
    await append([sourceBatch(4, transactionOf(7))], { sourceLogStart: 4, sourceHighWatermark: 8 });
    const { topics } = await alone.client.request(describeMirror, 0, { topics: null });
    expect(topics).toMatchObject([{ name: "t", mirror: JSON.stringify(COPYING) }]);
    expect(topics[0]!.ledPartitions).toMatchObject([
      { logStart: 4, logEnd: 5, highWatermark: 5, sourceHighWatermark: 8, lagRecords: 3, hasOpenTransaction: true },
    ]);
    expect(measured()).toContain("tidemark_mirror_lag_records 3");
    setMirror({ failure: { reason: "Truncated", message: "m" } });
    expect(measured()).toEqual(["tidemark_mirror_topics 1", "tidemark_mirror_missed_offsets 0"]);
    setMirror(null);
    expect(measured()).toEqual([]);
  });
});

test("DescribeMirror omits the kept settings that the controller accepts from no mirror", async () => {
  const copiedConfig = { "retention.ms": "-1", "min.insync.replicas": "3", "remote.storage.enable": "true" };
  alone.broker.apply({ topics: [{ ...alone.broker.image.topicByName("t")!, copiedConfig }] });
  const { topics } = await alone.client.request(describeMirror, 1, { topics: null });
  expect(JSON.parse(topics[0]!.copiedConfig)).toEqual({ "retention.ms": "-1" });
});

test("DescribeMirror reports flush.messages only if the controller can copy it", async () => {
  const reported = async () =>
    (await alone.client.request(describeMirror, 1, { topics: null })).topics[0]!.flushMessages;
  expect(await reported()).toBe("");
  alone.broker.apply({ topics: [{ ...alone.broker.image.topicByName("t")!, config: { "flush.messages": "5" } }] });
  expect(await reported()).toBe("5");
  alone.broker.controllerFeatures = [];
  expect(await reported()).toBeNull();
});

describe("the local transaction coordinator", () => {
  const transactionalId = "x";
  const init = () => settled(alone.client.request(initProducerId, 5, { transactionalId, transactionTimeoutMs: 9000 }));

  beforeEach(async () => {
    const { broker } = alone;
    const peers = new Peers({} as Network, { broker: broker.context, onBug: (error) => broker.bugs.push(error) });
    broker.admin = async () => ({ kind: "allocateProducerIds", first: 7, count: 1000 });
    broker.ask = (to, question) => peers.ask(to, question);
    broker.context.transactions.refresh();
    broker.context.transactions.start();
    await append([sourceBatch(0, transactionOf(7))]);
    await pass(100);
  });

  test("does not take the source's open transaction for a hanging one", async () => {
    await pass(40_000);
    expect(await append([sourceMarker(1, 7)], { expectedLogEnd: 1 })).toMatchObject({ errorCode: 0 });
    expect(replica().lastStableOffset).toBe(2);
  });

  async function abortWithMirroredPartition(): Promise<void> {
    const { producerId, producerEpoch } = await init();
    const added = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowTopics: [{ name: "t", partitions: [FIRST] }],
    };
    const ids = { v3AndBelowProducerId: producerId, v3AndBelowProducerEpoch: producerEpoch };
    await settled(alone.client.request(addPartitionsToTxn, 3, { ...added, ...ids, transactions: [] }));
    const end = { transactionalId, producerId, producerEpoch, committed: false };
    expect((await settled(alone.client.request(endTxn, 3, end))).errorCode).toBe(0);
  }

  test("ends a transaction that has added the mirrored partition, without a marker in it", async () => {
    await abortWithMirroredPartition();
    expect([(await init()).errorCode, replica().log.logEnd]).toEqual([0, 1]);
  });

  test("does not end such a transaction while the partition may have another leader", async () => {
    const setIsr = (isr: number[], partitionEpoch: number): void => {
      const partitions = [{ ...replica().row, ...({ replicas: [1, 2], isr, partitionEpoch } as object) }];
      alone.broker.apply({ brokers: [brokerRow(2)], partitions });
      alone.manager.applyRows({ ...EMPTY, partitions });
    };
    setIsr([1, 2], 200);
    await abortWithMirroredPartition();
    const state = async (): Promise<string> => {
      const request = alone.client.request(describeTransactions, 0, { transactionalIds: [transactionalId] });
      return (await settled(request)).transactionStates[0]!.transactionState;
    };
    expect(await state()).toBe("PrepareAbort");
    setIsr([1], 201);
    await pass(100);
    expect(await state()).toBe("CompleteAbort");
  });

  test.each([3, 5])("never acknowledges the commit of the source's transaction, in version %d", async (version) => {
    setMirror({ state: "closing" });
    await close();
    setMirror(null);
    const end = { transactionalId, producerId: 7, producerEpoch: 0, committed: true };
    const commit = async () => (await settled(alone.client.request(endTxn, version, end))).errorCode;
    expect(await commit()).toBe(kafkaErrors.INVALID_PRODUCER_ID_MAPPING);
    expect(await init()).toMatchObject({ producerId: 7, producerEpoch: 0 });
    expect(await commit()).toBe(kafkaErrors.INVALID_TXN_STATE);
  });
});

describe("closing", () => {
  test("aborts open transactions once, and survives a power loss: a mirrored id's batch is then stored", async () => {
    await append([sourceBatch(0, firstOf(1)), sourceBatch(1, transactionOf(2))]);
    setMirror({ state: "closing" });
    expect(await close()).toMatchObject({ errorCode: 0, leaderEpoch: 1, logEnd: 4, abortedTransactions: 1 });
    expect(await close()).toMatchObject({ errorCode: 0, logEnd: 4, abortedTransactions: 0 });
    disk.crash({ losesPageCache: true });
    await alone.start(2);
    expect(await replica().log.abortedBetween(offset(0), offset(4))).toMatchObject([{ producerId: 2 }]);
    expect([await alone.produce(["a"], firstOf(1)), await alone.produce(["b"], firstOf(2))]).toEqual([
      [0, 4],
      [0, 5],
    ]);
  });

  test("leaves an empty log empty", async () => {
    setMirror({ state: "closing" });
    expect(await close()).toMatchObject({ errorCode: 0, logEnd: 0 });
  });

  test("lets no batch in flight overtake the producer's rejected first one", async () => {
    const second = { producer: { id: 1, epoch: 0, baseSequence: 1 } };
    setMirror({ state: "closing" });
    const codes = [(await alone.produce(["a"], firstOf(1)))[0]];
    setMirror(null);
    for (const options of [second, firstOf(1), second]) codes.push((await alone.produce(["a"], options))[0]);
    expect(codes).toEqual([NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS, 0, 0]);
  });
});
