import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { brokerWith, partitionWith, topicWith } from "../testing/fake-controls.ts";
import { clusterObject, topicObject, World } from "../testing/world.ts";

const spec = { replicas: 6, brokersPerNode: 2 };
const inPairs = (pod: string): string => `n${Math.floor(Number(pod.at(-1)) / 2)}`;
const asked = (world: World) => world.control.requests.map(({ kind }) => kind);

async function started(different: object = {}): Promise<World> {
  const world = new World();
  world.nodeOf = inPairs;
  await world.start({ ...spec, ...different });
  return world;
}

async function hold(world: World, ...brokers: number[]): Promise<void> {
  const replicas = brokers.map(brokerId);
  world.control.set({ topics: [topicWith()], partitions: [partitionWith({ replicas, isr: replicas })] });
  await world.pass();
}

test("the brokers of the next node are made only when those before them are scheduled", async () => {
  const world = new World();
  world.nodeOf = (pod) => (pod.endsWith("-3") ? "" : inPairs(pod));
  world.kubernetes.put(clusterObject(spec));
  await world.pass(10_000);
  expect(world.kubernetes.all("Pod")).toHaveLength(4);
  world.nodeOf = inPairs;
  world.kubernetes.remove({ kind: "Pod", namespace: "apps", name: "shop-broker-3" });
  await world.pass();
  expect(world.kubernetes.all("Pod")).toHaveLength(6);
});

test("the controller knows each broker's node, which is also its rack only with brokersPerNode", async () => {
  const world = await started();
  const locations = () => world.control.status().brokers.map(({ node, rack }) => `${node} ${rack}`);
  expect(locations()).toEqual(["n0 n0", "n0 n0", "n1 n1", "n1 n1", "n2 n2", "n2 n2"]);
  world.replaceSpec({ replicas: 6, storage: { size: "1Gi" } });
  await world.pass();
  expect(new Set(locations())).toEqual(new Set(["n0 null", "n1 null", "n2 null"]));
});

test("a zone that pods have as a label needs no right to read nodes", async () => {
  const world = new World();
  const topologyKey = "topology.kubernetes.io/zone";
  world.kubernetes.failures.set("get Node", { kind: "refused", status: 403, message: "nodes is forbidden" });
  await world.start({ rack: { topologyKey }, podLabels: { [topologyKey]: "east" } });
  expect(world.condition("RacksKnown")?.reason).toBe("Known");
  expect(world.control.status().brokers.map(({ rack }) => rack)).toEqual(["east", "east", "east"]);
});

test("a Topic waits while all brokers that have registered are on two nodes", async () => {
  const world = await started();
  world.control.set({ brokers: [0, 1, 2, 3].map((id) => brokerWith(id)) });
  world.kubernetes.put(topicObject());
  await world.pass();
  expect(asked(world)).not.toContain("createTopics");
  world.control.set({ brokers: [0, 1, 2, 3, 4].map((id) => brokerWith(id)) });
  await world.pass();
  expect(asked(world)).toContain("createTopics");
});

test("a pod that is rescheduled beside another replica is reported, and the replicas are moved apart", async () => {
  const world = await started();
  await hold(world, 0, 2, 4);
  expect(world.condition("ReplicasSpread")?.status).toBe("True");
  expect(asked(world)).not.toContain("rebalance");
  world.nodeOf = () => "n0";
  world.kubernetes.remove({ kind: "Pod", namespace: "apps", name: "shop-broker-4" });
  await world.pass();
  const moving = { status: "False", reason: "MovingApart", message: expect.stringContaining("orders-0") };
  expect(world.condition("ReplicasSpread")).toMatchObject(moving);
  expect(asked(world)).toContain("rebalance");
  await hold(world, 0, 2, 5);
  expect(world.condition("ReplicasSpread")?.status).toBe("True");
});

test("an excluded topic is not moved apart, and does not keep the Cluster reconciling", async () => {
  const world = await started({ balancing: { excludedTopics: ["ord*"] } });
  await hold(world, 0, 1, 2);
  expect([world.condition("ReplicasSpread")?.status, world.condition("Reconciled")?.status]).toEqual(["False", "True"]);
  expect(asked(world)).not.toContain("rebalance");
});

test("replicas that healing has put in one rack start no rebalance", async () => {
  const world = await started({ rack: { topologyKey: "zone" } });
  const replicas = [0, 2].map(brokerId);
  world.control.set({
    brokers: [0, 1, 2, 3, 4, 5].map((id) => brokerWith(id, { rack: id < 4 ? "a" : "b", isFenced: id >= 4 })),
    topics: [topicWith()],
    partitions: [partitionWith({ replicas, isr: replicas, removed: [brokerId(4)] })],
  });
  await world.pass();
  expect(world.condition("ReplicasSpread")?.reason).toBe("WaitingForReturn");
  expect(asked(world)).not.toContain("rebalance");
});

test("more replicas than nodes are reported, and nothing is moved", async () => {
  const world = await started({ replicas: 4 });
  await hold(world, 0, 1, 2);
  expect(world.condition("ReplicasSpread")).toMatchObject({ status: "False", reason: "TooFewNodes" });
  expect(asked(world)).not.toContain("rebalance");
});

test("the brokers of a node leave together, once all of them are empty", async () => {
  const world = await started();
  await hold(world, 0, 4);
  world.edit({ replicas: 4 });
  world.control.set({ brokers: world.control.status().brokers.map((one) => ({ ...one, isDraining: one.id >= 4 })) });
  await world.pass();
  expect(world.kubernetes.all("Pod")).toHaveLength(6);
  await hold(world, 0, 2);
  expect(world.kubernetes.all("Pod")).toHaveLength(4);
});

test("a Cluster does not shrink to fewer nodes than a topic has replicas", async () => {
  const world = await started();
  await hold(world, 0, 2, 4);
  world.edit({ replicas: 4 });
  await world.pass();
  expect(world.condition("Progressing")?.message).toMatch(/^2 nodes cannot hold .* to 6 or more/);
  expect(asked(world)).not.toContain("drainBroker");
});
