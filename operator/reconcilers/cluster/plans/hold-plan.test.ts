import { expect, test } from "@jest/globals";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import type { TopicResource } from "../../../specs/custom-resources.ts";
import { PREVIOUS_TEMPLATE_ANNOTATION, SECURITY_RECORD_ANNOTATION } from "../../../specs/naming.ts";
import { conditionOf } from "../../conditions.ts";
import { clusterObject, topicObject, userObject, World } from "../../testing/world.ts";
import { protectionStates } from "../security/protection-states.ts";

const BARE: ClusterSpec = { replicas: 3, storage: { size: "1Gi" } };
const HELD = { status: "False", reason: "SecurityRemoved" };
const internal = { name: "internal", port: 9092 };

const restarts = (world: World): number => world.kubernetes.writes.filter((one) => one.startsWith("delete Pod")).length;
const statefulSet = (world: World): KubernetesObject => world.kubernetes.see("StatefulSet", "shop-broker")!;
const template = (world: World): object => (statefulSet(world)["spec"] as { template: object }).template;

async function started(spec: Partial<ClusterSpec>): Promise<World> {
  const world = new World();
  await world.start(spec);
  return world;
}

function forgetRecord(world: World): void {
  const secret = world.kubernetes.see("Secret", "shop-internal-token")!;
  const { [SECURITY_RECORD_ANNOTATION]: _, ...annotations } = secret.metadata.annotations ?? {};
  world.kubernetes.put({ ...secret, metadata: { ...secret.metadata, annotations } });
}

test.each<[string, Partial<ClusterSpec>, Partial<ClusterSpec>]>([
  ["TLS on listener internal, authentication on listener internal, authorization", { security: "Secure" }, {}],
  ["TLS on listener internal", { listeners: [{ ...internal, tls: {} }] }, { listeners: [internal] }],
  ["authentication on listener internal", { listeners: [{ name: "sasl", port: 9093, authentication: {} }] }, {}],
  ["TLS on the HTTP API", { http: { tls: {} } }, { http: {} }],
  [
    "authorization",
    { listeners: [{ ...internal, authentication: {} }], authorization: {} },
    { listeners: [{ ...internal, authentication: {} }] },
  ],
])("a spec that loses %s is not applied until it says security: Open", async (lost, before, after) => {
  const world = await started(before);
  const running = template(world);
  world.replaceSpec({ ...BARE, ...after, podLabels: { a: "b" } });
  await world.pass();
  expect(world.condition("Reconciled")).toMatchObject(HELD);
  expect(world.condition("Reconciled")?.message).toContain(`no longer requires ${lost}.`);
  expect([world.condition("Stalled")?.status, world.condition("Ready")?.status]).toEqual(["True", "True"]);
  expect([restarts(world), template(world)]).toEqual([0, running]);
  world.edit({ security: "Open" });
  await world.pass(15_000);
  expect([restarts(world), world.condition("Reconciled")?.status]).toEqual([3, "True"]);
  world.replaceSpec({ ...BARE, ...after, podLabels: { a: "b" } });
  await world.pass();
  expect(world.condition("Reconciled")?.status).toBe("True");
});

test("a listener can be opened on its own, and a protected one can be removed beside an open one", async () => {
  const sasl = { name: "sasl", port: 9093, authentication: {} };
  const world = await started({ listeners: [{ ...internal, tls: {} }, sasl] });
  world.edit({ listeners: [{ ...internal, security: "Open" }] });
  await world.pass(15_000);
  expect([restarts(world), world.condition("Reconciled")?.status]).toEqual([3, "True"]);
});

test("authorization: {mode: Report} is an instruction that can be deleted once it is in effect", async () => {
  const listeners = [{ ...internal, authentication: {} }];
  const world = await started({ listeners, authorization: {} });
  world.edit({ authorization: { mode: "Report" } });
  await world.pass(15_000);
  world.replaceSpec({ ...BARE, listeners });
  await world.pass(15_000);
  expect([restarts(world), world.condition("Reconciled")?.status]).toEqual([6, "True"]);
});

test("without a record, the template that an older operator opened is replaced by the running one", async () => {
  const [world, open] = [await started({ security: "Secure" }), await started({})];
  const running = template(world);
  await world.reconcilers.stop();
  forgetRecord(world);
  world.replaceSpec(BARE);
  const [ours, theirs] = [world, open].map(({ kubernetes }) => kubernetes.see("ConfigMap", "shop-config")!);
  world.kubernetes.put({ ...theirs!, data: { ...(ours!["data"] as object), ...(theirs!["data"] as object) } });
  const annotations = { [PREVIOUS_TEMPLATE_ANNOTATION]: JSON.stringify(running) };
  const { metadata } = statefulSet(world);
  world.kubernetes.put({
    ...statefulSet(world),
    metadata: { ...metadata, annotations },
    spec: statefulSet(open)["spec"],
  });
  await world.takeOver();
  await world.pass(10_000);
  world.control.set({ condition: "active", brokers: (await open.control.overview()).brokers });
  await world.pass();
  expect(world.condition("Reconciled")).toMatchObject(HELD);
  expect([restarts(world), template(world), world.condition("Secured")?.status]).toEqual([0, running, "True"]);
  world.edit({ security: "Secure" });
  await world.pass();
  expect([restarts(world), world.condition("Reconciled")?.status]).toEqual([0, "True"]);
});

test("a Cluster that is applied again on retained data without its security starts no broker", async () => {
  const earlier = await started({ security: "Secure" });
  const world = new World();
  world.kubernetes.put(earlier.kubernetes.see("Secret", "shop-internal-token")!);
  world.kubernetes.put(clusterObject());
  await world.pass();
  expect(world.kubernetes.all("StatefulSet")).toEqual([]);
  expect(world.condition("Reconciled")).toMatchObject(HELD);
  expect(world.condition("Secured")).toMatchObject({ status: "Unknown", reason: "NoBrokers" });
});

test("a User's Secret keeps TLS while the Cluster's spec has lost it", async () => {
  const world = await started({ listeners: [{ ...internal, tls: {}, authentication: {} }] });
  world.kubernetes.put(userObject());
  await world.pass();
  const data = (): unknown => world.kubernetes.see("Secret", "billing-kafka")?.["data"];
  const before = data();
  expect(before).toMatchObject({ "security.protocol": btoa("SASL_SSL") });
  world.edit({ listeners: [{ ...internal, authentication: {} }] });
  await world.pass();
  expect(data()).toEqual(before);
  expect(world.condition("Ready", "User", "billing")).toMatchObject(HELD);
});

test("a Cluster with a field that this operator does not know is not applied", async () => {
  const world = await started({});
  const listeners = [{ ...internal, tsl: {} }];
  world.edit({ listeners, podLabels: { a: "b" } });
  await world.pass();
  expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "UnknownField" });
  expect(world.condition("Reconciled")?.message).toContain("spec.listeners[0].tsl is an unknown field");
  expect(restarts(world)).toBe(0);
});

test("a Topic or User with a field that this operator does not know is not applied", async () => {
  const world = await started({ security: "Secure" });
  world.kubernetes.put(topicObject({ later: true } as object));
  world.kubernetes.put(userObject({ access: [{ topics: ["a"], roles: ["Consumer"], later: true }] } as object));
  await world.pass();
  expect(world.condition("Stalled", "Topic", "orders")).toMatchObject({ status: "True", reason: "UnknownField" });
  expect(world.condition("Stalled", "User", "billing")).toMatchObject({ status: "True", reason: "UnknownField" });
  expect(world.kubernetes.see("Secret", "billing-kafka")).toBeNull();
});

test("the metrics tell a held Cluster from one that an older operator has opened", async () => {
  const world = await started({ listeners: [{ ...internal, tls: {} }] });
  const tls = () => [...protectionStates(world.caches)].find(({ protection }) => protection === "tls");
  world.replaceSpec(BARE);
  await world.pass();
  expect(tls()).toMatchObject({ isEnforced: true, isLost: false });
  const record = world.kubernetes.see("Secret", "shop-internal-token")!;
  world.edit({ security: "Open" });
  await world.pass(15_000);
  expect(tls()).toMatchObject({ isEnforced: false, isLost: false });
  world.replaceSpec(BARE);
  world.kubernetes.put(record);
  await world.pass();
  expect(tls()).toMatchObject({ isEnforced: false, isLost: true });
  expect([world.condition("Reconciled")?.reason, world.condition("Secured")?.reason]).toEqual([HELD.reason, "Open"]);
});

test("tenant limits that vanish from the spec apply until it says limits: []", async () => {
  const world = await started({ allowedNamespaces: { from: "All", limits: [{ topicPrefixes: ["t."] }] } });
  const reason = (): string | undefined =>
    conditionOf(world.kubernetes.see("Topic", "orders", "team") as TopicResource, "Ready")?.reason;
  world.edit({ allowedNamespaces: { from: "All" } });
  world.kubernetes.failures.set("list Secret", { kind: "refused", status: 403, message: "forbidden" });
  const spec = { clusterRef: { name: "shop", namespace: "apps" }, topicName: "team.orders" };
  world.kubernetes.put(topicObject(spec, { namespace: "team" }));
  await world.pass();
  expect(reason()).toBeUndefined();
  world.kubernetes.failures.clear();
  await world.pass(5000);
  expect(world.condition("Reconciled")).toMatchObject({ ...HELD, message: expect.stringContaining("tenant limits") });
  expect(reason()).toBe("NameNotAllowed");
  world.edit({ allowedNamespaces: { from: "All", limits: [] } });
  await world.pass();
  expect([world.condition("Reconciled")?.status, reason()]).toEqual(["True", "Serving"]);
});
