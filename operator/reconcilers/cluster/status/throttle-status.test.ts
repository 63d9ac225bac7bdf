import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { LEADER_RATE_KEY as key, type ThrottleStatus } from "#contract/throttles.ts";
import { partitionWith, topicWith } from "../../testing/fake-controls.ts";
import { World } from "../../testing/world.ts";

const throttle: ThrottleStatus = {
  key,
  bytesPerSecond: 50,
  setFor: "all",
  isListed: false,
  replicaCount: 1,
  followers: [brokerId(2)],
  topic: "orders",
  partition: 0,
};

test.each([
  { config: {}, advice: `to remove it, run \`tidemark configs unset --broker all ${key} --cluster apps/shop\`` },
  { config: { [key]: "50" }, advice: "raise or remove it in the Cluster's spec.config" },
])("Degraded names the key that delays a recovery: $advice", async ({ config, advice }) => {
  const world = new World();
  await world.start({ config });
  const partitions = [partitionWith({ isr: [0, 1].map(brokerId) })];
  world.control.set({ topics: [topicWith()], partitions, throttles: [throttle] });
  await world.pass();
  expect(world.condition("Degraded")).toMatchObject({
    reason: "UnderReplicated",
    message: expect.stringContaining(`${key}=50 is delaying 1 replica on broker 2 (orders-0); ${advice}.`),
  });
  expect(world.condition("Healing")?.message).not.toContain(key);
  world.control.set({ throttles: [] });
  await world.pass();
  expect(world.condition("Degraded")?.message).not.toContain(key);
});
