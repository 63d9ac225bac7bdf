import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { topicObject, World } from "./testing/world.ts";

const TOPICS = 200;

function putTopics(world: World, { count = TOPICS, cluster = "shop" } = {}): void {
  for (let number = 0; number < count; number++) {
    world.kubernetes.put(topicObject({ clusterRef: { name: cluster } }, { name: `${cluster}-${number}` }));
  }
}

async function withTopics(): Promise<World> {
  const world = new World();
  await world.start();
  putTopics(world);
  await world.pass(10_000);
  world.reconciles.clear();
  return world;
}

/** Takes broker 2 out of the ISR of the first topics. */
function shrinkIsrs({ control }: World, count: number): void {
  const isr = [0, 1].map(brokerId);
  control.set({ partitions: control.status().partitions.map((row, index) => (index < count ? { ...row, isr } : row)) });
}

const underReplicated = (world: World): number =>
  world.kubernetes
    .all("Topic")
    .filter(({ metadata }) => world.condition("FullyReplicated", "Topic", metadata.name)?.status === "False").length;

test("a commit wakes the Topics that it concerns, and no other", async () => {
  const world = await withTopics();
  shrinkIsrs(world, 1);
  await world.pass(60_000);
  // The second look follows the watch's word of the new status.
  expect([underReplicated(world), world.reconciles.get("topic success")]).toEqual([1, 2]);
});

test("a lost broker shows in the status of Topics at a steady pace, and a new Topic does not wait", async () => {
  const world = await withTopics();
  shrinkIsrs(world, TOPICS);
  world.kubernetes.put(topicObject());
  await world.clock.advance(900);
  expect([underReplicated(world), world.condition("Ready", "Topic", "orders")?.status]).toEqual([50, "True"]);
  await world.pass(4000);
  expect(underReplicated(world)).toBe(TOPICS);
});

test("controllers that do not answer hold up neither the Topics nor the status of another Cluster", async () => {
  const world = new World();
  await world.start();
  for (const name of ["a", "b", "c", "d", "e"]) {
    await world.start({}, name);
    const control = world.controls.get({ namespace: "apps", name })!;
    control.admin = control.overview = () => new Promise<never>(() => {});
    control.set({});
    putTopics(world, { count: 20, cluster: name });
  }
  world.kubernetes.put(topicObject());
  await world.pass(2000);
  expect(world.condition("Ready", "Topic", "orders")?.status).toBe("True");
  expect(world.kubernetes.see("Cluster", "shop")?.["status"]).toMatchObject({ topics: 1 });
});

test("after a takeover the controllers start first, and reconciles wait a while for them", async () => {
  const world = await withTopics();
  world.controls.settled = () => new Promise(() => {});
  await world.takeOver();
  await world.pass(4000);
  expect([world.control.condition, world.reconciles.size]).toEqual(["starting", 0]);
  await world.pass(4000);
  expect(world.reconciles.size).toBeGreaterThan(0);
});

test("a Cluster says when the operator's memory runs short, and what to set", async () => {
  const world = await withTopics();
  expect(world.condition("OperatorMemorySufficient")?.status).toBe("True");
  world.controls.isMemoryShort = true;
  world.control.set({});
  await world.pass();
  const message = expect.stringContaining("clusters: 1, partitions: 200, topics: 200");
  expect(world.condition("OperatorMemorySufficient")).toMatchObject({ reason: "MemoryNearLimit", message });
  expect(world.kubernetes.events.at(-1)).toMatchObject({ type: "Warning", reason: "MemoryNearLimit" });
  expect(world.condition("Reconciled")?.status).toBe("True");
});

test.each([
  ["outOfMemory", "ControllerOutOfMemory", "resources.limits.memory"],
  ["standstill", "ControllerRestarting", "the operator's log"],
] as const)("a Cluster says that its controller was given up for %s", async (kind, reason, advice) => {
  const world = new World();
  await world.start();
  world.control.breakdown = { kind, isRepeated: false };
  world.control.set({ condition: "starting" });
  await world.pass();
  expect(world.condition("Ready")).toMatchObject({ reason, message: expect.stringContaining(advice) });
});

test("the controller hears of its Cluster's size, and of a person's wish to restart it", async () => {
  const world = await withTopics();
  world.edit({}, { "tidemark.dev/restart-controller": "now" });
  await world.pass();
  expect(world.control.options).toMatchObject({ restart: "now", size: { partitions: TOPICS, brokers: 3 } });
});
