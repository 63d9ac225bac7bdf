import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { TopicSpec } from "../../resources/topic.ts";
import { brokerWith, idOf, partitionWith, topicWith } from "../testing/fake-controls.ts";
import { clusterObject, topicObject, World } from "../testing/world.ts";

async function withTopic(spec: Partial<TopicSpec> = {}, row: TopicRow | null = null): Promise<World> {
  const world = new World();
  await world.start({ topicDeletionDelay: "0s" });
  if (row !== null) world.control.set({ topics: [row], partitions: [partitionWith({ topicId: row.topicId })] });
  world.kubernetes.put(topicObject(spec));
  await world.pass(5000);
  return world;
}

const rowOf = (world: World, name = "orders"): TopicRow | undefined =>
  world.control.status().topics.find((row) => row.name === name);
const ready = (world: World, name = "orders") => world.condition("Ready", "Topic", name);
const uidOf = (world: World, name = "orders"): string => world.kubernetes.see("Topic", name)?.metadata.uid ?? "";
const edit = (world: World, spec: Partial<TopicSpec>): void => {
  const topic = world.kubernetes.see("Topic", "orders")!;
  world.kubernetes.put({ ...topic, spec: { ...(topic["spec"] as TopicSpec), ...spec } });
};
const drop = (world: World, name = "orders"): void =>
  world.kubernetes.remove({ kind: "Topic", namespace: "apps", name });

describe("a new Topic", () => {
  test("creates its topic and owns it in the same commit", async () => {
    const world = await withTopic({ partitions: 3, config: { "retention.ms": "5" } });
    expect(rowOf(world)).toMatchObject({
      partitionCount: 3,
      config: { "retention.ms": "5" },
      owner: { namespace: "apps", name: "orders", uid: uidOf(world), deletionPolicy: "Delete" },
    });
    expect(ready(world)).toMatchObject({ status: "True", observedGeneration: 1 });
    expect(world.condition("FullyReplicated", "Topic", "orders")?.status).toBe("True");
    expect(world.condition("Reassigning", "Topic", "orders")?.status).toBe("False");
    expect(world.kubernetes.see("Topic", "orders")?.["status"]).toMatchObject({ partitions: 3, topicName: "orders" });
  });

  test("that needs all of its replicas is ready, and has advice until that changes", async () => {
    const row = topicWith();
    const world = await withTopic({}, row);
    const adviceAt = async (minIsr: number): Promise<unknown> => {
      world.control.set({ partitions: [partitionWith({ topicId: row.topicId, minIsr })] });
      await world.pass(20_000);
      return (world.kubernetes.see("Topic", "orders")!["status"] as { advice?: string }).advice;
    };
    expect(await adviceAt(3)).toMatch(/would block writes.*min\.insync\.replicas=2/);
    expect(world.condition("Reconciled", "Topic", "orders")?.status).toBe("True");
    expect(await adviceAt(2)).toBeUndefined();
  });

  test("with a reserved name gets no topic, and a condition says why", async () => {
    const kept = topicWith({ name: "__consumer_offsets", partitionCount: 1 });
    const world = await withTopic({ topicName: kept.name, partitions: 50 }, kept);
    expect(world.control.status().topics).toEqual([kept]);
    expect(ready(world)).toMatchObject({ status: "False", reason: "ReservedName" });
  });

  test("uses the cluster's defaults for omitted fields", async () => {
    const world = await withTopic();
    const asked = world.control.requests.find(({ kind }) => kind === "createTopics");
    expect(asked).toMatchObject({ topics: [{ partitionCount: -1, replicationFactor: -1 }] });
  });

  test("adopts a topic that was created through the Kafka API", async () => {
    const world = await withTopic({ config: { "retention.ms": "5" } }, topicWith({ config: { "segment.ms": "9" } }));
    expect(rowOf(world)).toMatchObject({
      topicId: idOf("a"),
      config: { "retention.ms": "5" },
      owner: { uid: uidOf(world) },
    });
  });

  test("costs nothing while nothing changes", async () => {
    const world = await withTopic();
    const before = world.kubernetes.writes.length;
    const asked = world.control.requests.length;
    await world.pass(90_000);
    expect(world.kubernetes.writes.slice(before)).toEqual([]);
    expect(world.control.requests.slice(asked)).toEqual([]);
  });
});

describe("the Topic of a mirrored topic", () => {
  const copiedConfig = { "retention.ms": "-1", "cleanup.policy": "compact" };
  const mirror = { sourceClusterId: "old", sourceTopicId: idOf("b"), state: "copying" } as const;
  const mirrored = topicWith({ config: copiedConfig, copiedConfig, mirror });
  const promoted = topicWith({ config: copiedConfig, copiedConfig, closedLogs: [] });
  const statusOf = (world: World) => world.kubernetes.see("Topic", "orders")!["status"];

  test.each([
    [mirrored, "copying", "Mirrored"],
    [promoted, "promoted", "Serving"],
  ])("keeps the copied settings that it omits (%#)", async (row, state, reason) => {
    const world = await withTopic({}, row);
    expect(rowOf(world)?.config).toEqual(copiedConfig);
    expect(statusOf(world)).toMatchObject({ mirror: state });
    expect(statusOf(world)).not.toHaveProperty("warning");
    expect(ready(world)).toMatchObject({ status: "True", reason });
  });

  test("applies a shorter retention with a warning, and adds no partitions", async () => {
    const world = await withTopic({ partitions: 9, config: { "retention.ms": "5" } }, mirrored);
    expect(rowOf(world)).toMatchObject({ config: { "retention.ms": "5" }, partitionCount: mirrored.partitionCount });
    expect(statusOf(world)).toMatchObject({ warning: expect.stringMatching(/retention.ms=5 deletes.*promotion/) });
  });

  test("says that the topic has failed", async () => {
    const failure = { reason: "SourceTruncated", message: "Delete the topic." };
    const world = await withTopic({}, { ...mirrored, mirror: { ...mirror, failure } });
    expect(ready(world)).toMatchObject({ status: "False", reason: "MirrorFailed" });
  });
});

describe("an operator that takes over", () => {
  test("keeps the status of Topics until it knows their current state", async () => {
    const world = new World();
    const conditions = [
      {
        type: "Ready",
        status: "True",
        reason: "Serving",
        message: "",
        observedGeneration: 1,
        lastTransitionTime: "2026-01-01T00:00:00Z",
      },
    ];
    world.kubernetes.put(clusterObject());
    world.kubernetes.put({ ...topicObject(), status: { conditions } });
    await world.pass();
    expect(world.control.status().condition).toBe("starting");
    expect(ready(world)).toMatchObject({ status: "True", reason: "Serving" });
    world.control.set({ condition: "storeUnreachable" });
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "Unknown", reason: "ControllerNotReady" });
  });
});

describe("a Topic whose Cluster does not exist", () => {
  test("reports that in its first reconcile, and recovers when the Cluster appears", async () => {
    const world = new World();
    world.kubernetes.put(topicObject());
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "False", reason: "ClusterNotFound" });
    expect(world.condition("FullyReplicated", "Topic", "orders")?.status).toBe("Unknown");
    await world.start();
    await world.pass();
    expect(ready(world)?.status).toBe("True");
  });
});

describe("a Topic of another namespace", () => {
  const foreign = topicObject(
    { clusterRef: { name: "shop", namespace: "apps" }, topicName: "team.t" },
    { namespace: "team", name: "t" },
  );
  const reason = (world: World) => {
    const status = world.kubernetes.see("Topic", "t", "team")?.["status"] as {
      conditions: { type: string; reason: string }[];
    };
    return status.conditions.find(({ type }) => type === "Ready")?.reason;
  };

  test("is accepted only if the Cluster allows its namespace", async () => {
    const world = new World();
    await world.start();
    world.kubernetes.put(foreign);
    await world.pass();
    expect(reason(world)).toBe("NamespaceNotAllowed");
    expect(world.control.status().topics).toEqual([]);
    world.edit({ allowedNamespaces: { from: "Names", names: ["team"] } });
    await world.pass();
    expect(reason(world)).toBe("Serving");
  });

  test("does not reserve a name while it is not allowed", async () => {
    const world = new World();
    await world.start();
    world.kubernetes.put({
      ...foreign,
      metadata: { ...foreign.metadata, creationTimestamp: "2020-01-01T00:00:00Z" },
      spec: { clusterRef: { name: "shop", namespace: "apps" }, topicName: "orders" },
    });
    world.kubernetes.put(topicObject());
    await world.pass();
    expect(ready(world)?.status).toBe("True");
  });
});

describe("two Topics for one name", () => {
  test("the older owns it; the newer reports a conflict, and takes over when the older is deleted", async () => {
    const world = await withTopic({ deletionPolicy: "Retain" });
    const newer = { name: "orders-too", creationTimestamp: "2026-06-01T00:00:00Z" };
    world.kubernetes.put(topicObject({ topicName: "orders", config: { "retention.ms": "1" } }, newer));
    await world.pass();
    expect(ready(world, "orders-too")).toMatchObject({ status: "False", reason: "ResourceConflict" });
    expect(rowOf(world)?.config).toEqual({});
    drop(world);
    await world.pass(10_000);
    expect(ready(world, "orders-too")?.status).toBe("True");
    expect(rowOf(world)).toMatchObject({ config: { "retention.ms": "1" }, owner: { name: "orders-too" } });
  });
});

describe("a change to a Topic", () => {
  test("grows partitions, and never shrinks them", async () => {
    const world = await withTopic({ partitions: 2 });
    edit(world, { partitions: 4 });
    await world.pass();
    expect(rowOf(world)?.partitionCount).toBe(4);
    edit(world, { partitions: 3 });
    await world.pass();
    expect(rowOf(world)?.partitionCount).toBe(4);
    expect(ready(world)).toMatchObject({ status: "False", reason: "PartitionsCannotShrink" });
  });

  test("enforces its keys, ignores unmanaged keys, and resets all others", async () => {
    const world = await withTopic({ config: { "retention.ms": "5" }, unmanagedConfig: ["segment.ms"] });
    world.control.set({
      topics: [{ ...rowOf(world)!, config: { "retention.ms": "6", "segment.ms": "7", "flush.ms": "8" } }],
    });
    await world.pass();
    expect(rowOf(world)?.config).toEqual({ "retention.ms": "5", "segment.ms": "7" });
  });

  test("is requested once, even if the value is stored in a normalized form", async () => {
    const world = await withTopic();
    edit(world, { config: { "cleanup.policy": "compact, delete" } });
    await world.pass();
    expect(rowOf(world)?.config).toEqual({ "cleanup.policy": "compact,delete" });
    const asked = world.control.requests.length;
    await world.pass(90_000);
    expect(world.control.requests.slice(asked)).toEqual([]);
  });

  test("is applied as far as it is valid", async () => {
    const world = await withTopic({ config: { "retention.ms": "5", "no.such.key": "1" } });
    expect(rowOf(world)?.config).toEqual({ "retention.ms": "5" });
    expect(ready(world)).toMatchObject({ status: "False", reason: "InvalidConfig" });
    expect(ready(world)?.message).toContain("no.such.key");
  });

  test("changes the replication factor by a reassignment", async () => {
    const world = await withTopic({}, topicWith());
    world.control.set({ partitions: [partitionWith({ replicas: [0, 1].map(brokerId), isr: [0, 1].map(brokerId) })] });
    edit(world, { replicationFactor: 3 });
    await world.pass();
    const request = {
      kind: "setReplicationFactor",
      topic: "orders",
      replicationFactor: 3,
      requester: { namespace: "apps" },
    };
    expect(world.control.requests).toContainEqual(request);
    const moving = partitionWith({ adding: [brokerId(2)], isr: [0, 1].map(brokerId) });
    world.control.set({ partitions: [moving] });
    const asked = world.control.requests.length;
    await world.pass(5000);
    expect(world.control.requests.slice(asked)).toEqual([]);
    expect(world.condition("Reassigning", "Topic", "orders")).toMatchObject({ status: "True" });
  });

  test("waits for enough brokers for its replication factor", async () => {
    const world = await withTopic({}, topicWith());
    edit(world, { replicationFactor: 5 });
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "False", reason: "TooFewBrokers" });
    const errorMessage = "not enough brokers";
    world.control.answers.set("setReplicationFactor", {
      kind: "setReplicationFactor",
      errorCode: 38,
      errorMessage,
      remaining: 0,
    });
    world.control.answers.set("alterConfigs", {
      kind: "alterConfigs",
      resources: [{ kind: "topic", name: "orders", errorCode: 44, errorMessage: "policy says no" }],
    });
    edit(world, { config: { "retention.ms": "5" } });
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "False", reason: "TooFewBrokers" });
    expect(ready(world)?.message).toMatch(/brokers \(3\)\. Raise .*The controller rejected the change: policy says no/);
    expect(ready(world)?.message).not.toContain(errorMessage);
    world.control.answers.clear();
    world.control.set({ brokers: [0, 1, 2, 3, 4].map((id) => brokerWith(id)) });
    await world.pass();
    expect(world.control.requests.some(({ kind }) => kind === "setReplicationFactor")).toBe(true);
  });
});

describe("a Topic that is deleted", () => {
  test("deletes its topic only with deletionPolicy Delete", async () => {
    const world = await withTopic();
    drop(world);
    await world.pass(10_000);
    expect(rowOf(world)).toBeUndefined();
    const retained = await withTopic({ deletionPolicy: "Retain" });
    drop(retained);
    await retained.pass(10_000);
    expect(rowOf(retained)).toBeDefined();
    expect(rowOf(retained)).not.toHaveProperty("owner");
  });

  test("follows the last observed policy", async () => {
    const world = await withTopic();
    edit(world, { deletionPolicy: "Retain" });
    await world.pass();
    drop(world);
    await world.pass(10_000);
    expect(rowOf(world)).toBeDefined();
  });

  test.each([
    ["forbidden", { kind: "refused", status: 403, message: "forbidden" } as const],
    ["out of reach", { kind: "unreachable", status: 0, message: "no route" } as const],
  ])("is not treated as deleted while the API server is %s", async (_, failed) => {
    const world = await withTopic();
    world.kubernetes.failures.set("get Topic", failed);
    drop(world);
    await world.pass(60_000);
    expect(rowOf(world)).toBeDefined();
    world.kubernetes.failures.clear();
    await world.pass(60_000);
    expect(rowOf(world)).toBeUndefined();
  });

  test("is not treated as deleted while its CRD is being deleted", async () => {
    const world = await withTopic();
    world.kubernetes.isTopicEstablished = false;
    drop(world);
    await world.pass(60_000);
    expect(rowOf(world)).toBeDefined();
  });

  test("is not treated as deleted by an operator that does not watch its namespace", async () => {
    const world = new World(["apps"]);
    await world.start();
    world.kubernetes.put(topicObject());
    await world.pass();
    const row = rowOf(world)!;
    drop(world);
    world.control.set({ topics: [{ ...row, owner: { ...row.owner!, namespace: "other" } }] });
    await world.pass(60_000);
    expect(rowOf(world)).toBeDefined();
  });

  test("and recreated under its name starts with an empty topic", async () => {
    const world = await withTopic();
    const before = rowOf(world)?.topicId;
    drop(world);
    world.kubernetes.put(topicObject());
    await world.pass(10_000);
    expect(rowOf(world)?.topicId).not.toBe(before);
    expect(rowOf(world)?.owner?.uid).toBe(uidOf(world));
    expect(ready(world)?.status).toBe("True");
  });
});
