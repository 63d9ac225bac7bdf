import { describe, expect, test } from "@jest/globals";
import type { TopicRow } from "#contract/rows.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { Condition } from "../../resources/conditions.ts";
import type { TopicSpec } from "../../resources/topic.ts";
import { partitionWith, topicWith } from "../testing/fake-controls.ts";
import { topicObject, World } from "../testing/world.ts";

type Tenancy = NonNullable<ClusterSpec["allowedNamespaces"]>;

/** deletion-delay.test.ts covers Clusters with a delay. */
async function started(tenancy: Tenancy = {}, row: TopicRow | null = null): Promise<World> {
  const world = new World();
  const limits = [...(tenancy.limits ?? []), { topicPrefixes: ["*"] }];
  await world.start({ topicDeletionDelay: "0s", allowedNamespaces: { from: "All", ...tenancy, limits } });
  if (row !== null) world.control.set({ topics: [row], partitions: [partitionWith()] });
  return world;
}

/** `key` is namespace/name; the Cluster is in namespace apps. */
function put(world: World, key: string, spec: Partial<TopicSpec> = {}, created = "2026-01-01T00:00:00Z"): void {
  const [namespace = "", name = ""] = key.split("/");
  const clusterRef = { name: "shop", namespace: "apps" };
  world.kubernetes.put(topicObject({ clusterRef, ...spec }, { namespace, name, creationTimestamp: created }));
}

function drop(world: World, key: string): void {
  const [namespace = "", name = ""] = key.split("/");
  world.kubernetes.remove({ kind: "Topic", namespace, name });
}

function ready(world: World, key: string): Condition | undefined {
  const [namespace = "", name = ""] = key.split("/");
  const status = world.kubernetes.see("Topic", name, namespace)?.["status"] as { conditions: Condition[] } | undefined;
  return status?.conditions.find(({ type }) => type === "Ready");
}

const reason = (world: World, key: string): string | undefined => ready(world, key)?.reason;

const rows = (world: World): readonly TopicRow[] => world.control.status().topics;

/** Another operator starts with this metadata; `meanwhile` runs while no controller is active. */
async function restarted(world: World, meanwhile: () => void): Promise<void> {
  const status = world.control.status();
  await world.takeOver();
  await world.pass(500);
  meanwhile();
  await world.pass(500);
  world.control.set({ ...status, topics: rows(world).length > 0 ? rows(world) : status.topics });
  await world.pass(6000);
}

test("no tenant's topic is deleted while the Cluster's namespace is terminating", async () => {
  const world = await started();
  put(world, "team/orders");
  await world.pass(1000);
  world.kubernetes.terminatingNamespaces.add("apps");
  drop(world, "team/orders");
  await world.pass(6000);
  put(world, "team/orders");
  await world.pass(6000);
  expect(rows(world)).toHaveLength(1);
  expect(world.control.requests.map(({ kind }) => kind)).not.toContain("deleteTopics");
});

const restores: Readonly<Record<string, (world: World, row: TopicRow) => void>> = {
  "MetadataShards with new uids"(world) {
    world.control.storeUid = "root-2";
  },
  "a Cluster with a new uid"(world) {
    const { metadata, ...cluster } = world.kubernetes.see("Cluster", "shop")!;
    world.kubernetes.remove({ kind: "Cluster", namespace: "apps", name: "shop" });
    world.kubernetes.put({ ...cluster, metadata: { name: metadata.name, namespace: "apps" } });
  },
  "recovered metadata, or that of 0.1.0"(world, row) {
    const { lineage: _, ...owner } = row.owner!;
    world.control.set({ topics: [{ ...row, owner }] });
  },
};

describe.each(Object.entries(restores))("after a restore of %s", (_, restore) => {
  test.each(["before", "after"])("a Topic applied %s the Cluster adopts its topic, and can delete it", async (when) => {
    const world = await started();
    put(world, "apps/orders");
    await world.pass();
    const row = rows(world)[0]!;
    await restarted(world, () => {
      drop(world, "apps/orders");
      restore(world, row);
      if (when === "before") put(world, "apps/orders");
    });
    expect(rows(world)).toMatchObject([{ topicId: row.topicId }]);
    if (when === "after") put(world, "apps/orders");
    await world.pass();
    const uid = world.kubernetes.see("Topic", "orders")?.metadata.uid;
    expect(rows(world)).toMatchObject([{ topicId: row.topicId, owner: { uid } }]);
    drop(world, "apps/orders");
    await world.pass(5000);
    expect(rows(world)).toEqual([]);
  });
});

describe("in a live cluster", () => {
  test.each([false, true])(
    "a Topic deleted while no operator runs deletes its topic; re-created: %s",
    async (isBack) => {
      const world = await started();
      put(world, "apps/orders");
      await world.pass();
      const before = rows(world)[0]?.topicId;
      await restarted(world, () => {
        drop(world, "apps/orders");
        if (isBack) put(world, "apps/orders");
      });
      expect(world.control.requests[0]).toEqual({ kind: "deleteTopics", topics: [{ name: null, topicId: before }] });
      expect(rows(world)).toHaveLength(isBack ? 1 : 0);
    },
  );

  test("nothing is deleted or bound on the word of a cache that the API server does not confirm", async () => {
    const world = await started({}, topicWith());
    const missing = { kind: "notFound", status: 404, message: "not found" } as const;
    world.kubernetes.failures.set("get Topic", missing);
    put(world, "apps/orders");
    await world.pass();
    expect(rows(world)).toEqual([topicWith()]);
    world.kubernetes.failures.clear();
    await world.pass(10_000);
    expect(reason(world, "apps/orders")).toBe("Serving");
    world.kubernetes.failures.set("get Cluster", missing);
    drop(world, "apps/orders");
    await world.pass(10_000);
    expect(rows(world)).toHaveLength(1);
  });
});

describe("when the owner is deleted while another Topic waits", () => {
  const SAME = { topicName: "orders" };
  const GRANT = { adoption: [{ namespaces: ["other"], topics: ["orders"] }] };
  const message = (world: World, key: string): string | undefined => ready(world, key)?.message;

  async function waiting(keys: { old: string; next: string }, tenancy: Tenancy = {}): Promise<[World, TopicRow]> {
    const world = await started(tenancy);
    put(world, keys.old, SAME);
    await world.pass(1500);
    put(world, keys.next, SAME, "2026-02-01T00:00:00Z");
    await world.pass(1500);
    expect(reason(world, keys.next)).toBe("ResourceConflict");
    return [world, rows(world)[0]!];
  }

  describe.each([false, true])("during an operator restart: %s", (isRestarted) => {
    test.each([
      { old: "apps/old", next: "apps/new" },
      { old: "team/old", next: "team/new" },
      { old: "team/old", next: "apps/old" },
      { old: "team/old", next: "other/old" },
    ])("$next takes over the topic of $old, and deletes it in turn", async ({ old, next }) => {
      const [world, { topicId }] = await waiting({ old, next }, GRANT);
      expect(message(world, next)).toContain("hand the topic over with its records");
      if (isRestarted) await restarted(world, () => drop(world, old));
      else drop(world, old);
      await world.pass(5000);
      const [namespace, name] = next.split("/");
      expect([reason(world, next), rows(world)]).toMatchObject(["Serving", [{ topicId, owner: { namespace, name } }]]);
      drop(world, next);
      await world.pass(5000);
      expect(rows(world)).toEqual([]);
    });
  });

  test.each(["team/old", "apps/old"])(
    "a tenant without a grant neither gets nor keeps the topic of %s",
    async (old) => {
      const [world, { topicId }] = await waiting({ old, next: "other/new" });
      expect(message(world, "other/new")).toContain("Namespace other may not adopt the topic");
      drop(world, old);
      await world.pass(5000);
      expect(world.control.requests).toContainEqual({ kind: "deleteTopics", topics: [{ name: null, topicId }] });
    },
  );

  test("a tenant's renamed Topic keeps the topic under limits that were added later", async () => {
    const [world, { topicId }] = await waiting({ old: "team/old", next: "team/new" });
    world.edit({ allowedNamespaces: { from: "All", limits: [{ topicPrefixes: ["team."], maxPartitions: 0 }] } });
    drop(world, "team/old");
    await world.pass(5000);
    expect([reason(world, "team/new"), rows(world)]).toMatchObject(["Serving", [{ topicId, madeIn: "team" }]]);
  });

  test("the topic is retained for a Topic whose namespace is at its partition limit", async () => {
    const limits = [{ namespaces: ["other"], maxPartitions: 0 }];
    const [world, { topicId }] = await waiting({ old: "team/old", next: "other/new" }, { ...GRANT, limits });
    drop(world, "team/old");
    await world.pass(5000);
    expect(reason(world, "other/new")).toBe("PartitionLimitExceeded");
    expect(rows(world).map((row) => [row.topicId, row.owner])).toEqual([[topicId, undefined]]);
  });

  test("nothing is deleted while a namespace that may adopt the topic is not listed yet", async () => {
    const [world, { topicId }] = await waiting({ old: "team/old", next: "other/new" }, GRANT);
    world.kubernetes.failures.set("list Topic in other", { kind: "unreachable", status: 0, message: "not yet" });
    await restarted(world, () => drop(world, "team/old"));
    expect(rows(world)).toMatchObject([{ topicId, owner: { name: "old" } }]);
  });

  test("a re-created owner deletes nothing while such a namespace is not listed yet", async () => {
    const world = await started(GRANT);
    put(world, "team/old", SAME);
    await world.pass(1500);
    const { topicId } = rows(world)[0]!;
    world.kubernetes.failures.set("list Topic in other", { kind: "unreachable", status: 0, message: "not yet" });
    put(world, "other/new", SAME);
    drop(world, "team/old");
    put(world, "team/old", SAME);
    await world.pass(5000);
    expect(rows(world)).toMatchObject([{ topicId }]);
  });

  test("a namespace that is no longer allowed cannot delete its retained topic by a rename", async () => {
    const world = await started();
    put(world, "team/old", { ...SAME, deletionPolicy: "Retain" });
    await world.pass(1500);
    world.edit({ allowedNamespaces: { from: "Same" } });
    put(world, "team/new", SAME);
    drop(world, "team/old");
    await world.pass(5000);
    drop(world, "team/new");
    await world.pass(5000);
    expect(rows(world)).toHaveLength(1);
  });

  test("a re-created owner does not delete the topic", async () => {
    const [world, { topicId }] = await waiting({ old: "apps/old", next: "apps/new" });
    drop(world, "apps/old");
    put(world, "apps/old", SAME);
    await world.pass(5000);
    expect(rows(world)).toMatchObject([{ topicId, owner: { name: "new" } }]);
  });
});

describe("a Topic of another namespace", () => {
  test("adopts an administrator's topic only by an adoption grant, and blocks nobody until then", async () => {
    const row = topicWith({ config: { "retention.ms": "9" } });
    const adoption = [{ namespaces: ["other"], topics: ["*"] }];
    const world = await started({ access: [{ topics: ["*"] }], adoption }, row);
    put(world, "team/orders", { partitions: 5 }, "2020-01-01T00:00:00Z");
    put(world, "team/second", { topicName: "orders" });
    await world.pass();
    drop(world, "team/second");
    await world.pass(5000);
    expect([reason(world, "team/orders"), rows(world)]).toEqual(["AdoptionNotAllowed", [row]]);
    put(world, "apps/orders", { deletionPolicy: "Retain" });
    await world.pass();
    expect(reason(world, "apps/orders")).toBe("Serving");
    drop(world, "apps/orders");
    await world.pass(5000);
    expect(reason(world, "team/orders")).toBe("AdoptionNotAllowed");
    world.edit({ allowedNamespaces: { from: "All", adoption: [{ namespaces: ["team"], topics: ["ord*"] }] } });
    await world.pass();
    expect(rows(world)).toMatchObject([{ partitionCount: 5, owner: { namespace: "team" } }]);
  });

  test("adopts what its namespace created and retained, unless another namespace has owned it since", async () => {
    const world = await started();
    const reasons: unknown[] = [];
    for (const key of ["team/a", "other/b", "team/c", "apps/d", "team/e"]) {
      put(world, key, { topicName: "orders", deletionPolicy: "Retain" });
      await world.pass(1500);
      reasons.push(reason(world, key));
      drop(world, key);
      await world.pass(4000);
    }
    expect(reasons).toEqual(["Serving", "AdoptionNotAllowed", "Serving", "Serving", "AdoptionNotAllowed"]);
  });

  test("keeps its topic through an upgrade or restore, against limits, grants and older rivals", async () => {
    const owner = { namespace: "team", name: "orders", uid: "old", deletionPolicy: "Delete" } as const;
    const limits = [{ topicPrefixes: ["{namespace}."], maxPartitions: 0 }];
    const adoption = [{ namespaces: ["other"], topics: ["*"] }];
    const world = await started({ limits, adoption }, topicWith({ owner }));
    put(world, "other/orders", {}, "2020-01-01T00:00:00Z");
    await world.pass();
    put(world, "team/orders");
    await world.pass();
    expect([reason(world, "team/orders"), reason(world, "other/orders")]).toEqual(["Serving", "ResourceConflict"]);
    expect(rows(world)).toMatchObject([{ topicId: topicWith().topicId, owner: { namespace: "team" } }]);
  });

  test("creates only names with its namespace's prefixes", async () => {
    const limits = [{ topicPrefixes: ["{namespace}."] }, { namespaces: ["other"], topicPrefixes: ["o-"] }];
    const world = await started({ limits });
    put(world, "team/payments", {}, "2020-01-01T00:00:00Z");
    for (const key of ["team/team.a", "team/o-a", "other/o-b", "other/other.b"]) put(world, key);
    await world.pass();
    expect(reason(world, "team/payments")).toBe("NameNotAllowed");
    put(world, "apps/payments");
    await world.pass();
    expect(rows(world).map(({ owner }) => `${owner?.namespace}/${owner?.name}`)).toEqual([
      "team/team.a",
      "other/o-b",
      "apps/payments",
    ]);
  });

  test("stays within its namespace's partitions, also when Topics are applied at once", async () => {
    const world = await started({ limits: [{ maxPartitions: 10 }] });
    for (const name of "abc") put(world, `team/${name}`, { partitions: 4 });
    put(world, "other/d", { partitions: 10 });
    await world.pass();
    const reasons = (): unknown[] => ["team/a", "team/b", "team/c", "other/d"].map((key) => reason(world, key));
    expect(reasons()).toEqual(["Serving", "Serving", "PartitionLimitExceeded", "Serving"]);
    put(world, "team/a", { partitions: 7, config: { "retention.ms": "5" } });
    await world.pass();
    expect(reason(world, "team/a")).toBe("PartitionLimitExceeded");
    expect(rows(world)[0]).toMatchObject({ name: "a", partitionCount: 4, config: { "retention.ms": "5" } });
    drop(world, "team/c");
    drop(world, "team/b");
    await world.pass(20_000);
    expect(rows(world)[0]).toMatchObject({ name: "a", partitionCount: 7 });
  });
});

test("after an upgrade, an owner keeps its topic while the Topics of its namespace are not listed yet", async () => {
  const owner = { namespace: "team", name: "orders", uid: "old", deletionPolicy: "Delete" } as const;
  const row = topicWith({ owner, madeIn: "team", config: { "retention.ms": "-1" } });
  const world = await started({}, row);
  world.kubernetes.failures.set("list Topic in team", { kind: "notFound", status: 404, message: "not yet" });
  put(world, "apps/orders");
  await world.pass();
  expect(rows(world)).toEqual([row]);
  world.kubernetes.failures.clear();
  await world.pass(10_000);
  expect(rows(world)[0]?.owner?.namespace).toBe("apps");
});
