import { expect, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import { securityRowsOf } from "#contract/security.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { UserSpec } from "../../resources/user.ts";
import { aclText } from "../../resources/user-acls.ts";
import { brokerWith } from "../testing/fake-controls.ts";
import { topicObject, userObject, World } from "../testing/world.ts";

const clusterRef = { name: "shop", namespace: "apps" };
type Allowed = NonNullable<ClusterSpec["allowedNamespaces"]>;
const ANY_NAME = { topicPrefixes: ["*"] };

async function withCluster(allowed: Partial<Allowed> = {}): Promise<World> {
  const world = new World();
  await world.start({
    listeners: [{ port: 9092, authentication: {} }],
    authorization: { superUsers: ["User:team.lead"] },
    allowedNamespaces: { from: "All", limits: [ANY_NAME], ...allowed },
  });
  return world;
}

async function apply(world: World, name: string, spec: Partial<UserSpec> = {}, namespace = "team"): Promise<void> {
  world.kubernetes.put(userObject({ clusterRef, ...spec }, { namespace, name }));
  await world.pass();
}

function conditionOf(world: World, name: string, type = "Ready") {
  const status = world.kubernetes.see("User", name, "team")?.["status"] as { conditions: Record<string, string>[] };
  return status.conditions.find((condition) => condition["type"] === type);
}

const aclsOf = (world: World): string[] => [...world.control.security().acls.values()].map(aclText).sort();
const toolAcl = (principal: string): AclRow => ({
  resourceType: "TOPIC",
  resourceName: "payments",
  patternType: "LITERAL",
  principal,
  host: "*",
  operation: "READ",
  permission: "ALLOW",
});

test("with a broker of 0.7.0, a tenant's User gets no ACL that would evade its partition limit", async () => {
  const world = await withCluster({ limits: [{ ...ANY_NAME, maxPartitions: 5 }] });
  world.control.set({ brokers: [0, 1, 2].map((id) => brokerWith(id, { abilities: [] })) });
  world.kubernetes.put(topicObject({ clusterRef }, { namespace: "team" }));
  await apply(world, "app", { access: [{ topics: ["orders"], allow: ["Read", "Alter", "Create", "All"] }] });
  expect(aclsOf(world)).toEqual(["Allow READ on topic orders"]);
  expect(conditionOf(world, "app")).toMatchObject({ reason: "AccessNotAllowed" });
});

test("a tenant's User gets at most the namespace's ceilings, also for quotas that it omits", async () => {
  const world = await withCluster({ limits: [{ maxQuotas: { producerByteRate: 100, consumerByteRate: 200 } }] });
  await apply(world, "app", { quotas: { producerByteRate: 999 } });
  await apply(world, "own", { quotas: { producerByteRate: 999 } }, "apps");
  expect([...world.control.quotas().values()].map(({ values }) => values)).toEqual([
    { producer_byte_rate: 100, consumer_byte_rate: 200 },
    { producer_byte_rate: 999 },
  ]);
  expect(conditionOf(world, "app", "QuotasApplied")).toMatchObject({
    reason: "QuotaOverridden",
    message: expect.stringContaining("producer_byte_rate is 100 (the namespace's ceiling)"),
  });
});

test("a tenant's User loses its own topics outside the namespace's prefixes", async () => {
  const world = await withCluster();
  const topics = ["squatted", "team.a"];
  for (const name of topics) world.kubernetes.put(topicObject({ clusterRef }, { namespace: "team", name }));
  await apply(world, "app", { access: [{ topics, roles: ["Consumer"] }] });
  expect(aclsOf(world).length).toBe(2);
  world.edit({ allowedNamespaces: { from: "All", limits: [{ topicPrefixes: ["{namespace}."] }] } });
  await world.pass();
  expect(aclsOf(world)).toEqual(["Allow READ on topic team.a"]);
});

test("a tenant's User gets no password for a superuser, or for a principal that already has access", async () => {
  const world = await withCluster();
  world.control.changeSecurity({ acls: [toolAcl("User:team.member")] });
  for (const name of ["lead", "member"]) await apply(world, name);
  expect(["lead", "member"].map((name) => conditionOf(world, name)?.["reason"])).toEqual([
    "ReservedName",
    "MadeByTool",
  ]);
  expect([...world.control.security().users.keys()]).toEqual(["admin"]);
});

test("ACLs that a tool added for a tenant's user do not block the next User of that namespace", async () => {
  const world = await withCluster();
  await apply(world, "app");
  world.control.changeSecurity({ acls: [toolAcl("User:team.app")] });
  world.kubernetes.remove({ kind: "User", namespace: "team", name: "app" });
  world.kubernetes.remove({ kind: "Secret", namespace: "team", name: "app-kafka" });
  await world.pass(5000);
  expect(world.control.security().users.has("team.app")).toBe(false);
  await apply(world, "app");
  expect(conditionOf(world, "app")?.["status"]).toBe("True");
});

test("a tenant's User that is older does not take the user of another User", async () => {
  const world = await withCluster({ from: "Same" });
  await apply(world, "app");
  await apply(world, "team.app", {}, "apps");
  world.edit({ allowedNamespaces: { from: "All" } });
  await world.pass();
  expect(conditionOf(world, "app")?.["reason"]).toBe("ResourceConflict");
  expect(world.control.security().users.get("team.app")?.owner?.namespace).toBe("apps");
});

test.each<[string, Partial<UserSpec>]>([
  ["PasswordMissing", { passwordSecretRef: { name: "missing" } }],
  ["TooManyRights", { access: [{ topics: Array.from({ length: 1001 }, (_, i) => `t${i}`), allow: ["Read"] }] }],
])("a tenant's User with %s gains no ACL, and loses what the Cluster no longer grants", async (reason, broken) => {
  const world = await withCluster({ access: [{ topics: ["shared", "added"] }] });
  world.kubernetes.put(topicObject({ clusterRef }, { namespace: "team" }));
  await apply(world, "app", { access: [{ topics: ["orders", "shared"], allow: ["Read"] }] });
  await apply(world, "app", { access: [{ topics: ["added"], allow: ["Read"] }], ...broken });
  expect(conditionOf(world, "app")?.["reason"]).toBe(reason);
  expect(aclsOf(world)).toEqual(["Allow READ on topic orders", "Allow READ on topic shared"]);
  world.edit({ allowedNamespaces: { from: "All", limits: [{ maxQuotas: { producerByteRate: 100 } }] } });
  await world.pass();
  expect(aclsOf(world)).toEqual(["Allow READ on topic orders"]);
  expect([...world.control.quotas().values()].map(({ values }) => values)).toEqual([{ producer_byte_rate: 100 }]);
});

test("after an upgrade, a tenant keeps its user while the Users of its namespace are not listed yet", async () => {
  const world = await withCluster();
  await apply(world, "app");
  world.kubernetes.failures.set("list User in team", { kind: "notFound", status: 404, message: "not yet" });
  const security = securityRowsOf(world.control.security());
  await world.takeOver();
  await world.pass(500);
  world.control.storeUid = "root-2";
  world.control.changeSecurity(security);
  world.control.set({ condition: "active" });
  await apply(world, "team.app", {}, "apps");
  expect(world.control.security().users.get("team.app")?.owner?.namespace).toBe("team");
});

/** Users team.kept and kept, whose Users were deleted with deletionPolicy: Retain. */
async function withRetainedUsers(): Promise<World> {
  const world = await withCluster({ access: [{ topics: ["team"] }] });
  for (const namespace of ["team", "apps"]) {
    await apply(
      world,
      "kept",
      { deletionPolicy: "Retain", access: [{ topics: [namespace], allow: ["Read"] }] },
      namespace,
    );
    world.kubernetes.remove({ kind: "User", namespace, name: "kept" });
  }
  await world.pass(5000);
  expect(aclsOf(world)).toHaveLength(2);
  return world;
}

test.each([false, true])("removing a tenant revokes only its retained users; restored: %s", async (isRestored) => {
  const world = await withRetainedUsers();
  if (isRestored) world.control.storeUid = "root-2";
  await world.pass(31_000);
  world.edit({ allowedNamespaces: { from: "Same" } });
  await world.pass();
  expect([...world.control.security().users.keys()].sort()).toEqual(["admin", "kept"]);
  expect(aclsOf(world)).toEqual(["Allow READ on topic apps"]);
});

test("a restore into a Cluster that has not allowed the tenant yet keeps its users", async () => {
  const world = await withRetainedUsers();
  world.control.storeUid = "root-2";
  world.edit({ allowedNamespaces: { from: "Same" } });
  await world.pass(5000);
  expect(world.control.security().users.has("team.kept")).toBe(true);
});

test("a retained user is revoked only once the API server confirms the tenant's removal", async () => {
  const world = await withRetainedUsers();
  world.kubernetes.failures.set("get Cluster", { kind: "notFound", status: 404, message: "not found" });
  world.edit({ allowedNamespaces: { from: "Same" } });
  await world.pass();
  expect(world.control.security().users.has("team.kept")).toBe(true);
  world.kubernetes.failures.clear();
  await world.pass(10_000);
  expect(world.control.security().users.has("team.kept")).toBe(false);
});

test("a renamed User reports the User that it takes over from", async () => {
  const world = await withCluster();
  for (const name of ["old", "renamed"]) await apply(world, name, { username: "app" });
  expect(world.kubernetes.see("User", "renamed", "team")?.["status"]).toMatchObject({ takesOverFrom: "team/old" });
});
