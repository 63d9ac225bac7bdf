import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID, type Offset, type PartitionIndex } from "#base/ids.ts";
import { STATE_HEAP_SHARE, STATE_KINDS } from "./client-state/state-kinds.ts";
import { MemoryDisk } from "./storage/testing/memory-disk.ts";
import { Alone } from "./testing/alone.ts";
import { CoordinatorScene } from "./testing/coordinator-scene.ts";
import { idOf, TestBroker } from "./testing/test-broker.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";

const MEBIBYTE = 1024 * 1024;
const HEAP = MEBIBYTE;
const { GROUP_MAX_SIZE_REACHED, INVALID_COMMIT_OFFSET_SIZE, THROTTLING_QUOTA_EXCEEDED } = kafkaErrors;

type Create = (scene: CoordinatorScene, id: string) => Promise<number>;
const commit: Create = (scene, id) => scene.commit(id);

/** Creates state, 50 requests at a time, until some is rejected. */
async function flood(scene: CoordinatorScene, create: Create) {
  const admitted: string[] = [];
  for (let first = 0; first < 5000; first += 50) {
    const ids = Array.from({ length: 50 }, (_, at) => `id-${first + at}`);
    const errors = await scene.settled(Promise.all(ids.map((id) => create(scene, id))));
    admitted.push(...ids.filter((_, at) => errors[at] === 0));
    if (errors.some((errorCode) => errorCode !== 0)) return { admitted, errors: new Set(errors.filter(Boolean)) };
  }
  throw new Error("nothing was rejected");
}

const groupsOf = ({ broker }: CoordinatorScene) => broker.context.groups.partitions[0]!;

test("the limits of all kinds except schemas, with room for a failover, are half of the heap", () => {
  const { schemas: _, ...kinds } = STATE_KINDS;
  const percents = Object.values(kinds).map(({ percent, isCoordinated }) => percent * (isCoordinated ? 2 : 1));
  expect(percents.reduce((sum, percent) => sum + percent)).toBe(100 * STATE_HEAP_SHARE);
});

describe("a flood of", () => {
  const floods: [string, Create, number][] = [
    ["groups with offsets", commit, INVALID_COMMIT_OFFSET_SIZE],
    ["classic groups", (scene, id) => scene.joinClassic(id), GROUP_MAX_SIZE_REACHED],
    ["pending members", (scene) => scene.takeMemberId("g"), GROUP_MAX_SIZE_REACHED],
    ["consumer groups", (scene, id) => scene.consumerHeartbeat(id), GROUP_MAX_SIZE_REACHED],
    ["consumers", (scene, memberId) => scene.consumerHeartbeat("g", { memberId }), GROUP_MAX_SIZE_REACHED],
    ["share groups", (scene, id) => scene.shareHeartbeat(id), GROUP_MAX_SIZE_REACHED],
    ["share consumers", (scene, memberId) => scene.shareHeartbeat("g", { memberId }), GROUP_MAX_SIZE_REACHED],
    ["transactional ids", (scene, id) => scene.initProducer(id), THROTTLING_QUOTA_EXCEEDED],
  ];

  test.each(floods)("%s is rejected; old state is served, also after a restart", async (_, create, errorCode) => {
    const scene = await CoordinatorScene.start(HEAP);
    const useOld = (on: CoordinatorScene) => on.settled(Promise.all([on.commit("old"), on.initProducer("old")]));
    await useOld(scene);
    const { admitted, errors } = await flood(scene, create);
    expect(errors).toEqual(new Set([errorCode]));
    expect(admitted.length).toBeGreaterThan(5);
    expect(await useOld(scene)).toEqual([0, 0]);
    const pools = Object.values(scene.broker.memory.pools);
    expect(pools.filter(({ rejections }) => rejections > 0)).toHaveLength(1);
    // Records that were in flight at the limit are counted when they are committed.
    for (const { usedBytes, limitBytes } of pools) expect(usedBytes).toBeLessThan(1.25 * limitBytes);
    expect(await useOld(await CoordinatorScene.start(HEAP, scene))).toEqual([0, 0]);
  });
});

test.each<[string, Create, number]>([
  ["offsets", (on, id) => on.commit(id, { topic: "wide", count: 99, metadata: "x".repeat(4000) }), 28],
  ["member metadata", (scene, id) => scene.joinClassic(id, { metadataBytes: HEAP / 8 }), 81],
  ["an assignment", (scene, id) => scene.joinClassic(id, { assignmentBytes: HEAP / 8 }), 81],
  ["a subscription", (on, id) => on.consumerHeartbeat(id, { topics: Array.from(Array(2000).keys(), String) }), 81],
])("an existing group cannot pass the limit with %s", async (_, grow, errorCode) => {
  const scene = await CoordinatorScene.start(HEAP);
  await scene.settled(scene.commit("g"));
  expect(await scene.settled(grow(scene, "g"))).toBe(errorCode);
  expect(scene.broker.memory.pools.groups.usedBytes).toBeLessThan(10_000);
});

test("a group is not assigned more partitions than there is memory for", async () => {
  const [scene, sharing] = [await CoordinatorScene.start(HEAP / 10), await CoordinatorScene.start(HEAP / 10)];
  expect(await scene.settled(scene.consumerHeartbeat("g", { topics: ["wide"] }))).toBe(0);
  expect(await sharing.settled(sharing.shareHeartbeat("s", { topics: ["wide"] }))).toBe(0);
  await scene.pass(3000);
  expect(groupsOf(scene).consumerGroup("g")?.state).toBe("Assigning");
  expect(groupsOf(sharing).shares.find("s")?.topicsWithStates.size).toBe(0);
});

test("the partitions and the staged offsets of an open transaction are limited", async () => {
  const scene = await CoordinatorScene.start(HEAP / 6);
  const { client, broker } = scene;
  const transactionalId = "id";
  const init = client.request(initProducerId, 2, { transactionalId, transactionTimeoutMs: 60_000 });
  const { producerId, producerEpoch } = await scene.settled(init);
  const producer = { transactionalId, producerId, producerEpoch };
  const indexes = (length: number) => Array.from({ length }, (_, at) => at as PartitionIndex);
  const add = async (count: number) => {
    const partitions = indexes(count).map((partition) => ({ topic: "wide", partition }));
    return (await scene.settled(broker.context.transactions.takePart({ ...producer, partitions, mayAdd: true })))[0];
  };
  const stage = async (count: number) => {
    const offset = { committedOffset: 7 as Offset, committedMetadata: "" };
    const partitions = indexes(count).map((partitionIndex) => ({ partitionIndex, ...offset }));
    const topics = [{ name: "wide", topicId: NO_TOPIC_ID, partitions }];
    const request = client.request(txnOffsetCommit, 5, { ...producer, groupId: "g", memberId: "", topics });
    return (await scene.settled(request)).topics[0]!.partitions[0]!.errorCode;
  };
  expect([await add(100), await add(2)]).toEqual([kafkaErrors.COORDINATOR_NOT_AVAILABLE, 0]);
  expect([await stage(30), await stage(2)]).toEqual([kafkaErrors.COORDINATOR_NOT_AVAILABLE, 0]);
});

test("the share coordinator rejects new states at its limit", async () => {
  const scene = await CoordinatorScene.start(2 * HEAP);
  await scene.settled(scene.shareHeartbeat("s", { topics: ["wide"] }));
  await scene.pass(100);
  const { rejections, usedBytes, limitBytes } = scene.broker.memory.pools.share_state;
  expect([rejections > 0, usedBytes > 0, usedBytes <= limitBytes]).toEqual([true, true, true]);
});

test("deleted groups of every type give all their memory back", async () => {
  const scene = await CoordinatorScene.start(HEAP);
  await scene.settled(scene.commit("offsets", { topic: "wide", count: 3, metadata: "note" }));
  for (const memberEpoch of [0, -1]) {
    await scene.settled(scene.consumerHeartbeat("consumer", { memberEpoch }));
    await scene.settled(scene.shareHeartbeat("share", { memberEpoch }));
    await scene.pass(1500);
  }
  await scene.settled(scene.client.request(deleteGroups, 2, { groupsNames: ["offsets", "consumer", "share"] }));
  const { groups, share_state: shares } = scene.broker.memory.pools;
  expect([groupsOf(scene).ids, groups.usedBytes, shares.usedBytes]).toEqual([[], 0, 0]);
});

test("a broker loads twice its limit after a failover, rejects new groups, and lets members join", async () => {
  const failed = await CoordinatorScene.start(2 * HEAP);
  const { admitted } = await flood(failed, commit);
  const scene = await CoordinatorScene.start(HEAP, failed);
  expect(groupsOf(scene).ids).toEqual(admitted);
  expect(await scene.settled(scene.commit("new"))).toBe(INVALID_COMMIT_OFFSET_SIZE);
  expect(await scene.settled(scene.joinClassic(admitted[0]!))).toBe(0);
});

test("idle transactional ids that a failover brings expire early only to make room for new ones", async () => {
  const failed = await CoordinatorScene.start(2 * HEAP);
  const { admitted } = await flood(failed, (scene, id) => scene.initProducer(id));
  const scene = await CoordinatorScene.start(HEAP, failed);
  const { transactions } = scene.broker.context;
  const count = () => [...transactions.partitions[0]!.list()].length;
  const passChecks = async (checks: number) => {
    for (let check = 0; check < checks; check++) {
      await scene.broker.clock.advance(10_000);
      await scene.pass(20);
    }
  };
  await scene.broker.clock.advance(61_000);
  transactions.start();
  await passChecks(3);
  expect(count()).toBe(admitted.length);
  expect(await scene.settled(scene.initProducer("new"))).toBe(THROTTLING_QUOTA_EXCEEDED);
  await passChecks(3);
  expect(await scene.settled(scene.initProducer("new"))).toBe(0);
  expect(count()).toBeGreaterThan(admitted.length - 5);
  expect(count()).toBeLessThanOrEqual(admitted.length);
});

test("state that cannot fit leaves its partition unloaded, and the log says how much memory is needed", async () => {
  const large = await CoordinatorScene.start(16 * HEAP);
  const { admitted } = await flood(large, commit);
  const small = await CoordinatorScene.start(HEAP, large);
  const { groups } = small.broker.memory.pools;
  expect([groups.unloaded.size, groups.usedBytes]).toEqual([1, 0]);
  expect(small.broker.context.groups.find("id-0")).toMatchObject({
    errorCode: kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS,
  });
  expect(await small.settled(small.initProducer("other state is served"))).toBe(0);
  const [line, ...others] = small.broker.lines.filter(({ level }) => level === "error");
  expect(others).toEqual([]);
  const mebibytes = Number(/heap by (\d+) MiB/.exec(String(line?.fields?.["advice"]))?.[1]);
  expect(groupsOf(await CoordinatorScene.start(HEAP + mebibytes * MEBIBYTE, large)).ids).toEqual(admitted);
});

test("an unloaded partition is loaded once memory is free", async () => {
  const earlier = await CoordinatorScene.start(HEAP);
  await earlier.settled(earlier.commit("g"));
  const scene = await CoordinatorScene.start(HEAP, earlier);
  const { pools } = scene.broker.memory;
  const other = { memoryBytes: HEAP / 2 };
  pools.transactions.add(other);
  scene.broker.context.groups.stop();
  scene.broker.context.groups.refresh();
  await scene.pass(100);
  expect(pools.groups.unloaded.size).toBe(1);
  pools.transactions.remove(other);
  await scene.pass(1200);
  expect([pools.groups.unloaded.size, groupsOf(scene).ids]).toEqual([0, ["g"]]);
});

test("a leader rejects new producer ids at the limit, and serves known ones and producers without an id", async () => {
  const alone = new Alone(new MemoryDisk(), { heapBytes: 12_000 });
  await alone.start(1);
  const send = async (id: number, baseSequence = 0) =>
    (await alone.produce(["v"], { producer: { id, epoch: 0, baseSequence } }))[0];
  expect([await send(1), await send(2), await send(3), await send(4)]).toEqual([0, 0, 0, THROTTLING_QUOTA_EXCEEDED]);
  expect([await send(1, 1), (await alone.produce(["v"]))[0]]).toEqual([0, 0]);
  await alone.stop();
});

test("share sessions and their partitions are limited, and give their memory back", () => {
  const { shareSessions } = new TestBroker({ heapBytes: 0.3 * HEAP }).context;
  const open = (memberId: string) => shareSessions.open({ group: "g", memberId }, new Set());
  const named = (length: number) => [
    { topicId: idOf(1), partitions: Array.from({ length }, (_, at) => at as PartitionIndex) },
  ];
  const [first, second] = [open("a")!, open("b")!];
  expect([shareSessions.extend(first, named(8)), shareSessions.extend(second, named(2))]).toEqual([true, false]);
  expect([second.isClosed, open("c")]).toEqual([true, null]);
  shareSessions.close(first, () => {});
  expect(shareSessions.memoryBytes).toBe(0);
});

test("client ids beyond the limit of quota usage share one quota", () => {
  const { usages } = new TestBroker({ heapBytes: HEAP }).context.quotas;
  const rate = { perSecond: 10, burstSeconds: 10 };
  for (let id = 0; id < 200; id++) usages.add(`client-${id}`, rate, 1);
  expect(usages.size).toBeLessThan(30);
  expect([usages.waitMs("client-0", rate), usages.waitMs("client-199", rate) > 0]).toEqual([0, true]);
});

test("new quota entities are rejected at the limit of metadata; existing ones can be changed", async () => {
  const broker = new TestBroker({ heapBytes: HEAP });
  broker.admin = async () => ({ kind: "alterQuotas", changes: [] });
  const quotaOf = (id: number) => ({ entity: { "client-id": `client-${id}` }, values: { producer_byte_rate: 1 } });
  const alter = (id: number) =>
    broker.context.controller.admin({ kind: "alterQuotas", changes: [quotaOf(id)], validateOnly: false });
  expect((await alter(100)).kind).toBe("alterQuotas");
  broker.apply({ quotas: Array.from({ length: 100 }, (_, id) => quotaOf(id)) });
  expect(await alter(100)).toMatchObject({ kind: "failed", errorCode: kafkaErrors.POLICY_VIOLATION });
  expect((await alter(99)).kind).toBe("alterQuotas");
});
