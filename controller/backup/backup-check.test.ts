import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { controllerEpoch } from "#base/ids.ts";
import { BACKUP_CHECK } from "#contract/abilities.ts";
import type { BackupOptions, RestoreOptions } from "#contract/backup-options.ts";
import { apply } from "../machine/apply.ts";
import { recoveredChanges } from "../machine/recovered-metadata.ts";
import { FIRST_VERSION, snapshotRows } from "../machine/state.ts";
import { BACKED_UP, BackupCluster, having, LOCATION, offerOf, RESTORED } from "../testing/backup-cluster.ts";

const BROKER = having({ store: LOCATION, hasSource: true });
const NOTHING = { type: "nothingToRestore", location: LOCATION };
const failure = { reason: "BackupExists", message: "there is a backup", clusterId: "source" };
const FOUND = { type: "restoreProgress", stage: "resolve", failure };

const requesting = (different: Partial<RestoreOptions>): BackupOptions => ({
  ...BACKED_UP,
  restore: { ...RESTORED.restore, ...different },
});
const CHECKING = requesting({ backupCheck: {} });
const statusOf = (cluster: BackupCluster) => cluster.controller.status().restore;

async function waiting(): Promise<BackupCluster> {
  const cluster = await BackupCluster.of(CHECKING, [BROKER, BROKER]);
  await cluster.report(1, FOUND);
  return cluster;
}

test("a new cluster with a backup creates no topic and starts no backup, also after a takeover", async () => {
  const cluster = await waiting();
  expect(statusOf(cluster)).toMatchObject({ phase: "Pending", failure });
  await cluster.takeOver(CHECKING);
  await expect(cluster.createTopic("t", [[1]])).rejects.toThrow("it may have a backup to restore");
  expect([cluster.state.topics.size, cluster.state.backup]).toEqual([0, null]);
  // With `automatic`, a controller of 0.7.0 would start the cluster empty.
  expect(cluster.state.restore).toEqual({ phase: "resolving", backupCheck: { name: "shop" } });
});

test("one broker's report of an empty store starts the cluster", async () => {
  const cluster = await BackupCluster.of(CHECKING, [BROKER]);
  await cluster.report(1, NOTHING);
  expect(cluster.state).toMatchObject({ restore: null, backup: { isEnabled: true } });
  expect(statusOf(cluster)).toBeUndefined();
});

test("a report about a store that the host has replaced starts nothing", async () => {
  const cluster = await BackupCluster.of(requesting({ backupCheck: {}, hasOutdatedBrokers: true }), [BROKER]);
  await cluster.report(1, NOTHING);
  await cluster.configure({ ...CHECKING, location: "s3://other" });
  await cluster.report(1, NOTHING);
  expect(statusOf(cluster)?.phase).toBe("Pending");
});

test.each([{ automatic: "only" } as const, {}])("a waiting cluster is restored on request: %j", async (request) => {
  const cluster = await waiting();
  await cluster.configure(requesting(request));
  expect(statusOf(cluster)?.failure).toBeNull();
  expect(await cluster.admin(offerOf())).toMatchObject({ errorCode: 0 });
});

test("a cluster whose request is withdrawn waits again, and brokers learn which backup to ignore", async () => {
  const cluster = await BackupCluster.of(requesting({ automatic: "only" }), [BROKER, BROKER]);
  for (const options of [CHECKING, requesting({}), requesting({ backupCheck: { ignored: "source" } })]) {
    await cluster.configure(options);
  }
  expect(cluster.state.restore).toEqual({ phase: "resolving", backupCheck: { name: "shop", ignored: "source" } });
});

test("a cluster that was created for a named source does not start empty when the request is removed", async () => {
  const cluster = await BackupCluster.of(requesting({}), [BROKER, BROKER]);
  await cluster.configure(CHECKING);
  await cluster.report(1, NOTHING);
  expect(statusOf(cluster)?.failure?.reason).toBe("RestoreNotRequested");
  await cluster.configure(requesting({ backupCheck: { ignored: cluster.state.clusterId } }));
  expect(cluster.state.restore).toBeNull();
});

test.each(["its own id is ignored", "backup is turned off"])(
  "a cluster whose store cannot be read starts empty if %s",
  async (cause) => {
    const objectStore = { location: LOCATION, failure: { reason: "AccessDenied", message: "denied" } } as const;
    const cluster = await BackupCluster.of(CHECKING, [{ ...BROKER, objectStore }]);
    expect(statusOf(cluster)?.phase).toBe("Pending");
    const ignoring = requesting({ backupCheck: { ignored: cluster.state.clusterId } });
    await cluster.configure(cause === "backup is turned off" ? { ...BACKED_UP, settings: null } : ignoring);
    expect(cluster.state).toMatchObject({ restore: null, backup: null });
  },
);

test("brokers without the check search for a restore point, which is not imported", async () => {
  const older = { ...BROKER, abilities: BROKER.abilities!.filter((ability) => ability !== BACKUP_CHECK) };
  const cluster = await BackupCluster.of(CHECKING, [older]);
  expect(cluster.state.restore).toMatchObject({ automatic: { name: "shop" } });
  expect(await cluster.admin(offerOf())).toMatchObject({ errorCode: kafkaErrors.POLICY_VIOLATION });
  expect(statusOf(cluster)?.failure?.reason).toBe("BackupExists");
  await cluster.report(1, NOTHING);
  expect(cluster.state.restore).toBeNull();
});

test("a cluster with data never waits: not when it turns backup on, and not after a recovery", async () => {
  const cluster = await BackupCluster.of({ ...BACKED_UP, settings: null }, [BROKER]);
  await cluster.createTopic("t", [[1]]);
  await cluster.takeOver(CHECKING);
  expect([statusOf(cluster), cluster.state.backup?.isEnabled]).toEqual([undefined, true]);
  const { state: created } = await waiting();
  const rows = snapshotRows(cluster.state);
  for (const kept of [rows, { ...rows, restore: created.restore! }]) {
    const changes = recoveredChanges(created, { kept, epoch: controllerEpoch(1000) });
    expect(apply(created, changes, FIRST_VERSION).restore).toBeNull();
  }
});

test.each(["autoRestore", "its own id"])("a restore waits for a newer backup until %s is set", async (choice) => {
  const cluster = await BackupCluster.of(requesting({ successorCheck: {} }), [BROKER, BROKER]);
  await cluster.report(1, FOUND);
  expect(statusOf(cluster)).toMatchObject({ phase: "Pending", failure });
  await cluster.configure(requesting({ successorCheck: { ignored: "source" } }));
  expect(cluster.state.restore).toEqual({ phase: "resolving", successorCheck: { name: "shop", ignored: "source" } });
  const ignoring = { successorCheck: { ignored: cluster.state.clusterId } };
  await cluster.configure(requesting(choice === "autoRestore" ? { automatic: "withSource" } : ignoring));
  expect(cluster.state.restore).not.toHaveProperty("successorCheck");
  expect(statusOf(cluster)).toMatchObject({ phase: "Pending", failure: null });
});
