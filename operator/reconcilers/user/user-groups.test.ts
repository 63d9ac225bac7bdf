import { expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../resources/cluster.ts";
import { aclsOf, aclText } from "../../resources/user-acls.ts";
import type { UserSpec } from "../../resources/user.ts";
import { userObject, World } from "../testing/world.ts";

const OAUTH = { issuer: "i", audience: "shop", jwksUrl: "https://issuer.test/keys", prefix: "sso:" };
const WITHOUT_GROUPS: Partial<ClusterSpec> = { listeners: [{ port: 9092, authentication: { oauth: OAUTH } }] };
const WITH_GROUPS: Partial<ClusterSpec> = {
  listeners: [{ port: 9092, authentication: { oauth: { ...OAUTH, groupsClaim: ["groups"] } } }],
};
const GROUP: UserSpec = {
  clusterRef: { name: "shop", namespace: "apps" },
  authentication: { type: "Group", group: "sso:payments" },
  access: [{ topics: ["orders"], roles: ["Producer"] }],
};
const GROUP_ACL = "Group:sso:payments: Allow WRITE on topic orders";

async function start(spec = WITH_GROUPS): Promise<World> {
  const world = new World();
  await world.start({ ...spec, authorization: {}, allowedNamespaces: { from: "All" } });
  return world;
}

async function add(world: World, name: string, spec: Partial<UserSpec> = {}, namespace = "apps"): Promise<void> {
  world.kubernetes.put(userObject({ ...GROUP, ...spec }, { name, namespace }));
  await world.pass();
}

const stored = (world: World): string[] =>
  [...world.control.security().acls.values()].map((acl) => `${acl.principal}: ${aclText(acl)}`).sort();

test("a group gets only its ACLs, and is independent of a user with the same name", async () => {
  const world = await start();
  await add(world, "group");
  // An older operator finds a user by its bare name.
  expect(world.control.security().users.has("sso:payments")).toBe(false);
  await add(world, "user", {
    username: "sso:payments",
    authentication: { type: "None" },
    access: [{ topics: ["logs"], allow: ["Read"] }],
  });
  const userAcl = "User:sso:payments: Allow READ on topic logs";
  expect(stored(world)).toEqual([GROUP_ACL, userAcl]);
  expect(world.condition("Ready", "User", "group")?.message).toBe("Group:sso:payments has the requested ACLs.");
  const requests = world.control.requests.length;
  await world.pass(35_000);
  expect(world.control.requests.length).toBe(requests);
  world.kubernetes.remove({ kind: "User", namespace: "apps", name: "group" });
  await world.pass(6000);
  expect(stored(world)).toEqual([userAcl]);
});

test("a tenant can neither grant access to a group nor block its User", async () => {
  const world = await start();
  await add(world, "claim", {}, "team");
  const claim = await world.kubernetes.get({ kind: "User", namespace: "team", name: "claim" });
  expect(JSON.stringify(claim)).toContain("GroupNotAllowed");
  expect(stored(world)).toEqual([]);
  await add(world, "group");
  expect(stored(world)).toEqual([GROUP_ACL]);
});

test("a user cannot take a group's stored name", async () => {
  const world = await start();
  await add(world, "user", { username: "system:group:sso:payments", authentication: { type: "None" } });
  expect([world.condition("Ready", "User", "user")?.reason, stored(world)]).toEqual(["ReservedName", []]);
});

test.each([
  ["payments", WITH_GROUPS, 'with group "sso:payments"'],
  ["Group:sso:payments", WITH_GROUPS, 'without "Group:"'],
  ["sso:*", WITH_GROUPS, "not a wildcard"],
  ["sso:payments", WITHOUT_GROUPS, "no listener has authentication.oauth.groupsClaim"],
])("a group that no token can name is reported: %s", async (group, spec, advice) => {
  const world = await start(spec);
  await add(world, "group", { authentication: { type: "Group", group } });
  expect(world.condition("AclsEffective", "User", "group")?.message).toContain(advice);
});

test("one Event lists the unmanaged ACLs that groupsClaim activates", async () => {
  const world = await start(WITHOUT_GROUPS);
  const events = (): object[] => world.kubernetes.events.filter(({ reason }) => reason === "GroupAclsActive");
  world.control.changeSecurity({ acls: aclsOf(GROUP, "").map((acl) => ({ ...acl, principal: "Group:sso:old" })) });
  await add(world, "group");
  expect(events()).toEqual([]);
  world.edit(WITH_GROUPS);
  await world.pass(35_000);
  expect(events()).toMatchObject([
    { message: expect.stringContaining("(1): Group:sso:old: Allow WRITE on topic orders.") },
  ]);
});

test("Events report a group's ACL that lacks the prefix, and a superuser whose name a token can take", async () => {
  const world = await start(WITHOUT_GROUPS);
  const messages = (reason: string): string[] =>
    world.kubernetes.events.filter((event) => event.reason === reason).map(({ message }) => message);
  world.control.changeSecurity({ acls: aclsOf(GROUP, "").map((acl) => ({ ...acl, principal: "Group:old" })) });
  world.edit(WITH_GROUPS);
  await world.pass(35_000);
  expect(messages("GroupAclsIneffective")).toEqual([expect.stringContaining("write Group:sso:old")]);
  expect([...messages("GroupAclsActive"), ...messages("SuperUsersMisconfigured")]).toEqual([]);
  const oauth = { issuer: "https://login.test", audience: "orders", jwksUrl: "https://login.test/keys" };
  world.edit({ listeners: [{ port: 9092, authentication: { oauth } }], authorization: { superUsers: ["User:ops"] } });
  await world.pass(35_000);
  expect(messages("SuperUsersMisconfigured")).toEqual([expect.stringContaining("(User:ops)")]);
});
