import { describe, expect, test } from "@jest/globals";
import type { Failed, KubernetesObject } from "../ports/kubernetes.ts";
import type { ClusterSpec } from "../resources/cluster.ts";
import type { Condition } from "../resources/conditions.ts";
import type { UserSpec } from "../resources/user.ts";
import { clusterWithLimits } from "./recorded-security.ts";
import { topicObject, userObject, World } from "./testing/world.ts";
import { ownedPrefixesOf } from "./user/owned-prefixes.ts";

type Allowed = NonNullable<ClusterSpec["allowedNamespaces"]>;

const clusterRef = { name: "shop", namespace: "apps" };
const LABELS = { kafka: "shop" };
const SELECTING: Allowed = { from: "Names", selector: { matchLabels: LABELS } };
const FORBIDDEN: Failed = { kind: "refused", status: 403, message: "namespaces is forbidden" };
const TEAM = { kind: "Namespace", namespace: "", name: "team" } as const;
const BOTH = ["team.app", "team.kept"];
/** Longer than the resync of Users and their owners. */
const LONG_MS = 35_000;

const namespace = (name: string, labels: Record<string, string> = {}): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Namespace",
  metadata: { name, labels },
});

const user = (name: string, spec: Partial<UserSpec> = {}, namespace = "team"): KubernetesObject =>
  userObject({ clusterRef, ...spec }, { namespace, name });

const topic = (name: string, namespace = "team"): KubernetesObject => topicObject({ clusterRef }, { namespace, name });

async function apply(world: World, ...objects: KubernetesObject[]): Promise<void> {
  for (const object of objects) world.kubernetes.put(object);
  await world.pass();
}

async function withCluster(allowed: Partial<Allowed> = {}, spec: Partial<ClusterSpec> = {}): Promise<World> {
  const world = new World();
  const listeners = [{ port: 9092, authentication: {} }];
  await world.start({ listeners, authorization: {}, allowedNamespaces: { ...SELECTING, ...allowed }, ...spec });
  return world;
}

/** A selected namespace with a Topic, a User, and a retained user. */
async function withTenant(allowed: Partial<Allowed> = {}, spec: Partial<ClusterSpec> = {}): Promise<World> {
  const world = await withCluster(allowed, spec);
  await apply(
    world,
    namespace("team", LABELS),
    topic("team.a"),
    user("app"),
    user("kept", { deletionPolicy: "Retain" }),
  );
  world.kubernetes.remove({ kind: "User", namespace: "team", name: "kept" });
  await world.pass();
  expect(usersOf(world)).toEqual(BOTH);
  return world;
}

const usersOf = (world: World): string[] =>
  [...world.control.security().users.keys()].filter((name) => name !== "admin").sort();

const ownerOf = async (world: World, name: string) => (await world.control.read("topicRows", [name]))?.[0]?.owner;

function readyOf(world: World, kind: "Topic" | "User", name: string, namespace = "team"): Condition | undefined {
  const status = world.kubernetes.see(kind, name, namespace)?.["status"] as { conditions: Condition[] } | undefined;
  return status?.conditions.find(({ type }) => type === "Ready");
}

const reasonsOf = (world: World) => [readyOf(world, "Topic", "team.a")?.reason, readyOf(world, "User", "app")?.reason];

test("namespaces are watched only while a Cluster has a selector", async () => {
  const world = new World();
  const isWatched = (): boolean => new Map(world.caches.stalenessMs()).has("Namespace");
  await world.start({ allowedNamespaces: { from: "All" } });
  expect(isWatched()).toBe(false);
  world.edit({ allowedNamespaces: SELECTING });
  expect(isWatched()).toBe(true);
  world.kubernetes.remove({ kind: "Cluster", ...clusterRef });
  expect(isWatched()).toBe(false);
});

describe("a label", () => {
  test("admits the waiting Topics and Users of its namespace", async () => {
    const world = await withCluster();
    await apply(world, namespace("team"), topic("team.a"), user("app"));
    expect([reasonsOf(world), usersOf(world)]).toEqual([["NamespaceNotAllowed", "NamespaceNotAllowed"], []]);
    await apply(world, namespace("team", LABELS));
    expect([reasonsOf(world), usersOf(world)]).toEqual([["Serving", "InForce"], ["team.app"]]);
  });

  test("that the watch has yet to report does not make a new namespace's resources fail", async () => {
    const world = await withCluster();
    world.kubernetes.pauseWatches("Namespace");
    await apply(world, namespace("team", LABELS), topic("team.a"), user("app"));
    expect(reasonsOf(world)).toEqual([undefined, undefined]);
    world.kubernetes.resumeWatches("Namespace");
    await world.pass();
    expect(reasonsOf(world)).toEqual(["Serving", "InForce"]);
  });

  test("that is removed deletes the users and keeps the topics; Users return with the label", async () => {
    const world = await withTenant();
    const { verifiers } = world.control.security().users.get("team.app")!;
    await apply(world, namespace("team"));
    expect([reasonsOf(world), usersOf(world)]).toEqual([["NamespaceNotAllowed", "NamespaceNotAllowed"], []]);
    expect(await ownerOf(world, "team.a")).toMatchObject({ namespace: "team" });
    await apply(world, namespace("team", LABELS));
    expect(usersOf(world)).toEqual(["team.app"]);
    expect(world.control.security().users.get("team.app")?.verifiers).toEqual(verifiers);
  });

  test("is not needed by a namespace in names", async () => {
    const world = await withTenant({ names: ["team"] });
    await apply(world, namespace("team"));
    expect([reasonsOf(world), usersOf(world)]).toEqual([["Serving", "InForce"], BOTH]);
  });

  test("does not give a namespace the names of OAuth tokens", async () => {
    const oauth = { issuer: "https://sso.example", audience: "kafka", prefix: "team." };
    const world = await withCluster({}, { listeners: [{ port: 9092, authentication: { oauth } }] });
    await apply(world, namespace("team", LABELS), user("app"));
    expect(readyOf(world, "User", "app")?.reason).toBe("ReservedName");
  });
});

describe("users are deleted", () => {
  test("when their namespace is gone, not while it terminates", async () => {
    const world = await withTenant();
    const { metadata, ...rest } = namespace("team", LABELS);
    await apply(world, { ...rest, metadata: { ...metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } });
    expect(usersOf(world)).toEqual(BOTH);
    world.kubernetes.remove(TEAM);
    await world.pass();
    expect(usersOf(world)).toEqual([]);
  });

  test("when the selector changes", async () => {
    const world = await withTenant();
    world.edit({ allowedNamespaces: { from: "Names", selector: { matchLabels: { kafka: "other" } } } });
    await world.pass();
    expect(usersOf(world)).toEqual([]);
  });

  test("only once the API server confirms the labels", async () => {
    const world = await withTenant();
    world.kubernetes.failures.set("get Namespace", FORBIDDEN);
    await apply(world, namespace("team"));
    expect(usersOf(world)).toEqual(BOTH);
    world.kubernetes.failures.clear();
    await world.pass(LONG_MS);
    expect(usersOf(world)).toEqual([]);
  });

  test("not if the cache has missed that the namespace was created again", async () => {
    const world = await withTenant();
    world.kubernetes.remove(TEAM);
    world.kubernetes.pauseWatches("Namespace");
    world.kubernetes.put(namespace("team", LABELS));
    await world.pass(LONG_MS);
    expect(usersOf(world)).toEqual(BOTH);
  });

  test("after a restore only once their namespace has been selected", async () => {
    const world = await withTenant();
    world.control.storeUid = "restored";
    world.kubernetes.put(namespace("team"));
    await world.pass(LONG_MS);
    expect([readyOf(world, "User", "app")?.reason, usersOf(world)]).toEqual(["NamespaceNotAllowed", BOTH]);
    await apply(world, namespace("team", LABELS));
    await apply(world, namespace("team"));
    expect(usersOf(world)).toEqual([]);
  });

  test("not when names replace the selector, as before a rollback", async () => {
    const world = await withTenant();
    world.edit({ allowedNamespaces: { from: "Names", names: ["team"] } });
    await world.pass(LONG_MS);
    expect([reasonsOf(world), usersOf(world)]).toEqual([["Serving", "InForce"], BOTH]);
  });
});

describe("while namespaces cannot be read", () => {
  test("no user or topic is created or deleted, and the status names the chart value", async () => {
    const world = await withTenant();
    world.kubernetes.failures.set("list Namespace", FORBIDDEN);
    await apply(world, namespace("team"), topic("team.new"), user("new"));
    await world.pass(LONG_MS);
    expect([usersOf(world), await ownerOf(world, "team.new")]).toEqual([BOTH, undefined]);
    const failed = { reason: "NamespacesNotReadable", message: expect.stringContaining("rbac.namespaces: true") };
    expect([readyOf(world, "Topic", "team.new"), readyOf(world, "User", "new")]).toMatchObject([failed, failed]);
    world.kubernetes.recoverWatches("Namespace");
    await world.pass();
    expect([usersOf(world), readyOf(world, "Topic", "team.new")?.reason]).toEqual([[], "NamespaceNotAllowed"]);
  });

  test("the Cluster and the namespaces in names are reconciled", async () => {
    const world = new World();
    world.kubernetes.failures.set("list Namespace", FORBIDDEN);
    await world.start({ allowedNamespaces: { ...SELECTING, names: ["team"] } });
    await apply(world, topic("team.a"));
    expect([world.condition("Ready")?.status, readyOf(world, "Topic", "team.a")?.status]).toEqual(["True", "True"]);
  });

  test("a tenant keeps its topic against a waiting Topic", async () => {
    const world = await withTenant();
    world.kubernetes.failures.set("list Namespace", FORBIDDEN);
    await apply(world, topic("team.a", "apps"));
    expect(readyOf(world, "Topic", "team.a", "apps")?.reason).toBe("ResourceConflict");
    expect(await ownerOf(world, "team.a")).toMatchObject({ namespace: "team" });
  });

  test("a topic waits for a successor that may be allowed", async () => {
    const adoption = [{ namespaces: ["team"], topics: ["team.old"] }];
    const world = await withTenant({ adoption }, { topicDeletionDelay: "0s" });
    await apply(world, topic("team.old", "apps"));
    await apply(world, topic("team.old"));
    world.kubernetes.failures.set("list Namespace", FORBIDDEN);
    world.kubernetes.remove({ kind: "Topic", namespace: "apps", name: "team.old" });
    await world.pass(LONG_MS);
    expect(await ownerOf(world, "team.old")).toMatchObject({ namespace: "apps" });
    world.kubernetes.recoverWatches("Namespace");
    await world.pass(5000);
    expect(await ownerOf(world, "team.old")).toMatchObject({ namespace: "team" });
  });
});

test.each([{}, { matchLabels: { kafka: "other" }, matchExpresions: [] }])(
  "the stored selector %j admits and revokes no namespace",
  async (selector) => {
    const world = await withTenant();
    world.edit({ allowedNamespaces: { from: "Names", selector } });
    await apply(world, namespace("other"), user("app", {}, "other"));
    expect([reasonsOf(world), usersOf(world)]).toEqual([["InvalidSelector", "InvalidSelector"], BOTH]);
  },
);

test("a selected tenant's names stay closed to a shorter namespace while the selector has no result", async () => {
  const allowed = { names: ["te"], access: [{ groups: ["{namespace}*"] }] };
  const world = await withTenant(allowed);
  await apply(world, user("app", { access: [{ groups: ["te*"], allow: ["Read"] }] }, "te"));
  world.edit({ allowedNamespaces: { from: "Names", ...allowed, selector: {} } });
  await world.pass(LONG_MS);
  const denied = [...world.control.security().acls.values()].filter(({ permission }) => permission === "DENY");
  expect(denied).toMatchObject([{ principal: "User:te.app", resourceName: "team" }]);
});

describe("a tenant owns no prefix", () => {
  function ownedBy(world: World, namespace: string): string[] {
    const cluster = clusterWithLimits(world.caches, clusterRef)!;
    return ownedPrefixesOf({ cluster, namespace, heldPrefixes: [], namespacesInUse: () => [] });
  }

  test("that a namespace could match once it is labelled", async () => {
    const world = await withTenant({ limits: [{ topicPrefixes: ["{namespace}.", "{namespace}-"] }] });
    expect(ownedBy(world, "team")).toEqual(["team."]);
  });

  test("inside the prefix of a selected namespace", async () => {
    const world = await withTenant();
    expect(ownedBy(world, "team")).toEqual(["team.", "dlq.team."]);
    await apply(world, namespace("dlq", LABELS));
    expect(ownedBy(world, "team")).toEqual(["team."]);
  });
});
