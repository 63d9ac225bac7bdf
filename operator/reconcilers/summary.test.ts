import { describe, expect, test } from "@jest/globals";
import { condition } from "./conditions.ts";
import { summaryOf } from "./summary.ts";
import { brokerWith } from "./testing/fake-controls.ts";
import { clusterObject, topicObject, World } from "./testing/world.ts";

/** Status of `Reconciled`, `Reconciling` and `Stalled`, then the reason of the first. */
const summary = (world: World, kind: "Cluster" | "Topic" = "Cluster", name = "shop"): (string | undefined)[] => [
  ...["Reconciled", "Reconciling", "Stalled"].map((type) => world.condition(type, kind, name)?.status),
  world.condition("Reconciled", kind, name)?.reason,
];

describe("what the conditions of a Cluster come to", () => {
  test("is in force once everything is, and says who serves", async () => {
    const world = new World();
    await world.start();
    expect(summary(world)).toEqual(["True", "False", "False", "InForce"]);
    expect(world.condition("Reconciled")?.message).toBe("3 of 3 brokers are serving.");
  });

  test("warns nobody while a new Cluster starts as all do", async () => {
    const world = new World();
    world.settings.security = "Secure";
    world.podFate = () => "starting";
    world.kubernetes.put(clusterObject());
    await world.pass();
    world.control.set({ condition: "active", brokers: [] });
    await world.pass();
    world.control.set({ brokers: [0, 1, 2].map((id) => brokerWith(id)) });
    await world.pass();
    expect(world.condition("Ready")?.reason).toBe("BrokersStarting");
    for (const broker of [0, 1, 2]) world.setPod(`shop-broker-${broker}`, "ready");
    await world.pass();
    expect(world.condition("Ready")?.status).toBe("True");
    expect(world.kubernetes.events.filter(({ type }) => type === "Warning")).toEqual([]);
  });

  test("is stalled by a mistyped key, though the Cluster goes on serving", async () => {
    const world = new World();
    await world.start();
    world.edit({ config: { "num.partition": "3" } });
    await world.pass();
    expect(world.condition("Ready")?.status).toBe("True");
    expect(summary(world)).toEqual(["False", "False", "True", "InvalidConfig"]);
    expect(world.condition("Progressing")).toMatchObject({ status: "False", reason: "InvalidConfig" });
    expect(world.condition("Reconciled")?.message).toContain("num.partition");
  });

  test("is at work while no broker has registered, and nobody says that all is well", async () => {
    const world = new World();
    world.kubernetes.put(clusterObject());
    await world.pass();
    world.control.set({ condition: "active", brokers: [] });
    await world.pass();
    expect(summary(world)).toEqual(["False", "True", "False", "BrokersStarting"]);
    expect(world.condition("Degraded")).toMatchObject({
      reason: "BrokersStarting",
      message: "3 brokers have not registered yet.",
    });
  });

  test("names the pod of a stopped broker that finds no node", async () => {
    const world = new World();
    await world.start();
    world.setPod("shop-broker-2", "Unschedulable");
    const away = brokerWith(2, { isFenced: true, sessionAgeMs: null, isShuttingDown: true });
    world.control.set({ brokers: [brokerWith(0), brokerWith(1), away] });
    await world.pass();
    expect(summary(world)).toEqual(["False", "True", "False", "BrokerCannotStart"]);
    expect(world.condition("Reconciled")?.message).toMatch(
      /^Broker 2 was stopped and cannot restart\. Pod shop-broker-2 is waiting: Unschedulable/,
    );
  });
});

test("a Topic that asks for what cannot be is stalled", async () => {
  const world = new World();
  await world.start();
  world.kubernetes.put(topicObject({ clusterRef: { name: "nobody" } }));
  await world.pass();
  expect(summary(world, "Topic", "orders")).toEqual(["False", "False", "True", "ClusterNotFound"]);
});

test("who cannot be served is told that first, and a failure before what passes by itself", () => {
  const moving = condition("True", "Reassigning", "moving");
  const failed = condition("False", "RollFailed", "failed");
  const message = (ready: Parameters<typeof summaryOf>[0]): string =>
    summaryOf(ready, [moving, failed]).Reconciled.message;
  expect(message(condition("False", "PartitionsOffline", "offline"))).toBe("offline");
  expect(message(condition("True", "Serving", "serving"))).toBe("failed");
});
