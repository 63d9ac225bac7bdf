import { expect, test } from "@jest/globals";
import type { Kind, KubernetesObject } from "../../../ports/kubernetes.ts";
import { CLUSTER_ID_ANNOTATION } from "../../../specs/naming.ts";
import { clusterObject, topicObject, World } from "../../testing/world.ts";

const MINUTE_MS = 60_000;

function remove(world: World, kind: Kind, name: string): void {
  world.kubernetes.remove({ kind, namespace: "apps", name });
}

/** What goes with its Cluster, as Kubernetes' garbage collector sees it. */
function collect(world: World, uid: string | undefined): void {
  const kinds = ["StatefulSet", "Service", "ConfigMap", "PersistentVolumeClaim", "Secret", "MetadataShard"] as const;
  for (const object of kinds.flatMap((kind) => world.kubernetes.all(kind))) {
    const owners = object.metadata.ownerReferences ?? [];
    if (owners.some((owner) => owner.uid === uid)) remove(world, object.kind as Kind, object.metadata.name);
  }
  for (const pod of world.kubernetes.all("Pod")) remove(world, "Pod", pod.metadata.name);
}

const topic = topicObject({ deletionPolicy: "Retain", config: { "retention.ms": "-1" } });

test.each([
  ["the Topic first", ["Topic", "Cluster"], ["Topic", "Cluster"], MINUTE_MS],
  ["the Cluster first", ["Cluster", "Topic"], ["Cluster", "Topic"], MINUTE_MS],
  ["both at once", ["Cluster", "Topic"], ["Cluster", "Topic"], 0],
] as const)("deleted and applied again, %s, topic, settings and id are kept", async (_, deleted, applied, restMs) => {
  const world = new World();
  await world.start();
  world.kubernetes.put(topic);
  await world.pass();
  const { topics, ...stored } = world.control.status();
  const uid = world.kubernetes.see("Cluster", "shop")?.metadata.uid;
  const names = { Cluster: "shop", Topic: "orders" };
  let kept = topics;
  for (const kind of deleted) {
    remove(world, kind, names[kind]);
    await world.pass(restMs);
    kept = world.controls.get({ namespace: "apps", name: "shop" })?.status().topics ?? kept;
  }
  collect(world, uid);
  await world.pass(restMs);
  for (const kind of applied) {
    world.kubernetes.put(kind === "Topic" ? topic : clusterObject());
    await world.pass(restMs);
  }
  await world.pass();
  expect(world.control.options.clusterId).toBe("c1");
  world.control.set({ ...stored, topics: kept });
  await world.pass(MINUTE_MS);
  expect(world.control.requests.map(({ kind }) => kind)).not.toContain("deleteTopics");
  expect(world.control.status().topics).toMatchObject([
    { topicId: topics[0]?.topicId, config: { "retention.ms": "-1" }, owner: { deletionPolicy: "Retain" } },
  ]);
  expect(world.condition("Ready", "Topic", "orders")).toMatchObject({ status: "True" });
});

test("what a deleted Cluster takes along is not taken up by the next of its name", async () => {
  const world = new World();
  const spec = { storage: { size: "1Gi", deletionPolicy: "Delete" } } as const;
  await world.start(spec);
  const { uid = "" } = world.kubernetes.see("Cluster", "shop")?.metadata ?? {};
  const owner = { apiVersion: "tidemark.dev/v1alpha1", kind: "Cluster", name: "shop", uid };
  const shard: KubernetesObject = {
    apiVersion: "tidemark.dev/v1alpha1",
    kind: "MetadataShard",
    metadata: {
      name: "shop-root",
      namespace: "apps",
      labels: { "tidemark.dev/cluster": "shop" },
      ownerReferences: [owner],
    },
  };
  world.kubernetes.put(shard);
  remove(world, "Cluster", "shop");
  world.kubernetes.put(clusterObject(spec));
  await world.pass();
  expect(world.controls.controls.size).toBe(0);
  expect(world.condition("Ready")).toMatchObject({ status: "Unknown", reason: "Starting" });
  expect(world.condition("Ready")?.message).toContain("are being removed");
  const claims = world.kubernetes.all("PersistentVolumeClaim");
  expect(claims.map(({ metadata }) => metadata.ownerReferences?.[0]?.uid)).toEqual([uid, uid, uid]);
  collect(world, uid);
  await world.pass(10_000);
  expect(world.control.options.clusterId).toBe("");
  expect(world.kubernetes.all("PersistentVolumeClaim")).toHaveLength(3);
});

test("claims name their cluster, for when nothing else of it is left", async () => {
  const world = new World();
  await world.start();
  const claims = world.kubernetes.all("PersistentVolumeClaim");
  expect(claims.map(({ metadata }) => metadata.annotations?.[CLUSTER_ID_ANNOTATION])).toEqual(["c1", "c1", "c1"]);
});
