import { expect, test } from "@jest/globals";
import { ADMINISTRATOR_ACLS, type DeclarationProblem } from "#contract/schema-declaration.ts";
import type { KubernetesObject } from "../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { SchemaSpec } from "../../resources/schema-resource.ts";
import { PAUSE_ANNOTATION } from "../../specs/naming.ts";
import { topicObject, userObject, World } from "../testing/world.ts";

const clusterRef = { name: "shop", namespace: "apps" };
const VERSIONS = [{ schema: '"int"' }, { schema: '"long"' }];

const schemaObject = (spec: Partial<SchemaSpec> = {}, metadata: object = {}): KubernetesObject => ({
  apiVersion: "tidemark.dev/v1alpha1",
  kind: "Schema",
  metadata: { name: "orders-value", namespace: "apps", ...metadata },
  spec: { clusterRef, versions: VERSIONS, ...spec },
});

async function withCluster(spec: Partial<ClusterSpec> = {}): Promise<World> {
  const world = new World();
  await world.start({ http: { schemaRegistry: {} }, ...spec });
  return world;
}

async function apply(world: World, ...given: Parameters<typeof schemaObject>): Promise<void> {
  const schema = schemaObject(...given);
  const { status } = world.kubernetes.see("Schema", schema.metadata.name, schema.metadata.namespace) ?? schema;
  world.kubernetes.put({ ...schema, status });
  await world.pass();
}

const statusOf = (world: World, name = "orders-value", namespace = "apps") =>
  world.kubernetes.see("Schema", name, namespace)?.["status"] as { conditions: Record<string, string>[] };
const reasonOf = (...given: Parameters<typeof statusOf>): string | undefined =>
  statusOf(...given).conditions.find(({ type }) => type === "Ready")?.["reason"];
const stalledOf = (world: World): string | undefined => world.condition("Stalled", "Schema", "orders-value")?.status;
const respondWith = (world: World, kind: DeclarationProblem["kind"]): void => {
  world.control.registry = async () => ({ problem: { kind, message: "Why." } });
};

test("a Schema of the Cluster's namespace acts as an administrator, and shows its versions and ids", async () => {
  const world = await withCluster();
  await apply(world, { compatibility: "BACKWARD" });
  const declared = { subject: "orders-value", schemaType: "AVRO", versions: VERSIONS, level: "BACKWARD" };
  expect(world.control.declarations).toEqual([{ ...declared, namespace: "apps", acls: ADMINISTRATOR_ACLS }]);
  expect(statusOf(world)).toMatchObject({
    ...{ subject: "orders-value", compatibility: "BACKWARD", latestVersion: 2, latestId: 12 },
    versions: [1, 2].map((version) => ({ version, id: version + 10 })),
  });
  expect(world.condition("Reconciled", "Schema", "orders-value")?.status).toBe("True");
});

test("the registry is asked again after a change of the Schema or five minutes, and not after a deletion", async () => {
  const world = await withCluster();
  const { declarations } = world.control;
  await apply(world);
  world.edit({}, { note: "a" });
  await world.pass(60_000);
  expect(declarations.length).toBe(1);
  await world.pass(250_000);
  await apply(world, { compatibility: "FULL" });
  expect(declarations.length).toBe(3);
  world.kubernetes.remove({ kind: "Schema", namespace: "apps", name: "orders-value" });
  await world.pass(400_000);
  expect(declarations.length).toBe(3);
});

test("an incompatibility stalls the Schema and keeps its ids, and a missing reference is awaited", async () => {
  const world = await withCluster();
  const { registry } = world.control;
  await apply(world);
  respondWith(world, "incompatible");
  await apply(world, { compatibility: "FULL" });
  expect([reasonOf(world), stalledOf(world), statusOf(world)]).toMatchObject([
    "Incompatible",
    "True",
    { latestId: 12 },
  ]);
  respondWith(world, "reference");
  await apply(world);
  expect([reasonOf(world), stalledOf(world)]).toEqual(["WaitingForReference", "False"]);
  world.control.registry = registry;
  await world.pass(5000);
  expect(reasonOf(world)).toBe("Applied");
});

test("a Schema that takes much of the registry's thread is retried later, unless it changes", async () => {
  const world = await withCluster();
  const { declarations } = world.control;
  world.control.registry = async () => ({ problem: { kind: "invalid", message: "Too complex." }, threadMs: 2000 });
  await apply(world);
  await world.pass(90_000);
  expect(declarations.length).toBe(1);
  await world.pass(20_000);
  await apply(world, { compatibility: "FULL" });
  expect(declarations.length).toBe(3);
});

test("a reconciled Schema stays so while the registry is unavailable, and a changed one does not", async () => {
  const world = await withCluster();
  await apply(world);
  respondWith(world, "unavailable");
  await world.pass(310_000);
  expect([world.control.declarations.length > 1, reasonOf(world)]).toEqual([true, "Applied"]);
  await apply(world, { compatibility: "FULL" });
  expect(reasonOf(world)).toBe("RegistryUnavailable");
});

const MIRROR = { source: { bootstrapServers: ["kafka:9092"] }, schemaRegistry: { url: "https://schemas.example.org" } };

test.each<[string, (world: World) => void]>([
  ["RegistryDisabled", (world) => world.edit({ http: {} })],
  ["Paused", (world) => world.edit({}, { [PAUSE_ANNOTATION]: "true" })],
  ["WaitingForMirror", (world) => world.edit({ mirror: MIRROR })],
  [
    "WaitingForRestore",
    (world) => world.control.set({ restore: { phase: "Pending" } as never }, { restore: { phase: "resolving" } }),
  ],
  ["ControllerNotReady", (world) => world.control.set({ condition: "starting" })],
])("with the reason %s, nothing is sent to the registry", async (reason, change) => {
  const world = await withCluster();
  change(world);
  await world.pass();
  await apply(world);
  expect([reasonOf(world), world.control.declarations]).toEqual([reason, []]);
});

test("of two Schemas for one subject in a namespace the older applies, and then the other", async () => {
  const world = await withCluster({ allowedNamespaces: { from: "All" } });
  await apply(world, {}, { namespace: "squatter" });
  await apply(world);
  await apply(world, { subject: "orders-value" }, { name: "second" });
  expect([reasonOf(world), reasonOf(world, "second")]).toEqual(["Applied", "ResourceConflict"]);
  world.kubernetes.remove({ kind: "Schema", namespace: "apps", name: "orders-value" });
  await world.pass();
  expect(reasonOf(world, "second")).toBe("Applied");
});

test("a namespace that the Cluster does not allow reaches no registry", async () => {
  const world = await withCluster();
  await apply(world, {}, { namespace: "team" });
  expect([reasonOf(world, "orders-value", "team"), world.control.declarations]).toEqual(["NamespaceNotAllowed", []]);
});

test("a tenant's Schema has the ACLs that its Users would get, also for references", async () => {
  const world = await withCluster({ allowedNamespaces: { from: "All", access: [{ topics: ["common"] }] } });
  const ofOther = { namespace: "other", name: "other.shared" };
  world.kubernetes.put(topicObject({ clusterRef, sharedWith: { read: ["team"] } }, ofOther));
  world.kubernetes.put(topicObject({ clusterRef }, { ...ofOther, name: "other.closed" }));
  await world.pass();
  const references = ["common", "other.shared-value", "other.closed-value", "unknown"].map((subject) => ({
    ...{ name: subject, subject, version: 1 },
  }));
  const aclsFor = async (subject: string): Promise<string[] | undefined> => {
    await apply(world, { subject, versions: [{ schema: "{}", references }] }, { namespace: "team", name: subject });
    const { acls } = world.control.declarations.at(-1) ?? {};
    return acls?.map(({ operation, resourceName, condition }) => `${operation} ${resourceName} ${!!condition}`).sort();
  };
  const referenced = ["DESCRIBE common false", "DESCRIBE other.shared true"];
  const own = ["ALTER_CONFIGS", "DESCRIBE", "WRITE"].map((operation) => `${operation} team.orders true`);
  expect(await aclsFor("team.orders-value")).toEqual([...own, ...referenced].sort());
  expect(await aclsFor("other.closed-value")).toEqual(referenced);
});

test("without the Schema CRD, Clusters, Topics and Users are reconciled, and nothing is reported", async () => {
  const world = new World();
  world.kubernetes.failures.set("list Schema", { kind: "notFound", status: 404, message: "no such kind" });
  await world.start({ listeners: [{ port: 9092, authentication: {} }] });
  world.kubernetes.put(topicObject());
  world.kubernetes.put(userObject());
  await world.pass();
  const conditions = [
    world.condition("Ready"),
    world.condition("Ready", "Topic", "orders"),
    world.condition("Ready", "User", "billing"),
  ];
  expect(conditions.map((one) => one?.status)).toEqual(["True", "True", "True"]);
  expect([world.caches.schemas.unreadable().length, world.caches.unreadable()]).toEqual([1, []]);
});

test("the reconcilers stop without waiting for a broker", async () => {
  const world = await withCluster();
  world.control.registry = () => new Promise(() => {});
  await apply(world);
  await world.reconcilers.stop();
  expect([world.control.declarations.length, statusOf(world)]).toEqual([1, undefined]);
});
