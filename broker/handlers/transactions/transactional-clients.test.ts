import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { type BrokerId, NO_TOPIC_ID, type Offset, type PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { Alone } from "../../testing/alone.ts";
import { idOf, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import type { Participation, TakePart } from "../../transactions/participation.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import { describeProducers } from "#protocol/apis/61-describe-producers.ts";
import { readEndMarker } from "#protocol/records/end-marker.ts";
import { batchPositions, isControl } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";

const ID = 9;
const COMMITTED = 1;
const UNCOMMITTED = 0;

let alone: Alone;
let client: TestClient;
/** What the coordinator was asked. */
let asked: Participation[];
/** The coordinator; says that every partition takes part, unless a test decides otherwise. */
let coordinator: TakePart;

beforeEach(async () => {
  alone = new Alone(new MemoryDisk(), { partitions: 2 });
  await alone.start(1);
  client = alone.client;
  asked = [];
  coordinator = async ({ partitions }) => partitions.map(() => 0);
  const takePart: TakePart = (participation) => {
    asked.push(participation);
    return coordinator(participation);
  };
  Object.assign(alone.broker.context.transactions, { takePart });
});

afterEach(() => alone.stop());

/** A batch of a producer's transaction; `isTransactional: false`: of one without. */
const batch = (value: string, { sequence = 0, epoch = 0, id = ID, isTransactional = true } = {}): Buffer =>
  buildBatch([{ value, timestamp: alone.broker.clock.now() }], {
    isTransactional,
    ...(isTransactional ? { producer: { id, epoch, baseSequence: sequence } } : {}),
  });
const plain = (value: string): Buffer => batch(value, { isTransactional: false });

interface Send {
  readonly version?: number;
  readonly transactionalId?: string | null;
  readonly by?: TestClient;
}

/** Sends one batch to each partition, from 0 on. The answers' codes and offsets. */
async function send(batches: readonly Buffer[], { version = 12, transactionalId = "tx", by = client }: Send = {}) {
  const { responses } = await by.request(produce, version, {
    transactionalId,
    acks: -1,
    timeoutMs: 1000,
    topicData: [
      {
        name: version < 13 ? "t" : "",
        topicId: version < 13 ? NO_TOPIC_ID : idOf(1),
        partitionData: batches.map((records, index) => ({ index: index as PartitionIndex, records })),
      },
    ],
  });
  return responses[0]!.partitionResponses.map(({ errorCode, baseOffset }) => [errorCode, baseOffset]);
}

const codesOf = (answers: readonly (readonly number[])[]): (number | undefined)[] => answers.map(([code]) => code);

async function end(isCommit: boolean, { partitions = [0], producerEpoch = 0, topic = "t", by = client } = {}) {
  const { markers } = await by.request(writeTxnMarkers, 2, {
    markers: [
      {
        producerId: ID,
        producerEpoch,
        transactionResult: isCommit,
        topics: [{ name: topic, partitionIndexes: partitions as PartitionIndex[] }],
        coordinatorEpoch: 3,
        transactionVersion: 1,
      },
    ],
  });
  return markers[0]!.topics[0]!.partitions.map(({ errorCode }) => errorCode);
}

/** The records' values, with the markers among them. */
const valuesIn = (bytes: Uint8Array): string[] =>
  [...batchPositions(bytes)].flatMap((at) => {
    if (isControl(bytes, at)) return [readEndMarker(bytes, at)?.isCommit === true ? "(commit)" : "(abort)"];
    return Array.from(recordsOf(bytes, at), ({ value }) => String(value));
  });

interface Read {
  readonly offset?: number;
  readonly isolationLevel?: number;
  readonly maxWaitMs?: number;
  readonly session?: { readonly id: number; readonly epoch: number };
}

async function fetchAll({ offset = 0, isolationLevel = COMMITTED, maxWaitMs = 0, session }: Read) {
  const partition = { partition: 0 as PartitionIndex, fetchOffset: offset as Offset, partitionMaxBytes: 1_000_000 };
  const isNamed = session === undefined || session.epoch === 0;
  return await client.request(fetch, 18, {
    maxWaitMs,
    minBytes: 1,
    isolationLevel,
    sessionId: session?.id ?? 0,
    sessionEpoch: session?.epoch ?? -1,
    topics: isNamed ? [{ topicId: idOf(1), partitions: [partition] }] : [],
    forgottenTopicsData: [],
  });
}

async function read(options: Read = {}) {
  const { responses } = await fetchAll(options);
  const { errorCode, highWatermark, lastStableOffset, abortedTransactions, records } = responses[0]!.partitions[0]!;
  expect(errorCode).toBe(0);
  return { highWatermark, lastStableOffset, abortedTransactions, values: valuesIn(records ?? Buffer.alloc(0)) };
}

describe("a transactional producer", () => {
  test.each([
    [11, false],
    [12, true],
    [13, true],
  ])(
    "has its coordinator asked once for all partitions where its transaction begins (v%i)",
    async (version, mayAdd) => {
      expect(await send([batch("a"), batch("b")], { version })).toEqual([
        [0, 0],
        [0, 0],
      ]);
      expect(await send([batch("c", { sequence: 1 })], { version })).toEqual([[0, 1]]);
      const partitions = [0, 1].map((partition) => ({ topic: "t", partition }));
      expect(asked).toEqual([{ transactionalId: "tx", producerId: ID, producerEpoch: 0, partitions, mayAdd }]);
    },
  );

  test("keeps the order of its batches while its coordinator is asked", async () => {
    const { promise, resolve } = Promise.withResolvers<number[]>();
    coordinator = () => promise;
    const by = alone.broker.connect();
    const answers = [0, 1, 2].map((sequence) => send([batch(`${sequence}`, { sequence })], { by }));
    await settle();
    expect((await alone.fetch(0)).highWatermark).toBe(0);
    resolve([0]);
    expect((await Promise.all(answers)).flat()).toEqual([
      [0, 0],
      [0, 1],
      [0, 2],
    ]);
    expect((await read({ isolationLevel: UNCOMMITTED })).values).toEqual(["0", "1", "2"]);
    expect(asked).toHaveLength(1);
  });

  test.each([
    [11, 14, 19],
    [12, 15, 19],
    [12, 16, 19],
    [11, 51, 19],
    [12, 55, 19],
    [11, 90, 47],
    [10, 120, 48],
    [11, 120, 120],
    [12, 49, 49],
  ])("is told in version %i for the coordinator's %i: %i", async (version, code, told) => {
    coordinator = async () => [code];
    expect(await send([batch("a")], { version })).toEqual([[told, -1]]);
    coordinator = async () => [0];
    expect(await send([batch("a")], { version })).toEqual([[0, 0]]);
  });

  test("waits a moment for the end of its last transaction, and is then told to try again", async () => {
    const codes = [51, 51, 0];
    coordinator = async () => [codes.shift() ?? 51];
    const first = send([batch("a")]);
    await alone.broker.clock.advance(40);
    expect(await first).toEqual([[0, 0]]);
    const second = send([Buffer.alloc(0), batch("b")]);
    await alone.broker.clock.advance(99);
    expect(client.openCount).toBe(1);
    await alone.broker.clock.advance(1);
    expect(codesOf(await second)).toEqual([87, 51]);
  });

  test("may send other batches beside those of its transaction", async () => {
    coordinator = async () => [120];
    expect(codesOf(await send([batch("a"), plain("b")]))).toEqual([120, 0]);
    expect(codesOf(await send([plain("c")]))).toEqual([0]);
  });

  test("is refused as a whole without a transactional id, or for two producers", async () => {
    expect(codesOf(await send([plain("a"), batch("b")], { transactionalId: null }))).toEqual([53, 53]);
    expect(codesOf(await send([batch("a"), batch("b", { id: 10 })]))).toEqual([49, 49]);
    expect(codesOf(await send([batch("a"), batch("b", { epoch: 1 })]))).toEqual([49, 49]);
    expect([asked, (await alone.fetch(0)).highWatermark]).toEqual([[], 0]);
  });

  test("that has gone while its coordinator was asked gets nothing appended", async () => {
    const { promise, resolve } = Promise.withResolvers<number[]>();
    coordinator = () => promise;
    const other = alone.broker.connect();
    void send([batch("a")], { by: other });
    await settle();
    other.stream.destroy();
    await settle();
    resolve([0]);
    await settle();
    expect(await send([plain("b")])).toEqual([[0, 0]]);
  });
});

describe("a client that reads committed records", () => {
  test("gets them up to the first open transaction, and waits for its end", async () => {
    await send([plain("a")]);
    await send([batch("b")]);
    await send([plain("c")]);
    const marks = { highWatermark: 3, lastStableOffset: 1 };
    expect(await read()).toEqual({ ...marks, abortedTransactions: [], values: ["a"] });
    const all = { ...marks, abortedTransactions: null, values: ["a", "b", "c"] };
    expect(await read({ isolationLevel: UNCOMMITTED })).toEqual(all);

    const waiting = read({ offset: 1, maxWaitMs: 60_000 });
    await settle();
    expect(client.openCount).toBe(1);
    expect(await end(true, { by: alone.broker.connect() })).toEqual([0]);
    const ended = { highWatermark: 4, lastStableOffset: 4, abortedTransactions: [], values: ["b", "c", "(commit)"] };
    expect(await waiting).toEqual(ended);
  });

  test("hears which of them are of aborted transactions, from whatever offset it reads", async () => {
    await send([batch("a")]);
    await send([plain("b")]);
    await send([batch("c", { sequence: 1 })]);
    await end(false);
    await send([batch("d", { sequence: 2 })]);
    await end(true);
    const abortedTransactions = [{ producerId: ID, firstOffset: 0 }];
    const values = ["a", "b", "c", "(abort)", "d", "(commit)"];
    for (const offset of [0, 1, 2, 3]) {
      expect(await read({ offset })).toMatchObject({ abortedTransactions, values: values.slice(offset) });
    }
    expect(await read({ offset: 4 })).toMatchObject({ abortedTransactions: [], values: values.slice(4) });
  });

  test("gets an answer that has nothing but a marker at once: every client steps over it", async () => {
    await send([batch("a")]);
    await end(false);
    const answer = read({ offset: 1, maxWaitMs: 60_000 });
    expect(await answer).toMatchObject({ values: ["(abort)"] });
  });

  test("hears in a session of an open transaction, and gets its records once it has ended", async () => {
    await send([plain("a")]);
    const { sessionId } = await fetchAll({ offset: 1, session: { id: 0, epoch: 0 } });
    await send([batch("b")]);
    const told = await fetchAll({ session: { id: sessionId, epoch: 1 } });
    expect(told.responses[0]?.partitions).toMatchObject([{ highWatermark: 2, lastStableOffset: 1 }]);
    expect(told.responses[0]?.partitions[0]?.records).toHaveLength(0);
    expect((await fetchAll({ session: { id: sessionId, epoch: 2 } })).responses).toEqual([]);
    await end(true);
    const ended = await fetchAll({ session: { id: sessionId, epoch: 3 } });
    expect(valuesIn(ended.responses[0]!.partitions[0]!.records!)).toEqual(["b", "(commit)"]);
  });

  test("and then reads others in the same session, gets those at once", async () => {
    await send([batch("a")]);
    const { sessionId } = await fetchAll({ session: { id: 0, epoch: 0 } });
    expect((await fetchAll({ session: { id: sessionId, epoch: 1 } })).responses).toEqual([]);
    const all = await fetchAll({ isolationLevel: UNCOMMITTED, session: { id: sessionId, epoch: 2 } });
    expect(valuesIn(all.responses[0]!.partitions[0]!.records!)).toEqual(["a"]);
  });

  test("finds offsets below the first open transaction only", async () => {
    await send([plain("a")]);
    await alone.broker.clock.advance(10);
    await send([batch("b")]);
    const offsetOf = async (timestamp: number, isolationLevel: number): Promise<number> => {
      const { topics } = await client.request(listOffsets, 11, {
        replicaId: -1 as BrokerId,
        isolationLevel,
        topics: [{ name: "t", partitions: [{ partitionIndex: 0 as PartitionIndex, timestamp }] }],
      });
      return topics[0]!.partitions[0]!.offset;
    };
    const later = alone.broker.clock.now();
    const found = async (isolationLevel: number) => [
      await offsetOf(-1, isolationLevel),
      await offsetOf(later, isolationLevel),
      await offsetOf(later - 10, isolationLevel),
    ];
    expect(await found(UNCOMMITTED)).toEqual([2, 1, 0]);
    expect(await found(COMMITTED)).toEqual([1, -1, 0]);
  });
});

describe("the end of a transaction", () => {
  test("is written into each partition, and once more when it comes again", async () => {
    await send([batch("a"), batch("b")]);
    expect(await end(true, { partitions: [0, 1, 7] })).toEqual([0, 0, 3]);
    expect(await end(true, { partitions: [0] })).toEqual([0]);
    expect((await read()).values.slice(0, 2)).toEqual(["a", "(commit)"]);
    expect(await end(true, { topic: "nope" })).toEqual([3]);
  });

  test("is seen at the partition, as is the open transaction before", async () => {
    const describeOne = async () => {
      const topics = [{ name: "t", partitionIndexes: [0 as PartitionIndex] }];
      return (await client.request(describeProducers, 0, { topics })).topics[0]!.partitions[0]!.activeProducers;
    };
    await send([plain("a")]);
    await send([batch("b")]);
    const producer = { producerId: ID, producerEpoch: 0, lastSequence: 0 };
    expect(await describeOne()).toMatchObject([{ ...producer, coordinatorEpoch: -1, currentTxnStartOffset: 1 }]);
    await end(false);
    expect(await describeOne()).toMatchObject([{ ...producer, coordinatorEpoch: 3, currentTxnStartOffset: -1 }]);
  });

  test("in the topic of groups is their coordinator's; while that is elsewhere, the leader is another", async () => {
    expect(await end(true, { topic: "__consumer_offsets" })).toEqual([6]);
  });

  test.each(["ALTER", "CLUSTER_ACTION"] as const)("takes the right %s on the cluster", async (operation) => {
    const broker = new TestBroker({
      authorization: { superUsers: ["User:admin"], mode: "Enforce" },
    });
    const [replica] = broker.addTopic({ name: "t", id: 1 });
    broker.apply({ security: { decoyKey: "d", users: [], acls: [] } });
    const by = broker.connect();
    expect([await end(false, { by }), replica!.logEnd]).toEqual([[31], 0]);
    const whose = { patternType: "LITERAL", principal: "User:ANONYMOUS", host: "*", permission: "ALLOW" } as const;
    const right = { ...whose, resourceType: "CLUSTER", resourceName: "kafka-cluster", operation } as const;
    broker.apply({ security: { decoyKey: "d", users: [], acls: [right] } });
    const answer = end(false, { by });
    await settle();
    expect(by.openCount).toBe(1);
    replica!.commit();
    expect([await answer, replica!.logEnd]).toEqual([[0], 1]);
  });
});
