import { describe, expect, test } from "@jest/globals";
import type { Failed } from "../ports/kubernetes.ts";
import { brokerWith } from "./testing/fake-controls.ts";
import { clusterObject, World } from "./testing/world.ts";

const FORBIDDEN: Failed = { kind: "refused", status: 403, message: "list: 403 forbidden" };

describe("what the API server does not let be read", () => {
  test("in one namespace leaves Clusters of the others with all that they have", async () => {
    const world = new World(["apps", "gone"]);
    for (const cache of world.caches.all()) world.kubernetes.failures.set(`list ${cache.kind} in gone`, FORBIDDEN);
    await world.start();
    expect(world.condition("Ready")).toMatchObject({ status: "True" });
    expect(world.condition("Progressing")).toMatchObject({ reason: "UpToDate" });
    expect(world.caches.isServing).toBe(true);
    expect(new Set(world.caches.unreadable().map(({ namespace }) => namespace))).toEqual(new Set(["gone"]));
  });

  test("everywhere is no operator that is ready", () => {
    const world = new World(["gone"]);
    world.kubernetes.failures.set("list Cluster", FORBIDDEN);
    expect(world.caches.isServing).toBe(false);
  });

  test("of one kind holds up that kind alone, and is said", async () => {
    const world = new World();
    world.kubernetes.failures.set("list NetworkPolicy", FORBIDDEN);
    await world.start();
    expect(world.kubernetes.see("StatefulSet", "shop-broker")).not.toBeNull();
    expect(world.kubernetes.see("NetworkPolicy", "shop-broker")).toBeNull();
    expect(world.condition("Ready")).toMatchObject({ status: "True" });
    expect(world.condition("Progressing")?.message).toContain("NetworkPolicy: list: 403 forbidden");
  });

  test("of Users, as where roles and definitions are those of an earlier version, holds up no Cluster", async () => {
    const world = new World();
    world.kubernetes.failures.set("list User", FORBIDDEN);
    await world.start();
    expect([world.condition("Ready")?.status, world.condition("Reconciled")?.status]).toEqual(["True", "True"]);
  });

  test("is looked at again soon after it can be read, though nothing of it is there to tell", async () => {
    const world = new World();
    world.kubernetes.failures.set("list NetworkPolicy", FORBIDDEN);
    await world.start();
    await world.pass(10_000);
    world.kubernetes.failures.clear();
    await world.pass(4000);
    expect(world.kubernetes.see("NetworkPolicy", "shop-broker")).not.toBeNull();
    expect(world.condition("Reconciled")?.status).toBe("True");
  });

  test("takes no Cluster its controller, nor a broker its pod", async () => {
    const world = new World();
    world.kubernetes.put(clusterObject());
    const token = { apiVersion: "v1", kind: "Secret", metadata: { name: "shop-internal-token", namespace: "apps" } };
    world.kubernetes.put({ ...token, data: { current: Buffer.from("old").toString("base64") } });
    for (const kind of ["Secret", "ConfigMap", "Pod", "StatefulSet"]) {
      world.kubernetes.failures.set(`list ${kind}`, FORBIDDEN);
    }
    await world.pass();
    expect(world.control.options.tokens).toEqual(["old"]);
    world.control.set({ condition: "active", brokers: [0, 1, 2].map((id) => brokerWith(id)) });
    await world.pass();
    expect(world.condition("Ready")).toMatchObject({ status: "True", message: "3 of 3 brokers are serving." });
    expect(world.kubernetes.writes.filter((write) => !write.startsWith("status"))).toEqual([]);
  });
});
