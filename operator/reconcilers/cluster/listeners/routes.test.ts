import { expect, test } from "@jest/globals";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { keptCertificates } from "../../../specs/listener-certificates.ts";
import { brokerWith } from "../../testing/fake-controls.ts";
import { World } from "../../testing/world.ts";
import { routeStateOf } from "./route-status.ts";

const INTERNAL = { name: "internal", port: 9092 };
const EDGE = { name: "edge", security: "Open", port: 9094, tls: {} } as const;
const GATEWAY = { name: "public", namespace: "infra" };
const ACCEPTED = { type: "Accepted", status: "True" };
const REJECTED = { type: "Accepted", status: "False", reason: "NotAllowedByListeners", message: "denied" };

function routed(hostTemplate = "b{nodeId}.example.org"): Partial<ClusterSpec> {
  const bootstrap = { host: "kafka.example.org" };
  return {
    listeners: [INTERNAL, { ...EDGE, expose: { type: "tlsroute", parentRefs: [GATEWAY], bootstrap, hostTemplate } }],
  };
}

/** Acts as the Gateway's controller, and lets the operator poll. */
async function report(world: World, condition: object, ms = 6000): Promise<void> {
  for (const route of world.kubernetes.all("TLSRoute")) {
    const conditions = [{ ...condition, observedGeneration: route.metadata.generation }];
    world.kubernetes.put({ ...route, status: { parents: [{ parentRef: GATEWAY, conditions }] } });
  }
  await world.pass(ms);
}

async function serving(): Promise<World> {
  const world = new World();
  await world.start(routed());
  await report(world, ACCEPTED);
  return world;
}

const podCount = (world: World): number => world.kubernetes.all("Pod").length;
const restarts = (world: World): number => world.kubernetes.writes.filter((one) => one.startsWith("delete Pod")).length;
const routeSpec = (world: World): unknown => world.kubernetes.see("TLSRoute", "shop-broker-1-edge")?.["spec"];
const brokerConfig = (world: World): string =>
  Object.values(world.kubernetes.see("ConfigMap", "shop-config")?.["data"] ?? {}).join();
const certified = (world: World): string[] | undefined =>
  keptCertificates(world.kubernetes.see("Secret", "shop-listener-tls")).get("edge")?.chain.split(",");

test("a cluster-ip listener advertises a ClusterIP Service for each broker", async () => {
  const world = new World();
  await world.start({ listeners: [{ ...EDGE, expose: { type: "cluster-ip" } }] });
  const spec = world.kubernetes.see("Service", "shop-broker-2-edge")?.["spec"];
  expect(spec).toMatchObject({ type: "ClusterIP", publishNotReadyAddresses: true });
  expect(spec).not.toHaveProperty("externalTrafficPolicy");
  expect(brokerConfig(world)).toContain('"advertisedHost":"{pod}-edge.{namespace}.svc"');
  expect(certified(world)).toContain("shop-broker-2-edge.apps.svc");
  expect(world.kubernetes.see("Cluster", "shop")).toHaveProperty(
    "status.bootstrap",
    "shop-bootstrap-edge.apps.svc:9094",
  );
  expect(world.condition("RoutesReady")).toBeUndefined();
});

test("a tlsroute listener routes, advertises and certifies its hosts, and then writes nothing", async () => {
  const world = await serving();
  expect(routeSpec(world)).toEqual({
    parentRefs: [GATEWAY],
    hostnames: ["b1.example.org"],
    rules: [{ backendRefs: [{ name: "shop-broker-1-edge", port: 9094 }] }],
  });
  expect(brokerConfig(world)).toContain('"advertisedHost":"b{ordinal}.example.org","advertisedPort":443');
  expect(certified(world)).toEqual(expect.arrayContaining(["kafka.example.org", "b2.example.org"]));
  expect(world.kubernetes.see("Cluster", "shop")).toHaveProperty(
    "status.listeners.1.bootstrap",
    "kafka.example.org:443",
  );
  expect(world.condition("Reconciled")?.status).toBe("True");
  world.kubernetes.writes.length = 0;
  await world.pass(35_000);
  expect(world.kubernetes.writes).toEqual([]);
});

test("an added listener waits for the Gateway API CRDs, and then for the Gateway", async () => {
  const world = new World();
  world.kubernetes.failures.set("list TLSRoute", { kind: "notFound", status: 404, message: "" });
  await world.start();
  world.edit(routed());
  await world.pass();
  expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "GatewayApiMissing" });
  world.kubernetes.failures.clear();
  await world.pass(6000);
  await report(world, REJECTED);
  expect(world.condition("Stalled")?.message).toContain(
    "infra/public rejects TLSRoute shop-bootstrap-edge (NotAllowed",
  );
  expect([world.condition("Progressing")?.reason, restarts(world)]).toEqual(["WaitingForRoute", 0]);
  await report(world, ACCEPTED, 30_000);
  expect(restarts(world)).toBe(3);
});

test("a new broker starts only after its route is accepted", async () => {
  const world = await serving();
  world.edit({ replicas: 4 });
  await world.pass();
  expect([world.condition("Progressing")?.reason, podCount(world)]).toEqual(["WaitingForRoute", 3]);
  expect(certified(world)).toContain("b3.example.org");
  await report(world, ACCEPTED);
  expect(podCount(world)).toBe(4);
});

test("rejected routes stop no broker, even if the StatefulSet is recreated", async () => {
  const world = await serving();
  await report(world, REJECTED, 0);
  world.kubernetes.remove({ kind: "StatefulSet", namespace: "apps", name: "shop-broker" });
  await world.pass();
  expect([world.condition("RoutesReady")?.reason, podCount(world)]).toEqual(["RouteNotAccepted", 3]);
});

test("a broker's previous host is routed until the broker advertises its new host", async () => {
  const world = await serving();
  const register = (prefix: string): void => {
    const endpointOf = (id: number) => ({ listener: "edge", host: `${prefix}${id}.example.org`, port: 443 });
    world.control.set({ brokers: [0, 1, 2].map((id) => brokerWith(id, { endpoints: [endpointOf(id)] })) });
  };
  register("b");
  world.edit(routed("c{ordinal}.example.org"));
  await world.pass();
  expect(routeSpec(world)).toMatchObject({ hostnames: ["c1.example.org", "b1.example.org"] });
  expect(certified(world)).toEqual(expect.arrayContaining(["c1.example.org", "b1.example.org"]));
  expect(restarts(world)).toBe(0);
  register("c");
  await report(world, ACCEPTED);
  expect(routeSpec(world)).toMatchObject({ hostnames: ["c1.example.org"] });
});

test("a loadbalancer listener that changes to tlsroute keeps serving until its routes are accepted", async () => {
  const world = new World();
  await world.start({ listeners: [INTERNAL, { ...EDGE, type: "loadbalancer" }] });
  const service = (): unknown => world.kubernetes.see("Service", "shop-broker-1-edge")?.["spec"];
  const before = certified(world)!.filter((host) => host.startsWith("192.0.2."));
  expect(before.length).toBeGreaterThanOrEqual(3);
  world.edit(routed());
  await world.pass();
  expect(service()).toHaveProperty("type", "LoadBalancer");
  expect(certified(world)).toEqual(expect.arrayContaining(before));
  await report(world, ACCEPTED, 30_000);
  expect(service()).toHaveProperty("type", "ClusterIP");
  expect(certified(world)).not.toContain(before.at(-1));
});

test("routes that the spec no longer requires are deleted, and their errors cleared", async () => {
  const world = new World();
  world.kubernetes.failures.set("apply TLSRoute shop-broker-2-edge", { kind: "refused", status: 403, message: "no" });
  await world.start(routed());
  expect(world.condition("Progressing")?.reason).toBe("ObjectRefused");
  world.edit({ listeners: [INTERNAL, { ...EDGE, expose: { type: "cluster-ip" } }] });
  await world.pass(20_000);
  expect(world.kubernetes.all("TLSRoute")).toEqual([]);
  expect(world.condition("Progressing")?.reason).toBe("UpToDate");
});

test.each([
  ["an older generation", GATEWAY, [{ ...ACCEPTED, observedGeneration: 1 }], false, "RoutePending"],
  ["another Gateway", { name: "public" }, [ACCEPTED], false, "RoutePending"],
  ["an unresolved Service", GATEWAY, [ACCEPTED, { type: "ResolvedRefs", status: "False" }], true, "RefsNotResolved"],
])("a route with a status about %s is not ready", (_, parentRef, conditions, isAccepted, reason) => {
  const route: KubernetesObject = {
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "TLSRoute",
    metadata: { name: "a", namespace: "apps", generation: 2 },
    spec: { parentRefs: [GATEWAY] },
    status: { parents: [{ parentRef, conditions }] },
  };
  expect(routeStateOf(route)).toMatchObject({ isAccepted, problems: [{ reason }] });
});

test("a temporary broker of a volume replacement starts once its route is accepted", async () => {
  const world = await serving();
  world.edit({ storage: { size: "1Gi", storageClass: "new", replaceOutdatedVolumes: true } });
  await world.pass(6000);
  expect([podCount(world), world.condition("Progressing")?.reason]).toEqual([3, "WaitingForRoute"]);
  await report(world, ACCEPTED);
  expect([podCount(world), restarts(world)]).toEqual([4, 0]);
  expect(certified(world)).toContain("b3.example.org");
});
