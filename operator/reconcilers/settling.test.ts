import { expect, test } from "@jest/globals";
import { brokerWith } from "./testing/fake-controls.ts";
import { clusterObject, topicObject, userObject, World } from "./testing/world.ts";
import { timestamp } from "../resources/timestamp.ts";

const stalled = (world: World, kind: "Topic" | "User", name: string, namespace = "apps"): unknown => {
  const status = world.kubernetes.see(kind, name, namespace)?.["status"] as { conditions: Record<string, string>[] };
  const condition = status.conditions.find(({ type }) => type === "Stalled");
  return `${condition?.["status"]} ${condition?.["reason"]}`;
};

test("a Topic and a User are Stalled only when their Cluster has been missing for a while", async () => {
  const world = new World();
  const created = { creationTimestamp: timestamp(world.clock.now()) };
  world.kubernetes.put(topicObject({}, created));
  world.kubernetes.put(userObject({}, created));
  const both = (): unknown[] => [stalled(world, "Topic", "orders"), stalled(world, "User", "billing")];
  await world.pass();
  expect(both()).toEqual(["False ClusterNotFound", "False ClusterNotFound"]);
  await world.pass(45_000);
  expect(both()).toEqual(["True ClusterNotFound", "True ClusterNotFound"]);
});

test("while brokers start, only a Topic that they can never satisfy is Stalled", async () => {
  const world = new World();
  world.kubernetes.put(
    clusterObject({ security: "Secure", allowedNamespaces: { from: "All", limits: [{ topicPrefixes: ["*"] }] } }),
  );
  await world.pass();
  world.control.answers.set("createTopics", { kind: "failed", errorCode: 38, errorMessage: "too few brokers" });
  world.control.set({ condition: "active", brokers: [brokerWith(0)] });
  const clusterRef = { name: "shop", namespace: "apps" };
  world.kubernetes.put(topicObject({ clusterRef }, { namespace: "team" }));
  world.kubernetes.put(topicObject({ replicationFactor: 4 }, { name: "wide" }));
  const access = [{ topics: ["orders"], roles: ["Consumer" as const] }];
  const authentication = { type: "None" } as const;
  world.kubernetes.put(userObject({ clusterRef, access, authentication }, { namespace: "team" }));
  await world.pass(40_000);
  expect(stalled(world, "Topic", "orders", "team")).toBe("False WaitingForBrokers");
  expect(stalled(world, "User", "billing", "team")).toBe("False AccessNotAllowed");
  expect(stalled(world, "Topic", "wide")).toBe("True NotCreated");
  world.control.answers.clear();
  world.control.set({ brokers: [0, 1, 2].map((id) => brokerWith(id)) });
  await world.pass();
  expect(stalled(world, "Topic", "orders", "team")).toBe("False InForce");
});
