import { expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { World } from "../../testing/world.ts";

type Listener = NonNullable<ClusterSpec["listeners"]>[number];

const INTERNAL = { name: "internal", port: 9092 };
const CLOUD = { name: "cloud", port: 9094, type: "loadbalancer" } as const;
const HELD = { status: "False", reason: "AuthenticationRequired" };
const FORBIDDEN = { kind: "refused", status: 403, message: "forbidden" } as const;

const outside = (world: World): string[] =>
  world.kubernetes.all("Service").flatMap(({ metadata }) => metadata.labels?.["tidemark.dev/listener"] ?? []);

/** A Cluster that is Open by default, and whose load balancer an earlier operator has created. */
async function alreadyExposed(): Promise<World> {
  const world = new World();
  await world.start({ listeners: [INTERNAL, { ...CLOUD, security: "Open" }] });
  world.edit({ listeners: [INTERNAL, CLOUD] });
  await world.pass();
  return world;
}

test.each<Listener>([
  CLOUD,
  { ...CLOUD, type: "nodeport", tls: {} },
  { name: "cloud", port: 9094, expose: { type: "cluster-ip" } },
])("an open Cluster gets the external listener %j only when its spec says Open", async (listener) => {
  const world = new World();
  await world.start();
  world.edit({ listeners: [INTERNAL, listener] });
  await world.pass();
  expect(world.condition("Progressing")).toMatchObject({ ...HELD, message: expect.stringContaining("listener cloud") });
  expect([outside(world), world.condition("Ready")?.status]).toEqual([[], "True"]);
  world.edit({ listeners: [INTERNAL, { ...listener, security: "Open" }] });
  await world.pass();
  expect(outside(world)).toContain("cloud");
});

test("a new Cluster with such a listener starts no broker", async () => {
  const world = new World();
  await world.start({ listeners: [CLOUD] });
  expect([world.condition("Ready"), world.kubernetes.all("Pod")]).toMatchObject([HELD, []]);
});

test("an external listener that exists is served, even after the ConfigMap was deleted", async () => {
  const world = await alreadyExposed();
  expect(world.condition("Reconciled")?.status).toBe("True");
  world.kubernetes.remove({ kind: "ConfigMap", namespace: "apps", name: "shop-config" });
  await world.pass();
  expect(world.kubernetes.see("ConfigMap", "shop-config")).not.toBeNull();
});

test("another type is a new exposure", async () => {
  const world = await alreadyExposed();
  world.edit({ listeners: [INTERNAL, { ...CLOUD, type: "nodeport" }] });
  await world.pass();
  expect(world.condition("Progressing")).toMatchObject(HELD);
});

test("a listener is exposed only after every broker requires authentication on it", async () => {
  const world = new World();
  await world.start();
  const secure = { ...INTERNAL, security: "Secure" } as const;
  world.edit({ listeners: [{ ...secure, type: "loadbalancer" }] });
  await world.pass();
  expect([world.condition("Progressing"), outside(world)]).toMatchObject([HELD, []]);
  world.kubernetes.failures.set("delete Pod", FORBIDDEN);
  world.edit({ listeners: [secure] });
  await world.pass();
  world.edit({ listeners: [{ ...secure, type: "loadbalancer" }] });
  await world.pass();
  expect(outside(world)).toEqual([]);
  world.kubernetes.failures.clear();
  await world.pass(90_000);
  expect([outside(world)[0], world.condition("Reconciled")?.status]).toEqual(["internal", "True"]);
});

test("a secure external listener with another name may take the port of an open one", async () => {
  const world = await alreadyExposed();
  world.edit({ listeners: [INTERNAL, { ...CLOUD, name: "secure", security: "Secure" }] });
  await world.pass(30_000);
  expect([...new Set(outside(world))]).toEqual(["secure"]);
});

test("a Warning names a listener whose sources cannot reach the HTTP API", async () => {
  const world = new World();
  const mtls = { name: "mtls", port: 9093, authentication: { certificates: {} }, networkPolicyPeers: [] };
  await world.start({ security: "Secure", listeners: [INTERNAL, mtls], http: {} });
  const warnings = world.kubernetes.events.filter(({ reason }) => reason === "HttpSourcesLimited");
  expect(warnings).toMatchObject([{ type: "Warning", message: expect.stringContaining("listener internal") }]);
});

test("the HTTP API admits more sources only after the roll that makes it require authentication", async () => {
  const world = new World();
  const secure = { name: "secure", port: 9093 };
  const old = { ...INTERNAL, security: "Open" as const, networkPolicyPeers: [] };
  const openPorts = (): unknown => world.kubernetes.see("NetworkPolicy", "shop-broker")?.["spec"];
  const ports = (...numbers: number[]) => ({ ports: numbers.map((port) => ({ port, protocol: "TCP" })) });
  await world.start({ security: "Secure", listeners: [old, secure], http: { security: "Open" } });
  world.kubernetes.failures.set("delete Pod", FORBIDDEN);
  world.edit({ listeners: [secure], http: {} });
  await world.pass();
  expect(openPorts()).toHaveProperty("ingress.0", ports(9093));
  expect(world.kubernetes.events.map(({ reason }) => reason)).toContain("SourcesDeferred");
  world.kubernetes.failures.clear();
  await world.pass(90_000);
  expect(openPorts()).toHaveProperty("ingress.0", ports(9093, 8082));
});

test("an open listener gets no new sources while its secure successor waits for a certificate", async () => {
  const world = new World();
  await world.start({ listeners: [{ ...INTERNAL, networkPolicyPeers: [] }] });
  const secure = { security: "Secure", tls: { secretName: "missing" } } as const;
  world.edit({ listeners: [{ ...INTERNAL, ...secure, networkPolicyPeers: [{ namespaceSelector: {} }] }] });
  await world.pass();
  expect(world.kubernetes.see("NetworkPolicy", "shop-broker")).toHaveProperty("spec.ingress.0.from.length", 1);
});
