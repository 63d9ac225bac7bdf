import { afterEach, beforeEach, describe, expect, jest, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { offset, type PartitionIndex, controllerEpoch, leaderEpoch } from "#base/ids.ts";
import type { LossCheck } from "#contract/loss-check.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { Network } from "#ports/network.ts";
import { Peers } from "../../peers/peers.ts";
import type { Replica } from "../../replication/replica.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { Alone } from "../../testing/alone.ts";
import type { Producer } from "../../transactions/transaction-state.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";
import { syncTxnPartitions } from "#protocol/apis/32020-sync-txn-partitions.ts";
import { findTxnOutcomes } from "#protocol/apis/32021-find-txn-outcomes.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";

const [PLAIN, SYNCED, OTHER] = ["t", "synced", "other"];
const TOPICS = [PLAIN, SYNCED, OFFSETS_TOPIC, TRANSACTIONS_TOPIC];
const FIRST = 0 as PartitionIndex;
const transactionalId = "x";
const TIMEOUT_MS = 60_000;
const RETRY_MS = 1000;
const TWO_ROUNDS_MS = 25_000;

let disk: MemoryDisk;
let alone: Alone;
let epoch: number;
let lossChecks: Record<string, LossCheck>;
/** The API keys of the broker's requests to itself. */
let asked: number[];
let droppedKey: number | null;
let beforeOutcomes: () => Promise<unknown>;
let editOutcomes: <Body>(body: Body) => Body;

beforeEach(async () => {
  disk = new MemoryDisk();
  const otherTopics = [
    { name: SYNCED, id: 2, config: { "flush.messages": "1" } },
    { name: TRANSACTIONS_TOPIC, id: 3 },
    { name: OTHER, id: 4 },
  ];
  alone = new Alone(disk, { hasGroups: true, otherTopics });
  epoch = 0;
  lossChecks = {};
  await start({ lossy: [], nowMs: 0 });
});

afterEach(() => expect(alone.broker.bugs).toEqual([]));

async function start({ lossy, nowMs }: { lossy: readonly string[]; nowMs: number }): Promise<void> {
  await alone.start(++epoch, lossy, lossChecks);
  [asked, droppedKey, beforeOutcomes] = [[], null, async () => {}];
  editOutcomes = (body) => body;
  const { broker } = alone;
  await broker.clock.advance(Math.max(0, nowMs - broker.clock.now()));
  const peers = new Peers({} as Network, { broker: broker.context, onBug: (error) => broker.bugs.push(error) });
  broker.admin = async () => ({ kind: "allocateProducerIds", first: epoch * 1000, count: 1000 });
  broker.ask = async (to, question) => {
    asked.push(question.api.key);
    if (question.api.key === droppedKey) return { kind: "unsent" };
    const response = await peers.ask(to, question);
    if (question.api.key !== findTxnOutcomes.key || response.kind !== "answered") return response;
    await beforeOutcomes();
    return { ...response, body: editOutcomes(response.body) };
  };
  broker.context.transactions.refresh();
  broker.context.transactions.start();
  await pass(100);
}

async function losePower(lossy = TOPICS): Promise<void> {
  disk.crash({ losesPageCache: true });
  await start({ lossy, nowMs: alone.broker.clock.now() });
}

async function restart(): Promise<void> {
  disk.crash({ losesPageCache: false });
  await start({ lossy: [], nowMs: alone.broker.clock.now() });
}

async function pass(ms: number): Promise<void> {
  for (let step = 0; step < 50; step++) await alone.broker.clock.advance(ms / 50);
}

async function settled<T>(response: Promise<T>): Promise<T> {
  await pass(100);
  return response;
}

const replica = (topic: string): Replica => alone.manager.getByName(topic, 0)!;
const sync = (...topics: string[]): Promise<unknown> => Promise.all(topics.map((topic) => replica(topic).log.sync()));

const init = (): Promise<Producer> =>
  settled(alone.client.request(initProducerId, 5, { transactionalId, transactionTimeoutMs: TIMEOUT_MS }));

async function write(producer: Producer, name: string, baseSequence = 0): Promise<void> {
  expect(await send(producer, name, { baseSequence, version: 12 })).toBe(0);
}

/** The record's timestamp is long before its transaction. */
async function send(
  { producerId, producerEpoch }: Producer,
  name: string,
  { baseSequence, version }: { baseSequence: number; version: number },
): Promise<number | undefined> {
  const options = { producer: { id: producerId, epoch: producerEpoch, baseSequence }, isTransactional: true };
  const records = buildBatch([{ value: "v", timestamp: 1 }], options);
  const topicData = [{ name, partitionData: [{ index: FIRST, records }] }];
  const body = { transactionalId, acks: -1, timeoutMs: 1000, topicData };
  const { responses } = await settled(alone.client.request(produce, version, body));
  return responses[0]!.partitionResponses[0]!.errorCode;
}

/** Writes one record to each topic, and stages offset 5. */
async function begin(producer: Producer, ...names: string[]): Promise<Producer> {
  for (const name of names) await write(producer, name);
  const partitions = [{ partitionIndex: FIRST, committedOffset: offset(5), committedMetadata: "" }];
  const body = { ...producer, transactionalId, groupId: "g", memberId: "", topics: [{ name: PLAIN, partitions }] };
  await settled(alone.client.request(txnOffsetCommit, 5, body));
  return producer;
}

const end = (producer: Producer, { committed = true, version = 5 } = {}): Promise<Producer & { errorCode: number }> =>
  settled(alone.client.request(endTxn, version, { ...producer, transactionalId, committed }));

async function stateIn(topic: string): Promise<string> {
  const { log, lastStableOffset } = replica(topic);
  if (log.logEnd === 0) return "empty";
  if (lastStableOffset < log.logEnd) return "open";
  return (await log.abortedBetween(offset(0), log.logEnd)).length > 0 ? "aborted" : "committed";
}

async function groupOffset(): Promise<number | "unstable"> {
  const topics = [{ name: PLAIN, partitionIndexes: [FIRST] }];
  const body = { groupId: "g", topics, groups: [], requireStable: true };
  const found = (await settled(alone.client.request(offsetFetch, 7, body))).topics[0]!.partitions[0]!;
  return found.errorCode === 0 ? found.committedOffset : "unstable";
}

describe("a transaction that includes a topic with flush.messages=1", () => {
  test.each(["before", "after"])("stays committed when the power fails %s its markers", async (when) => {
    const producer = await begin(await init(), PLAIN, SYNCED);
    if (when === "before") droppedKey = writeTxnMarkers.key;
    expect((await end(producer)).errorCode).toBe(0);
    await losePower();
    await pass(RETRY_MS);
    expect([await stateIn(PLAIN), await stateIn(SYNCED), await groupOffset()]).toEqual(["committed", "committed", 5]);
  });

  test("is not prepared until its records are synced", async () => {
    const producer = await begin(await init(), PLAIN, SYNCED);
    const { logEnd } = replica(TRANSACTIONS_TOPIC).log;
    droppedKey = syncTxnPartitions.key;
    expect((await end(producer)).errorCode).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    expect(replica(TRANSACTIONS_TOPIC).log.logEnd).toBe(logEnd);
    droppedKey = null;
    expect((await end(producer)).errorCode).toBe(0);
  });

  test("gets no marker before its outcome is synced, also from the next coordinator", async () => {
    const producer = await begin(await init(), SYNCED);
    replica(TRANSACTIONS_TOPIC).log.sync = () => new Promise(() => {});
    void end(producer);
    await pass(100);
    expect(asked).not.toContain(writeTxnMarkers.key);
    disk.crash({ losesPageCache: false });
    await alone.start(++epoch);
    const { log } = replica(TRANSACTIONS_TOPIC);
    const unsynced = new Set<number>();
    alone.broker.ask = async () => {
      unsynced.add(log.logEnd - log.syncedEnd);
      return { kind: "unsent" };
    };
    alone.broker.context.transactions.refresh();
    await pass(100);
    expect([...unsynced]).toEqual([0]);
  });

  test.each(["before", "after"])("is aborted if it lost records %s it added that topic", async (when) => {
    const producer = await init();
    await sync(TRANSACTIONS_TOPIC);
    await write(producer, PLAIN);
    if (when === "before") await losePower([PLAIN, TRANSACTIONS_TOPIC]);
    await write(producer, SYNCED);
    await sync(SYNCED);
    if (when === "after") await losePower([PLAIN, TRANSACTIONS_TOPIC]);
    expect((await end(producer)).errorCode).toBe(kafkaErrors.INVALID_TXN_STATE);
    expect(await stateIn(SYNCED)).toBe("aborted");
  });

  test("is aborted if it lost its offsets, and their leader has restarted since", async () => {
    const producer = await begin(await init(), SYNCED);
    await losePower([OFFSETS_TOPIC]);
    lossChecks[OFFSETS_TOPIC] = { leaderEpoch: leaderEpoch(epoch), result: "possible" };
    await restart();
    expect([(await end(producer)).errorCode, await groupOffset()]).toEqual([kafkaErrors.INVALID_TXN_STATE, -1]);
  });

  test.each(["before", "after"])("is aborted if it lost state, with a restart %s it added that topic", async (when) => {
    const producer = await init();
    await sync(TRANSACTIONS_TOPIC);
    await write(producer, PLAIN);
    await losePower([PLAIN, TRANSACTIONS_TOPIC]);
    lossChecks[TRANSACTIONS_TOPIC] = { leaderEpoch: leaderEpoch(epoch), result: "possible" };
    if (when === "before") await restart();
    await write(producer, SYNCED);
    if (when === "after") await restart();
    expect([(await end(producer)).errorCode, await stateIn(SYNCED)]).toEqual([
      kafkaErrors.INVALID_TXN_STATE,
      "aborted",
    ]);
    const next = await begin(await init(), SYNCED);
    await restart();
    expect((await end(next)).errorCode).toBe(0);
  });

  test("can commit after a restart if no election has lost records", async () => {
    const producer = await begin(await init(), PLAIN, SYNCED);
    lossChecks[PLAIN] = { leaderEpoch: leaderEpoch(++epoch), result: "none", controllerEpoch: controllerEpoch(1) };
    await restart();
    expect([(await end(producer)).errorCode, await groupOffset()]).toEqual([0, 5]);
  });

  test("can commit after a power loss if all its topics are synced", async () => {
    const producer = await init();
    await write(producer, SYNCED);
    await sync(SYNCED);
    await losePower([TRANSACTIONS_TOPIC]);
    expect([(await end(producer)).errorCode, await stateIn(SYNCED)]).toEqual([0, "committed"]);
  });
});

describe("any other transaction", () => {
  test("syncs nothing", async () => {
    expect((await end(await begin(await init(), PLAIN))).errorCode).toBe(0);
    expect(TOPICS.map((topic) => replica(topic).log.syncedEnd)).toEqual([0, 0, 0, 0]);
    expect(asked).not.toContain(syncTxnPartitions.key);
  });

  test("stays open while its coordinator lists it", async () => {
    await begin(await init(), PLAIN);
    await pass(TWO_ROUNDS_MS);
    expect(asked).toContain(findTxnOutcomes.key);
    expect([await stateIn(PLAIN), await groupOffset()]).toEqual(["open", "unstable"]);
  });

  test("is aborted once every coordinator has responded that it has no state", async () => {
    await begin(await init(), PLAIN);
    await sync(PLAIN, OFFSETS_TOPIC);
    await losePower();
    droppedKey = findTxnOutcomes.key;
    await pass(TWO_ROUNDS_MS);
    expect(await stateIn(PLAIN)).toBe("open");
    droppedKey = null;
    await pass(TWO_ROUNDS_MS);
    expect([await stateIn(PLAIN), await groupOffset()]).toEqual(["aborted", -1]);
  });

  test("is not ended by a response that is older than its last batch", async () => {
    const producer = await begin(await init(), PLAIN);
    await sync(PLAIN);
    await losePower([TRANSACTIONS_TOPIC]);
    const { promise, resolve } = Promise.withResolvers<void>();
    beforeOutcomes = () => promise;
    await pass(TWO_ROUNDS_MS);
    await write(producer, PLAIN, 1);
    resolve();
    await pass(100);
    expect(await stateIn(PLAIN)).toBe("open");
  });

  test.each([
    { version: 5, committed: true, lossy: TOPICS, expected: ["committed", 5] },
    { version: 5, committed: false, lossy: TOPICS, expected: ["aborted", -1] },
    { version: 3, committed: true, lossy: [PLAIN, OFFSETS_TOPIC], expected: ["committed", 5] },
    { version: 3, committed: true, lossy: TOPICS, expected: ["committed", 5] },
    { version: 3, committed: false, lossy: TOPICS, expected: ["aborted", -1] },
  ])("that lost its markers after EndTxn v$version becomes $expected", async ({ lossy, expected, ...options }) => {
    const producer = await begin(await init(), PLAIN);
    await sync(PLAIN, OFFSETS_TOPIC);
    await end(producer, options);
    await sync(TRANSACTIONS_TOPIC);
    await losePower(lossy);
    expect(await stateIn(PLAIN)).toBe("open");
    await pass(TWO_ROUNDS_MS);
    expect([await stateIn(PLAIN), await groupOffset()]).toEqual(expected);
  });

  test("ends, and its id stays usable, when the coordinator falls back by several epochs", async () => {
    let producer = await begin(await init(), PLAIN);
    await sync(TRANSACTIONS_TOPIC);
    for (let count = 0; count < 4; count++) producer = await begin(await end(producer), PLAIN);
    await sync(PLAIN);
    await losePower();
    await pass(TIMEOUT_MS + TWO_ROUNDS_MS);
    expect(await stateIn(PLAIN)).toBe("aborted");
    expect((await end(await begin(await init(), PLAIN))).errorCode).toBe(0);
    expect((await end(producer)).errorCode).toBe(kafkaErrors.PRODUCER_FENCED);
  });
});

describe.each([1, 2])("a transaction of version %i that lost its marker", (transactionVersion) => {
  const isOld = transactionVersion === 1;
  let producer: Producer;

  beforeEach(async () => {
    producer = await init();
  });

  async function add(name: string): Promise<void> {
    const body = {
      transactions: [],
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producer.producerEpoch,
      v3AndBelowTopics: [{ name, partitions: [FIRST] }],
    };
    if (isOld) await settled(alone.client.request(addPartitionsToTxn, 3, body));
  }

  /** Writes the producer's record number `index` to the topic. Only version 1 continues the sequence. */
  async function record(name: string, index = 0): Promise<number | undefined> {
    await add(name);
    return send(producer, name, isOld ? { baseSequence: index, version: 11 } : { baseSequence: 0, version: 12 });
  }

  async function finish(committed: boolean): Promise<void> {
    const response = await end(producer, { committed, version: isOld ? 3 : 5 });
    expect(response.errorCode).toBe(0);
    if (!isOld) producer = response;
  }

  async function loseMarker(committed: boolean): Promise<void> {
    expect(await record(PLAIN)).toBe(0);
    await sync(PLAIN);
    await finish(committed);
    await sync(TRANSACTIONS_TOPIC);
    await losePower([PLAIN]);
  }

  const abortedOffsetsSoFar = async (): Promise<number[]> => {
    const { log } = replica(PLAIN);
    return (await log.abortedBetween(offset(0), log.logEnd)).map(({ firstOffset }) => firstOffset);
  };

  const abortedOffsets = (): Promise<number[]> => {
    expect(replica(PLAIN).lastStableOffset).toBe(replica(PLAIN).log.logEnd);
    return abortedOffsetsSoFar();
  };

  describe.each([false, true])("with committed=%s", (committed) => {
    test("keeps its outcome when the next transaction has the other one in another partition", async () => {
      await loseMarker(committed);
      expect(await record(OTHER)).toBe(0);
      await finish(!committed);
      await pass(TWO_ROUNDS_MS);
      expect(await abortedOffsets()).toEqual(committed ? [] : [0]);
    });

    test("is ended before the partition accepts a batch of the next transaction", async () => {
      await loseMarker(committed);
      expect(await record(PLAIN, 1)).toBe(kafkaErrors.NOT_ENOUGH_REPLICAS);
      expect(await record(PLAIN, 1)).toBe(0);
      await finish(!committed);
      expect(await abortedOffsets()).toEqual(committed ? [2] : [0]);
    });

    if (!isOld) return;
    test("is ended before the partition accepts the marker of the next transaction", async () => {
      await loseMarker(committed);
      await add(PLAIN);
      await finish(!committed);
      await pass(TWO_ROUNDS_MS);
      expect(await abortedOffsets()).toEqual(committed ? [] : [0]);
    });
  });

  test("is ended while another partition of the coordinators cannot be searched", async () => {
    await loseMarker(false);
    editOutcomes = (response) => ({ ...response, searchedPartitions: [] });
    await record(PLAIN, 1);
    expect(await record(PLAIN, 1)).toBe(0);
    expect(await abortedOffsetsSoFar()).toEqual([0]);
  });

  test("blocks its producer with a warning while no coordinator reports the outcome", async () => {
    await loseMarker(false);
    editOutcomes = (response) => ({ ...response, outcomes: [], searchedPartitions: [] });
    await pass(TWO_ROUNDS_MS);
    expect(await record(PLAIN, 1)).toBe(kafkaErrors.NOT_ENOUGH_REPLICAS);
    const warnings = alone.broker.lines.filter(({ message }) => message.startsWith("rejecting a producer"));
    expect(warnings).toMatchObject([{ level: "warn", fields: { topic: PLAIN, count: 1 } }]);
  });

  if (isOld) {
    test("stays aborted after the next commit when the coordinator has lost power too", async () => {
      expect(await record(PLAIN)).toBe(0);
      await sync(PLAIN, TRANSACTIONS_TOPIC);
      await finish(false);
      await losePower();
      await pass(TWO_ROUNDS_MS);
      expect(await record(OTHER)).toBe(0);
      await finish(true);
      await pass(TWO_ROUNDS_MS);
      expect(await abortedOffsets()).toEqual([0]);
    });

    describe("and whose evidence the coordinator has dropped", () => {
      beforeEach(async () => {
        expect(await record(PLAIN)).toBe(0);
        await sync(PLAIN);
        const limit = jest.replaceProperty(alone.broker.memory.pools.transactions, "limitBytes", 1);
        await finish(false);
        limit.restore();
        await sync(TRANSACTIONS_TOPIC);
      });

      test("stays aborted, and so does the next transaction if it is still open", async () => {
        await losePower([PLAIN]);
        expect(await record(PLAIN, 1)).toBe(kafkaErrors.NOT_ENOUGH_REPLICAS);
        await pass(RETRY_MS);
        await record(PLAIN, 1);
        expect((await end(producer, { version: 3 })).errorCode).toBe(kafkaErrors.PRODUCER_FENCED);
        await pass(TWO_ROUNDS_MS);
        expect(await abortedOffsets()).toEqual([0]);
      });

      test("stays aborted when the next transaction commits", async () => {
        await losePower([PLAIN]);
        await add(PLAIN);
        await finish(true);
        await pass(TWO_ROUNDS_MS);
        expect(await abortedOffsets()).toEqual([0]);
      });

      test("does not abort the next transaction when a request that the leader gave up arrives late", async () => {
        await losePower([PLAIN]);
        const { broker } = alone;
        const { ask } = broker;
        let deliverLate: (() => Promise<unknown>) | undefined;
        broker.ask = async (to, question) => {
          if (question.api.key !== findTxnOutcomes.key || deliverLate !== undefined) return ask(to, question);
          deliverLate = () => ask(to, question);
          return { kind: "lost" };
        };
        await pass(TWO_ROUNDS_MS);
        expect(await record(PLAIN, 1)).toBe(0);
        await settled(deliverLate!());
        await finish(true);
        expect(await abortedOffsets()).toEqual([0]);
      });

      test("differs from an idle transaction in a partition without a lossy election", async () => {
        expect(await record(PLAIN, 1)).toBe(0);
        await pass(TWO_ROUNDS_MS);
        await finish(true);
        expect(await abortedOffsets()).toEqual([0]);
      });
    });
  }

  test("stays aborted when the partition has also lost all of the next transaction, which committed", async () => {
    expect(await record(PLAIN)).toBe(0);
    await sync(PLAIN);
    await finish(false);
    expect(await record(PLAIN, 1)).toBe(0);
    await finish(true);
    await sync(TRANSACTIONS_TOPIC);
    await losePower([PLAIN]);
    await pass(TWO_ROUNDS_MS);
    expect(await abortedOffsets()).toEqual([0]);
  });

  test("differs from one that is still open, which continues after a lossy election", async () => {
    expect(await record(PLAIN)).toBe(0);
    await finish(false);
    expect(await record(PLAIN, 1)).toBe(0);
    await sync(PLAIN, TRANSACTIONS_TOPIC);
    await losePower([PLAIN]);
    await pass(TWO_ROUNDS_MS);
    expect(await stateIn(PLAIN)).toBe("open");
    await finish(true);
    expect(await abortedOffsets()).toEqual([0]);
  });
});

test("clients are denied the requests between brokers", async () => {
  const denied = { errorCode: kafkaErrors.CLUSTER_AUTHORIZATION_FAILED };
  expect(await alone.client.request(syncTxnPartitions, 0, { transactionAgeMs: 0, topics: [] })).toMatchObject(denied);
  expect(await alone.client.request(findTxnOutcomes, 0, { transactions: [] })).toMatchObject(denied);
});
