import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { brokerId, controllerEpoch, type Incarnation, topicId } from "#base/ids.ts";
import { FLUSH_MS_MAX, type RestoreTopic } from "#contract/backup-control.ts";
import { restorePinName } from "#contract/restore.ts";
import { apply } from "../machine/apply.ts";
import { backupAtTakeover, raisedProducerIdBound } from "../machine/backup/backup-row.ts";
import { recoveredChanges } from "../machine/recovered-metadata.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, snapshotRows, stateOf } from "../machine/state.ts";
import { withTieringEnabled } from "../machine/tiering/generations.ts";
import { BACKED_UP, BackupCluster, backedUpTopic, having, LOCATION, POINT } from "../testing/backup-cluster.ts";

const WITH_STORE = having({ store: LOCATION });
const OFF = { ...BACKED_UP, settings: null };

const backedUp = (): Promise<BackupCluster> => BackupCluster.of(BACKED_UP, [WITH_STORE, WITH_STORE]);
const statusOf = (cluster: BackupCluster) => cluster.controller.status().backup;

test.each(["a restore point", "a timeout"])("the deletion of a topic waits for %s", async (end) => {
  const cluster = await backedUp();
  await cluster.createTopic("t", [[1]]);
  cluster.broker(1).flushesBackup = false;
  const deletion = cluster.admin({ kind: "deleteTopics", topics: [{ name: "t", topicId: null }] });
  await cluster.pass(100);
  expect(cluster.state.topicIds.has("t")).toBe(true);
  if (end === "a timeout") await cluster.pass(FLUSH_MS_MAX);
  else await cluster.report(1, { type: "backupFlushed", call: 1, isCovered: true });
  expect(await deletion).toMatchObject({ topics: [{ errorCode: 0 }] });
});

describe("enabling", () => {
  test("brokers receive the row", async () => {
    const cluster = await backedUp();
    const row = { isEnabled: true, name: "shop", location: LOCATION, ancestors: [], ...BACKED_UP.settings };
    expect(cluster.broker(1).received).toContainEqual(
      expect.objectContaining({ type: "delta", rows: expect.objectContaining({ backup: cluster.state.backup }) }),
    );
    expect(cluster.broker(2).registered?.snapshot.backup).toMatchObject(row);
    expect(statusOf(cluster)).toMatchObject({ waiting: null, conflict: null, progress: null });
  });

  test("a cluster with a store but no backup has no row and no status", async () => {
    const cluster = await BackupCluster.of(OFF, [WITH_STORE]);
    expect(cluster.state.backup).toBeNull();
    expect(await cluster.admin({ kind: "describeBackup" })).toMatchObject({ backup: null, restore: null });
  });

  test("backup waits for a broker that lacks the store, also a dead one, until it is removed", async () => {
    const cluster = await BackupCluster.of(BACKED_UP, [{}, WITH_STORE]);
    cluster.broker(1).die();
    await cluster.pass(5000);
    expect(cluster.state.backup).toBeNull();
    expect(statusOf(cluster)?.waiting).toEqual({
      reason: "WaitingForBrokers",
      message: expect.stringMatching("ker 1"),
    });
    await cluster.admin({ kind: "removeBroker", broker: brokerId(1) });
    await cluster.pass(50);
    expect(cluster.state.backup?.isEnabled).toBe(true);
  });

  test("backup waits until a broker has reached the store, and stays enabled during a later outage", async () => {
    const failing = { location: LOCATION, failure: { reason: "Unreachable", message: "connection refused" } };
    const cluster = await BackupCluster.of(BACKED_UP, [{ ...WITH_STORE, objectStore: failing }]);
    expect(statusOf(cluster)?.waiting?.reason).toBe("WaitingForStore");
    for (const objectStore of [{ location: LOCATION }, failing]) {
      Object.assign(cluster.broker(1).registration, { objectStore });
      await cluster.pass(100);
      expect(cluster.state.backup?.isEnabled).toBe(true);
    }
  });

  test("brokers without the store are rejected until backup is turned off", async () => {
    const cluster = await backedUp();
    expect(await cluster.rejectionOf(3, {})).toContain("turn backup off first");
    expect(await cluster.rejectionOf(3, having({ store: "s3://other" }))).toContain(LOCATION);
    await cluster.configure(OFF);
    expect(await cluster.rejectionOf(3, {})).toBeNull();
    expect(cluster.state.backup?.isEnabled).toBe(false);
  });

  test("the bound of producer ids rises before the ids reach it", async () => {
    const { state } = await backedUp();
    const bound = state.backup!.producerIdBound;
    expect(raisedProducerIdBound(state, bound)).toEqual([]);
    const cluster = await backedUp();
    for (let next = 0; next <= bound; next += 1000) await cluster.admin({ kind: "allocateProducerIds" });
    expect(cluster.state.nextProducerId).toBeGreaterThan(bound);
    expect(cluster.state.backup?.producerIdBound).toBeGreaterThan(cluster.state.nextProducerId);
  });
});

describe("generations", () => {
  test("a restart, other settings and a pause keep the generation", async () => {
    const cluster = await backedUp();
    const { generation } = cluster.state.backup!;
    await cluster.takeOver();
    await cluster.configure(OFF);
    await cluster.configure({ ...BACKED_UP, settings: { windowMs: 60_000, intervalMs: 1000 } });
    expect(cluster.state.backup).toMatchObject({ isEnabled: true, generation, windowMs: 60_000 });
  });

  test("the first metadata that a broker of a copy receives has a new generation", async () => {
    const cluster = await backedUp();
    const { generation } = cluster.state.backup!;
    cluster.metadata.identity = "copy";
    await cluster.takeOver();
    expect(cluster.broker(1).registered?.snapshot.backup).toEqual(cluster.state.backup);
    expect(cluster.state.backup?.generation).not.toBe(generation);
  });

  test("recovered metadata has a new generation, and a bound above its producer ids", async () => {
    const { state } = await backedUp();
    const empty = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});
    const changes = recoveredChanges(empty, { kept: snapshotRows(state), epoch: controllerEpoch(1000) });
    const recovered = apply(empty, changes, FIRST_VERSION);
    const { backup, nextProducerId } = apply(
      recovered,
      backupAtTakeover(recovered, { isRecovery: true }),
      FIRST_VERSION,
    );
    expect(backup?.generation).not.toBe(state.backup?.generation);
    expect(backup?.producerIdBound).toBeGreaterThan(nextProducerId);
  });

  test("backup moves to the host's new location, under a new generation, once every broker has it", async () => {
    const cluster = await BackupCluster.of(BACKED_UP, [WITH_STORE]);
    const { generation } = cluster.state.backup!;
    await cluster.configure({ ...BACKED_UP, location: "s3://other" });
    expect(statusOf(cluster)?.waiting?.message).toContain("s3://other");
    cluster.broker(1).die();
    await cluster.pass(500);
    const restarted = { ...having({ store: "s3://other" }), incarnation: "second" as Incarnation };
    expect(await cluster.rejectionOf(1, restarted)).toBeNull();
    expect(cluster.state.backup).toMatchObject({ isEnabled: true, location: "s3://other" });
    expect(cluster.state.backup?.generation).not.toBe(generation);
  });

  test("a conflict starts one new generation without progress, and is reported for one window", async () => {
    const cluster = await backedUp();
    await cluster.configure({ ...BACKED_UP, settings: { windowMs: 1000, intervalMs: 100 } });
    const { generation } = cluster.state.backup!;
    const progress = { generation, window: { fromMs: 1, toMs: 2 }, ageMs: 3 };
    await cluster.report(1, { type: "backupProgress", progress });
    expect(statusOf(cluster)?.progress).toEqual(progress);
    await cluster.report(2, { type: "backupProgress", progress: { ...progress, window: null, ageMs: 9 } });
    expect(statusOf(cluster)?.progress).toEqual({ ...progress, ageMs: 9 });
    await cluster.report(1, { type: "backupConflict", generation });
    const after = cluster.state.backup;
    await cluster.report(1, { type: "backupConflict", generation });
    expect(cluster.state.backup).toBe(after);
    expect(statusOf(cluster)).toMatchObject({ conflict: { reason: "PrefixConflict" }, progress: null });
    expect(cluster.broker(2).events.at(-1)).toMatchObject({ cause: "backup-conflict", isClusterWide: true });
    await cluster.pass(1000);
    expect(statusOf(cluster)?.conflict).toBeNull();
  });

  test("after a conflict, no object of tiered storage that the earlier restore points name is deleted", async () => {
    const cluster = await backedUp();
    const config = { "remote.storage.enable": "true" };
    const topic = { partitionCount: 1, replicationFactor: 1, assignments: null, config };
    const topics = ["kept", "deleted"].map((name) => ({ ...topic, name }));
    await cluster.admin({ kind: "createTopics", topics, validateOnly: false });
    await cluster.admin({ kind: "deleteTopics", topics: [{ name: "deleted", topicId: null }] });
    const purges = (): string[] => [...cluster.state.deletions.values()].flatMap((row) => row.purges ?? []);
    const { generation } = cluster.topic("kept")!.tiering!;
    expect(purges()).toHaveLength(1);
    await cluster.report(1, { type: "backupConflict", generation: cluster.state.backup!.generation });
    expect(cluster.topic("kept")?.tiering?.inherits).toEqual([generation]);
    expect(purges()).toEqual([]);
  });
});

describe("restoring one topic", () => {
  const newTopicId = topicId("b".repeat(32));
  const owner = { namespace: "apps", name: "t", uid: "u", deletionPolicy: "Delete", lineage: "l" } as const;
  const topic = backedUpTopic("t", { owner, madeIn: "apps" });
  const request: RestoreTopic = {
    ...{ kind: "restoreTopic", point: POINT, topic, newName: "again", newTopicId },
    ...{ leaderEpochMax: 3, hasHistory: false, validateOnly: false, defaults: { brokerConfigs: [], staticConfig: {} } },
  };
  const unpins = [{ name: restorePinName(newTopicId), point: POINT }];

  test("the topic gets a new id and no owner, and its pin is released when it is loaded", async () => {
    const cluster = await backedUp();
    expect(await cluster.admin(request)).toMatchObject({ errorCode: 0 });
    expect(await cluster.admin(request)).toMatchObject({ errorCode: 0 });
    const cappedReplication = { wanted: 3, reached: 2 };
    const row = {
      topicId: newTopicId,
      name: "again",
      cappedReplication,
      config: {},
      partitionCount: 1,
      isRetentionPaused: true,
    };
    const restore = { point: POINT, topicId: topic.topicId, partitionCount: 1, scope: "topic", history: "disks" };
    expect(cluster.topic("again")).toEqual({ ...row, restore });
    expect(cluster.controller.status().restore).toMatchObject({ phase: null, loadingPartitionCount: 1 });
    await cluster.load();
    expect(cluster.topic("again")).toEqual(row);
    expect(cluster.state.backup?.unpins).toEqual(unpins);
    await cluster.report(1, { type: "restoreUnpinned", name: unpins[0]!.name });
    expect(cluster.state.backup?.unpins).toEqual([]);
  });

  test("the topic has another generation than any topic that it may be restored from", async () => {
    const cluster = await backedUp();
    await cluster.createTopic("t", [[1]]);
    const source = withTieringEnabled(cluster.state, cluster.topic("t")!, LOCATION);
    await cluster.admin({ ...request, hasHistory: true });
    await cluster.admin({ ...request, hasHistory: true, newName: "third", newTopicId: topicId("c".repeat(32)) });
    const rows = [source, cluster.topic("again"), cluster.topic("third")];
    expect(new Set(rows.map((row) => row!.tiering!.generation)).size).toBe(3);
  });

  test("backup stays on until the topic is deleted, which releases its pin", async () => {
    const cluster = await backedUp();
    await cluster.admin({ ...request, hasHistory: true });
    await cluster.configure(OFF);
    expect(cluster.state.backup?.isEnabled).toBe(true);
    expect(await cluster.rejectionOf(3, {})).toContain("topic again is being restored");
    await cluster.admin({ kind: "deleteTopics", topics: [{ name: "again", topicId: null }] });
    expect(cluster.state.backup?.unpins).toEqual(unpins);
    expect(cluster.state.deletions.get(newTopicId)?.purges).toBeUndefined();
    await cluster.pass(50);
    expect(await cluster.admin(request)).toMatchObject({ errorMessage: expect.stringContaining("Backup is off") });
  });

  test.each([
    ["a name that exists", { newName: "taken" }, kafkaErrors.TOPIC_ALREADY_EXISTS],
    ["an invalid name", { newName: "a b" }, kafkaErrors.INVALID_TOPIC_EXCEPTION],
    ["a reserved name", { newName: "__consumer_offsets" }, kafkaErrors.INVALID_REQUEST],
    ["an internal topic", { topic: backedUpTopic("__transaction_state") }, kafkaErrors.INVALID_REQUEST],
    ["a validation", { validateOnly: true }, kafkaErrors.NONE],
  ])("%s changes nothing", async (_, different, errorCode) => {
    const cluster = await backedUp();
    await cluster.createTopic("taken", [[1]]);
    const { version } = cluster.state;
    expect(await cluster.admin({ ...request, ...different })).toMatchObject({ errorCode });
    expect(cluster.state.version).toBe(version);
  });
});
