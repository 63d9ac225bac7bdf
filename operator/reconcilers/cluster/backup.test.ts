import { expect, test } from "@jest/globals";
import { type BackupProgress, type BackupStatus, DEFAULT_BACKUP_SETTINGS } from "#contract/backup.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { ObjectStoreSpec } from "../../resources/object-store.ts";
import { partitionWith, tieringWith, topicWith } from "../testing/fake-controls.ts";
import { World } from "../testing/world.ts";
import { timestamp } from "../../resources/timestamp.ts";

const objectStore: ObjectStoreSpec = { bucket: "history", prefix: "kafka", credentials: { secretName: "s3" } };

async function started(spec: Partial<ClusterSpec> = { security: "Open" }): Promise<World> {
  const world = new World();
  await world.start({ objectStore, backup: {}, ...spec });
  return world;
}

function report(world: World, progress: Partial<BackupProgress> | null, more: Partial<BackupStatus> = {}): void {
  const window = { fromMs: 0, toMs: world.clock.now() } as BackupProgress["window"];
  const reported = progress && { generation: "a1", window, ageMs: 0, ...progress };
  world.control.set({
    backup: { settings: DEFAULT_BACKUP_SETTINGS, waiting: null, conflict: null, progress: reported, ...more },
  });
}

const statusOf = (world: World) => world.kubernetes.see("Cluster", "shop")?.["status"] as { backup?: { to?: string } };
const ready = (world: World) => world.condition("BackupReady");

test("backup is turned on, changed and turned off without a restart, and leaves nothing in the status", async () => {
  const world = new World();
  await world.start({ objectStore });
  expect([world.control.options.backup?.settings, ready(world)]).toEqual([null, undefined]);
  world.edit({ backup: {} });
  await world.pass(500);
  const restore = { brokerCount: 3, isSecured: false, allowOpen: false, backupCheck: {} };
  const named = { name: "shop", namespace: "apps", location: "s3://history/kafka", restore };
  expect(world.control.options.backup).toEqual({ ...named, settings: DEFAULT_BACKUP_SETTINGS });
  world.edit({ backup: { window: "7d", interval: "500ms" } });
  report(world, {});
  await world.pass(500);
  expect(world.control.options.backup?.settings).toEqual({ windowMs: 604_800_000, intervalMs: 500 });
  world.replaceSpec({ replicas: 3, storage: { size: "1Gi" }, objectStore });
  await world.pass(500);
  expect(world.control.options.backup?.settings).toBeNull();
  expect([ready(world), statusOf(world).backup]).toEqual([undefined, undefined]);
  expect(world.kubernetes.writes.filter((one) => one.startsWith("delete Pod"))).toEqual([]);
});

test("BackupReady reports a lasting failure and its end, and the Cluster stays Ready", async () => {
  const world = await started();
  const after = async (...given: [Partial<BackupProgress> | null, Partial<BackupStatus>?]): Promise<string> => {
    report(world, ...given);
    await world.pass(500);
    return `${ready(world)?.status} ${ready(world)?.reason}`;
  };
  const failure = { reason: "Unavailable", message: "timed out" };
  const waiting = { reason: "WaitingForBrokers", message: "broker 1 does not support backup" };
  expect(await after(null, { waiting })).toBe("False WaitingForBrokers");
  expect(await after({ window: null })).toBe("False NoRestorePoint");
  expect(await after({ ageMs: 10_000, failure })).toBe("True BackingUp");
  expect(await after({ verificationFailure: { ...failure, reason: "BackupDamaged" } })).toBe("False BackupDamaged");
  expect(await after({ expiryFailure: { ...failure, reason: "ExpiryFailed" } })).toBe("False ExpiryFailed");
  expect(await after({ ageMs: 70_000 })).toBe("False Behind");
  expect(await after({ ageMs: 70_000, failure: { ...failure, reason: "not a reason" } })).toBe("False Failed");
  expect(await after({ ageMs: 70_000, failure })).toBe("False Unavailable");
  expect([world.condition("Ready")?.status, world.condition("Reconciled")?.status]).toEqual(["True", "False"]);
  expect(await after({})).toBe("True BackingUp");
  expect(await after({}, { conflict: { reason: "PrefixConflict", message: "a copy" } })).toBe("True PrefixConflict");
  expect(world.kubernetes.events.slice(-3)).toMatchObject([
    { type: "Warning", reason: "Unavailable" },
    { type: "Normal", reason: "BackingUp" },
    { type: "Warning", reason: "PrefixConflict" },
  ]);
  expect(await after(null)).toBe("Unknown NotReported");
  expect(statusOf(world).backup?.to).toBeDefined();
});

test("the window in the status moves once a minute, ends at the last point, and then is not written", async () => {
  const world = await started();
  const shown = new Set<string | undefined>();
  let lastMs = 0;
  for (let point = 0; point < 18; point++) {
    lastMs = world.clock.now();
    report(world, {});
    await world.clock.advance(5000);
    shown.add(statusOf(world).backup?.to);
  }
  expect(shown.size).toBe(2);
  await world.clock.advance(90_000);
  expect(statusOf(world).backup?.to).toBe(timestamp(Math.ceil(lastMs / 1000) * 1000));
  const writes = world.kubernetes.writes.length;
  await world.clock.advance(120_000);
  expect(world.kubernetes.writes).toHaveLength(writes);
});

test("backup follows another store only once the operator applies it", async () => {
  const world = await started();
  world.control.set({ topics: [topicWith()], partitions: [partitionWith()], tiering: tieringWith() });
  world.edit({ objectStore: { ...objectStore, bucket: "other" } });
  await world.pass(1000);
  expect(world.control.options.backup?.location).toBe("s3://history/kafka");
  world.control.set({ topics: [topicWith()], tiering: tieringWith({ tieredTopicCount: 0 }) });
  await world.pass(1000);
  expect(world.control.options.backup?.location).toBe("s3://other/kafka");
});

const warnings = (world: World): string[] =>
  world.kubernetes.events.filter(({ type }) => type === "Warning").map(({ reason }) => reason);

test("autoRestore is added to a live Cluster without a restart", async () => {
  const world = await started({});
  world.edit({ backup: { autoRestore: true } });
  await world.pass(2000);
  expect(world.control.options.backup?.restore).toEqual({
    brokerCount: 3,
    isSecured: false,
    allowOpen: false,
    automatic: "only",
  });
  expect([world.condition("Ready")?.status, world.condition("Restored")]).toEqual(["True", undefined]);
  expect(world.kubernetes.writes.filter((one) => one.startsWith("delete Pod"))).toEqual([]);
});

test("a newer backup is a condition and one Warning, until the annotation names it", async () => {
  const world = await started();
  report(world, { newerBackup: { clusterId: "old", message: "there is a newer backup" } });
  await world.pass(6000);
  expect([world.condition("NewerBackupExists")?.status, warnings(world)]).toEqual(["True", ["NewerBackupExists"]]);
  world.edit({}, { "tidemark.dev/ignore-backup": "old" });
  await world.pass(500);
  expect(world.condition("NewerBackupExists")).toBeUndefined();
});

test("an interval that is longer than the window applies, with a Warning", async () => {
  const world = await started();
  world.edit({ backup: { interval: "2m", window: "1m" } });
  await world.pass(500);
  expect([world.control.options.backup?.settings?.intervalMs, warnings(world)]).toEqual([
    120_000,
    ["IntervalExceedsWindow"],
  ]);
});

test("partitions that delay the first restore point cause a Warning only after a minute", async () => {
  const world = await started();
  const failure = { reason: "PartitionUnavailable", message: "2 partitions have no leader that is ready" };
  report(world, { window: null, failure, ageMs: 6000 });
  await world.pass(6000);
  expect([ready(world)?.reason, warnings(world)]).toEqual(["NoRestorePoint", []]);
  report(world, { window: null, failure, ageMs: 70_000 });
  await world.pass(6000);
  expect(warnings(world)).toEqual(["PartitionUnavailable"]);
});

test("a backup that is off is an erasure delay, until it is turned on again", async () => {
  const world = new World();
  await world.start({ objectStore });
  world.control.set({ disabledBackup: { generation: "b1" } });
  await world.pass(6000);
  expect(statusOf(world).backup).toEqual({ erasureDelays: [expect.stringMatching(/^backup is off: .* b1 /)] });
  world.edit({ backup: {} });
  await world.pass(500);
  expect(statusOf(world).backup).toBeUndefined();
});
