import { expect, test } from "@jest/globals";
import { forbidden, LOCAL_STORAGE, OLD_STORAGE, VolumeWorld } from "../volumes/testing/volume-world.ts";

/** Adds broker 2, whose pod takes the place of broker 1 on node b1. */
async function displaced(assignments: number[][], storage = LOCAL_STORAGE): Promise<VolumeWorld> {
  const spec = { replicas: 2, brokersPerNode: 1, storage };
  const world = await VolumeWorld.started({ spec, nodes: ["a1", "b1"], assignments, healsAfterMs: 600_000 });
  world.stopped.add(1).add(2);
  world.edit({ replicas: 3 });
  await world.until(() => world.nodes.pods.length === 3);
  world.nodes.deletePod(1);
  world.nodes.run();
  await world.pass(15_000);
  expect(world.placement).toBe("a1  b1");
  return world;
}

test("a displaced broker with an only copy keeps its volume, and the empty broker gives way", async () => {
  const world = await displaced([[1]]);
  expect(world.state("Stalled")).toMatch(/^True BrokerCannotStart: Broker 1 is displaced.*Delete pod shop-broker-2,/);
  expect(world.state("Degraded")).not.toMatch(/replace-broker|delete PVC/);
  world.nodes.deletePod(2);
  world.nodes.run();
  await world.pass(15_000);
  expect(world.state("Stalled")).toMatch(/Broker 2 is displaced.*delete PVC data-shop-broker-2 and its pod/);
  expect(world.deleted).toEqual([]);
});

test("no deletion is advised while every broker of the node has an only copy", async () => {
  const world = await displaced([[1]]);
  await world.brokers.cluster.createTopic("other", [[2]]);
  await world.pass(35_000);
  expect(world.state("Stalled")).toMatch(/Broker 1 is displaced.*Keep its PVC.*Reassign/);
  expect(world.state("Stalled")).not.toMatch(/delete/i);
});

test("a broker with a network volume is not displaced", async () => {
  const world = await displaced([[1]], OLD_STORAGE);
  expect(`${world.state("Stalled")} ${world.state("Degraded")}`).not.toContain("displaced");
});

test("without permission to read Nodes, the advice covers both kinds of volume", async () => {
  const world = await displaced([[1]]);
  world.kubernetes.failures.set("list Node", forbidden("nodes is forbidden"));
  world.nodes.ageWaitingPods();
  await world.pass(35_000);
  expect(world.state("Stalled")).toMatch(/^True .*where broker 1 last ran. With a network volume.*Keep its PVC/);
  expect(world.state("Degraded")).not.toContain("replace-broker");
});
