import { expect, test } from "@jest/globals";
import { World } from "../../testing/world.ts";

const chosenIn = (world: World, name = "shop"): unknown =>
  (world.kubernetes.see("Cluster", name)?.["status"] as { security?: string } | undefined)?.security;

const listenerOf = (world: World, name = "shop"): string => {
  const { data } = world.kubernetes.see("ConfigMap", `${name}-config`) as unknown as { data: Record<string, string> };
  return Object.values(data).join();
};

test("the choice of the installation is that of Clusters made from then on, and stays theirs", async () => {
  const world = new World();
  await world.start();
  world.settings.security = "Secure";
  await world.start({}, "closed");
  world.settings.security = "Open";
  world.edit({ podLabels: { a: "b" } });
  world.edit({ podLabels: { a: "b" } }, undefined, "closed");
  await world.pass(5000);
  expect([chosenIn(world), chosenIn(world, "closed")]).toEqual(["Open", "Secure"]);
  expect(listenerOf(world)).not.toContain("authentication");
  expect(listenerOf(world, "closed")).toContain('"authentication":{"mechanisms":["SCRAM-SHA-256","SCRAM-SHA-512"]}');
  expect(world.condition("Secured", "Cluster", "closed")).toMatchObject({ status: "True", reason: "Secure" });
});

test("a cluster that was there before the choice stays open, even if its token is made anew", async () => {
  const world = new World();
  const metadata = { name: "shop-0", namespace: "apps", labels: { "tidemark.dev/cluster": "shop" } };
  world.kubernetes.put({ apiVersion: "tidemark.dev/v1alpha1", kind: "MetadataShard", metadata });
  world.settings.security = "Secure";
  await world.start();
  expect(chosenIn(world)).toBe("Open");
});

test("a secure Cluster is no less so when its status was lost", async () => {
  const world = new World();
  world.settings.security = "Secure";
  await world.start();
  world.settings.security = "Open";
  const { status: _, ...cluster } = world.kubernetes.see("Cluster", "shop")!;
  world.kubernetes.put(cluster as never);
  world.edit({ podLabels: { a: "b" } });
  await world.pass(5000);
  expect(listenerOf(world)).toContain('"authentication":');
});
