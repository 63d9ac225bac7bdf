import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, offset, type PartitionIndex } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { CoordinatorScene } from "./testing/coordinator-scene.ts";
import type { FakeReplica } from "./testing/fake-replica.ts";
import { idOf } from "./testing/test-broker.ts";
import { initializeShareGroupState } from "#protocol/apis/83-initialize-share-group-state.ts";
import { readShareGroupState } from "#protocol/apis/84-read-share-group-state.ts";

const HEAP_BYTES = 2 ** 30;

test("coordinators serve nothing while their partitions are damaged, and load them after the repair", async () => {
  const requests = async (scene: CoordinatorScene): Promise<number[]> => [
    await scene.settled(scene.commit("group")),
    await scene.settled(scene.initProducer("id")),
  ];
  const earlier = await CoordinatorScene.start(HEAP_BYTES);
  expect(await requests(earlier)).toEqual([0, 0]);
  const disk = { fails: true };
  const scene = await CoordinatorScene.start(HEAP_BYTES, earlier, disk);
  const { COORDINATOR_LOAD_IN_PROGRESS } = kafkaErrors;
  expect(await requests(scene)).toEqual([COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_LOAD_IN_PROGRESS]);
  disk.fails = false;
  await scene.pass(1100);
  expect(await requests(scene)).toEqual([0, 0]);
});

test("the share coordinator serves nothing while its partition is damaged, and loads it after the repair", async () => {
  const state = {
    partition: 0 as PartitionIndex,
    leaderEpoch: 0 as LeaderEpoch,
    stateEpoch: 1,
    startOffset: offset(7),
  };
  const request = { groupId: "group", topics: [{ topicId: idOf(1), partitions: [state] }] };
  const earlier = await CoordinatorScene.start(HEAP_BYTES);
  await earlier.settled(earlier.client.request(initializeShareGroupState, 0, request));
  const disk = { fails: true };
  const scene = await CoordinatorScene.start(HEAP_BYTES, earlier, disk);
  const read = async () =>
    (await scene.settled(scene.client.request(readShareGroupState, 0, request))).results[0]?.partitions[0];
  expect(await read()).toMatchObject({ errorCode: kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS });
  disk.fails = false;
  await scene.pass(1100);
  expect(await read()).toMatchObject({ errorCode: 0, startOffset: 7 });
});

test.each([
  ["has been checked", false, 1000],
  ["cannot be checked", true, 7000],
])("a coordinator waits until an inferred log start %s", async (_, awaitsStartCheck, ms) => {
  const earlier = await CoordinatorScene.start(HEAP_BYTES);
  await earlier.settled(earlier.commit("group"));
  const disk = { fails: true };
  const scene = await CoordinatorScene.start(HEAP_BYTES, earlier, disk);
  const replica = scene.broker.context.replicas.getByName(OFFSETS_TOPIC, 0) as FakeReplica;
  [disk.fails, replica.awaitsStartCheck] = [false, true];
  await scene.pass(1100);
  expect(await scene.settled(scene.commit("group"))).toBe(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS);
  replica.awaitsStartCheck = awaitsStartCheck;
  await scene.pass(ms);
  expect(await scene.settled(scene.commit("group"))).toBe(0);
});
