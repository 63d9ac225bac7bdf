import { expect, test } from "@jest/globals";
import type { Kind, KubernetesObject } from "../../../ports/kubernetes.ts";
import { clusterObject, World } from "../../testing/world.ts";

const INSTANCE = "app.kubernetes.io/instance";

/** What Argo CD prunes with an application of the Cluster's name that does not have it in git. */
const prunable = (world: World): string[] =>
  (["PersistentVolumeClaim", "Secret", "Service", "ConfigMap", "StatefulSet"] satisfies Kind[])
    .flatMap((kind) => world.kubernetes.all(kind))
    .filter(({ metadata }) => metadata.labels?.[INSTANCE] === "shop" && metadata.ownerReferences === undefined)
    .map(({ kind, metadata }) => `${kind} ${metadata.name}`);

const labelled = (object: KubernetesObject): KubernetesObject => ({
  ...object,
  metadata: { ...object.metadata, labels: { ...object.metadata.labels, [INSTANCE]: "shop" } },
});

test("nothing without an owner looks like a part of an application of the Cluster's name", async () => {
  const world = new World();
  world.kubernetes.put(clusterObject());
  for (let step = 0; step < 20; step++) {
    await world.pass(250);
    expect(prunable(world)).toEqual([]);
  }
  expect(world.kubernetes.all("PersistentVolumeClaim")).toHaveLength(3);
});

test("what an earlier operator or a StatefulSet labelled so is mended", async () => {
  const world = new World();
  await world.start();
  const lasting = [...world.kubernetes.all("PersistentVolumeClaim"), ...world.kubernetes.all("Secret")];
  for (const object of lasting) world.kubernetes.put(labelled(object));
  expect(prunable(world)).toHaveLength(6);
  await world.pass();
  expect(prunable(world)).toEqual([]);
});

test("without the right to make claims the StatefulSet makes them", async () => {
  const world = new World();
  const message = 'User "a" cannot create resource "persistentvolumeclaims" in API group ""';
  world.kubernetes.failures.set("create PersistentVolumeClaim", { kind: "refused", status: 403, message });
  await world.start();
  expect(world.condition("Ready")?.status).toBe("True");
  expect(prunable(world)).toEqual([]);
});

test("a claim that somebody restored without labels is taken up as it is", async () => {
  const world = new World();
  const spec = { resources: { requests: { storage: "5Gi" } } };
  const metadata = { name: "data-shop-broker-0", namespace: "apps", uid: "restored" };
  world.kubernetes.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec });
  await world.start();
  const claim = world.kubernetes.see("PersistentVolumeClaim", "data-shop-broker-0");
  expect(claim).toMatchObject({ spec, metadata: { uid: "restored", labels: { "tidemark.dev/cluster": "shop" } } });
});
