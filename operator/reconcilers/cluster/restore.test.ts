import { expect, test } from "@jest/globals";
import type { PointRef } from "#contract/backup.ts";
import type { RestoreSource, RestoreStatus } from "#contract/restore.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { RestoreSpec } from "../../resources/restore.ts";
import { configKeyOf } from "../../specs/broker-json.ts";
import { brokerWith, idOf, partitionWith, topicWith } from "../testing/fake-controls.ts";
import { clusterObject, topicObject, userObject, World } from "../testing/world.ts";
import { configHashOf, templateOf } from "./plans/stateful-set-plan.ts";

const BARE: ClusterSpec = { replicas: 3, storage: { size: "1Gi" } };
const RESTORE: RestoreSpec = {
  source: { bucket: "history", credentials: { secretName: "read-only" }, caSecretName: "corp" },
  time: "1970-01-01T01:00:02.25+01:00",
};
const point = { clusterId: "old", generation: "a1", pointId: "p1", timeMs: 1000 } as PointRef;
const source: RestoreSource = { point, isPartial: false, unpinnedUntilMs: null, warnings: [] };

const restoreWith = (different: Partial<RestoreStatus>): RestoreStatus => ({
  ...{ phase: "Pending", source: null, dependsOnSource: true, waiting: null, failure: null },
  ...{ restoringTopicCount: 0, restoringTopics: [], partitionCount: 0, loadingPartitionCount: 0 },
  ...{ copiedBytes: 0, historyBytes: 0, pausedTopicCount: 0, pausedTopics: [] },
  ...different,
});
const COPYING = { phase: "CopyingHistory", source, restoringTopicCount: 1, restoringTopics: ["orders"] } as const;
const COMPLETED = { phase: "Completed", source, dependsOnSource: false } as const;

async function report(world: World, restore: Partial<RestoreStatus>): Promise<void> {
  world.control.set({ restore: restoreWith(restore) }, { restore: { phase: "resolving" } });
  await world.pass(1000);
}

/** The controller is active with a pending restore. */
async function started(spec: Partial<ClusterSpec> = {}): Promise<World> {
  const world = new World();
  world.kubernetes.put(clusterObject({ restore: RESTORE, ...spec }));
  await world.pass(1000);
  world.control.set({ condition: "active", brokers: [0, 1, 2].map((id) => brokerWith(id)), restore: restoreWith({}) });
  await world.pass(1000);
  return world;
}

const template = (world: World) => templateOf(world.kubernetes.see("StatefulSet", "shop-broker"));
const restarts = (world: World): number => world.kubernetes.writes.filter((one) => one.startsWith("delete Pod")).length;
const stateOf = (world: World, ...which: Parameters<World["condition"]>): string =>
  `${world.condition(...which)?.status} ${world.condition(...which)?.reason}`;

function brokerSettings(world: World): Record<string, unknown> {
  const data = world.kubernetes.see("ConfigMap", "shop-config")?.["data"] as Record<string, string>;
  return JSON.parse(data[configKeyOf(configHashOf(template(world))!)]!) as Record<string, unknown>;
}

test("brokers get the source with its own credentials and CA, and the restore point to look for", async () => {
  const world = await started({ objectStore: { bucket: "own", credentials: { secretName: "s3" } } });
  const credentials = { source: "files", directory: "/etc/tidemark-restore-source" };
  expect(brokerSettings(world)["restore"]).toMatchObject({
    source: { bucket: "history", credentials, caFile: "/etc/tidemark-restore-source-ca/ca.crt" },
    target: { timeMs: 2250 },
  });
  const { volumes = [] } = template(world)!.spec!;
  expect(volumes.map(({ name, secret }) => `${name} ${secret?.secretName}`)).toEqual(
    expect.arrayContaining([
      "object-store-credentials s3",
      "restore-source-credentials read-only",
      "restore-source-ca corp",
    ]),
  );
});

test("a restore that does not fit names the size that it needs, and the field to raise", async () => {
  const world = await started({ storage: { size: "1Gi", maxSize: "10Gi" } });
  const message = "expand the disk to more than 3000 MiB";
  await report(world, { ...COPYING, failure: { reason: "InsufficientCapacity", message } });
  expect(world.condition("Restored")?.message).toMatch(/3000 MiB.*raise spec.storage.size/);
});

test("a Cluster is Ready once its partitions are loaded, and Restored once it needs its source no more", async () => {
  const world = await started({ security: "Open" });
  const states = (): string[] => ["Ready", "Restored", "Stalled"].map((type) => stateOf(world, type));
  expect(states()).toEqual(["False Resolving", "False Resolving", "False Resolving"]);
  await report(world, { failure: { reason: "PointNotFound", message: "the time is before the window" } });
  expect(states()).toEqual(["False PointNotFound", "False PointNotFound", "True PointNotFound"]);
  await report(world, { ...COPYING, phase: "Loading", partitionCount: 3, loadingPartitionCount: 1 });
  expect(world.condition("Ready")).toMatchObject({ status: "False", message: expect.stringContaining("2 of 3") });
  await report(world, COPYING);
  expect(world.condition("Restored")?.message).toMatch(/^Brokers are copying history/);
  const unpinned = { ...source, unpinnedUntilMs: 86_400_000, warnings: ["a descendant has newer restore points"] };
  await report(world, { ...COPYING, source: unpinned, copiedBytes: 1, historyBytes: 2 });
  expect(states()).toEqual(["True Serving", "False CopyingHistory", "False CopyingHistory"]);
  expect(world.condition("Restored")?.message).toMatch(/depends on the source.*1970-01-02T00:00:00Z.*A descendant/);
  expect(world.kubernetes.see("Cluster", "shop")?.["status"]).toMatchObject({
    restore: { point: "p1", dependsOnSource: true, sourceExpiresAt: "1970-01-02T00:00:00Z", copiedBytes: 1 },
  });
  await report(world, COMPLETED);
  expect([...states(), restarts(world)]).toEqual(["True Serving", "True Completed", "False InForce", 0]);
  const warnings = world.kubernetes.events.filter(({ type }) => type === "Warning").map(({ reason }) => reason);
  expect(new Set(warnings)).toEqual(new Set(["PointNotFound"]));
});

test("a Cluster is not Ready if its controller reports no restore, or rejects it", async () => {
  const world = new World();
  await world.start({ restore: RESTORE });
  expect(stateOf(world, "Ready")).toBe("False Starting");
  const failure = { reason: "ClusterHasData", message: "the cluster has data" };
  await report(world, { phase: "Rejected", dependsOnSource: false, failure });
  expect([stateOf(world, "Ready"), stateOf(world, "Stalled")]).toEqual(["False ClusterHasData", "True ClusterHasData"]);
  world.replaceSpec(BARE);
  await world.pass(1000);
  expect(world.control.options.backup?.restore).toBeNull();
});

test("the restore of one topic does not affect the Cluster's Ready", async () => {
  const world = new World();
  await world.start();
  await report(world, { ...COPYING, phase: null, source: null, dependsOnSource: false, loadingPartitionCount: 1 });
  expect([stateOf(world, "Ready"), stateOf(world, "Restored")]).toEqual(["True Serving", "False Loading"]);
});

test("the object store is not removed while a restored topic copies its history from it", async () => {
  const world = new World();
  await world.start({ objectStore: RESTORE.source });
  await report(world, { ...COPYING, phase: null, source: null, dependsOnSource: false });
  world.replaceSpec(BARE);
  await world.pass(1000);
  expect([stateOf(world, "Progressing"), restarts(world)]).toEqual(["False WaitingForRestore", 0]);
});

test("brokers keep a removed spec.restore while the cluster depends on the source, or may", async () => {
  const world = await started();
  await report(world, COPYING);
  const running = template(world);
  world.replaceSpec(BARE);
  await world.pass(1000);
  expect(world.condition("Restored")?.message).toContain("The removal of spec.restore is applied afterwards.");
  world.control.set({ condition: "starting" });
  await world.pass(1000);
  expect([template(world), restarts(world)]).toEqual([running, 0]);
  expect(world.control.options.backup?.restore).not.toBeNull();
  world.control.set({ condition: "active" });
  await report(world, COMPLETED);
  await world.pass(10_000);
  expect([restarts(world), brokerSettings(world)["restore"]]).toEqual([3, undefined]);
  expect(JSON.stringify(template(world))).not.toContain("restore");
});

test("a Cluster is secured only once every broker is, and open on purpose only with security: Open", async () => {
  const world = await started();
  const options = () => world.control.options.backup?.restore;
  expect(options()).toEqual({ brokerCount: 3, isSecured: false, allowOpen: false });
  world.edit({ security: "Open" });
  await world.pass(500);
  expect(options()).toMatchObject({ isSecured: false, allowOpen: true });
  world.edit({ security: "Secure" });
  await world.pass(250);
  expect(options()).toMatchObject({ isSecured: false, allowOpen: false });
  await world.pass(10_000);
  expect([restarts(world), options()?.isSecured]).toEqual([3, true]);
});

test("volumes that a restore filled serve the same request again, but do not pass for another one", async () => {
  const world = await started();
  await report(world, COMPLETED);
  world.edit({ restore: { ...RESTORE, source: { ...RESTORE.source, credentials: { secretName: "other" } } } });
  await world.pass(1000);
  expect(stateOf(world, "Restored")).toBe("True Completed");
  const running = template(world);
  world.edit({ restore: { ...RESTORE, time: "1970-01-01T00:00:05Z" } });
  await world.pass(1000);
  expect(["Ready", "Restored"].map((type) => stateOf(world, type))).toEqual(["True Serving", "False ClusterHasData"]);
  expect(template(world)).toEqual(running);
  const { metadata, status: _, ...cluster } = world.kubernetes.see("Cluster", "shop")!;
  world.kubernetes.remove({ kind: "Cluster", namespace: "apps", name: "shop" });
  world.kubernetes.put({ ...cluster, metadata: { name: metadata.name, namespace: "apps" } });
  await world.pass(1000);
  expect(stateOf(world, "Ready")).toBe("False ClusterHasData");
});

test("a pending restore is corrected in place, and waits until every broker has the correction", async () => {
  const world = await started({ security: "Open" });
  const isHeld = () => world.control.options.backup?.restore?.hasOutdatedBrokers;
  await report(world, { waiting: { reason: "WaitingForBrokers", message: "1 of 3 brokers are running" } });
  world.edit({ restore: { ...RESTORE, clusterId: "old" } });
  await world.pass(250);
  expect(isHeld()).toBe(true);
  await world.pass(10_000);
  expect([isHeld(), brokerSettings(world)["restore"]]).toMatchObject([undefined, { target: { clusterId: "old" } }]);
  expect(world.kubernetes.events.filter(({ type }) => type === "Warning")).toEqual([]);
});

test("the removal of a completed spec.restore can be reverted", async () => {
  const world = await started();
  await report(world, COMPLETED);
  world.replaceSpec(BARE);
  await world.pass(10_000);
  world.edit({ restore: RESTORE });
  await world.pass(10_000);
  expect([stateOf(world, "Restored"), stateOf(world, "Reconciled")]).toEqual(["True Completed", "True InForce"]);
});

test("an automatic restore does not pass for a spec.restore that is added later", async () => {
  const world = new World();
  await world.start({ objectStore: RESTORE.source, backup: { autoRestore: true } });
  await report(world, { ...COMPLETED, source: { ...source, isInOwnStore: true } });
  world.edit({ restore: RESTORE });
  await world.pass(1000);
  expect(stateOf(world, "Restored")).toBe("False ClusterHasData");
});

test("the annotation in the message resumes retention, but not that of a topic that is restored later", async () => {
  const world = await started();
  const resumes = (): number => world.control.requests.filter(({ kind }) => kind === "resumeRetention").length;
  const pause = (digit: string): Promise<void> => {
    world.control.set({ topics: [topicWith({ topicId: idOf(digit), isRetentionPaused: true })] });
    return report(world, { ...COMPLETED, pausedTopicCount: 1, pausedTopics: ["orders"] });
  };
  await pause("a");
  expect(world.condition("Reconciled")?.status).toBe("True");
  const [, key = "", value = ""] = /(tidemark\.dev\/\S+)=(\w+)/.exec(world.condition("RetentionPaused")!.message) ?? [];
  world.edit({}, { [key]: "true" });
  await world.pass(500);
  expect(resumes()).toBe(0);
  world.edit({}, { [key]: value });
  await world.pass(1000);
  expect([resumes(), stateOf(world, "RetentionPaused")]).toEqual([1, "False Resumed"]);
  await pause("b");
  expect([resumes(), stateOf(world, "RetentionPaused")]).toEqual([1, "True AwaitingReview"]);
});

test("Topics and Users wait for the restore, and then adopt what it has created or create what it lacks", async () => {
  const world = await started({ listeners: [{ port: 9092, authentication: {} }] });
  const asked = (): string[] => world.control.requests.map(({ kind }) => kind).filter((kind) => kind !== "alterUsers");
  world.kubernetes.put(topicObject({ partitions: 2 }));
  world.kubernetes.put(topicObject({}, { name: "new" }));
  world.kubernetes.put(userObject());
  await world.pass(1000);
  const waiting = [stateOf(world, "Ready", "Topic", "orders"), stateOf(world, "Ready", "User", "billing")];
  expect(waiting).toEqual(Array(2).fill("Unknown WaitingForRestore"));
  expect([asked(), world.kubernetes.see("Secret", "billing-kafka")]).toEqual([["setRacks"], null]);
  const owner = { namespace: "apps", name: "orders", uid: "old", deletionPolicy: "Delete" } as const;
  const topics = [
    topicWith({ owner }),
    topicWith({ topicId: idOf("b"), name: "unlisted", owner: { ...owner, name: "b" } }),
  ];
  world.control.set({ topics, partitions: [partitionWith({ awaitsRestore: true })] });
  await report(world, { ...COPYING, phase: "Loading" });
  expect(stateOf(world, "Ready", "Topic", "orders")).toBe("False Loading");
  expect(asked().sort()).toEqual(["createTopics", "manageUser", "ownTopics", "setRacks"]);
  world.control.set({ partitions: [partitionWith()] });
  await world.pass(5000);
  expect(world.control.status().topics.map(({ name, partitionCount }) => `${name} ${partitionCount}`)).toEqual([
    "orders 2",
    "unlisted 1",
    "new 1",
  ]);
});

async function waitingFor(failure: RestoreStatus["failure"]): Promise<World> {
  const world = new World();
  world.kubernetes.put(clusterObject({ objectStore: RESTORE.source, backup: {} }));
  await world.pass(1000);
  world.control.set({ condition: "active", brokers: [0, 1, 2].map((id) => brokerWith(id)) });
  await report(world, { failure });
  return world;
}

const BACKUP_EXISTS = { reason: "BackupExists", message: "there is a backup", clusterId: "old" };

test("a new Cluster with a backup of its name is stalled, and names both choices and a wrong value", async () => {
  const world = await waitingFor(BACKUP_EXISTS);
  expect([stateOf(world, "Ready"), stateOf(world, "Stalled")]).toEqual(["False BackupExists", "True BackupExists"]);
  expect(world.condition("Ready")?.message).toMatch(/autoRestore: true, or spec.restore.*ignore-backup=old\. Cause/);
  world.edit({}, { "tidemark.dev/ignore-backup": "true" });
  await world.pass(500);
  expect(world.condition("Ready")?.message).toContain('value "true" does not apply');
  expect(world.control.options.backup?.restore?.backupCheck).toEqual({ ignored: "true" });
});

test("a new Cluster whose store cannot be read is told to ignore backups by its own id", async () => {
  const world = await waitingFor({ reason: "AccessDenied", message: "denied" });
  const { clusterId } = world.control.status();
  expect(world.condition("Stalled")?.message).toContain(`ignore-backup=${clusterId}. Cause: denied.`);
});

test.each([
  [{ backup: { autoRestore: true } }, 0],
  [{ restore: RESTORE }, 3],
])("a waiting Cluster accepts %j in place", async (choice, restartCount) => {
  const world = await waitingFor(BACKUP_EXISTS);
  world.edit(choice);
  await report(world, {});
  await world.pass(10_000);
  const { backupCheck, hasOutdatedBrokers } = world.control.options.backup!.restore!;
  expect([backupCheck, hasOutdatedBrokers, restarts(world)]).toEqual([undefined, undefined, restartCount]);
  expect(stateOf(world, "Stalled")).toBe("False Resolving");
});

test("a Cluster with spec.restore and a newer backup names both choices, and neither restarts a broker", async () => {
  const world = await started({ objectStore: { ...RESTORE.source, bucket: "own" }, backup: {} });
  await report(world, { failure: { reason: "AccessDenied", message: "the source denies" } });
  expect(world.condition("Ready")?.message).not.toContain("ignore-backup");
  await report(world, { failure: BACKUP_EXISTS });
  expect(stateOf(world, "Stalled")).toBe("True BackupExists");
  expect(world.condition("Ready")?.message).toMatch(/newer backup, set .*autoRestore: true.* again, .*backup=old\./);
  world.edit({}, { "tidemark.dev/ignore-backup": "old" });
  await world.pass(500);
  expect(world.control.options.backup?.restore?.successorCheck).toEqual({ ignored: "old" });
  world.edit({ backup: { autoRestore: true } });
  await world.pass(10_000);
  const { automatic, successorCheck } = world.control.options.backup!.restore!;
  expect([automatic, successorCheck, restarts(world)]).toEqual(["withSource", undefined, 0]);
});
