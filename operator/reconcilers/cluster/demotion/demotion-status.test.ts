import { expect, test } from "@jest/globals";
import { brokerId, partitionIndex } from "#base/ids.ts";
import type { Suspect } from "#contract/demotion.ts";
import { brokerWith, partitionWith, SLOW_DISK, topicWith } from "../../testing/fake-controls.ts";
import { topicObject, World } from "../../testing/world.ts";

const HEALTHY = [0, 1, 2].map((id) => brokerWith(id));
const DEMOTED = HEALTHY.with(2, brokerWith(2, { demotion: SLOW_DISK }));
const PAIR = [0, 2].map(brokerId);
const PARTITIONS = [
  partitionWith({ isr: [0, 1].map(brokerId) }),
  partitionWith({ partition: partitionIndex(1), replicas: PAIR, isr: PAIR }),
];
const MESSAGE =
  "Broker 2 on node n2 is demoted, because its disk is slow or hangs (waits of up to 2.1 s). " +
  "It is still the leader or in the ISR of orders-1.";

const statusOf = (world: World): unknown => world.kubernetes.see("Cluster", "shop")?.["status"];
const eventsOf = (world: World, wanted: string) => world.kubernetes.events.filter(({ reason }) => reason === wanted);

async function started(): Promise<World> {
  const world = new World();
  world.nodeOf = (pod) => `n${pod.at(-1)}`;
  await world.start();
  return world;
}

async function demoted(): Promise<World> {
  const world = await started();
  world.control.set({ brokers: DEMOTED, topics: [topicWith({ partitionCount: 2 })], partitions: PARTITIONS });
  await world.pass();
  return world;
}

test("status, Degraded and one Event name the broker, its node, the evidence and the affected partitions", async () => {
  const world = await demoted();
  const entry = { id: 2, node: "n2", reason: "SlowDisk", affectedPartitions: 1, message: MESSAGE };
  expect(statusOf(world)).toMatchObject({ demotedBrokers: [entry] });
  expect(world.condition("Degraded")).toMatchObject({ status: "True", reason: "BrokerDemoted", message: MESSAGE });
  expect(eventsOf(world, "BrokerDemoted")).toMatchObject([{ type: "Warning", message: MESSAGE }]);
  expect(world.control.requests.map(({ kind }) => kind)).not.toContain("demoteBroker");
});

test("the end of a demotion is an Event, but an inactive controller is not taken for the end", async () => {
  const world = await demoted();
  world.control.set({ condition: "storeUnreachable" });
  await world.pass();
  expect(eventsOf(world, "DemotionEnded")).toEqual([]);
  world.control.set({ condition: "active", brokers: HEALTHY });
  await world.pass();
  expect(eventsOf(world, "DemotionEnded")).toHaveLength(1);
  expect(statusOf(world)).not.toHaveProperty("demotedBrokers");
});

test("a lost broker keeps its reason, and the message still names the demotion", async () => {
  const world = await demoted();
  world.control.set({ brokers: DEMOTED.with(1, brokerWith(1, { isFenced: true })) });
  await world.pass();
  const message = expect.stringContaining(MESSAGE);
  expect(world.condition("Degraded")).toMatchObject({ reason: "BrokerUnreachable", message });
});

test("a Topic says that a demotion keeps its replica out of the ISR", async () => {
  const world = await demoted();
  world.kubernetes.put(topicObject());
  await world.pass();
  expect(world.condition("FullyReplicated", "Topic", "orders")?.message).toBe(
    "Not in sync: partition 0. Broker 2 stays out of the ISR while it is demoted.",
  );
});

test("a suspect is shown with its obstacle, and changing evidence does not rewrite the status", async () => {
  const world = await started();
  const suspect: Suspect = { broker: brokerId(1), reason: "Pauses", waitMs: 900, peers: [], obstacle: "Disabled" };
  world.control.set({ suspects: [suspect] });
  await world.pass();
  const shown = statusOf(world);
  expect(shown).toMatchObject({ suspectBrokers: [{ id: 1, node: "n1", reason: "Pauses", obstacle: "Disabled" }] });
  const message = expect.stringContaining("because broker.demotion.enable is false");
  expect(world.condition("Degraded")).toMatchObject({ reason: "BrokerSlow", message });
  for (const suspects of [[], [{ ...suspect, waitMs: 1500 }], []]) {
    world.control.set({ suspects });
    await world.pass();
    expect(statusOf(world)).toEqual(shown);
  }
  await world.pass(60_000);
  expect(statusOf(world)).not.toHaveProperty("suspectBrokers");
});

test("a demoted broker's current evidence and lag are shown, and do not rewrite the status each time", async () => {
  const world = await demoted();
  const broker = brokerId(2);
  const evidence = { reason: "Pauses", waitMs: 900, peers: [] } as const;
  world.control.set({ demotionProgress: [{ broker, evidence, healthyMs: 0, lag: { partitions: 2, records: 70 } }] });
  await world.pass();
  const shown = statusOf(world);
  const progress = expect.stringMatching(/degraded now: its process pauses.* 70 committed records in 2 partitions/);
  expect(shown).toMatchObject({ demotedBrokers: [{ id: 2, progress }] });
  world.control.set({ demotionProgress: [{ broker, healthyMs: 7000 }] });
  await world.pass();
  expect(statusOf(world)).toEqual(shown);
  await world.pass(60_000);
  const healthy = "The broker has been healthy for the last 7 s.";
  expect(statusOf(world)).toMatchObject({ demotedBrokers: [{ id: 2, progress: healthy }] });
});

test("a demoted broker whose pod is not ready counts as serving, and is the last bootstrap endpoint", async () => {
  const world = await demoted();
  world.setPod("shop-broker-2", "starting");
  await world.pass();
  expect(world.condition("Ready")?.message).toBe("3 of 3 brokers are serving.");
  for (const id of [0, 1]) world.setPod(`shop-broker-${id}`, "Unschedulable");
  await world.pass();
  for (const service of world.kubernetes.all("Service"))
    expect(service).toHaveProperty("spec.publishNotReadyAddresses");
});

test("a waiting roll continues as soon as the demotion ends", async () => {
  const world = await started();
  world.control.set({ brokers: DEMOTED, topics: [topicWith()], partitions: PARTITIONS.slice(0, 1) });
  world.edit({ image: "tidemark:2" });
  await world.pass(10_000);
  expect(world.condition("Progressing")?.message).toContain("tidemark brokers reinstate 2");
  world.control.set({ brokers: HEALTHY, partitions: [partitionWith()] });
  await world.pass();
  expect(world.kubernetes.writes).toContain("delete Pod shop-broker-1");
});
