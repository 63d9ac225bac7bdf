import { expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { consoleSelectorOf } from "../../../specs/console.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { SOURCE_RANGES_ANNOTATION, selectorOf } from "../../../specs/naming.ts";
import { networkPolicyOf } from "../../../specs/policies.ts";
import { clusterObject, World } from "../../testing/world.ts";

const CLOUD = { name: "cloud", port: 9094, type: "loadbalancer", security: "Open" } as const;
const TEAM = { namespaceSelector: { matchLabels: { team: "a" } } };
const BROKERS = { podSelector: { matchLabels: selectorOf("shop") } };
const rule = (port: number, ...from: unknown[]) => ({ from, ports: [{ port, protocol: "TCP" }] });

test("peers restrict each port, and only the console's listener admits the console", () => {
  const cluster = clusterObject({
    listeners: [
      { port: 9092, networkPolicyPeers: [TEAM] },
      { ...CLOUD, networkPolicyPeers: [] },
    ],
    http: { networkPolicyPeers: [TEAM] },
    monitoring: { networkPolicyPeers: [TEAM] },
    console: { anonymous: "ReadOnly" },
  });
  expect(networkPolicyOf(cluster as ClusterResource, "system")).toHaveProperty("spec.ingress", [
    rule(9092, BROKERS, { podSelector: { matchLabels: consoleSelectorOf("shop") } }, TEAM),
    rule(9094, BROKERS),
    rule(8082, BROKERS, TEAM),
    rule(8081, BROKERS, expect.anything(), TEAM),
  ]);
});

test("peers apply while another listener waits for its address", async () => {
  const world = new World();
  await world.start();
  world.hasBalancers = false;
  world.edit({ listeners: [{ port: 9092, networkPolicyPeers: [] }, CLOUD] });
  await world.pass();
  expect(world.kubernetes.see("NetworkPolicy", "shop-broker")).toHaveProperty("spec.ingress.0", rule(9092, BROKERS));
});

test("no broker starts while the API server rejects the peers", async () => {
  const world = new World();
  world.kubernetes.failures.set("apply NetworkPolicy", { kind: "refused", status: 422, message: "invalid selector" });
  await world.start({ listeners: [{ port: 9092, networkPolicyPeers: [TEAM] }] });
  expect([world.condition("Ready")?.reason, world.kubernetes.all("Pod")]).toEqual(["ObjectRefused", []]);
});

test("source ranges and peers stay until the spec removes them explicitly", async () => {
  const world = new World();
  const { kubernetes } = world;
  const change = async (fields: Partial<NonNullable<ClusterSpec["listeners"]>[number]>): Promise<void> => {
    world.edit({ listeners: [{ ...CLOUD, ...fields }] });
    await world.pass();
  };
  const restricted = (): number =>
    kubernetes.all("Service").filter((one) => JSON.stringify(one["spec"]).includes("10.0.0.0/8")).length;
  await world.start({ listeners: [{ ...CLOUD, loadBalancerSourceRanges: ["10.0.0.0/8"], networkPolicyPeers: [] }] });
  await change({});
  expect(world.condition("Stalled")?.message).toContain(
    "loadBalancerSourceRanges on listener cloud, networkPolicyPeers",
  );
  expect(restricted()).toBe(4);
  await change({ loadBalancerSourceRanges: [], networkPolicyPeers: [{ ipBlock: { cidr: "0.0.0.0/0" } }] });
  await change({});
  expect([world.condition("Reconciled")?.status, restricted()]).toEqual(["True", 0]);
  expect(kubernetes.writes.filter((write) => write.startsWith("delete"))).toEqual([]);
});

test("source ranges that an operator of 0.7.0 has retained are released once, and can then be removed", async () => {
  const world = new World();
  const { kubernetes } = world;
  const loadBalancerSourceRanges = ["10.0.0.0/8"];
  const restricted = () =>
    kubernetes.all("Service").filter((one) => JSON.stringify(one["spec"]).includes("10.0.0.0/8"));
  await world.start({ listeners: [{ ...CLOUD, loadBalancerSourceRanges }] });
  for (const { apiVersion, kind, metadata } of restricted()) {
    const { name, namespace = "", uid = "" } = metadata;
    const claim = { name, namespace, uid, annotations: { [SOURCE_RANGES_ANNOTATION]: "10.0.0.0/8" } };
    await kubernetes.retain({ apiVersion, kind, metadata: claim, spec: { loadBalancerSourceRanges } });
  }
  await world.pass();
  expect(restricted()).toHaveLength(4);
  world.edit({ listeners: [{ ...CLOUD, loadBalancerSourceRanges: [] }] });
  await world.pass();
  expect(restricted()).toEqual([]);
  expect(kubernetes.writes.filter((write) => write.startsWith("release Service"))).toHaveLength(4);
});
