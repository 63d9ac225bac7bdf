import { expect, test } from "@jest/globals";
import { VolumeWorld } from "../volumes/testing/volume-world.ts";

async function started(): Promise<VolumeWorld> {
  const world = await VolumeWorld.started({ assignments: [[0, 1, 2]], healsAfterMs: 600_000 });
  for (const broker of [0, 1, 2]) world.stopped.add(broker);
  return world;
}

test("a pod that stays unschedulable stalls the Cluster until it starts", async () => {
  const world = await started();
  world.nodes.cordon(world.nodes.names);
  world.nodes.deletePod(2);
  await world.pass(11_000);
  expect(world.state("Stalled")).toMatch(/^False/);
  world.nodes.ageWaitingPods();
  await world.pass(1000);
  expect(world.state("Stalled")).toMatch(/^True BrokerCannotStart: Broker 2 cannot start.*Unschedulable/);
  world.nodes.add(world.nodes.names);
  await world.finish();
});

test("a pod that is not created stalls the Cluster, also after an operator failover", async () => {
  const world = await started();
  const put = world.kubernetes.put.bind(world.kubernetes);
  world.kubernetes.put = (object) => (object.metadata.name === "shop-broker-2" ? object : put(object));
  world.nodes.deletePod(2);
  await world.pass(100_000);
  expect(world.state("Stalled")).toMatch(/^False/);
  await world.pass(55_000);
  const stalled = /^True BrokerCannotStart: StatefulSet shop-broker does not create pod shop-broker-2/;
  expect(world.state("Stalled")).toMatch(stalled);
  await world.takeOver();
  await world.pass(5000);
  expect(world.state("Stalled")).toMatch(stalled);
});

test("a roll that waits for a requested demotion stalls the Cluster", async () => {
  const world = await started();
  world.edit({ demotedBrokers: [2] });
  await world.pass(5000);
  world.edit({ image: "tidemark:2" });
  await world.until("The rolling restart waits for broker 2");
  expect(world.state("Stalled")).toMatch(/^True WaitingForBroker: .*remove 2 from spec.demotedBrokers/);
});
