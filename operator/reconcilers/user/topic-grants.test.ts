import { describe, expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { Condition } from "../../resources/conditions.ts";
import type { TopicSpec } from "../../resources/topic.ts";
import { aclText } from "../../resources/user-acls.ts";
import type { UserSpec } from "../../resources/user.ts";
import { brokerWith, partitionWith, topicWith } from "../testing/fake-controls.ts";
import { topicObject, userObject, World } from "../testing/world.ts";

const clusterRef = { name: "shop", namespace: "apps" };
type Allowed = NonNullable<ClusterSpec["allowedNamespaces"]>;

async function started(allowed: Partial<Allowed> = {}): Promise<World> {
  const world = new World();
  await world.start({ security: "Secure", topicDeletionDelay: "0s", allowedNamespaces: { from: "All", ...allowed } });
  return world;
}

async function request(world: World, namespace: string, access: NonNullable<UserSpec["access"]>[number]) {
  world.kubernetes.put(userObject({ clusterRef, access: [access] }, { namespace, name: "app" }));
  await world.pass();
}

async function putTopic(world: World, name: string, spec: Partial<TopicSpec> = {}): Promise<void> {
  world.kubernetes.put(topicObject({ clusterRef, ...spec }, { namespace: "team", name }));
  await world.pass(3000);
}

function aclsOf(world: World, namespace: string): string[] {
  const { users, acls } = world.control.security();
  const own = [...acls.values()].filter(({ principal }) => principal === `User:${namespace}.app`);
  const conditional = users.get(`${namespace}.app`)?.conditionalAcls ?? [];
  return [...own.map(aclText), ...conditional.map((acl) => `${aclText(acl)}, conditional`)];
}

const readyOf = (world: World, name: string): Condition | undefined =>
  (world.kubernetes.see("Topic", name, "team")!["status"] as { conditions: Condition[] }).conditions.find(
    ({ type }) => type === "Ready",
  );

describe("a tenant's User", () => {
  test("may request any permission inside its prefixes, and none outside", async () => {
    const world = await started({ limits: [{ maxPartitions: 5 }] });
    await request(world, "team", { topics: ["team.*", "dlq.team.g", "team*", "other.*", "*"], allow: ["All"] });
    expect(aclsOf(world, "team")).toEqual([
      "Allow ALL on topic team.*, conditional",
      "Allow ALL on topic dlq.team.g, conditional",
    ]);
  });

  test("gets its prefix only once every broker enforces limits", async () => {
    const world = await started();
    world.control.set({ brokers: [brokerWith(0), brokerWith(1, { abilities: [] })] });
    await request(world, "team", { topics: ["team.*"], allow: ["Create"] });
    expect(aclsOf(world, "team")).toEqual([]);
    world.control.set({ brokers: [brokerWith(0), brokerWith(1)] });
    await world.pass(31_000);
    expect(aclsOf(world, "team")).toEqual(["Allow CREATE on topic team.*, conditional"]);
  });

  test("gets no more ACLs inside its prefixes than its row can hold", async () => {
    const world = await started();
    await request(world, "team", { topics: Array.from({ length: 201 }, (_, at) => `team.${at}`), allow: ["Read"] });
    expect(aclsOf(world, "team")).toHaveLength(200);
  });

  test("has an ACL on its own topic in its row if 0.7.0 would not enforce the limits", async () => {
    const world = await started({ limits: [{ maxPartitions: 50 }] });
    await putTopic(world, "team.a");
    await request(world, "team", { topics: ["team.a"], allow: ["All"] });
    expect(aclsOf(world, "team")).toEqual(["Allow ALL on topic team.a, conditional"]);
    expect(world.control.security().users.get("team.app")?.conditionalAcls).toMatchObject([
      { condition: { prefix: "team.", isLimitedOwnTopic: true } },
    ]);
  });

  test("is told that a foreign topic under its prefix is not allowed", async () => {
    const world = await started();
    world.control.set({ topics: [topicWith({ name: "team.a" })], partitions: [partitionWith()] });
    await request(world, "team", { topics: ["team.a"], allow: ["Read"] });
    expect(aclsOf(world, "team")).toEqual([]);
  });

  test.each<[string, Partial<Allowed>, string, string]>([
    ["any name is permitted", { limits: [{ topicPrefixes: ["*"] }] }, "team", "team."],
    ["every tenant has it", { limits: [{ topicPrefixes: ["shared."] }] }, "team", "shared."],
    ["a longer namespace may come", { limits: [{ topicPrefixes: ["{namespace}-"] }] }, "team", "team-"],
    ["it covers the dead letters of others", {}, "dlq", "dlq."],
    ["two templates meet", { limits: [{ topicPrefixes: ["{namespace}.", "{namespace}-x."] }] }, "a-x", "a-x."],
    ["another tenant's covers it", { limits: [{ namespaces: ["other"], topicPrefixes: ["te"] }] }, "team", "team."],
  ])("owns no prefix if %s", async (_, allowed, namespace, prefix) => {
    const world = await started(allowed);
    await request(world, namespace, { topics: [`${prefix}*`], allow: ["Read"] });
    expect([world.control.security().users.has(`${namespace}.app`), aclsOf(world, namespace)]).toEqual([true, []]);
  });

  test("keeps its prefix when a later tenant overlaps it", async () => {
    const limits = [{ topicPrefixes: ["{namespace}-"] }];
    const world = await started({ from: "Names", names: ["team"], limits });
    await request(world, "team", { topics: ["team-*"], allow: ["Read"] });
    world.edit({ allowedNamespaces: { from: "Names", names: ["team", "team-b"], limits } });
    await request(world, "team-b", { topics: ["team-b-*"], allow: ["Read"] });
    expect([aclsOf(world, "team"), aclsOf(world, "team-b")]).toEqual([["Allow READ on topic team-*, conditional"], []]);
  });

  test("keeps a topic that it created before the default prefixes applied, but claims no other name", async () => {
    const world = await started({ limits: [{ topicPrefixes: ["*"] }] });
    await putTopic(world, "orders", { deletionPolicy: "Retain" });
    await request(world, "team", { topics: ["orders"], allow: ["Read"] });
    world.edit({ allowedNamespaces: { from: "All", limits: [] } });
    world.kubernetes.remove({ kind: "Topic", namespace: "team", name: "orders" });
    await world.pass(5000);
    for (const name of ["orders", "payments"]) await putTopic(world, name);
    expect(["orders", "payments"].map((name) => readyOf(world, name)?.reason)).toEqual(["Serving", "NameNotAllowed"]);
    expect([...world.control.security().acls.values()]).toMatchObject([
      { resourceName: "orders", condition: { namespace: "team", isOwnTopic: true } },
    ]);
  });
});

describe("a shared topic", () => {
  const READ = ["Allow READ on topic team.out, conditional"];

  async function shared(): Promise<World> {
    const world = await started();
    await putTopic(world, "team.out", { sharedWith: { read: ["other"] } });
    await request(world, "other", { topics: ["team.out"], allow: ["Read", "Write", "Delete"] });
    expect(aclsOf(world, "other")).toEqual(READ);
    return world;
  }

  test("is closed again when its Topic omits the namespace", async () => {
    const world = await shared();
    await putTopic(world, "team.out");
    expect([aclsOf(world, "other"), world.control.status().topics[0]?.shares]).toEqual([[], undefined]);
  });

  test("is closed when explicit prefixes exclude it", async () => {
    const world = await shared();
    world.edit({ allowedNamespaces: { from: "All", limits: [{ topicPrefixes: ["{namespace}.new."] }] } });
    await world.pass(3000);
    expect([aclsOf(world, "other"), readyOf(world, "team.out")?.reason]).toEqual([[], "SharingNotAllowed"]);
  });

  test("stays open while its Topic cannot be read", async () => {
    const world = await shared();
    const [status, { users }] = [world.control.status(), world.control.security()];
    world.kubernetes.failures.set("list Topic in team", { kind: "unreachable", status: 0, message: "not yet" });
    await world.takeOver();
    await world.pass(500);
    world.control.changeSecurity({ users: [...users.values()] });
    world.control.set(status);
    await world.pass(31_000);
    expect(aclsOf(world, "other")).toEqual(READ);
  });

  test("cannot be one that the tenant adopted", async () => {
    const world = await started({ adoption: [{ namespaces: ["team"], topics: ["team.out"] }] });
    world.control.set({ topics: [topicWith({ name: "team.out" })], partitions: [partitionWith()] });
    await putTopic(world, "team.out", { sharedWith: { read: ["team", "other"] } });
    expect(readyOf(world, "team.out")).toMatchObject({ reason: "SharingNotAllowed" });
    expect(world.control.status().topics).toMatchObject([{ owner: { namespace: "team" } }]);
    expect(world.control.status().topics[0]?.shares).toBeUndefined();
  });
});

test("a Topic shows the controller's verdict, and is applied once the limit allows it", async () => {
  const world = await started({ limits: [{ topicConfig: [{ key: "retention.ms", max: 5 }] }] });
  await putTopic(world, "team.a", { config: { "retention.ms": "-1" } });
  expect(readyOf(world, "team.a")).toMatchObject({
    reason: "LimitExceeded",
    message: expect.stringContaining("retention.ms must be at most 5, not unlimited"),
  });
  world.edit({ allowedNamespaces: { from: "All", limits: [] } });
  await world.pass(11_000);
  expect(readyOf(world, "team.a")?.reason).toBe("Serving");
});

test("a tenant's Topic waits until the controller has the Cluster's current limits", async () => {
  const world = await started({ from: "Same" });
  await putTopic(world, "team.a", { partitions: 2 });
  const { ensure } = world.controls;
  world.controls.ensure = () => world.control;
  world.edit({ allowedNamespaces: { from: "All", limits: [{ maxPartitions: 1 }] } });
  await world.pass(3000);
  world.controls.ensure = ensure;
  await world.pass(61_000);
  expect([readyOf(world, "team.a")?.reason, world.control.status().topics]).toEqual(["PartitionLimitExceeded", []]);
});
