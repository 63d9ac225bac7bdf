import { expect, test } from "@jest/globals";
import type { UserSpec } from "../../resources/user.ts";
import { aclText } from "../../resources/user-acls.ts";
import { userObject, World } from "../testing/world.ts";

const PRODUCER: Partial<UserSpec> = { access: [{ topics: ["orders"], roles: ["Producer"] }] };

async function withUsers(...names: string[]): Promise<World> {
  const world = new World();
  await world.start({
    listeners: [{ port: 9092, authentication: { serviceAccounts: {} } }],
    authorization: {},
    allowedNamespaces: { from: "All", access: [{ transactionalIds: ["{namespace}.*"] }] },
  });
  for (const name of names) await add(world, name);
  return world;
}

async function add(world: World, name: string, spec = PRODUCER, namespace = "apps"): Promise<void> {
  world.kubernetes.put(userObject({ clusterRef: { name: "shop", namespace: "apps" }, ...spec }, { name, namespace }));
  await world.pass();
}

const denied = (world: World): string[] =>
  [...world.control.security().acls.values()]
    .filter(({ permission }) => permission === "DENY")
    .map((acl) => `${acl.principal}: ${aclText(acl)}`)
    .sort();
const exclusive = (world: World, name: string) => world.condition("PrefixesExclusive", "User", name);
const EXCLUSION = "User:billing: Deny ALL on transactional id billing-eu*";

test.each([
  ["billing", "billing-eu", "billing-eu-west"],
  ["billing-eu-west", "billing-eu", "billing"],
])("a default grant excludes the default ids of longer names: %s, %s, %s", async (...names) => {
  const world = await withUsers(...names);
  expect(denied(world)).toEqual(["User:billing-eu: Deny ALL on transactional id billing-eu-west*", EXCLUSION]);
  expect(exclusive(world, "billing")).toMatchObject({ status: "False", reason: "PrefixOverlap" });
  expect(exclusive(world, "billing")?.message).toContain("billing-eu* (User:billing-eu)");
  expect(exclusive(world, "billing-eu-west")?.status).toBe("True");
  expect(world.condition("Reconciled", "User", "billing")?.status).toBe("True");
  const requests = world.control.requests.length;
  await world.pass(35_000);
  expect(world.control.requests.length).toBe(requests);
});

test("an exclusion is put back when a tool removes it, and ends with the other User", async () => {
  const world = await withUsers("billing", "billing-eu");
  const removedAcls = [...world.control.security().acls.values()].filter(({ permission }) => permission === "DENY");
  world.control.changeSecurity({ removedAcls });
  await world.pass();
  expect(denied(world)).toEqual([EXCLUSION]);
  world.kubernetes.remove({ kind: "User", namespace: "apps", name: "billing-eu" });
  await world.pass(6000);
  expect([denied(world), exclusive(world, "billing")?.status]).toEqual([[], "True"]);
});

test("default grants that an earlier release stored get their exclusions", async () => {
  const world = await withUsers("billing", "billing-eu");
  const removedAcls = [...world.control.security().acls.values()];
  const acls = removedAcls.filter(({ permission }) => permission === "ALLOW").map(({ origin: _, ...acl }) => acl);
  world.control.changeSecurity({ removedAcls, acls });
  await world.pass();
  expect(denied(world)).toEqual([EXCLUSION]);
});

test("a default grant excludes the ids that the Cluster grants to a namespace", async () => {
  const world = await withUsers("billing");
  await add(
    world,
    "app",
    { access: [{ transactionalIds: ["billing.*", "billing.x"], roles: ["Producer"] }] },
    "billing",
  );
  expect(denied(world)).toEqual(["User:billing: Deny ALL on transactional id billing.*"]);
});

test("of two Users with the same default ids, the first keeps them", async () => {
  const world = await withUsers("billing");
  await add(world, "a-pod", { ...PRODUCER, username: "billing", authentication: { type: "ServiceAccount" } });
  expect(denied(world)).toEqual(["User:system:serviceaccount:apps:billing: Deny ALL on transactional id billing*"]);
  expect(exclusive(world, "billing")?.status).toBe("True");
});

test("an exclusion does not override an explicit ACL for the same ids", async () => {
  const world = await withUsers("billing-eu");
  const resource = { type: "TransactionalId", name: "*" } as const;
  await add(world, "billing", { ...PRODUCER, acls: [{ resource, operations: ["Describe"] }] });
  expect(denied(world)).toEqual(["User:billing: Deny WRITE on transactional id billing-eu*"]);
  await add(world, "billing", { ...PRODUCER, acls: [{ resource, operations: ["Write"] }] });
  expect(denied(world)).toEqual([]);
});

test("a User with an ACL that never matches stays Ready, keeps the ACL and reports it", async () => {
  const world = await withUsers();
  await add(world, "billing", {
    acls: [{ type: "Deny", resource: { type: "Topic", name: "*.events" }, operations: ["Read"] }],
  });
  expect(denied(world)).toEqual(["User:billing: Deny READ on topic *.events"]);
  expect(world.condition("AclsEffective", "User", "billing")).toMatchObject({
    status: "False",
    reason: "NeverMatches",
  });
  const ready = world.condition("Ready", "User", "billing");
  expect([ready?.status, ready?.message]).toEqual(["True", expect.stringContaining("AclsEffective")]);
});
