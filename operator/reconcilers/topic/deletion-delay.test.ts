import { describe, expect, test } from "@jest/globals";
import type { TopicRow } from "#contract/rows.ts";
import type { KubernetesObject } from "../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { TopicSpec } from "../../resources/topic.ts";
import type { PendingTopicDeletions } from "../../resources/topic-deletion.ts";
import { topicObject, World } from "../testing/world.ts";

const clusterRef = { name: "shop", namespace: "apps" };
const rows = (world: World): readonly TopicRow[] => world.control.status().topics;
const statusOf = (object: KubernetesObject | null | undefined) => object?.["status"] as Record<string, unknown>;
const pendingIn = (world: World) =>
  statusOf(world.kubernetes.see("Cluster", "shop"))["pendingTopicDeletions"] as PendingTopicDeletions | undefined;
const eventsOf = (world: World, reason: string) => world.kubernetes.events.filter((event) => event.reason === reason);

/** @param key  namespace/name */
function put(world: World, key: string, spec: Partial<TopicSpec> = {}): void {
  const [namespace = "", name = ""] = key.split("/");
  world.kubernetes.put(topicObject({ clusterRef, topicName: "orders", ...spec }, { namespace, name }));
}

/** Topic team/orders was deleted `agoMs` ago, from a Cluster with a delay of one minute. */
async function pruned({ agoMs = 5000, spec = {} as Partial<TopicSpec> } = {}): Promise<World> {
  const world = new World();
  const adoption = [{ namespaces: ["granted"], topics: ["orders"] }];
  await world.start({
    topicDeletionDelay: "1m",
    allowedNamespaces: { from: "All", limits: [{ topicPrefixes: ["*"] }] },
  });
  put(world, "team/orders", spec);
  await world.pass();
  world.edit({ allowedNamespaces: { from: "All", adoption, limits: [] } });
  await world.pass();
  world.kubernetes.remove({ kind: "Topic", namespace: "team", name: "orders" });
  if (agoMs > 0) await world.pass(agoMs);
  return world;
}

async function expectDeletionAt(world: World, deleteAt: string): Promise<void> {
  await world.pass(Date.parse(deleteAt) - world.clock.now() - 1100);
  expect([rows(world).length, pendingIn(world)?.topics[0]?.deleteAt]).toEqual([1, deleteAt]);
  await world.pass(6000);
  expect([rows(world), pendingIn(world)]).toEqual([[], undefined]);
}

const deadlineIn = (world: World): string => pendingIn(world)!.topics[0]!.deleteAt;

async function changeOperator(world: World, storeUid = world.control.storeUid): Promise<void> {
  const status = world.control.status();
  await world.takeOver();
  await world.pass(1000);
  world.control.storeUid = storeUid;
  world.control.set(status);
  await world.pass();
}

test("Events and the status announce the deadline and both remedies, and the topic is deleted then", async () => {
  const world = await pruned();
  const { message, ...pending } = pendingIn(world)!;
  expect(pending).toMatchObject({ count: 1, topics: [{ name: "orders", resource: "team/orders" }] });
  expect(message).toMatch(/apply its Topic again.*`tidemark topics delete orders --cluster apps\/shop`/);
  const announced = expect.stringContaining(`${deadlineIn(world)}. ${message}`);
  await expectDeletionAt(world, deadlineIn(world));
  expect(eventsOf(world, "TopicDeletionScheduled")).toMatchObject([
    { about: "Cluster shop", type: "Warning", message: announced },
    { about: "Topic orders", message: announced },
  ]);
  expect(eventsOf(world, "TopicDeleted")).toHaveLength(1);
});

describe("spec.skipDeletionDelay", () => {
  const remove = async (world: World): Promise<void> => {
    world.kubernetes.remove({ kind: "Topic", namespace: "team", name: "orders" });
    await world.pass(5000);
  };

  test("lets a tenant end the delay from its own namespace, as its Event says", async () => {
    const world = await pruned();
    expect(eventsOf(world, "TopicDeletionScheduled")[1]?.message).toContain("spec.skipDeletionDelay");
    put(world, "team/orders", { skipDeletionDelay: true });
    await world.pass();
    expect(rows(world)).toHaveLength(1);
    await remove(world);
    expect([rows(world), pendingIn(world)]).toEqual([[], undefined]);
  });

  test("deletes no topic of another namespace", async () => {
    const world = await pruned();
    put(world, "stranger/orders", { skipDeletionDelay: true });
    await world.pass();
    world.kubernetes.remove({ kind: "Topic", namespace: "stranger", name: "orders" });
    await expectDeletionAt(world, deadlineIn(world));
  });

  test("has no effect with the policy Retain", async () => {
    const world = await pruned({ spec: { skipDeletionDelay: true, deletionPolicy: "Retain" } });
    expect([rows(world).length, pendingIn(world)]).toEqual([1, undefined]);
  });

  test("has no effect once it is removed", async () => {
    const world = await pruned();
    for (const spec of [{ skipDeletionDelay: true }, { skipDeletionDelay: false }]) {
      put(world, "team/orders", spec);
      await world.pass();
    }
    await remove(world);
    await expectDeletionAt(world, deadlineIn(world));
  });
});

describe("by default", () => {
  async function deleted(): Promise<World> {
    const world = new World();
    await world.start();
    put(world, "apps/orders");
    await world.pass();
    world.kubernetes.remove({ kind: "Topic", namespace: "apps", name: "orders" });
    return world;
  }

  test("the topic is deleted 24 hours after its Topic", async () => {
    const world = await deleted();
    await world.pass(5000);
    const { sinceMs, deadlineMs } = rows(world)[0]!.owner!.pendingDeletion!;
    expect(deadlineMs - sinceMs).toBe(24 * 3_600_000);
    await world.clock.advance(deadlineMs - world.clock.now() - 10_000);
    await expectDeletionAt(world, deadlineIn(world));
  });

  test.each([0, 60_000])("a Topic that is applied again after %i ms has its old topic", async (afterMs) => {
    const world = await deleted();
    const { topicId } = rows(world)[0]!;
    await world.pass(afterMs);
    put(world, "apps/orders");
    await world.pass(5000);
    expect([rows(world), pendingIn(world)]).toMatchObject([[{ topicId }], undefined]);
  });
});

describe.each([0, 5000])("%i ms after the deletion", (agoMs) => {
  test.each(["team/orders", "team/renamed", "apps/orders", "granted/orders"])("%s keeps the topic", async (key) => {
    const world = await pruned({ agoMs });
    const { topicId } = rows(world)[0]!;
    put(world, key);
    await world.pass(70_000);
    const [namespace, name] = key.split("/");
    expect(rows(world)).toMatchObject([{ topicId, owner: { namespace, name, deletionPolicy: "Delete" } }]);
    expect(pendingIn(world)).toBeUndefined();
  });
});

test("a tenant gets its topic back under a prefix limit that was added later", async () => {
  const world = await pruned();
  world.edit({ allowedNamespaces: { from: "All", limits: [{ topicPrefixes: ["{namespace}."] }] } });
  await world.pass();
  put(world, "team/orders");
  await world.pass(5000);
  expect(rows(world)[0]?.owner?.uid).toBe(world.kubernetes.see("Topic", "orders", "team")?.metadata.uid);
});

test("a tenant that may not adopt the topic neither gets it nor keeps it", async () => {
  const world = await pruned();
  const { topicId } = rows(world)[0]!;
  put(world, "other/orders");
  await world.pass(70_000);
  expect(rows(world).map((row) => row.topicId)).not.toContain(topicId);
});

test("the topic counts towards its tenant's limit until a client deletes it", async () => {
  const world = await pruned();
  world.edit({ allowedNamespaces: { from: "All", limits: [{ maxPartitions: 1 }] } });
  put(world, "team/next", { topicName: "team.next" });
  await world.pass();
  expect(rows(world)).toMatchObject([{ name: "orders" }]);
  await world.control.admin({ kind: "deleteTopics", topics: [{ name: null, topicId: rows(world)[0]!.topicId }] });
  await world.pass(12_000);
  expect([rows(world), pendingIn(world)]).toMatchObject([[{ name: "team.next" }], undefined]);
});

const changes: Readonly<Record<string, (world: World) => unknown>> = {
  "a change of operator": (world) => changeOperator(world),
  "a shorter delay": (world) => world.edit({ topicDeletionDelay: "1s" }),
  "the removal of the delay and the tenant": (world) =>
    world.replaceSpec({ replicas: 3, storage: { size: "1Gi" }, topicDeletionDelay: "0s" }),
};

test.each(Object.entries(changes))("the deadline survives %s", async (_, change) => {
  const world = await pruned({ agoMs: 20_000 });
  const deleteAt = deadlineIn(world);
  await change(world);
  await expectDeletionAt(world, deleteAt);
});

test("a longer delay postpones the deadline, and restarts no broker", async () => {
  const world = await pruned();
  const beforeMs = Date.parse(deadlineIn(world));
  world.edit({ topicDeletionDelay: "90s" });
  await world.pass();
  expect(Date.parse(deadlineIn(world))).toBe(beforeMs + 30_000);
  await expectDeletionAt(world, deadlineIn(world));
  expect(eventsOf(world, "RestartingBroker")).toEqual([]);
});

test("a restore cancels the deletion, and reserves the topic for its tenant", async () => {
  const world = await pruned();
  await changeOperator(world, "root-2");
  await world.pass(70_000);
  expect([rows(world), pendingIn(world)]).toMatchObject([[{ owner: { namespace: "team" } }], undefined]);
});

test("a passed deadline deletes nothing while the Topic's absence cannot be confirmed", async () => {
  const world = await pruned();
  world.kubernetes.isTopicEstablished = false;
  await world.pass(70_000);
  expect(rows(world)).toHaveLength(1);
});

test("an operator that ignores the deadline finds the policy Retain", async () => {
  expect(rows(await pruned())[0]?.owner?.deletionPolicy).toBe("Retain");
});

test("the topic of a Topic with the policy Retain gets no deadline", async () => {
  const world = await pruned({ spec: { deletionPolicy: "Retain" } });
  expect(rows(world).map(({ owner }) => owner)).toEqual([undefined]);
});

test("only a Topic that would get the topic reports takesOverFrom, until it has the topic", async () => {
  const world = await pruned();
  for (const key of ["team/orders", "team/renamed", "other/renamed"]) {
    put(world, key);
    await world.pass();
  }
  const reported = (namespace: string) =>
    statusOf(world.kubernetes.see("Topic", "renamed", namespace))["takesOverFrom"];
  expect([reported("team"), reported("other")]).toEqual(["team/orders", undefined]);
  world.kubernetes.remove({ kind: "Topic", namespace: "team", name: "orders" });
  await world.pass(5000);
  expect(reported("team")).toBeUndefined();
});

interface AdviceCase extends Partial<KubernetesObject["metadata"]> {
  readonly spec?: Partial<TopicSpec>;
  readonly cluster?: Partial<ClusterSpec>;
}

const annotations = { "argocd.argoproj.io/tracking-id": "shop:tidemark.dev/Topic:apps/orders" };
const withOptions = (options: string) => ({
  annotations: { ...annotations, "argocd.argoproj.io/sync-options": options },
});

test.each<[string, boolean, AdviceCase]>([
  ["the tracking annotation", true, { annotations }],
  ["the tracking label", true, { labels: { "argocd.argoproj.io/instance": "shop" } }],
  ["Helm's label", false, { labels: { "app.kubernetes.io/instance": "shop" } }],
  ["PruneLast=true", true, withOptions("PruneLast=true")],
  ["Prune=false", false, withOptions("Validate=false, Prune=false")],
  ["the policy Retain", false, { annotations, spec: { deletionPolicy: "Retain" } }],
  ["a delay", false, { annotations, cluster: { topicDeletionDelay: "1h" } }],
])("a Topic with %s gets advice about prunes: %s", async (_, isAdvised, { spec, cluster, ...metadata }) => {
  const world = new World();
  await world.start({ topicDeletionDelay: "0s", ...cluster });
  world.kubernetes.put(topicObject(spec, metadata));
  await world.pass();
  const { advice } = statusOf(world.kubernetes.see("Topic", "orders"));
  expect(advice).toEqual(isAdvised ? expect.stringContaining("spec.topicDeletionDelay") : undefined);
  expect(world.condition("Reconciled", "Topic", "orders")?.status).toBe("True");
});

describe("a passed deadline deletes nothing while the watch has missed", () => {
  test.each<[string, "Cluster" | "Topic", Partial<KubernetesObject["metadata"]>]>([
    ["the re-created Topic", "Topic", { uid: "re-created" }],
    ["a change of the Cluster's spec", "Cluster", { generation: 99 }],
    ["a pause of the Cluster", "Cluster", { annotations: { "tidemark.dev/pause-reconciliation": "true" } }],
  ])("%s", async (_, kind, missed) => {
    const world = await pruned();
    const { kubernetes } = world;
    const object =
      kind === "Topic" ? topicObject({ clusterRef }, { namespace: "team" }) : kubernetes.see(kind, "shop")!;
    const value = { ...object, metadata: { ...object.metadata, ...missed } };
    const get = kubernetes.get.bind(kubernetes);
    kubernetes.get = async (reference) => (reference.kind === kind ? { kind: "done", value } : get(reference));
    await world.pass(70_000);
    expect(rows(world)).toHaveLength(1);
  });
});
