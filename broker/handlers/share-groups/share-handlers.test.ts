import { describe, expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset, PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { FakeStateStore } from "../../groups/share/testing/fake-state-store.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, partitionRow, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { shareAcknowledge } from "#protocol/apis/79-share-acknowledge.ts";
import { baseOffsetOf, batchPositions } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";

const GROUP = "g";
const [accept, release, renew] = [1, 2, 4] as const;

/** First offset, last offset, types. */
type Said = readonly [number, number, ...number[]];

interface FetchOptions {
  readonly maxWaitMs?: number;
  readonly minBytes?: number;
  readonly maxRecords?: number;
  readonly isStrict?: boolean;
  readonly partitions?: readonly number[];
  readonly said?: readonly Said[];
  readonly epoch?: number;
  readonly isRenewAck?: boolean;
}

const acknowledgementBatches = (said: readonly Said[] = []) =>
  said.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
    firstOffset: firstOffset as Offset,
    lastOffset: lastOffset as Offset,
    acknowledgeTypes,
  }));

/** A member of group g that reads topic t. */
class Member {
  readonly client: TestClient;
  readonly #id: string;
  epoch = 0;

  constructor(broker: TestBroker, id: string) {
    this.client = broker.connect();
    this.#id = id;
  }

  async fetch(fetchOptions: FetchOptions = {}) {
    const shareSessionEpoch = fetchOptions.epoch ?? this.epoch++;
    const answer = await this.client.request(shareFetch, 2, {
      groupId: GROUP,
      memberId: this.#id,
      shareSessionEpoch,
      maxWaitMs: fetchOptions.maxWaitMs ?? 0,
      minBytes: fetchOptions.minBytes ?? 1,
      maxBytes: fetchOptions.isRenewAck === true ? 0 : 1_000_000,
      maxRecords: fetchOptions.maxRecords ?? 500,
      batchSize: 500,
      shareAcquireMode: fetchOptions.isStrict === true ? 1 : 0,
      isRenewAck: fetchOptions.isRenewAck ?? false,
      topics: [
        {
          topicId: idOf(1),
          partitions: (fetchOptions.partitions ?? [0]).map((index) => ({
            partitionIndex: index as PartitionIndex,
            acknowledgementBatches: acknowledgementBatches(fetchOptions.said),
          })),
        },
      ],
      forgottenTopicsData: [],
    });
    return { ...answer, partitions: answer.responses.flatMap(({ partitions }) => partitions) };
  }

  /** What it was given, as "0-4x1", and errors as "error 6". */
  async take(fetchOptions: FetchOptions = {}): Promise<string> {
    const { errorCode, partitions } = await this.fetch(fetchOptions);
    const told = partitions.flatMap((one) => [
      ...(one.errorCode === 0 ? [] : [`error ${one.errorCode}`]),
      ...(one.acknowledgeErrorCode === 0 ? [] : [`not acknowledged ${one.acknowledgeErrorCode}`]),
      ...one.acquiredRecords.map((range) => `${range.firstOffset}-${range.lastOffset}x${range.deliveryCount}`),
    ]);
    return [...(errorCode === 0 ? [] : [`refused ${errorCode}`]), ...told].join(" ");
  }

  async say(said: readonly Said[], epoch = this.epoch++): Promise<number> {
    const answer = await this.client.request(shareAcknowledge, 2, {
      groupId: GROUP,
      memberId: this.#id,
      shareSessionEpoch: epoch,
      isRenewAck: said.some(([, , type]) => type === renew),
      topics: [
        {
          topicId: idOf(1),
          partitions: [{ partitionIndex: 0 as PartitionIndex, acknowledgementBatches: acknowledgementBatches(said) }],
        },
      ],
    });
    return answer.errorCode === 0 ? (answer.responses[0]?.partitions[0]?.errorCode ?? 0) : answer.errorCode;
  }
}

/** The group has read topic t before, up to offset 0, unless `isNew`. */
function setUp({ config = {}, partitions = 1, isNew = false } = {}) {
  const store = new FakeStateStore();
  const broker = new TestBroker({ shareStore: store, config });
  const replicas = broker.addTopic({ id: 1, name: "t", partitions });
  for (let partition = 0; partition < partitions && !isNew; partition++) {
    store.put({ group: GROUP, topicId: idOf(1), partition }, { startOffset: 0 });
  }
  return { broker, store, replicas, replica: replicas[0]!, a: new Member(broker, "a"), b: new Member(broker, "b") };
}

/** Appends and commits a batch of so many records. */
function produce(replica: FakeReplica, records: number): void {
  replica.append(buildBatch(Array.from({ length: records }, () => ({ value: "v", timestamp: 1 }))));
  replica.commit();
}

/** The group's state has been read, so that records are handed out. */
async function open(member: Member): Promise<void> {
  await member.fetch();
  await settle();
}

describe("members of a share group", () => {
  test("get records that no other has, in whole batches, and say what became of them", async () => {
    const { store, replica, a, b } = setUp();
    for (const records of [5, 5, 5]) produce(replica, records);
    await open(a);
    expect(await a.take({ maxRecords: 7 })).toBe("0-9x1");
    expect(await b.take()).toBe("10-14x1");
    expect(await a.say([[0, 9, accept]])).toBe(0);
    expect(store.writes).toEqual(["from 10"]);
    expect(await b.say([[10, 14, release]])).toBe(0);
    expect(await a.take()).toBe("10-14x2");
  });

  test("are sent the batches that hold their records, and no others", async () => {
    const { replica, a, b } = setUp();
    for (const records of [5, 5, 5]) produce(replica, records);
    await open(a);
    await a.take({ maxRecords: 2, isStrict: true });
    await b.take({ maxRecords: 6, isStrict: true });
    await a.say([[0, 1, release]]);
    const answer = await a.fetch();
    const { records, acquiredRecords } = answer.partitions[0]!;
    expect([...batchPositions(records!)].map((at) => baseOffsetOf(records!, at))).toEqual([0, 5, 10]);
    expect(acquiredRecords).toEqual([
      { firstOffset: 0, lastOffset: 1, deliveryCount: 2 },
      { firstOffset: 8, lastOffset: 14, deliveryCount: 1 },
    ]);
    expect(answer.acquisitionLockTimeoutMs).toBe(30_000);
  });

  test("get records from disk, which is read once for them", async () => {
    const { replica, a } = setUp();
    for (const records of [5, 5]) produce(replica, records);
    await open(a);
    replica.disk = { fails: false };
    let reads = 0;
    const read = replica.read.bind(replica);
    replica.read = (from, options) => {
      reads++;
      return read(from, options);
    };
    expect(await a.take({ maxRecords: 5 })).toBe("0-4x1");
    expect(reads).toBe(1);
  });

  test("wait for records, and one of them is woken", async () => {
    const { broker, replica, a, b } = setUp();
    await open(a);
    await open(b);
    const [first, second] = [a.take({ maxWaitMs: 500 }), b.take({ maxWaitMs: 500 })];
    await settle();
    produce(replica, 3);
    expect(await first).toBe("0-2x1");
    expect(b.client.openCount).toBe(1);
    produce(replica, 1);
    expect(await second).toBe("3-3x1");
    const third = a.take({ maxWaitMs: 500 });
    await broker.clock.advance(600);
    expect(await third).toBe("");
  });

  test("cost nothing for partitions in which nothing happens", async () => {
    const { broker, replicas, a } = setUp({ partitions: 3 });
    const partitions = [0, 1, 2];
    await a.fetch({ partitions });
    await settle();
    await a.fetch({ partitions });
    const session = broker.context.shareSessions.get({ group: GROUP, memberId: "a" });
    const due = (): number[] => Array.from(session?.due ?? [], ({ index }) => index);
    expect(due()).toEqual([]);
    produce(replicas[1]!, 2);
    expect(due()).toEqual([1]);
    expect(await a.take({ partitions })).toBe("0-1x1");
  });

  test("wait for min.bytes, and then get what has come", async () => {
    const { broker, replica, a } = setUp({ partitions: 2 });
    await open(a);
    const waiting = a.take({ maxWaitMs: 500, minBytes: 100_000 });
    await settle();
    produce(replica, 3);
    await settle();
    expect(a.client.openCount).toBe(1);
    await broker.clock.advance(600);
    expect(await waiting).toBe("0-2x1");
  });

  test("acknowledge in a fetch; what is refused is told beside the records", async () => {
    const { replica, a } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take({ maxRecords: 1, isStrict: true });
    expect(await a.take({ said: [[0, 1, accept]] })).toBe("not acknowledged 42 1-2x1");
    expect(await a.take({ said: [[2, 1, accept]] })).toBe("not acknowledged 42");
    expect(await a.take({ said: [[0, 2, accept, release, accept]] })).toBe("");
    expect(await a.take()).toBe("1-1x2");
  });

  test("renew their locks, and others get records whose lock has run out", async () => {
    const { broker, replica, a, b } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    await broker.clock.advance(20_000);
    const isRenewAck = true;
    expect(await a.take({ said: [[0, 0, renew]], isRenewAck })).toBe("refused 42");
    const quiet = { isRenewAck, maxRecords: 0, minBytes: 0 };
    expect(await a.take({ said: [[0, 0, renew]], ...quiet, epoch: 2 })).toBe("");
    await broker.clock.advance(11_000);
    expect(await b.take()).toBe("1-2x2");
    await broker.clock.advance(20_000);
    expect(await b.take()).toBe("0-0x2");
  });

  test("hear of an error when their word cannot be stored, and keep their records", async () => {
    const { store, replica, a, b } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    store.errorCode = 15;
    expect(await a.say([[0, 2, accept]])).toBe(15);
    store.errorCode = 0;
    expect(await b.take()).toBe("");
    expect(await a.say([[0, 2, accept]])).toBe(0);
  });
});

test("a lock still runs out when an acknowledgement could not be stored", async () => {
  const { broker, store, replica, a, b } = setUp();
  produce(replica, 2);
  await open(a);
  await a.take();
  await broker.clock.advance(20_000);
  expect(await a.say([[0, 0, renew]])).toBe(0);
  await broker.clock.advance(9000);
  store.hold();
  const refused = a.say([[0, 0, accept]]);
  await broker.clock.advance(2000);
  store.errorCode = 15;
  store.goOn();
  expect(await refused).toBe(15);
  store.errorCode = 0;
  expect(await b.take()).toBe("1-1x2");
  await broker.clock.advance(21_000);
  expect(await b.take()).toBe("0-0x2");
});

describe("sessions", () => {
  test("end with their connection, and others get the records at once", async () => {
    const { replica, a, b, broker } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    await open(b);
    const waiting = b.take({ maxWaitMs: 500 });
    await settle();
    a.client.stream.destroy();
    expect(await waiting).toBe("0-2x2");
    expect(broker.context.shareSessions.size).toBe(1);
  });

  test("end when the member says so, with what it has to say still", async () => {
    const { replica, a, b } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    expect(await a.say([[0, 0, accept]], -1)).toBe(0);
    expect(await b.take({ maxWaitMs: 500 })).toBe("1-2x2");
    expect(await a.take({ epoch: 1 })).toBe("refused 122");
    expect(await b.take({ epoch: -1 })).toBe("");
    expect(await a.take({ epoch: 0, maxWaitMs: 500 })).toBe("1-2x3");
  });

  test("end when their member goes on adding partitions that do not exist", async () => {
    const { broker, a } = setUp();
    const from = (first: number) => ({ partitions: Array.from({ length: 600 }, (_, at) => first + at) });
    expect((await a.fetch(from(0))).errorCode).toBe(0);
    const refused = a.take(from(600));
    await settle();
    await broker.clock.advance(100);
    expect(await refused).toBe("refused 133");
    expect(broker.context.shareSessions.size).toBe(0);
  });

  test("are refused with another epoch, with words in the first request, and when there are too many", async () => {
    const { broker, a, b } = setUp({ config: { "group.share.max.share.sessions": "1" } });
    expect(await a.take({ said: [[0, 0, accept]] })).toBe("refused 42");
    expect(await a.say([[0, 0, accept]], 0)).toBe(123);
    expect(await a.take({ epoch: 0 })).toBe("");
    expect(await a.take({ epoch: 7 })).toBe("refused 123");
    const refused = b.take({ maxWaitMs: 500 });
    await settle();
    expect(b.client.openCount).toBe(1);
    await broker.clock.advance(600);
    expect(await refused).toBe("refused 133");
  });
});

describe("a partition's leader", () => {
  test("goes on where the group's state says, and begins at the end of the log for a new group", async () => {
    const { store, replica, a } = setUp({ isNew: true });
    produce(replica, 3);
    await open(a);
    expect(await a.take()).toBe("");
    expect(store.writes).toEqual(["from 3"]);
    produce(replica, 2);
    expect(await a.take()).toBe("3-4x1");
  });

  test("names the next one, and holds nothing against a member that comes back with old records", async () => {
    const { broker, replica, a } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    const row = { ...partitionRow({ id: 1, name: "t", leader: 2 }, 0), partitionEpoch: 8 as never };
    broker.apply({ partitions: [row] });
    replica.role = "follower";
    replica.notify();
    const { partitions, nodeEndpoints } = await a.fetch({ said: [[0, 2, accept]], maxWaitMs: 500 });
    expect(partitions[0]).toMatchObject({
      errorCode: 6,
      acknowledgeErrorCode: 6,
      currentLeader: { leaderId: 2, leaderEpoch: 5 },
    });
    expect(nodeEndpoints.map(({ nodeId }) => nodeId)).toEqual([2]);
    replica.role = "leader";
    replica.leaderEpoch = 6 as never;
    await open(a);
    expect(await a.take({ said: [[0, 2, accept]] })).toBe("not acknowledged 121 0-2x1");
  });

  test("gives records that others had read where the log has lost them", async () => {
    const { store, replica, a } = setUp();
    produce(replica, 3);
    store.put({ group: GROUP, topicId: idOf(1), partition: 0 }, { startOffset: 8 });
    await open(a);
    expect(store.writes).toEqual(["from 3 3-7:0"]);
    produce(replica, 3);
    expect(await a.take()).toBe("3-5x1");
  });

  test("delivers records that replaced lost ones before the state was loaded", async () => {
    const { store, replica, a } = setUp();
    const epoch = replica.leaderEpoch++ as LeaderEpoch;
    replica.epochEnds.set(epoch, { epoch, endOffset: 3 as Offset });
    produce(replica, 10);
    store.put({ group: GROUP, topicId: idOf(1), partition: 0 }, { startOffset: 8, writerEpoch: epoch });
    expect(await a.take({ maxWaitMs: 500 })).toBe("3-9x1");
  });

  test("stores a start offset that deletion has moved when the last session closes", async () => {
    const { store, replica, a } = setUp();
    produce(replica, 3);
    replica.logStart = 3 as Offset;
    store.put({ group: GROUP, topicId: idOf(1), partition: 0 }, { startOffset: 1 });
    await open(a);
    await a.fetch({ epoch: -1 });
    await settle();
    expect(store.writes).toEqual(["from 3"]);
  });

  test("begins anew where an administrator has put the group while it had no members", async () => {
    const { store, replica, a, b } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    expect(await a.say([[0, 2, accept]], -1)).toBe(0);
    store.put({ group: GROUP, topicId: idOf(1), partition: 0 }, { startOffset: 1 });
    expect(await b.take({ maxWaitMs: 500 })).toBe("1-2x1");
  });

  test("does so although a member has gone without a word", async () => {
    const { store, replica, a, b } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    expect(await a.say([[0, 2, accept]])).toBe(0);
    store.put({ group: GROUP, topicId: idOf(1), partition: 0 }, { startOffset: 1, stateEpoch: 2 });
    expect(await b.take({ maxWaitMs: 500 })).toBe("1-2x1");
  });

  test("asks again after a pause when a later leader has read the state", async () => {
    const { broker, store, a } = setUp();
    store.errorCode = 74;
    const waiting = a.take({ maxWaitMs: 500 });
    await broker.clock.advance(600);
    expect(await waiting).toBe("");
    expect(store.reads).toBeLessThan(10);
  });

  test("reads the state once, although records come while it waits to ask again", async () => {
    const { broker, store, replica, a, b } = setUp();
    store.errorCode = 15;
    await open(a);
    store.errorCode = 0;
    produce(replica, 3);
    const waiting = a.take({ maxWaitMs: 500 });
    await broker.clock.advance(300);
    expect(await waiting).toBe("0-2x1");
    expect(await b.take()).toBe("");
  });

  test("stores that a group has read everything, up to the end of a transaction", async () => {
    const { broker, store, replica, a } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    await a.say([[0, 2, accept]]);
    replica.appendEnd({ producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true }, { nowMs: 1 });
    replica.commit();
    expect(await a.take()).toBe("");
    await broker.clock.advance(1500);
    expect(store.writes).toEqual(["from 3", "from 4"]);
  });

  test("takes nothing more from the state of a group that was deleted", async () => {
    const { store, replica, a } = setUp();
    produce(replica, 3);
    await open(a);
    await a.take();
    store.errorCode = 69;
    expect(await a.say([[0, 2, accept]])).toBe(69);
    store.errorCode = 0;
    await open(a);
    expect(await a.take()).toBe("0-2x1");
  });

  test("gives nothing to a member that leaves while the disk is read", async () => {
    const { replica, a, b } = setUp();
    produce(replica, 3);
    await open(a);
    replica.disk = { fails: false };
    const last = a.take();
    const bye = a.say([], -1);
    expect(await last).toBe("");
    expect(await bye).toBe(0);
    await open(b);
    expect(await b.take()).toBe("0-2x1");
  });

  test("forgets a group that nobody reads", async () => {
    const { replica, a } = setUp();
    await open(a);
    expect(replica.listenerCount).toBe(1);
    a.client.stream.destroy();
    await settle();
    expect(replica.listenerCount).toBe(0);
  });
});
