import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, PartitionIndex } from "#base/ids.ts";
import type { Operation, ResourceType } from "#contract/acls.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, partitionRow, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { type AddPartitionsToTxnRequest, addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { addOffsetsToTxn } from "#protocol/apis/25-add-offsets-to-txn.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { type WriteTxnMarkersRequest, writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import { describeTransactions } from "#protocol/apis/65-describe-transactions.ts";
import { listTransactions } from "#protocol/apis/66-list-transactions.ts";
import { UNSYNCED } from "#contract/sync-default.ts";
import type { AskBroker } from "#protocol/question.ts";
import { partitionOfKey } from "../../coordination/key-hash.ts";

const STATE_ID = 100;
const FIRST_PRODUCER_ID = 1000;
const ANY = { stateFilters: [], producerIdFilters: [] };

interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Broker 1 coordinates every transactional id; topic `t` has three partitions, which it leads. */
class Scene {
  readonly broker: TestBroker;
  readonly log: FakeReplica;
  readonly client: TestClient;
  /** Every marker that a leader was asked for, with the leader's id. */
  readonly markers: { broker: number; marker: WriteTxnMarkersRequest["markers"][number] }[] = [];
  /** What leaders answer to markers; null: nothing yet. */
  markerCode: number | null = 0;

  constructor({ isReady = true, config = {} as Record<string, string>, hasAcls = false } = {}) {
    const authorization = { superUsers: [], mode: "Enforce" } as const;
    // power-loss.test.ts has the transactions of synced topics.
    this.broker = new TestBroker({ config: { ...UNSYNCED, ...config }, ...(hasAcls ? { authorization } : {}) });
    this.broker.admin = async () => ({ kind: "allocateProducerIds", first: FIRST_PRODUCER_ID, count: 1000 });
    this.broker.ask = this.#ask as AskBroker;
    this.broker.addTopic({ name: "t", id: 1, partitions: 3 });
    this.broker.addTopic({ name: OFFSETS_TOPIC, id: 2 });
    const [log] = this.broker.addTopic({ name: TRANSACTIONS_TOPIC, id: STATE_ID });
    this.log = log!;
    this.log.isReadyAsLeader = isReady;
    this.broker.context.transactions.refresh();
    // Nobody is served before the rules are known.
    if (hasAcls) this.allow("READ", "TOPIC", "other");
    this.client = this.broker.connect();
  }

  readonly #ask = async (broker: number, { api, version, body }: Parameters<AskBroker>[1]) => {
    if (api.key !== writeTxnMarkers.key) {
      return { kind: "answered", body: await this.client.request(api, version, body) };
    }
    const { markers } = body as unknown as WriteTxnMarkersRequest;
    for (const marker of markers) this.markers.push({ broker, marker });
    if (this.markerCode === null) return new Promise(() => {});
    const errorCode = this.markerCode;
    const answered = markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    }));
    return { kind: "answered", body: { markers: answered } };
  };

  /** Lets happen what is due by now, and soon. */
  async turns(count = 30): Promise<void> {
    for (let turn = 0; turn < count; turn++) {
      await this.broker.clock.advance(1);
      this.log.commit();
    }
  }

  /** Runs what is due, commits what was appended, and answers what `answer` comes to. */
  async settled<T>(answer: Promise<T>): Promise<T> {
    let isDone = false;
    const watched = answer.finally(() => {
      isDone = true;
    });
    for (let turn = 0; turn < 200 && !isDone; turn++) {
      await this.broker.clock.advance(1);
      this.log.commit();
    }
    return watched;
  }

  /** Of every client. */
  allow(operation: Operation, resourceType: ResourceType, resourceName: string): void {
    const of = { patternType: "LITERAL", principal: "User:ANONYMOUS", host: "*", permission: "ALLOW" } as const;
    const acls = [{ ...of, resourceType, resourceName, operation }];
    this.broker.apply({ security: { decoyKey: "d", users: [], acls } });
  }

  init(before: Partial<Producer> = {}, { id = "id", timeoutMs = 60_000, version = 5 } = {}) {
    const body = { transactionalId: id, transactionTimeoutMs: timeoutMs, ...before };
    return this.settled(this.client.request(initProducerId, version, body));
  }

  /** As the leader of a partition asks for a producer of version 2. */
  async add(producer: Producer, partition = 0, { id = "id", verifyOnly = false, topic = "t" } = {}): Promise<number> {
    const [code] = await this.settled(
      this.broker.context.transactions.takePart({
        transactionalId: id,
        ...pick(producer),
        partitions: [{ topic, partition }],
        mayAdd: !verifyOnly,
      }),
    );
    return code!;
  }

  end(producer: Producer, isCommit = true, { id = "id", version = 5 } = {}) {
    const body = { transactionalId: id, ...pick(producer), committed: isCommit };
    return this.settled(this.client.request(endTxn, version, body));
  }

  async state(id = "id") {
    const { transactionStates } = await this.client.request(describeTransactions, 0, { transactionalIds: [id] });
    return transactionStates[0]!;
  }

  /** What a broker knows that takes over after this one. */
  async successor(options: { markerCode?: number | null } = {}): Promise<Scene> {
    const next = new Scene({ isReady: false });
    if (options.markerCode !== undefined) next.markerCode = options.markerCode;
    for (const { bytes } of this.log.kept) next.log.append(new Uint8Array(bytes));
    next.log.commit();
    next.log.isReadyAsLeader = true;
    await next.turns();
    return next;
  }
}

const pick = ({ producerId, producerEpoch }: Producer): Producer => ({ producerId, producerEpoch });

describe("the coordinator of a transactional id", () => {
  test("is found by the topic of transactions, which is created for the first", async () => {
    const broker = new TestBroker();
    const config = {};
    broker.admin = async () => {
      broker.addTopic({ name: TRANSACTIONS_TOPIC, id: STATE_ID, partitions: 50 });
      const topic = { name: TRANSACTIONS_TOPIC, topicId: idOf(STATE_ID), partitionCount: 50, replicationFactor: 3 };
      return { kind: "createTopics", topics: [{ ...topic, config, errorCode: 0, errorMessage: null }] };
    };
    const ask = () => broker.connect().request(findCoordinator, 5, { key: "", keyType: 1, coordinatorKeys: ["x"] });
    expect((await ask()).coordinators[0]).toMatchObject({ errorCode: 0, nodeId: 1 });
    expect(broker.asked).toMatchObject([
      {
        topics: [
          {
            name: TRANSACTIONS_TOPIC,
            partitionCount: 50,
            replicationFactor: 3,
            config: {
              "min.insync.replicas": "2",
              "cleanup.policy": "delete",
              "unclean.leader.election.enable": "false",
            },
          },
        ],
      },
    ]);
  });

  test("is not available while the topic cannot be created", async () => {
    const client = new TestBroker().connect();
    const found = await client.request(findCoordinator, 5, { key: "", keyType: 1, coordinatorKeys: ["x"] });
    expect(found.coordinators[0]?.errorCode).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
  });

  test("answers nothing before it has read its ids, nor for ids of others", async () => {
    const scene = new Scene({ isReady: false });
    const { COORDINATOR_LOAD_IN_PROGRESS } = kafkaErrors;
    const producer = { producerId: 1, producerEpoch: 0 };
    expect(await scene.add(producer)).toBe(COORDINATOR_LOAD_IN_PROGRESS);
    expect(await scene.add(producer, 0, { verifyOnly: true })).toBe(COORDINATOR_LOAD_IN_PROGRESS);
    expect((await scene.state()).errorCode).toBe(COORDINATOR_LOAD_IN_PROGRESS);
    expect((await scene.client.request(listTransactions, 2, ANY)).errorCode).toBe(14);
    const elsewhere = partitionRow({ name: TRANSACTIONS_TOPIC, id: STATE_ID, leader: 2 }, 0);
    const row = { ...elsewhere, leaderEpoch: 6 as LeaderEpoch, partitionEpoch: 8 as typeof elsewhere.partitionEpoch };
    scene.broker.apply({ partitions: [row] });
    scene.broker.context.transactions.refresh();
    expect((await scene.init()).errorCode).toBe(kafkaErrors.NOT_COORDINATOR);
    expect((await scene.client.request(listTransactions, 2, ANY)).errorCode).toBe(0);
  });

  test("has clients wait while it reads its ids, and after a second ask again", async () => {
    const scene = new Scene({ isReady: false });
    const body = { transactionalId: "id", transactionTimeoutMs: 1000 };
    const first = scene.client.request(initProducerId, 5, body);
    await scene.turns(1010);
    expect((await first).errorCode).toBe(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS);
    const second = scene.client.request(initProducerId, 5, body);
    await scene.turns();
    scene.log.isReadyAsLeader = true;
    expect((await scene.settled(second)).errorCode).toBe(0);
    const third = new Scene({ isReady: false });
    const lost = third.client.request(initProducerId, 5, body);
    await third.turns();
    third.broker.context.transactions.stop();
    expect((await lost).errorCode).toBe(kafkaErrors.NOT_COORDINATOR);
  });

  test("loses its ids with the leadership: requests under way are sent to the next", async () => {
    const scene = new Scene();
    const answer = scene.client.request(initProducerId, 5, { transactionalId: "id", transactionTimeoutMs: 1000 });
    await scene.broker.clock.advance(5);
    scene.broker.context.transactions.stop();
    expect((await scene.settled(answer)).errorCode).toBe(kafkaErrors.NOT_COORDINATOR);
  });

  test("says nothing from memory when it may have been replaced: the next may know another producer", async () => {
    const scene = new Scene();
    const producer = await scene.init();
    expect([await scene.add(producer), (await scene.end(producer)).errorCode]).toEqual([0, 0]);
    await scene.turns();
    scene.log.leaderCheck = kafkaErrors.REQUEST_TIMED_OUT;
    const { NOT_COORDINATOR } = kafkaErrors;
    expect((await scene.end(producer)).errorCode).toBe(NOT_COORDINATOR);
    expect(await scene.add(producer)).toBe(NOT_COORDINATOR);
    expect(await scene.add(producer, 0, { verifyOnly: true })).toBe(NOT_COORDINATOR);
    scene.log.leaderCheck = 0;
    expect((await scene.end(producer)).errorCode).toBe(0);
    expect(await scene.add(producer)).toBe(kafkaErrors.PRODUCER_FENCED);
  });
});

describe("a transaction of version 2", () => {
  test("is committed by one marker to each leader, and the producer goes on with the next epoch", async () => {
    const scene = new Scene();
    const producer = await scene.init();
    expect(producer).toMatchObject({ errorCode: 0, producerId: FIRST_PRODUCER_ID, producerEpoch: 0 });
    expect([await scene.add(producer, 0), await scene.add(producer, 2)]).toEqual([0, 0]);
    expect(await scene.state()).toMatchObject({
      errorCode: 0,
      transactionState: "Ongoing",
      transactionTimeoutMs: 60_000,
      topics: [{ topic: "t", partitions: [0, 2] }],
    });
    const next = await scene.end(producer);
    expect(next).toMatchObject({ errorCode: 0, producerId: FIRST_PRODUCER_ID, producerEpoch: 1 });
    await scene.turns();
    const marker = { producerId: FIRST_PRODUCER_ID, producerEpoch: 1, transactionResult: true, coordinatorEpoch: 5 };
    expect(scene.markers).toMatchObject([
      { broker: 1, marker: { ...marker, transactionVersion: 2, topics: [{ name: "t", partitionIndexes: [0, 2] }] } },
    ]);
    expect(await scene.state()).toMatchObject({ transactionState: "CompleteCommit", topics: [] });
    expect(await scene.add(next)).toBe(0);
    expect(await scene.add(producer)).toBe(kafkaErrors.PRODUCER_FENCED);
  });

  test("is ended before its markers are written, and a repeated end waits for them", async () => {
    const scene = new Scene();
    const producer = await scene.init();
    await scene.add(producer);
    scene.markerCode = kafkaErrors.NOT_LEADER_OR_FOLLOWER;
    const next = await scene.end(producer);
    expect(next.errorCode).toBe(0);
    expect(await scene.state()).toMatchObject({
      transactionState: "PrepareCommit",
      topics: [{ topic: "t", partitions: [0] }],
    });
    // Leaders do not wait for markers: other transactions come behind them.
    expect(await scene.add(next)).toBe(kafkaErrors.CONCURRENT_TRANSACTIONS);
    expect((await scene.end(producer)).errorCode).toBe(kafkaErrors.CONCURRENT_TRANSACTIONS);
    scene.markerCode = 0;
    await scene.turns(200);
    expect(await scene.end(producer)).toMatchObject({ errorCode: 0, producerEpoch: 1 });
    expect(await scene.add(next)).toBe(0);
  });

  test.each([
    ["committed", 0],
    ["aborted", kafkaErrors.PRODUCER_FENCED],
  ])("that was %s answers %d when Flink commits it again in version 1", async (outcome, errorCode) => {
    const scene = new Scene();
    const producer = await scene.init();
    await scene.add(producer);
    await scene.end(producer, outcome === "committed");
    expect((await scene.end(producer, true, { version: 4 })).errorCode).toBe(errorCode);
  });

  test("gets the partitions that several leaders ask for at once", async () => {
    const scene = new Scene();
    const producer = await scene.init();
    const before = scene.log.kept.length;
    expect(await Promise.all([0, 1, 2].map((partition) => scene.add(producer, partition)))).toEqual([0, 0, 0]);
    expect(await scene.state()).toMatchObject({ topics: [{ topic: "t", partitions: [0, 1, 2] }] });
    expect(scene.log.kept.length - before).toBe(2);
  });

  test("may be named any number of times in one request", async () => {
    const scene = new Scene();
    const topics = [{ name: "t", partitions: [0 as PartitionIndex] }];
    const one = { transactionalId: "id", ...pick(await scene.init()), verifyOnly: false, topics };
    const request = { transactions: Array(20_000).fill(one) } as AddPartitionsToTxnRequest;
    const { resultsByTransaction: results } = await scene.settled(scene.client.request(addPartitionsToTxn, 5, request));
    expect(results.at(-1)?.topicResults[0]?.resultsByPartition[0]?.partitionErrorCode).toBe(0);
  });

  test("has no partition that does not exist, and tells which it has", async () => {
    const scene = new Scene();
    const producer = await scene.init();
    expect(await scene.add(producer, 7)).toBe(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION);
    expect(await scene.add(producer, 1, { verifyOnly: true })).toBe(kafkaErrors.TRANSACTION_ABORTABLE);
    await scene.add(producer, 1);
    expect(await scene.add(producer, 1, { verifyOnly: true })).toBe(0);
    expect(await scene.add(producer, 1, { id: "other" })).toBe(kafkaErrors.INVALID_PRODUCER_ID_MAPPING);
  });
});

describe("a transaction of version 1", () => {
  const addAs = (scene: Scene, producer: Producer, names: string[], version = 3) =>
    scene.settled(
      scene.client.request(addPartitionsToTxn, version, {
        transactions: [],
        v3AndBelowTransactionalId: "id",
        v3AndBelowProducerId: producer.producerId,
        v3AndBelowProducerEpoch: producer.producerEpoch,
        v3AndBelowTopics: names.map((name) => ({ name, partitions: [0 as PartitionIndex] })),
      }),
    );
  const codesIn = ({ resultsByTopicV3AndBelow: topics }: Awaited<ReturnType<typeof addAs>>): (number | undefined)[] =>
    topics.map(({ resultsByPartition }) => resultsByPartition[0]?.partitionErrorCode);

  test("takes partitions and a group's offsets, and keeps its producer's epoch", async () => {
    const scene = new Scene();
    const producer = await scene.init({}, { version: 4 });
    expect(codesIn(await addAs(scene, producer, ["t"]))).toEqual([0]);
    const body = { transactionalId: "id", ...pick(producer), groupId: "g" };
    expect((await scene.settled(scene.client.request(addOffsetsToTxn, 3, body))).errorCode).toBe(0);
    expect((await scene.state()).topics.map(({ topic }) => topic)).toEqual(["t", OFFSETS_TOPIC]);
    expect((await scene.end(producer, false, { version: 4 })).errorCode).toBe(0);
    await scene.turns();
    expect(scene.markers).toMatchObject([
      { marker: { producerEpoch: 0, transactionResult: false, transactionVersion: 0 } },
    ]);
    expect((await scene.end(producer, false, { version: 4 })).errorCode).toBe(0);
    expect(codesIn(await addAs(scene, producer, ["t"]))).toEqual([0]);
  });

  test("takes no partition if one of them cannot be added", async () => {
    const scene = new Scene();
    const producer = await scene.init();
    expect(codesIn(await addAs(scene, producer, ["t", "none", TRANSACTIONS_TOPIC]))).toEqual([55, 3, 29]);
    expect(await scene.state()).toMatchObject({ transactionState: "Empty", topics: [] });
  });

  test("calls fenced producers what their clients know", async () => {
    const scene = new Scene();
    const old = await scene.init();
    await scene.init();
    expect(codesIn(await addAs(scene, old, ["t"], 1))).toEqual([kafkaErrors.INVALID_PRODUCER_EPOCH]);
    expect(codesIn(await addAs(scene, old, ["t"], 2))).toEqual([kafkaErrors.PRODUCER_FENCED]);
    expect((await scene.end(old, true, { version: 1 })).errorCode).toBe(kafkaErrors.INVALID_PRODUCER_EPOCH);
    expect((await scene.init(pick(old), { version: 3 })).errorCode).toBe(kafkaErrors.INVALID_PRODUCER_EPOCH);
    expect((await scene.init(pick(old), { version: 4 })).errorCode).toBe(kafkaErrors.PRODUCER_FENCED);
  });
});

describe("a producer", () => {
  test("that comes back aborts what it has left open, and gets a newer epoch", async () => {
    const scene = new Scene();
    const old = await scene.init();
    await scene.add(old);
    expect(await scene.init()).toMatchObject({ errorCode: 0, producerId: old.producerId, producerEpoch: 2 });
    expect(scene.markers).toMatchObject([{ marker: { producerEpoch: 1, transactionResult: false } }]);
    expect(await scene.add(old)).toBe(kafkaErrors.PRODUCER_FENCED);
  });

  test("uses up one epoch, however often the log refuses to take it", async () => {
    const scene = new Scene();
    const old = await scene.init();
    await scene.add(old);
    scene.log.refusal = kafkaErrors.NOT_ENOUGH_REPLICAS;
    for (let tried = 0; tried < 3; tried++) {
      expect((await scene.init()).errorCode).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    }
    scene.log.refusal = 0;
    expect(await scene.init()).toMatchObject({ errorCode: 0, producerEpoch: 2 });
  });

  test("may not name half of what it was, nor a time that is too long", async () => {
    const scene = new Scene({ config: { "transaction.max.timeout.ms": "1000" } });
    const codeOf = async (before: Partial<Producer>, options = {}) =>
      (await scene.init(before, { timeoutMs: 1000, ...options })).errorCode;
    expect(await codeOf({ producerId: 5 })).toBe(kafkaErrors.INVALID_REQUEST);
    expect(await codeOf({ producerEpoch: 5 })).toBe(kafkaErrors.INVALID_REQUEST);
    expect(await codeOf({}, { id: "" })).toBe(kafkaErrors.INVALID_REQUEST);
    expect(await codeOf({}, { timeoutMs: 1001 })).toBe(kafkaErrors.INVALID_TRANSACTION_TIMEOUT);
    expect(await codeOf({}, { timeoutMs: 0 })).toBe(kafkaErrors.INVALID_TRANSACTION_TIMEOUT);
    expect(await codeOf({})).toBe(0);
  });

  test("that falls silent has its transaction aborted, and its id forgotten after a while", async () => {
    const scene = new Scene({
      config: {
        "transaction.abort.timed.out.transaction.cleanup.interval.ms": "10",
        "transaction.remove.expired.transaction.cleanup.interval.ms": "10",
        "transactional.id.expiration.ms": "5000",
      },
    });
    const { transactions } = scene.broker.context;
    transactions.start();
    const producer = await scene.init({}, { timeoutMs: 300 });
    await scene.add(producer);
    await scene.turns(200);
    expect(await scene.state()).toMatchObject({ transactionState: "Ongoing" });
    await scene.turns(200);
    expect(await scene.state()).toMatchObject({ transactionState: "CompleteAbort", producerEpoch: 1 });
    expect(transactions.timedOutCount).toBe(1);
    // What it meant to commit is lost. After an abort it may go on.
    expect((await scene.end(producer)).errorCode).toBe(kafkaErrors.INVALID_TXN_STATE);
    expect(await scene.end(producer, false)).toMatchObject({ errorCode: 0, producerEpoch: 1 });
    scene.broker.clock.jump(5000);
    await scene.turns();
    expect((await scene.state()).errorCode).toBe(kafkaErrors.TRANSACTIONAL_ID_NOT_FOUND);
    expect((await (await scene.successor()).state()).errorCode).toBe(kafkaErrors.TRANSACTIONAL_ID_NOT_FOUND);
    transactions.stop();
  });
});

describe("ids without number", () => {
  const config = {
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "10",
    "transaction.max.timeout.ms": "60000",
    "transactional.id.slots": "3",
  };

  test("are refused at the limit, until the one that has rested longest may be forgotten", async () => {
    const scene = new Scene({ config });
    const { transactions } = scene.broker.context;
    transactions.start();
    for (const id of ["a", "b", "c"]) await scene.init({}, { id });
    await scene.turns();
    expect((await scene.init({}, { id: "d" })).errorCode).toBe(kafkaErrors.THROTTLING_QUOTA_EXCEEDED);
    expect(await scene.init({}, { id: "a" })).toMatchObject({ errorCode: 0, producerEpoch: 1 });
    scene.broker.clock.jump(60_000);
    await scene.turns();
    const { transactionStates } = await scene.client.request(listTransactions, 0, ANY);
    expect(transactionStates.map(({ transactionalId }) => transactionalId)).toEqual(["a", "c"]);
    expect((await scene.init({}, { id: "d" })).errorCode).toBe(0);
    transactions.stop();
  });

  test("count by their length", async () => {
    const scene = new Scene({ config });
    expect((await scene.init({}, { id: "a".repeat(600) })).errorCode).toBe(0);
    expect((await scene.init()).errorCode).toBe(kafkaErrors.THROTTLING_QUOTA_EXCEEDED);
  });
});

describe("the next coordinator", () => {
  test("goes on with open transactions, and sends the markers of those that have ended", async () => {
    const scene = new Scene();
    const [open, ended] = [await scene.init(), await scene.init({}, { id: "ended" })];
    await scene.add(open);
    await scene.add(ended, 1, { id: "ended" });
    scene.markerCode = null;
    expect((await scene.end(ended, true, { id: "ended" })).errorCode).toBe(0);
    const next = await scene.successor();
    expect(next.markers).toMatchObject([{ marker: { producerId: ended.producerId, transactionResult: true } }]);
    expect(await next.end(ended, true, { id: "ended" })).toMatchObject({ errorCode: 0, producerEpoch: 1 });
    expect(await next.state()).toMatchObject({ transactionState: "Ongoing", topics: [{ partitions: [0] }] });
    expect((await next.end(open)).errorCode).toBe(0);
  });

  test("gives a repeated request the answer that was lost", async () => {
    const scene = new Scene();
    const first = await scene.init();
    const bumped = await scene.init(pick(first));
    const next = await scene.successor();
    expect(pick(await next.init(pick(first)))).toEqual(pick(bumped));
  });

  test("finds a short log: current records are rewritten, and the others are deleted", async () => {
    const config = { "transaction.state.log.segment.bytes": "2048", "coordinator.rewrite.delete.delay.ms": "0" };
    const scene = new Scene({ config });
    const other = await scene.init({}, { id: "other" });
    let producer: Producer = await scene.init();
    for (let round = 0; round < 60; round++) {
      expect(await scene.add(producer)).toBe(0);
      producer = await scene.end(producer);
      await scene.turns(5);
    }
    expect(scene.log.logStart).toBeGreaterThan(100);
    const next = await scene.successor();
    expect(await next.add(producer)).toBe(0);
    expect(await next.add(other, 0, { id: "other" })).toBe(0);
  });
});

test("each request takes the rights that it takes in Kafka", async () => {
  const scene = new Scene({ hasAcls: true });
  const { client } = scene;
  const add = async (producer: Producer): Promise<number> => {
    const { resultsByTopicV3AndBelow: results } = await scene.settled(
      client.request(addPartitionsToTxn, 3, {
        transactions: [],
        v3AndBelowTransactionalId: "id",
        v3AndBelowProducerId: producer.producerId,
        v3AndBelowProducerEpoch: producer.producerEpoch,
        v3AndBelowTopics: [{ name: "t", partitions: [0 as PartitionIndex] }],
      }),
    );
    return results[0]!.resultsByPartition[0]!.partitionErrorCode;
  };
  const addOffsets = async (producer: Producer): Promise<number> => {
    const body = { transactionalId: "id", ...pick(producer), groupId: "g" };
    return (await scene.settled(client.request(addOffsetsToTxn, 4, body))).errorCode;
  };
  const find = async (): Promise<number | undefined> =>
    (await client.request(findCoordinator, 5, { key: "", keyType: 1, coordinatorKeys: ["id"] })).coordinators[0]
      ?.errorCode;
  const list = async () => (await client.request(listTransactions, 2, ANY)).transactionStates.length;
  const codes = async (producer: Producer) => [
    await find(),
    (await scene.init(producer)).errorCode,
    await add(producer),
    await addOffsets(producer),
    (await scene.end(producer)).errorCode,
    (await scene.state()).errorCode,
    await list(),
  ];
  expect(await codes({ producerId: 1, producerEpoch: 0 })).toEqual([53, 53, 53, 53, 53, 53, 0]);
  scene.allow("WRITE", "TRANSACTIONAL_ID", "id");
  const producer = await scene.init();
  expect([producer.errorCode, await add(producer), await addOffsets(producer)]).toEqual([0, 29, 30]);
  expect([await find(), (await scene.state()).errorCode, await list()]).toEqual([0, 0, 1]);
  scene.allow("WRITE", "TOPIC", "t");
  scene.allow("READ", "GROUP", "g");
  expect([await add(producer), await addOffsets(producer)]).toEqual([0, 0]);
  // Only topics that the client may see are told.
  expect((await scene.state()).topics.map(({ topic }) => topic)).toEqual(["t"]);
  // What brokers ask for each other takes a right to the cluster.
  expect(await scene.add(producer)).toBe(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED);
});

test("a coordinator that nobody reaches is not available", async () => {
  const scene = new Scene();
  const producer = await scene.init();
  for (const kind of ["unsent", "lost"] as const) {
    scene.broker.ask = async () => ({ kind });
    expect(await scene.add(producer)).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
  }
});

test("an id has the partition in which Kafka's tools look for it", () => {
  // Java's hash codes of these are 99162322, −782084401 and −2³¹.
  const found = ["hello", "world!", "polygenelubricants"].map((id) => partitionOfKey(id, 50));
  expect(found).toEqual([99_162_322 % 50, 782_084_401 % 50, 0]);
});

test("markers are sent again until every partition has its own", async () => {
  const scene = new Scene();
  const producer = await scene.init();
  await scene.add(producer);
  scene.markerCode = kafkaErrors.NOT_ENOUGH_REPLICAS;
  await scene.end(producer);
  await scene.turns(500);
  expect(scene.markers.length).toBeGreaterThan(2);
  scene.markerCode = 0;
  await scene.turns(200);
  const asked = scene.markers.length;
  expect(await scene.state()).toMatchObject({ transactionState: "CompleteCommit" });
  await scene.turns(500);
  expect(scene.markers.length).toBe(asked);
});

test("transactional ids are listed by state, producer, duration and pattern", async () => {
  const scene = new Scene();
  const open = await scene.init({}, { id: "open-1" });
  await scene.init({}, { id: "idle-1" });
  await scene.add(open, 0, { id: "open-1" });
  await scene.turns(100);
  const list = async (filters: object) => {
    const { transactionStates, ...rest } = await scene.client.request(listTransactions, 2, { ...ANY, ...filters });
    return { ids: transactionStates.map(({ transactionalId }) => transactionalId), ...rest };
  };
  expect((await list({})).ids).toEqual(["open-1", "idle-1"]);
  expect((await list({ stateFilters: ["Ongoing"] })).ids).toEqual(["open-1"]);
  expect(await list({ stateFilters: ["ongoing"] })).toMatchObject({ ids: [], unknownStateFilters: ["ongoing"] });
  expect((await list({ producerIdFilters: [open.producerId] })).ids).toEqual(["open-1"]);
  expect((await list({ stateFilters: ["Ongoing"], durationFilter: 50 })).ids).toEqual(["open-1"]);
  expect((await list({ stateFilters: ["Ongoing"], durationFilter: 5000 })).ids).toEqual([]);
  expect((await list({ transactionalIdPattern: "idle-.*" })).ids).toEqual(["idle-1"]);
  expect((await list({ transactionalIdPattern: "idle" })).ids).toEqual([]);
  expect((await list({ transactionalIdPattern: "(" })).errorCode).toBe(kafkaErrors.INVALID_REGULAR_EXPRESSION);
});
