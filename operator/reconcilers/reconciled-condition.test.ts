import { expect, test } from "@jest/globals";
import type { KubernetesObject } from "../ports/kubernetes.ts";
import type { ClusterSpec } from "../resources/cluster.ts";
import type { Condition } from "../resources/conditions.ts";
import type { TopicSpec } from "../resources/topic.ts";
import { topicObject, World } from "./testing/world.ts";

/** What `kubectl wait --for=condition=Reconciled` would see of each generation: statuses in the order of writing. */
function said(world: World, kind: "Cluster" | "Topic"): Map<number, string[]> {
  const byGeneration = new Map<number, string[]>();
  const { kubernetes } = world;
  const write = kubernetes.applyStatus.bind(kubernetes);
  kubernetes.applyStatus = (object: KubernetesObject) => {
    const { conditions } = object["status"] as { conditions: readonly Condition[] };
    const { status = "", observedGeneration = 0 } = conditions.find(({ type }) => type === "Reconciled") ?? {};
    if (object.kind === kind) {
      byGeneration.set(observedGeneration, [...(byGeneration.get(observedGeneration) ?? []), status]);
    }
    return write(object);
  };
  return byGeneration;
}

const changes: readonly (readonly [string, Partial<ClusterSpec>])[] = [
  ["image", { image: "tidemark:2" }],
  ["setting that brokers read at their start", { config: { "log.segment.bytes": "1048577" } }],
  ["setting of running brokers", { config: { "log.retention.ms": "86400001" } }],
  ["port", { http: { port: 8083 } }],
];

test.each(changes)("a Cluster's new %s is not said to be in force before it is", async (_, change) => {
  const world = new World();
  await world.start();
  const generations = said(world, "Cluster");
  world.edit(change);
  await world.pass(200_000);
  expect(generations.get(2)?.[0]).toBe("False");
  expect(generations.get(2)?.at(-1)).toBe("True");
});

const topicChanges: readonly (readonly [string, Partial<TopicSpec>])[] = [
  ["partitions", { partitions: 6 }],
  ["settings", { config: { "retention.ms": "1000" } }],
];

test.each(topicChanges)("a Topic's new %s are not said to be in force before they are", async (_, change) => {
  const world = new World();
  await world.start();
  world.kubernetes.put(topicObject());
  await world.pass();
  const generations = said(world, "Topic");
  const refusal = { kind: "failed", errorCode: 41, errorMessage: "not now" } as const;
  for (const kind of ["createPartitions", "alterConfigs"]) world.control.answers.set(kind, refusal);
  world.kubernetes.put(topicObject(change));
  await world.pass();
  expect(generations.get(2)).toEqual(["False"]);
  world.control.answers.clear();
  await world.pass();
  expect(generations.get(2)?.at(-1)).toBe("True");
});

test("a Topic's new replication factor is in force once every partition has it", async () => {
  const world = new World();
  await world.start();
  world.kubernetes.put(topicObject());
  await world.pass();
  world.kubernetes.put(topicObject({ replicationFactor: 2 }));
  await world.pass();
  expect(world.condition("Reconciled", "Topic", "orders")).toMatchObject({ status: "False", observedGeneration: 2 });
  const partitions = world.control.status().partitions.map((row) => ({ ...row, replicas: row.replicas.slice(0, 2) }));
  world.control.set({ partitions });
  await world.pass();
  expect(world.condition("Reconciled", "Topic", "orders")?.status).toBe("True");
});

test("of a paused Cluster nothing new is said to be in force", async () => {
  const world = new World();
  await world.start();
  world.kubernetes.put(topicObject());
  await world.pass();
  world.edit({}, { "tidemark.dev/pause-reconciliation": "true" });
  await world.pass();
  world.kubernetes.put(topicObject({ partitions: 6 }));
  await world.pass();
  expect(world.condition("Reconciled", "Topic", "orders")).toMatchObject({ status: "False", observedGeneration: 2 });
});

test("a Cluster that is applied again at once is Ready with its own brokers, not with those that go", async () => {
  const world = new World();
  await world.start();
  const { kubernetes } = world;
  kubernetes.remove({ kind: "Cluster", namespace: "apps", name: "shop" });
  kubernetes.remove({ kind: "StatefulSet", namespace: "apps", name: "shop-broker" });
  await world.start();
  expect(world.condition("Ready")).toMatchObject({ status: "False", reason: "BrokersStarting" });
  expect(world.condition("Reconciled")?.status).toBe("False");
  for (const broker of [0, 1, 2]) kubernetes.remove({ kind: "Pod", namespace: "apps", name: `shop-broker-${broker}` });
  await world.pass();
  expect(world.condition("Reconciled")?.status).toBe("True");
});
