import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, Offset, PartitionIndex } from "#base/ids.ts";
import { OFFSETS_TOPIC, SHARES_TOPIC } from "#contract/internal-topics.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { shareGroupDescribe } from "#protocol/apis/77-share-group-describe.ts";
import { type ShareGroupHeartbeatRequest, shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import { alterShareGroupOffsets } from "#protocol/apis/91-alter-share-group-offsets.ts";
import { deleteShareGroupOffsets } from "#protocol/apis/92-delete-share-group-offsets.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import type { AskBroker } from "#protocol/question.ts";

const TOPIC_ID = idOf(1);
const INITIALIZE = 83;
const DELETE = 86;

interface Options {
  readonly config?: Record<string, string>;
  readonly partitions?: number;
}

/** Broker 1 coordinates every group, and keeps what share groups do. Topic `t` has two partitions. */
class Scene {
  readonly broker: TestBroker;
  readonly groups: FakeReplica;
  readonly states: FakeReplica;
  readonly client: TestClient;
  /** Brokers have connections of their own: answers on one connection wait for each other. */
  readonly #peer: TestClient;
  /** Requests of these APIs to other brokers get no answer. */
  readonly lost = new Set<number>();

  constructor({ config = {}, partitions = 2 }: Options = {}) {
    this.broker = new TestBroker({ config });
    this.broker.ask = this.#ask as AskBroker;
    this.broker.addTopic({ name: "t", id: 1, partitions });
    this.groups = this.broker.addTopic({ name: OFFSETS_TOPIC, id: 2 })[0]!;
    this.states = this.broker.addTopic({ name: SHARES_TOPIC, id: 3 })[0]!;
    for (const log of this.#logs) {
      log.leaderEpoch = 5 as LeaderEpoch;
      log.isReadyAsLeader = false;
    }
    this.broker.context.shareStates.refresh();
    this.broker.context.groups.refresh();
    this.client = this.broker.connect();
    this.#peer = this.broker.connect();
  }

  get #logs(): readonly FakeReplica[] {
    return [this.groups, this.states];
  }

  readonly #ask = async (_broker: number, { api, version, body }: Parameters<AskBroker>[1]) =>
    this.lost.has(api.key)
      ? { kind: "lost" }
      : { kind: "answered", body: await this.#peer.request(api, version, body) };

  /** Reads what the logs have. */
  async loaded(): Promise<this> {
    for (const log of this.#logs) {
      log.commit();
      log.isReadyAsLeader = true;
    }
    await this.pass(100);
    return this;
  }

  /** Time passes, and what was appended is committed. */
  async pass(ms: number): Promise<void> {
    for (let at = 0; at < ms; at += 20) {
      await this.broker.clock.advance(20);
      for (const log of this.#logs) log.commit();
    }
  }

  async settled<T>(answer: Promise<T>): Promise<T> {
    let isDone = false;
    const watched = answer.finally(() => {
      isDone = true;
    });
    for (let turn = 0; turn < 1000 && !isDone; turn++) await this.pass(20);
    return watched;
  }

  beat(memberEpoch: number, { memberId = "m", ...more }: Partial<ShareGroupHeartbeatRequest> = {}) {
    const subscribedTopicNames = memberEpoch === 0 ? ["t"] : null;
    const request = { groupId: "g", memberId, memberEpoch, rackId: null, subscribedTopicNames, ...more };
    return this.settled(this.client.request(shareGroupHeartbeat, 1, request));
  }

  /** Joins, and waits until there is something to read. */
  async join(memberId = "m") {
    const { memberEpoch } = await this.beat(0, { memberId });
    await this.pass(3000);
    return this.beat(memberEpoch, { memberId });
  }

  async described() {
    const request = { groupIds: ["g"], includeAuthorizedOperations: false };
    const { groups } = await this.settled(this.client.request(shareGroupDescribe, 1, request));
    return groups[0]!;
  }

  async offsets() {
    const request = { groups: [{ groupId: "g", topics: null }] };
    const { groups } = await this.settled(this.client.request(describeShareGroupOffsets, 1, request));
    return groups[0]!;
  }

  /** Where the group begins in each partition for which there is a state. */
  async starts(): Promise<Record<number, number>> {
    const { topics } = await this.offsets();
    const partitions = topics.flatMap((topic) => topic.partitions);
    return Object.fromEntries(partitions.map(({ partitionIndex, startOffset }) => [partitionIndex, startOffset]));
  }

  alter(startOffset: number, partitionIndex = 0, topicName = "t") {
    const partitions = [{ partitionIndex: partitionIndex as PartitionIndex, startOffset: startOffset as Offset }];
    const request = { groupId: "g", topics: [{ topicName, partitions }] };
    return this.settled(this.client.request(alterShareGroupOffsets, 0, request));
  }

  async deleteGroup(): Promise<number | undefined> {
    const { results } = await this.settled(this.client.request(deleteGroups, 2, { groupsNames: ["g"] }));
    return results[0]?.errorCode;
  }

  read(partition = 0) {
    return this.settled(
      this.broker.context.shareStore.read({ group: "g", topicId: TOPIC_ID, partition }, 1 as LeaderEpoch),
    );
  }

  /** The broker that takes over after this one, with everything that was committed. */
  async successor(options: Options = {}, change: (next: Scene) => void = () => {}): Promise<Scene> {
    const next = new Scene(options);
    change(next);
    for (const name of ["groups", "states"] as const) {
      const committed = this[name].kept.filter(({ baseOffset }) => baseOffset < this[name].highWatermark);
      for (const { bytes } of committed) next[name].append(new Uint8Array(bytes));
    }
    return next.loaded();
  }
}

const scene = (options: Options = {}): Promise<Scene> => new Scene(options).loaded();

describe("a member of a share group", () => {
  test("gets the partitions as soon as their state is kept", async () => {
    const at = await scene();
    const joined = await at.beat(0);
    expect(joined).toMatchObject({ errorCode: 0, memberId: "m", heartbeatIntervalMs: 5000 });
    expect(joined.assignment).toEqual({ topicPartitions: [] });
    await at.pass(3000);
    const next = await at.beat(joined.memberEpoch);
    expect(next.assignment).toEqual({ topicPartitions: [{ topicId: TOPIC_ID, partitions: [0, 1] }] });
    expect((await at.beat(next.memberEpoch)).assignment).toBeNull();
    expect((await at.read()).errorCode).toBe(0);
  });

  test("shares them with others, and leaves them behind", async () => {
    const at = await scene({ partitions: 1 });
    await at.join("a");
    await at.join("b");
    expect((await at.described()).members.map(({ assignment }) => assignment.topicPartitions.length)).toEqual([1, 1]);
    expect((await at.beat(-1, { memberId: "a" })).memberEpoch).toBe(-1);
    expect((await at.described()).members.map(({ memberId }) => memberId)).toEqual(["b"]);
  });

  test("is gone when it says nothing for its session's time", async () => {
    const at = await scene();
    await at.join();
    await at.pass(50_000);
    expect(await at.described()).toMatchObject({ groupState: "Empty", members: [] });
    expect((await at.beat(1)).errorCode).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
  });

  test("has to be in its epoch, or the one before", async () => {
    const at = await scene();
    const { memberEpoch } = await at.join();
    expect((await at.beat(memberEpoch + 1)).errorCode).toBe(kafkaErrors.FENCED_MEMBER_EPOCH);
    expect((await at.beat(memberEpoch - 1)).errorCode).toBe(0);
  });

  test.each([
    ["without an id", { memberId: "" }],
    ["without topics", { subscribedTopicNames: [] }],
    ["of a group without a name", { groupId: "" }],
  ])("%s is refused, and no group is made", async (_, validationError) => {
    const at = await scene();
    expect((await at.beat(0, validationError)).errorCode).toBe(kafkaErrors.INVALID_REQUEST);
    expect((await at.described()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
  });

  test("finds no room in a full group", async () => {
    const at = await scene({ config: { "group.share.max.size": "1" } });
    await at.beat(0, { memberId: "a" });
    expect((await at.beat(0, { memberId: "b" })).errorCode).toBe(kafkaErrors.GROUP_MAX_SIZE_REACHED);
    expect((await at.beat(0, { memberId: "a" })).errorCode).toBe(0);
  });
});

test("share state that was lost is initialized again, and other state is kept", async () => {
  const at = await scene();
  await at.alter(7, 1);
  const { memberEpoch } = await at.join();
  await at.settled(at.broker.context.shareStore.delete({ group: "g", topicId: TOPIC_ID, partition: 0 }));
  const next = await at.successor();
  expect((await next.read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
  await next.beat(memberEpoch);
  await next.pass(100);
  expect((await next.read()).errorCode).toBe(0);
  expect(await next.starts()).toEqual({ 0: -1, 1: 7 });
});

test("a coordinator that was replaced, and has not heard of it, keeps no members", async () => {
  const at = await scene();
  const { memberEpoch } = await at.join();
  at.groups.leaderCheck = kafkaErrors.NOT_LEADER_OR_FOLLOWER;
  await at.pass(25_000);
  expect((await at.beat(memberEpoch)).errorCode).toBe(kafkaErrors.NOT_COORDINATOR);
});

describe("the next coordinator", () => {
  test("goes on with the members, their partitions and where the group is", async () => {
    const at = await scene();
    await at.alter(7);
    const { memberEpoch } = await at.join();
    const next = await at.successor();
    expect((await next.beat(memberEpoch)).errorCode).toBe(0);
    const members = [{ memberId: "m", assignment: { topicPartitions: [{ partitions: [0, 1] }] } }];
    expect(await next.described()).toMatchObject({ groupState: "Stable", members });
    expect((await next.starts())[0]).toBe(7);
  });

  test("has states begun that the one before it did not come to", async () => {
    const at = await scene();
    at.lost.add(INITIALIZE);
    await at.join();
    expect(await at.starts()).toEqual({});
    const next = await at.successor();
    await next.pass(3000);
    expect(await next.starts()).toEqual({ 0: -1, 1: -1 });
  });

  test("keeps what was done where the one before it died before it had written that it can be done", async () => {
    const at = await scene();
    await at.join();
    const before = at.groups.highWatermark;
    await at.settled(
      at.broker.context.shareStore.write(
        { group: "g", topicId: TOPIC_ID, partition: 0 },
        { leaderEpoch: 0 as LeaderEpoch, stateEpoch: 9, startOffset: 5 as Offset, batches: [] },
      ),
    );
    // The group's log ends before the record that says that there are states.
    at.groups.highWatermark = Math.min(before, 5) as Offset;
    const next = await at.successor();
    await next.pass(3000);
    expect((await next.read()).state?.startOffset).toBe(5);
  });
});

describe("partitions", () => {
  test("that are added are read from their first record on", async () => {
    const at = await scene();
    await at.join();
    const next = await at.successor({ partitions: 3 });
    await next.pass(3000);
    expect(await next.starts()).toEqual({ 0: -1, 1: -1, 2: 0 });
  });

  test("of a topic that was deleted while the group had no coordinator are forgotten", async () => {
    const at = await scene();
    at.lost.add(INITIALIZE);
    await at.join();
    const next = await at.successor({}, ({ broker }) => {
      broker.apply({ deletions: [{ topicId: TOPIC_ID, name: "t", waitingFor: [] }] });
      broker.addTopic({ name: "t", id: 9, partitions: 1 });
    });
    await next.pass(3000);
    const { kept } = next.broker.context.groups.partitions[0]!.shares.find("g")!.group;
    expect([kept.initializing.size, [...kept.initialized.keys()]]).toEqual([0, [idOf(9)]]);
  });

  test("of a topic that was deleted and made again are begun anew", async () => {
    const at = await scene();
    await at.alter(7);
    const { memberEpoch } = await at.join();
    at.broker.apply({ deletions: [{ topicId: TOPIC_ID, name: "t", waitingFor: [] }] });
    at.broker.context.shareStates.forget();
    at.broker.context.groups.forget((_, topicId) => topicId === TOPIC_ID);
    at.broker.addTopic({ name: "t", id: 9, partitions: 1 });
    at.broker.context.groups.onTopicsChanged(new Set(["t"]));
    await at.pass(3000);
    const { assignment } = await at.beat(memberEpoch);
    expect(assignment?.topicPartitions).toEqual([{ topicId: idOf(9), partitions: [0] }]);
    expect(await at.starts()).toEqual({ 0: -1 });
  });
});

describe("where a share group begins", () => {
  test("can be set while it has no members, also before there is such a group", async () => {
    const at = await scene();
    expect((await at.alter(7)).responses[0]?.partitions[0]?.errorCode).toBe(0);
    expect(await at.starts()).toEqual({ 0: 7 });
    await at.alter(3);
    expect(await at.starts()).toEqual({ 0: 3 });
    expect((await at.read()).state?.startOffset).toBe(3);
    await at.join();
    expect((await at.alter(9)).errorCode).toBe(kafkaErrors.NON_EMPTY_GROUP);
    expect((await at.starts())[0]).toBe(3);
  });

  test("cannot be set in a partition that does not exist", async () => {
    const at = await scene();
    const UNKNOWN = kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION;
    expect((await at.alter(7, 5)).responses[0]?.partitions[0]?.errorCode).toBe(UNKNOWN);
    expect((await at.alter(7, 0, "other")).responses[0]?.partitions[0]?.errorCode).toBe(UNKNOWN);
  });

  test("cannot be set twice in one request", async () => {
    const at = await scene();
    const to = (partition: number, offset: number) => ({
      topicName: "t",
      partitions: [{ partitionIndex: partition as PartitionIndex, startOffset: offset as Offset }],
    });
    const request = { groupId: "g", topics: [to(0, 7), to(1, 8), to(0, 9)] };
    const { responses } = await at.settled(at.client.request(alterShareGroupOffsets, 0, request));
    const INVALID = kafkaErrors.INVALID_REQUEST;
    expect(responses.map(({ partitions }) => partitions[0]?.errorCode)).toEqual([INVALID, 0, INVALID]);
    expect(await at.starts()).toEqual({ 1: 8 });
  });

  test("is told once, however often a request names a partition", async () => {
    const at = await scene();
    await at.alter(7);
    const topic = { topicName: "t", partitions: Array<PartitionIndex>(40_000).fill(0 as PartitionIndex) };
    const group = { groupId: "g", topics: [topic, topic] };
    const { groups } = await at.settled(at.client.request(describeShareGroupOffsets, 1, { groups: [group, group] }));
    expect(groups).toMatchObject([{ topics: [{ partitions: [{ partitionIndex: 0, startOffset: 7 }] }] }]);
  });

  test("is set above the epochs of states that the group does not remember", async () => {
    const at = await scene();
    const key = { group: "g", topicId: TOPIC_ID, partition: 0 };
    await at.settled(at.broker.context.shareStore.initialize(key, { stateEpoch: 50, startOffset: 1 as Offset }));
    expect((await at.alter(7)).responses[0]?.partitions[0]?.errorCode).toBe(0);
    expect((await at.read()).state).toMatchObject({ startOffset: 7, stateEpoch: 51 });
  });

  test("is not set while a deletion is to be tried again, which would wipe it", async () => {
    const at = await scene();
    await at.alter(7);
    at.lost.add(DELETE);
    await at.settled(at.client.request(deleteShareGroupOffsets, 0, { groupId: "g", topics: [{ topicName: "t" }] }));
    expect((await at.alter(3)).errorCode).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    at.lost.clear();
    await at.pass(10_000);
    await at.alter(3);
    expect(await at.starts()).toEqual({ 0: 3 });
  });

  test("is forgotten on demand", async () => {
    const at = await scene();
    await at.alter(7);
    const request = { groupId: "g", topics: [{ topicName: "t" }, { topicName: "other" }] };
    const { responses } = await at.settled(at.client.request(deleteShareGroupOffsets, 0, request));
    expect(responses.map(({ errorCode }) => errorCode)).toEqual([0, kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION]);
    expect(await at.starts()).toEqual({});
    expect((await at.read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
  });
});

test("a share group is listed as one", async () => {
  const at = await scene();
  await at.alter(7);
  const { groups } = await at.client.request(listGroups, 5, { statesFilter: [], typesFilter: ["share"] });
  expect(groups).toEqual([{ groupId: "g", protocolType: "share", groupState: "Empty", groupType: "share" }]);
});

describe("a share group that is deleted", () => {
  test("takes with it what it has done", async () => {
    const at = await scene();
    await at.join();
    expect(await at.deleteGroup()).toBe(kafkaErrors.NON_EMPTY_GROUP);
    await at.beat(-1);
    expect(await at.deleteGroup()).toBe(0);
    expect((await at.described()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    const next = await at.successor();
    expect((await next.described()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    expect((await next.read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
  });

  test("stays until that has succeeded, whoever its coordinator is", async () => {
    const at = await scene();
    await at.alter(7);
    at.lost.add(86);
    expect(await at.deleteGroup()).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    const next = await at.successor();
    await next.pass(3000);
    expect((await next.read()).errorCode).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    expect(await next.deleteGroup()).toBe(0);
  });
});
