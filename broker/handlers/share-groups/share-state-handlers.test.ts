import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, Offset, PartitionIndex } from "#base/ids.ts";
import { SHARES_TOPIC } from "#contract/internal-topics.ts";
import { coordinatorKeyOf } from "../../groups/share/coordinator/coordinator.ts";
import type { ShareKey, StateBatch } from "../../groups/share/delivery/share-state-store.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { readShareGroupState } from "#protocol/apis/84-read-share-group-state.ts";
import { writeShareGroupState } from "#protocol/apis/85-write-share-group-state.ts";
import type { AskBroker } from "#protocol/question.ts";

const TOPIC_ID = idOf(1);
const STATE_ID = 100;
const LEADER = 5 as LeaderEpoch;
const NOT_SET = -1 as Offset;
const INITIALIZED = { stateEpoch: 1, stateVersion: { createdMs: expect.any(Number), snapshotEpoch: 0 } };

const ended = (firstOffset: number, lastOffset = firstOffset): StateBatch => ({
  firstOffset: firstOffset as Offset,
  lastOffset: lastOffset as Offset,
  deliveryState: 2,
  deliveryCount: 1,
});
const key = (partition = 0, group = "g"): ShareKey => ({ group, topicId: TOPIC_ID, partition });

/** Broker 1 leads the only partition of `__share_group_state`; topic `t` has three partitions. */
class Scene {
  readonly broker: TestBroker;
  readonly log: FakeReplica;
  readonly client: TestClient;
  /** The requests of the store, by API. */
  readonly asked: number[] = [];
  /** The connection that each of them has taken. */
  readonly lanes: string[] = [];
  /** Nobody answers. */
  isCut = false;
  /** While set, it receives the next request instead of the coordinator, and the store gets no response. */
  #onLost: ((deliver: () => Promise<unknown>) => void) | null = null;

  constructor({ isReady = true, config = {} as Record<string, string>, isClosed = false } = {}) {
    const authorization = { superUsers: [], mode: "Enforce" } as const;
    this.broker = new TestBroker({ config, ...(isClosed ? { authorization } : {}) });
    this.broker.ask = this.#ask as AskBroker;
    this.broker.addTopic({ name: "t", id: 1, partitions: 3 });
    this.log = this.broker.addTopic({ name: SHARES_TOPIC, id: STATE_ID })[0]!;
    this.log.leaderEpoch = LEADER;
    this.log.isReadyAsLeader = isReady;
    this.broker.context.shareStates.refresh();
    if (isClosed) this.broker.apply({ security: { decoyKey: "d", users: [], acls: [] } });
    this.client = this.broker.connect();
  }

  readonly #ask = async (_broker: number, { api, version, body, lane = "" }: Parameters<AskBroker>[1]) => {
    this.lanes.push(lane);
    if (this.isCut) return { kind: "unsent" };
    if (this.#onLost !== null) {
      this.#onLost(() => this.settled(this.client.request(api, version, body)));
      this.#onLost = null;
      return { kind: "lost" };
    }
    this.asked.push(api.key);
    return { kind: "answered", body: await this.client.request(api, version, body) };
  };

  /** Runs `act`, whose first attempt stays in the network. The result delivers that attempt. */
  async withLateAttempt(act: () => Promise<number>): Promise<() => Promise<unknown>> {
    const late = new Promise<() => Promise<unknown>>((resolve) => (this.#onLost = resolve));
    expect(await this.settled(act())).toBe(0);
    return late;
  }

  get store() {
    return this.broker.context.shareStore;
  }

  /** Runs what is due, commits what was appended, and answers what `answer` comes to. */
  async settled<T>(answer: Promise<T>): Promise<T> {
    let isDone = false;
    const watched = answer.finally(() => {
      isDone = true;
    });
    for (let turn = 0; turn < 1000 && !isDone; turn++) {
      await this.broker.clock.advance(20);
      this.log.commit();
    }
    return watched;
  }

  initialize(at = key(), { stateEpoch = 1, startOffset = NOT_SET } = {}): Promise<number> {
    return this.settled(this.store.initialize(at, { stateEpoch, startOffset }));
  }

  read(at = key(), leaderEpoch = 1) {
    return this.settled(this.store.read(at, leaderEpoch as LeaderEpoch));
  }

  write(at: ShareKey, batches: readonly StateBatch[], { leaderEpoch = 1, startOffset = NOT_SET, stateEpoch = 1 } = {}) {
    return this.store.write(at, { leaderEpoch: leaderEpoch as LeaderEpoch, stateEpoch, startOffset, batches });
  }

  /** The broker that takes over after this one, with everything that was committed. */
  async successor({ isReady = true } = {}): Promise<Scene> {
    const next = new Scene({ isReady: false });
    const committed = this.log.kept.filter(({ baseOffset }) => baseOffset < this.log.highWatermark);
    for (const { bytes } of committed) next.log.append(new Uint8Array(bytes));
    next.log.commit();
    next.log.isReadyAsLeader = isReady;
    return next;
  }
}

describe("what a share group has done", () => {
  test("is there for the next leader of the partition, and the next coordinator", async () => {
    const scene = new Scene();
    expect(await scene.initialize()).toBe(0);
    expect(await scene.read()).toEqual({ errorCode: 0, state: { ...INITIALIZED, startOffset: -1, batches: [] } });
    expect(await scene.settled(scene.write(key(), [ended(12, 14)], { startOffset: 10 as Offset }))).toBe(0);
    const state = { ...INITIALIZED, startOffset: 10, batches: [ended(12, 14)], writerEpoch: 1 };
    expect(await scene.read(key(), 2)).toEqual({ errorCode: 0, state });
    const next = await scene.successor();
    expect(await next.read(key(), 3)).toEqual({ errorCode: 0, state });
    expect(await next.settled(next.write(key(), [ended(20)], { leaderEpoch: 2 }))).toBe(
      kafkaErrors.FENCED_LEADER_EPOCH,
    );
  });

  test("is acknowledged only once all in-sync replicas have it", async () => {
    const scene = new Scene();
    await scene.initialize();
    await scene.read();
    let code: number | null = null;
    void scene.write(key(), [ended(1)]).then((errorCode) => {
      code = errorCode;
    });
    for (let turn = 0; turn < 20; turn++) await scene.broker.clock.advance(1);
    const next = await scene.successor();
    expect(code).toBeNull();
    expect((await next.read()).state?.batches).toEqual([]);
    scene.log.commit();
    for (let turn = 0; turn < 20; turn++) await scene.broker.clock.advance(1);
    expect(code).toBe(0);
  });

  test("is not there before the group's coordinator has begun it, nor after it has deleted it", async () => {
    const scene = new Scene();
    expect((await scene.read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    await scene.initialize();
    expect(await scene.settled(scene.store.delete(key()))).toBe(0);
    expect(await scene.settled(scene.store.delete(key()))).toBe(0);
    expect((await scene.read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    expect((await (await scene.successor()).read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
  });

  test("goes with its topic, and the state of other topics stays", async () => {
    const scene = new Scene();
    scene.broker.addTopic({ name: "other", id: 2 });
    const other = { ...key(), topicId: idOf(2) };
    await scene.initialize();
    await scene.initialize(other);
    scene.broker.apply({ deletions: [{ topicId: TOPIC_ID, name: "t", waitingFor: [] }] });
    scene.broker.context.shareStates.forget();
    await scene.settled(scene.read(other));
    expect((await scene.read()).errorCode).toBe(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION);
    const next = await scene.successor();
    expect((await next.read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    next.broker.addTopic({ name: "other", id: 2 });
    expect((await next.read(other)).errorCode).toBe(0);
  });

  test("goes with a topic that was deleted while nobody kept it", async () => {
    const scene = new Scene();
    await scene.initialize();
    const next = await scene.successor({ isReady: false });
    next.broker.apply({ deletions: [{ topicId: TOPIC_ID, name: "t", waitingFor: [] }] });
    next.log.isReadyAsLeader = true;
    for (let turn = 0; turn < 20; turn++) await next.broker.clock.advance(20);
    next.log.commit();
    expect((await (await next.successor()).read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
  });

  test("is summed up without fencing anybody", async () => {
    const scene = new Scene();
    await scene.initialize();
    await scene.read(key(), 3);
    await scene.settled(scene.write(key(), [ended(12, 14)], { leaderEpoch: 3, startOffset: 10 as Offset }));
    const { summary } = await scene.settled(scene.store.summarize(key(), 9 as LeaderEpoch));
    expect(summary).toEqual({ stateEpoch: 1, leaderEpoch: 3, startOffset: 10, endedCount: 3 });
    expect(await scene.settled(scene.write(key(), [ended(20)], { leaderEpoch: 3 }))).toBe(0);
  });
});

describe("the way to the coordinator", () => {
  test("takes many changes in one request, and one batch of the log", async () => {
    const scene = new Scene();
    for (const partition of [0, 1, 2]) {
      await scene.initialize(key(partition));
      await scene.read(key(partition));
    }
    scene.asked.length = 0;
    const before = scene.log.kept.length;
    const writes = [0, 1, 2].map((partition) => scene.write(key(partition), [ended(4)]));
    expect(await scene.settled(Promise.all(writes))).toEqual([0, 0, 0]);
    expect([scene.asked, scene.log.kept.length - before]).toEqual([[writeShareGroupState.key], 1]);
  });

  test("refuses a partition that one request names more than once", async () => {
    const scene = new Scene();
    await scene.initialize(key(1));
    const of = (partition: number) => ({ partition: partition as PartitionIndex, leaderEpoch: LEADER });
    const topics = [{ topicId: TOPIC_ID, partitions: [of(1), ...Array.from({ length: 160_000 }, () => of(0))] }];
    const { results } = await scene.settled(scene.client.request(readShareGroupState, 0, { groupId: "g", topics }));
    expect([...new Set(results[0]?.partitions.map(({ errorCode }) => errorCode))]).toEqual([
      0,
      kafkaErrors.INVALID_REQUEST,
    ]);
  });

  test("is looked for again while the coordinator is away, or reads", async () => {
    const scene = new Scene();
    await scene.initialize();
    scene.isCut = true;
    const read = scene.store.read(key(), 1 as LeaderEpoch);
    for (let turn = 0; turn < 20; turn++) await scene.broker.clock.advance(20);
    scene.isCut = false;
    expect((await scene.settled(read)).errorCode).toBe(0);
    const next = await scene.successor();
    next.log.isReadyAsLeader = false;
    const early = next.store.read(key(), 1 as LeaderEpoch);
    for (let turn = 0; turn < 20; turn++) await next.broker.clock.advance(20);
    next.log.isReadyAsLeader = true;
    expect((await next.settled(early)).errorCode).toBe(0);
  });

  test("is another one for a state about which the last question has failed: others do not wait for it", async () => {
    const scene = new Scene();
    scene.isCut = true;
    await scene.read();
    scene.isCut = false;
    scene.lanes.length = 0;
    await scene.settled(Promise.all([scene.read(), scene.read(key(1))]));
    expect(scene.lanes).toEqual(["late share state", "share state"]);
    scene.lanes.length = 0;
    await scene.read();
    expect(scene.lanes).toEqual(["share state"]);
  });

  test("is given up after a while", async () => {
    const scene = new Scene();
    scene.isCut = true;
    expect((await scene.read()).errorCode).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
  });

  test("is for brokers only", async () => {
    const { client } = new Scene({ isClosed: true });
    const topics = [{ topicId: TOPIC_ID, partitions: [{ partition: 0 as PartitionIndex, leaderEpoch: LEADER }] }];
    const { results } = await client.request(readShareGroupState, 0, { groupId: "g", topics });
    expect(results[0]?.partitions[0]?.errorCode).toBe(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED);
  });
});

describe("the coordinator of a share group's partition", () => {
  const find = async ({ version = 6, name = "g:AAAAAAAAAAAAAAAAAAAAAQ:0", isClosed = false } = {}) => {
    const { client } = new Scene({ isClosed });
    const { coordinators } = await client.request(findCoordinator, version, {
      key: "",
      keyType: 2,
      coordinatorKeys: [name],
    });
    return coordinators[0]!;
  };

  test("is found by brokers, from version 6 on", async () => {
    expect(await find()).toMatchObject({ errorCode: 0, nodeId: 1 });
    expect((await find({ version: 5 })).errorCode).toBe(kafkaErrors.INVALID_REQUEST);
    expect((await find({ name: "g" })).errorCode).toBe(kafkaErrors.INVALID_REQUEST);
    expect((await find({ isClosed: true })).errorCode).toBe(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED);
  });

  test("is the one that Kafka would name", () => {
    expect(coordinatorKeyOf(key(2))).toBe("g:AAAAAAAAAAAAAAAAAAAAAQ:2");
  });
});

test("the log is rewritten when most of it is outdated", async () => {
  const scene = new Scene({
    config: { "share.coordinator.state.topic.segment.bytes": "1024", "coordinator.rewrite.delete.delay.ms": "0" },
  });
  await scene.initialize();
  await scene.initialize(key(1));
  await scene.read();
  for (let at = 0; at < 60; at++) {
    await scene.settled(scene.write(key(), [ended(at)], { startOffset: at as Offset }));
  }
  expect(scene.log.logStart).toBeGreaterThan(0);
  const next = await scene.successor();
  expect((await next.read()).state).toEqual({ ...INITIALIZED, startOffset: 59, batches: [ended(59)], writerEpoch: 1 });
  expect((await next.read(key(1))).errorCode).toBe(0);
});

describe("an attempt that arrives after its retry", () => {
  const startOf = async (scene: Scene): Promise<number | undefined> => (await scene.read()).state?.startOffset;

  test("does not delete a state that was initialized since", async () => {
    const scene = new Scene();
    const deliver = await scene.withLateAttempt(() => scene.store.delete(key()));
    await scene.initialize(key(), { startOffset: 7 as Offset });
    await deliver();
    expect(await startOf(scene)).toBe(7);
  });

  test("does not initialize a state that was deleted since", async () => {
    const scene = new Scene();
    const initial = { stateEpoch: 9, startOffset: 7 as Offset };
    const deliver = await scene.withLateAttempt(() => scene.store.initialize(key(), initial));
    await scene.settled(scene.store.delete(key()));
    await deliver();
    expect(await startOf(scene)).toBeUndefined();
  });

  test("does not advance the state of a recreated group", async () => {
    const scene = new Scene();
    await scene.initialize();
    const change = { ...(await scene.read()).state!, leaderEpoch: 1 as LeaderEpoch, startOffset: 50 as Offset };
    const deliver = await scene.withLateAttempt(() => scene.store.write(key(), change));
    await scene.settled(scene.store.delete(key()));
    await scene.initialize(key(), { startOffset: 7 as Offset });
    await deliver();
    expect(await startOf(scene)).toBe(7);
  });

  test("does not discard the acknowledgements that follow a lossy election", async () => {
    const scene = new Scene();
    await scene.initialize(key(), { startOffset: 20 as Offset });
    const batches = [{ ...ended(10, 19), deliveryState: 0, deliveryCount: 0 }];
    const change = {
      ...(await scene.read()).state!,
      leaderEpoch: 1 as LeaderEpoch,
      startOffset: 10 as Offset,
      batches,
    };
    const deliver = await scene.withLateAttempt(() => scene.store.write(key(), change));
    await scene.settled(scene.store.write(key(), { ...change, startOffset: 15 as Offset, batches: [] }));
    await deliver();
    expect(await startOf(scene)).toBe(15);
  });
});
