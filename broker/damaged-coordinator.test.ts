import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { CoordinatorScene } from "./testing/coordinator-scene.ts";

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
