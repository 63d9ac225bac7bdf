import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { offset, type PartitionIndex, type TopicId } from "#base/ids.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { Network } from "#ports/network.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { addOffsetsToTxn } from "#protocol/apis/25-add-offsets-to-txn.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { type WriteTxnMarkersRequest, writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { Peers } from "../../peers/peers.ts";
import type { Replica } from "../../replication/replica.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { Alone } from "../../testing/alone.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { CLOSE_INTERVAL_MS } from "../../transactions/end-connections-state.ts";
import type { Producer } from "../../transactions/transaction-state.ts";

type Topic = WriteTxnMarkersRequest["markers"][number]["topics"][number];

const FIRST = 0 as PartitionIndex;
const transactionalId = "x";
const REJECTED = [kafkaErrors.NOT_LEADER_OR_FOLLOWER, kafkaErrors.NOT_LEADER_OR_FOLLOWER];

let disk: MemoryDisk;
let alone: Alone;
let peers: Peers;
let epoch: number;
let producer: Producer;
let sequence: number;
/** The coordinator gives up this many marker requests, which are then in `delayed`. */
let delayCount: number;
let delayed: WriteTxnMarkersRequest[];

beforeEach(async () => {
  disk = new MemoryDisk();
  const otherTopics = [{ name: TRANSACTIONS_TOPIC, id: 3 }];
  alone = new Alone(disk, { hasGroups: true, otherTopics });
  [epoch, sequence, delayCount, delayed] = [0, 0, 0, []];
  await start();
  const init = { transactionalId, transactionTimeoutMs: 600_000 };
  const { producerId, producerEpoch } = await settled(alone.client.request(initProducerId, 4, init));
  producer = { producerId, producerEpoch };
});

afterEach(() => expect(alone.broker.bugs).toEqual([]));

async function start(): Promise<void> {
  await alone.start(++epoch);
  const { broker } = alone;
  peers = new Peers({} as Network, { broker: broker.context, onBug: (error) => broker.bugs.push(error) });
  broker.admin = async () => ({ kind: "allocateProducerIds", first: epoch * 1000, count: 1000 });
  broker.ask = async (to, question) => {
    if (question.api.key !== writeTxnMarkers.key || delayed.length >= delayCount) return peers.ask(to, question);
    delayed.push(question.body as WriteTxnMarkersRequest);
    return { kind: "lost" };
  };
  broker.context.transactions.refresh();
  await settled(Promise.resolve());
}

async function settled<T>(response: Promise<T>): Promise<T> {
  for (let step = 0; step < 50; step++) await alone.broker.clock.advance(10);
  return response;
}

const replica = (topic: string): Replica => alone.manager.getByName(topic, 0)!;

/** Starts a transaction of version 1 with one record, and stages the offset of that record's sequence. */
async function begin(): Promise<void> {
  const { client } = alone;
  const { producerId, producerEpoch } = producer;
  const added = {
    transactions: [],
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: "t", partitions: [FIRST] }],
  };
  await settled(client.request(addPartitionsToTxn, 3, added));
  const baseSequence = sequence++;
  const options = { producer: { id: producerId, epoch: producerEpoch, baseSequence }, isTransactional: true };
  const partitionData = [{ index: FIRST, records: buildBatch([{ value: "v", timestamp: 1 }], options) }];
  const body = { transactionalId, acks: -1, timeoutMs: 1000, topicData: [{ name: "t", partitionData }] };
  await settled(client.request(produce, 10, body));
  const group = { ...producer, transactionalId, groupId: "g" };
  await settled(client.request(addOffsetsToTxn, 0, group));
  const partitions = [{ partitionIndex: FIRST, committedOffset: offset(baseSequence), committedMetadata: "" }];
  await settled(client.request(txnOffsetCommit, 3, { ...group, memberId: "", topics: [{ name: "t", partitions }] }));
  expect(await openParts()).toEqual(["records", "offsets"]);
}

async function end(committed: boolean, client = alone.client): Promise<void> {
  const { errorCode } = await settled(client.request(endTxn, 1, { ...producer, transactionalId, committed }));
  expect(errorCode).toBe(0);
}

async function groupOffset(): Promise<number | "unstable"> {
  const body = { groupId: "g", topics: [{ name: "t", partitionIndexes: [FIRST] }], groups: [], requireStable: true };
  const found = (await settled(alone.client.request(offsetFetch, 7, body))).topics[0]!.partitions[0]!;
  return found.errorCode === 0 ? found.committedOffset : "unstable";
}

async function openParts(): Promise<string[]> {
  const { lastStableOffset, log } = replica("t");
  const hasOpenOffsets = (await groupOffset()) === "unstable";
  return [...(lastStableOffset < log.logEnd ? ["records"] : []), ...(hasOpenOffsets ? ["offsets"] : [])];
}

/** The error codes of a marker request that arrives from a broker. */
async function deliver(body: WriteTxnMarkersRequest): Promise<number[]> {
  const question = { api: writeTxnMarkers, version: 2, body, timeoutMs: 1000 };
  const asked = await peers.ask(alone.broker.context.brokerId, question);
  if (asked.kind !== "answered") throw new Error(asked.kind);
  return asked.body.markers.flatMap(({ topics }) => topics.map(({ partitions }) => partitions[0]!.errorCode));
}

const withStamp = ({ markers }: WriteTxnMarkersRequest, edit: Partial<Topic["stamp"]>): WriteTxnMarkersRequest => ({
  markers: markers.map((marker) => ({
    ...marker,
    topics: marker.topics.map((topic) => ({ ...topic, stamp: { ...topic.stamp, ...edit } })),
  })),
});

/** Ends a transaction whose first marker request is delayed, and starts the next one. Returns that request. */
async function supersede({ isCommit }: { isCommit: boolean }): Promise<WriteTxnMarkersRequest> {
  await begin();
  delayCount = 1;
  await end(isCommit);
  expect(await openParts()).toEqual([]);
  await begin();
  return delayed[0]!;
}

describe("a marker that arrives after its retry", () => {
  test.each([
    ["abort", false, 1],
    ["commit", true, 0],
  ])("does not %s the next transaction, in an unchanged leader epoch", async (_, isCommit, committedOffset) => {
    const late = await supersede({ isCommit });
    expect(await settled(deliver(late))).toEqual(REJECTED);
    expect(await openParts()).toEqual(["records", "offsets"]);
    await end(!isCommit);
    const { log } = replica("t");
    const aborted = await log.abortedBetween(offset(0), log.logEnd);
    expect(aborted.map(({ firstOffset }) => firstOffset)).toEqual([isCommit ? 2 : 0]);
    expect(await groupOffset()).toBe(committedOffset);
  });

  test("is rejected by the leader of a later epoch, which has not seen the retry", async () => {
    const late = await supersede({ isCommit: false });
    disk.crash({ losesPageCache: false });
    await start();
    expect(await settled(deliver(late))).toEqual(REJECTED);
    expect(await openParts()).toEqual(["records", "offsets"]);
    await end(true);
    expect([await openParts(), await groupOffset()]).toEqual([[], 1]);
  });

  test("is rejected after the leader has held it", async () => {
    const late = await supersede({ isCommit: false });
    const held = ["t", OFFSETS_TOPIC].map((topic) => replica(topic).writes);
    for (const writes of held) writes.pauseAppends();
    const errorCodes = deliver(late);
    await settled(Promise.resolve());
    for (const writes of held) writes.resumeAppends();
    expect(await settled(errorCodes)).toEqual(REJECTED);
    expect(await openParts()).toEqual(["records", "offsets"]);
  });

  test("is rejected by a topic that was created again with the same name", async () => {
    const late = await supersede({ isCommit: false });
    const ofDeleted = withStamp(late, { attempt: 1000, topicId: "e".repeat(32) as TopicId });
    expect(await settled(deliver(ofDeleted))).toEqual(REJECTED);
  });
});

test("a retry completes its transaction although the first attempt has arrived before it", async () => {
  await begin();
  delayCount = Number.POSITIVE_INFINITY;
  await end(true);
  expect(await settled(deliver(delayed[0]!))).toEqual([0, 0]);
  delayCount = 0;
  await settled(Promise.resolve());
  await begin();
});

test("a marker without a stamp is accepted", async () => {
  const late = await supersede({ isCommit: false });
  expect(await settled(deliver(withStamp(late, { attempt: -1 })))).toEqual([0, 0]);
});

test("an administrator's abort is accepted, and its stamp does not supersede the coordinator's", async () => {
  const late = await supersede({ isCommit: false });
  await settled(alone.client.request(writeTxnMarkers, 1, withStamp(late, { attempt: 1000 })));
  expect(await openParts()).toEqual([]);
  await end(false);
  await begin();
});

describe("an EndTxn of version 1 on a connection older than that of the previous EndTxn", () => {
  /** Sends a commit, and returns whether the broker has closed the connection instead of responding. */
  async function isClosedAtCommit(client: TestClient): Promise<boolean> {
    void client.request(endTxn, 1, { ...producer, transactionalId, committed: true }).catch(() => {});
    await settled(Promise.resolve());
    return client.isClosed;
  }

  const connect = (): Promise<TestClient> => settled(Promise.resolve(alone.broker.connect()));

  test("closes its connection without effect, and a retry on a new connection succeeds", async () => {
    const [older, newer] = [await connect(), await connect()];
    await begin();
    await end(true, newer);
    await begin();
    expect(await isClosedAtCommit(older)).toBe(true);
    expect(await openParts()).toEqual(["records", "offsets"]);
    await end(false, await connect());
    expect(await groupOffset()).toBe(0);
  });

  test("closes at most one connection of a pool in each interval", async () => {
    const pool = [await connect(), await connect(), await connect(), await connect()];
    const closed: boolean[] = [];
    for (const client of pool.toReversed()) {
      await begin();
      if (client === pool[0]) await alone.broker.clock.advance(CLOSE_INTERVAL_MS);
      closed.push(await isClosedAtCommit(client));
      if (client.isClosed) await end(true, await connect());
    }
    expect(closed).toEqual([false, true, false, true]);
  });
});
