import { expect, test } from "@jest/globals";
import { Metrics } from "#base/metrics.ts";
import { topicObject, World } from "./reconcilers/testing/world.ts";
import { addResourceMetrics } from "./resource-metrics.ts";

function samplesOf(world: World, name: string) {
  const metrics = new Metrics();
  addResourceMetrics(metrics, (kind) => world.kubernetes.all(kind));
  return [...(metrics.read().find((family) => family.name === name)?.samples ?? [])];
}

const cluster = { tidemark_namespace: "apps", tidemark_cluster: "shop" };

test("stalled Topics are counted by Cluster, namespace and reason", async () => {
  const world = new World();
  await world.start();
  expect(samplesOf(world, "tidemark_stalled_resources")).toEqual([]);
  const spec = { clusterRef: { name: "shop", namespace: "apps" } };
  for (const name of ["a", "b"]) world.kubernetes.put(topicObject(spec, { name, namespace: "team" }));
  await world.pass();
  const labels = { ...cluster, kind: "Topic", resource_namespace: "team", reason: "NamespaceNotAllowed" };
  expect(samplesOf(world, "tidemark_stalled_resources")).toMatchObject([{ labels, value: 2 }]);
});

test("a failed roll is reported until the Cluster is corrected", async () => {
  const world = new World();
  await world.start();
  world.podFate = (_, template) => (JSON.stringify(template).includes("mistyped") ? "InvalidImageName" : "ready");
  world.edit({ image: "mistyped" });
  await world.pass(10_000);
  expect(samplesOf(world, "tidemark_cluster_roll_failed")).toMatchObject([{ labels: cluster, value: 1 }]);
  world.edit({ image: "tidemark:2" });
  await world.pass(10_000);
  expect(samplesOf(world, "tidemark_cluster_roll_failed")).toMatchObject([{ labels: cluster, value: 0 }]);
});

test("a backup that waits is reported until it runs", async () => {
  const world = new World();
  await world.start({ objectStore: { bucket: "history", credentials: { secretName: "s3" } }, backup: {} });
  const backup = { settings: { windowMs: 60_000, intervalMs: 5000 }, conflict: null, progress: null };
  for (const waiting of [{ reason: "WaitingForBrokers", message: "broker 1 does not support backup" }, null]) {
    world.control.set({ backup: { ...backup, waiting } });
    await world.pass(500);
    const value = waiting === null ? 0 : 1;
    expect(samplesOf(world, "tidemark_cluster_backup_waiting")).toMatchObject([{ labels: cluster, value }]);
  }
});
