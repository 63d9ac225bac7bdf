import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { controllerEpoch, type Incarnation } from "#base/ids.ts";
import type { OfferRestore } from "#contract/backup-control.ts";
import { DEFAULT_BACKUP_SETTINGS } from "#contract/backup.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { restorePinName } from "#contract/restore.ts";
import { apply } from "../machine/apply.ts";
import { recoveredChanges } from "../machine/recovered-metadata.ts";
import { FIRST_VERSION, snapshotRows } from "../machine/state.ts";
import {
  BACKED_UP,
  BackupCluster,
  backedUpTopic,
  having,
  LOCATION,
  offerOf,
  POINT,
  RESTORED,
} from "../testing/backup-cluster.ts";

const WITH_SOURCE = having({ hasSource: true });
const WITH_BOTH = having({ store: LOCATION, hasSource: true });
const VERIFIER = { salt: "c2FsdA==", iterations: 4096, storedKey: "a2V5", serverKey: "a2V5" };
const TIERED = backedUpTopic("t", { isTiered: true, config: { "remote.storage.enable": "true" } });

const pending = (broker = WITH_SOURCE): Promise<BackupCluster> => BackupCluster.of(RESTORED, [broker, broker]);
const statusOf = (cluster: BackupCluster) => cluster.controller.status().restore;

async function imported(offer: OfferRestore = offerOf(), broker = WITH_SOURCE): Promise<BackupCluster> {
  const cluster = await pending(broker);
  expect(await cluster.admin(offer)).toMatchObject({ errorCode: 0 });
  await cluster.pass(50);
  return cluster;
}

const setUser = (user: string): AdminRequest => ({
  kind: "alterUsers",
  changes: [{ user, mechanism: "SCRAM-SHA-256", verifier: VERIFIER }],
});

function setConfig(cluster: BackupCluster, key: string, value: string): Promise<AdminResponse> {
  const resources = [{ kind: "topic", name: "t", changes: [{ key, value, operation: "set" }] }] as const;
  return cluster.admin({ kind: "alterConfigs", resources, validateOnly: false });
}

describe("a pending restore", () => {
  test("waits for the expected brokers, and for one that lacks the source", async () => {
    const cluster = await BackupCluster.of(RESTORED, [WITH_SOURCE]);
    expect(statusOf(cluster)).toMatchObject({ phase: "Pending", waiting: { message: "1 of 2 brokers are running" } });
    expect(await cluster.admin(offerOf())).toMatchObject({ errorCode: kafkaErrors.BROKER_NOT_AVAILABLE });
    await cluster.rejectionOf(2, WITH_SOURCE);
    expect(cluster.state.restore).toEqual({ phase: "resolving" });
    await cluster.rejectionOf(3, {});
    expect(cluster.state.restore).toEqual({ phase: "awaitingBrokers" });
    expect(statusOf(cluster)?.waiting?.reason).toBe("BrokerUnsupported");
  });

  test.each<AdminRequest>([
    { kind: "createTopics", topics: [], validateOnly: false },
    { kind: "allocateProducerIds" },
    { kind: "createAcls", acls: [] },
    { kind: "alterQuotas", changes: [], validateOnly: false },
    setUser("alice"),
  ])("makes $kind fail with a retriable error", async (request) => {
    const cluster = await pending();
    expect(await cluster.admin(request)).toMatchObject({ kind: "failed", errorCode: kafkaErrors.NOT_CONTROLLER });
  });

  test("survives a controller that is no longer asked for it", async () => {
    const cluster = await pending();
    await cluster.takeOver({ ...RESTORED, restore: null });
    expect(statusOf(cluster)).toMatchObject({ phase: "Pending", failure: { reason: "RestoreNotRequested" } });
  });

  test("never starts in a cluster that existed before", async () => {
    const cluster = await BackupCluster.of({ ...RESTORED, restore: null }, [WITH_SOURCE, WITH_SOURCE]);
    await cluster.takeOver(RESTORED);
    expect(statusOf(cluster)).toMatchObject({ phase: "Rejected", failure: { reason: "ClusterHasData" } });
    expect(await cluster.admin(offerOf())).toMatchObject({ errorCode: kafkaErrors.INVALID_REQUEST });
    await cluster.createTopic("usable", [[1]]);
  });

  test("shows the failure of the broker with the lowest id until it is withdrawn", async () => {
    const cluster = await pending();
    const failure = { reason: "NoBackup", message: "the prefix is empty" };
    await cluster.report(2, { type: "restoreProgress", stage: "resolve", failure: { ...failure, reason: "Old" } });
    await cluster.report(1, { type: "restoreProgress", stage: "resolve", failure });
    expect(statusOf(cluster)).toMatchObject({ waiting: null, failure });
    await cluster.report(1, { type: "restoreProgress", stage: "resolve" });
    expect(statusOf(cluster)).toMatchObject({ waiting: { reason: "Resolving" }, failure: null });
  });

  test("rejects a secured source until an open cluster is asked for", async () => {
    const cluster = await pending();
    const offer = offerOf({ isSecured: true });
    expect(await cluster.admin(offer)).toMatchObject({ errorCode: kafkaErrors.POLICY_VIOLATION });
    expect(statusOf(cluster)?.failure?.reason).toBe("SourceIsSecured");
    await cluster.configure({ ...RESTORED, restore: { ...RESTORED.restore, allowOpen: true } });
    expect(await cluster.admin(offer)).toMatchObject({ errorCode: 0 });
    expect(statusOf(cluster)).toMatchObject({ phase: "Loading", failure: null });
  });

  test("imports no topic if one does not fit, or if the metadata store rejects the commit", async () => {
    const cluster = await pending({ ...WITH_SOURCE, heapLimitBytes: 64 * 2 ** 20 });
    await cluster.admin(offerOf({ topics: [backedUpTopic("t"), backedUpTopic("big", { partitionCount: 2000 })] }));
    expect(statusOf(cluster)?.failure?.reason).toBe("InsufficientCapacity");
    cluster.metadata.refuses = () => "quota exceeded";
    await cluster.admin(offerOf());
    expect(statusOf(cluster)).toMatchObject({ phase: "Pending", failure: { reason: "MetadataNotStored" } });
    expect(cluster.state.topics.size).toBe(0);
  });

  test("delays the cluster's own backup, which then names its ancestors", async () => {
    const cluster = await BackupCluster.of({ ...RESTORED, settings: DEFAULT_BACKUP_SETTINGS }, [WITH_BOTH, WITH_BOTH]);
    expect(cluster.controller.status().backup?.waiting?.reason).toBe("WaitingForRestore");
    const older = { ...POINT, clusterId: "older" };
    await cluster.admin(offerOf({ ancestors: [older] }));
    await cluster.pass(50);
    expect(cluster.state.backup).toMatchObject({ isEnabled: true, name: "copy", ancestors: [POINT, older] });
    expect(cluster.state.backup?.producerIdBound).toBeGreaterThan(cluster.state.nextProducerId);
  });
});

describe("the import", () => {
  test("keeps topic ids, fits the replicas to the brokers, and raises leader epochs and producer ids", async () => {
    const config = { "min.insync.replicas": "3" };
    const topics = [backedUpTopic("t", { config }), backedUpTopic("__transaction_state", { config })];
    const cluster = await imported(offerOf({ topics }));
    expect(cluster.rows()).toMatchObject([
      { topicId: topics[0]!.topicId, replicas: [1, 2], minIsr: 2, awaitsRestore: true, leaderEpoch: 1_000_007 },
      { topicId: topics[1]!.topicId, minIsr: 1, awaitsRestore: true },
    ]);
    expect(cluster.topic("__transaction_state").tiering).toBeUndefined();
    expect(await cluster.admin({ kind: "allocateProducerIds" })).toMatchObject({ first: 10_000_005_000 });
  });

  test.each([
    ["an invalid topic name", offerOf({ topics: [backedUpTopic("../x")] })],
    ["a repeated name", offerOf({ topics: [backedUpTopic("t"), backedUpTopic("u", { name: "t" })] })],
    ["a repeated id", offerOf({ topics: [backedUpTopic("t"), backedUpTopic("t", { name: "u" })] })],
    ["an exhausted leader epoch", offerOf({}, { leaderEpochMax: 2 ** 31 - 2 })],
  ])("rejects %s", async (_, offer) => {
    const cluster = await pending();
    await cluster.admin(offer);
    expect(statusOf(cluster)).toMatchObject({ phase: "Pending", failure: { reason: "BackupDamaged" } });
  });

  test("omits a setting that this version rejects, with a warning", async () => {
    const config = { "retention.ms": "5", "later.key": "1" };
    const cluster = await imported(offerOf({ topics: [backedUpTopic("t", { config, replicationFactor: 2 })] }));
    expect(cluster.topic().config).toEqual({ "retention.ms": "5" });
    expect(statusOf(cluster)?.source?.warnings).toEqual([expect.stringContaining("later.key of topic t")]);
  });

  test("happens once, also after a restart of the controller", async () => {
    const cluster = await imported();
    await cluster.takeOver();
    const { version } = cluster.state;
    expect(await cluster.admin(offerOf())).toMatchObject({ errorCode: 0 });
    const other = offerOf({}, { point: { ...POINT, pointId: "later" } });
    expect(await cluster.admin(other)).toMatchObject({ errorCode: kafkaErrors.INVALID_REQUEST });
    expect(cluster.state.version).toBe(version);
  });

  test("unbinds owners, maps the source's namespace, and keeps the new admin and inter-broker protocol", async () => {
    const cluster = await pending();
    await cluster.admin(setUser("admin"));
    const owner = { namespace: "old", name: "t", uid: "u", deletionPolicy: "Delete" } as const;
    const bound = { ...owner, lineage: "l" };
    const users = [
      { name: "admin", verifiers: {} },
      { name: "tenant", verifiers: {}, owner: { ...bound, namespace: "apps" } },
    ];
    const config = { "log.retention.ms": "5", "security.inter.broker.protocol": "SSL" };
    const rows = {
      quotas: [{ entity: { user: "tenant" }, values: { producer_byte_rate: 1 } }],
      groupConfigs: [
        { group: "g", config: { "consumer.session.timeout.ms": "50000" } },
        {
          group: "h",
          config: { "errors.deadletterqueue.topic.name": "dlq.h" },
          deadLetterAuthor: { principal: "User:tenant", host: "10.0.0.1" },
        },
      ],
    };
    const topics = [backedUpTopic("t", { owner: bound, madeIn: "old", shares: { read: ["apps"] } })];
    const security = { decoyKey: "k", users, acls: [] };
    await cluster.admin(offerOf({ topics, security, brokerConfigs: [{ broker: "", config }], ...rows }));
    const { state } = cluster;
    expect([cluster.topic().owner, cluster.topic().madeIn]).toEqual([{ ...owner, namespace: "new" }, "new"]);
    expect(cluster.topic().shares).toEqual({ read: ["apps"] });
    expect(state.security.users.get("tenant")?.owner).toEqual({ ...owner, namespace: "apps" });
    expect(state.security.users.get("admin")?.verifiers).toEqual({ "SCRAM-SHA-256": VERIFIER });
    expect(state.brokerConfigs.get("")).toEqual({ "log.retention.ms": "5" });
    expect(snapshotRows(state)).toMatchObject(rows);
  });

  test("a recovery takes the brokers' restore row, and stays above the source's producer ids", async () => {
    const { state: created } = await pending();
    const recover = (kept: BackupCluster) => {
      const changes = recoveredChanges(created, { kept: snapshotRows(kept.state), epoch: controllerEpoch(1000) });
      return apply(created, changes, FIRST_VERSION);
    };
    expect(recover(await BackupCluster.of({ ...RESTORED, restore: null }, [{}])).restore).toBeNull();
    const restored = await imported(offerOf({ producerIdBound: 5e12 }));
    expect(recover(restored).restore).toEqual(restored.state.restore);
    expect(recover(restored).nextProducerId).toBeGreaterThan(restored.state.nextProducerId + 1e9);
  });
});

describe("loading", () => {
  test("only the current leader's report lets a partition serve", async () => {
    const cluster = await imported();
    const { topicId, partition, leaderEpoch } = cluster.row();
    await cluster.reportAll(2, "restoreLoaded");
    cluster.broker(1).die();
    await cluster.pass(500);
    await cluster.report(2, { type: "restoreLoaded", partitions: [{ topicId, partition, leaderEpoch }] });
    expect(cluster.row()).toMatchObject({ leader: 2, awaitsRestore: true });
    await cluster.reportAll(2, "restoreLoaded");
    expect(cluster.row()).not.toHaveProperty("awaitsRestore");
    expect(statusOf(cluster)).toMatchObject({ phase: "CopyingHistory", loadingPartitionCount: 0, partitionCount: 1 });
  });

  test("a topic whose restore has ended still counts as loaded", async () => {
    const topics = [backedUpTopic("t"), backedUpTopic("u")];
    const cluster = await imported(offerOf({ topics }, { topicsWithHistory: [] }));
    const { topicId, partition, leader, leaderEpoch } = cluster.row();
    await cluster.report(leader, { type: "restoreLoaded", partitions: [{ topicId, partition, leaderEpoch }] });
    expect(statusOf(cluster)).toMatchObject({ restoringTopicCount: 1, partitionCount: 2, loadingPartitionCount: 1 });
  });

  test("the status names a partition without a leader", async () => {
    const cluster = await imported(offerOf({ topics: [backedUpTopic("t", { replicationFactor: 1 })] }));
    cluster.broker(cluster.row().leader).die();
    await cluster.pass(500);
    expect(statusOf(cluster)?.waiting?.message).toContain("t-0 has no leader");
  });

  test("a replica that left the ISR before the load is not eligible afterwards", async () => {
    const cluster = await imported(
      offerOf({ topics: [backedUpTopic("t", { config: { "min.insync.replicas": "2" } })] }),
    );
    cluster.broker(2).die();
    await cluster.pass(500);
    expect(cluster.row().elr).toEqual([2]);
    await cluster.reportAll(1, "restoreLoaded");
    expect(cluster.row()).toMatchObject({ elr: [], lost: [2] });
  });

  test("an unclean election does not make a loading partition await the store", async () => {
    const cluster = await imported(offerOf({ topics: [TIERED] }), WITH_BOTH);
    cluster.broker(1).propose(cluster.row(), [{ broker: 1, brokerEpoch: cluster.broker(1).registered!.brokerEpoch }]);
    await cluster.pass(50);
    for (const broker of cluster.brokers) broker.logEnd = 0;
    cluster.broker(1).die();
    await cluster.pass(500);
    await cluster.admin({ kind: "electLeaders", election: "unclean", partitions: null });
    expect(cluster.row()).toMatchObject({ leader: 2, awaitsRestore: true });
    expect(cluster.row()).not.toHaveProperty("awaitsStore");
  });

  test("without history and without a pin, the load completes the restore", async () => {
    const cluster = await imported(
      offerOf({ topics: [TIERED] }, { topicsWithHistory: [], unpinnedUntilMs: 9 }),
      WITH_BOTH,
    );
    expect(cluster.topic().tiering).toBeUndefined();
    await cluster.load();
    expect(statusOf(cluster)).toMatchObject({ phase: "Completed", dependsOnSource: false, pausedTopics: ["t"] });
    expect(cluster.topic().tiering).toMatchObject({ isEnabled: true, location: LOCATION });
  });
});

describe("copying history", () => {
  test("to the disks ends when every replica has it, and the source is needed until the pin is deleted", async () => {
    const cluster = await imported(offerOf({ topics: [TIERED] }));
    await cluster.load();
    await cluster.reportAll(1, "historyCopied");
    await cluster.report(2, { type: "restoreProgress", stage: "copy", copiedBytes: 1, totalBytes: 3 });
    expect(statusOf(cluster)).toMatchObject({ restoringTopics: ["t"], copiedBytes: 1, historyBytes: 3 });
    expect(await cluster.rejectionOf(3, {})).toContain("has no restore source");
    await cluster.reportAll(2, "historyCopied");
    expect(cluster.topic().restore).toBeUndefined();
    expect(cluster.topic().tiering).toMatchObject({ isEnabled: false, epoch: 1, purges: [] });
    expect([cluster.state.restore?.phase, statusOf(cluster)?.dependsOnSource]).toEqual(["unpinning", true]);
    const failure = { reason: "Unreachable", message: "cannot delete the pin" };
    await cluster.report(1, { type: "restoreProgress", stage: "resolve", failure });
    expect(statusOf(cluster)).toMatchObject({ phase: "Completed", dependsOnSource: false, failure });
    await cluster.report(1, { type: "restoreUnpinned", name: restorePinName("c1") });
    expect(statusOf(cluster)).toMatchObject({ phase: "Completed", dependsOnSource: false, source: { point: POINT } });
  });

  test.each([
    ["1", true],
    ["2", false],
  ])("with min ISR %s, it ends without a dead replica: %s", async (minIsr, isEnded) => {
    const config = { "min.insync.replicas": minIsr };
    const cluster = await imported(offerOf({ topics: [backedUpTopic("t", { config })] }));
    await cluster.load();
    cluster.broker(2).die();
    await cluster.pass(500);
    await cluster.reportAll(1, "historyCopied");
    expect(cluster.topic().restore === undefined).toBe(isEnded);
  });

  test("the report of a broker's earlier process does not count", async () => {
    const cluster = await imported();
    await cluster.load();
    await cluster.reportAll(2, "historyCopied");
    cluster.broker(2).die();
    await cluster.pass(500);
    await cluster.rejectionOf(2, { ...WITH_SOURCE, incarnation: "second" as Incarnation });
    await cluster.reportAll(1, "historyCopied");
    expect(cluster.topic().restore).toBeDefined();
    await cluster.reportAll(2, "historyCopied");
    expect(cluster.topic().restore).toBeUndefined();
  });

  test("to the store needs only the leaders of restored partitions, and keeps tiering on meanwhile", async () => {
    const cluster = await imported(offerOf({ topics: [TIERED] }), WITH_BOTH);
    await cluster.load();
    await setConfig(cluster, "remote.log.delete.on.disable", "true");
    expect(await setConfig(cluster, "remote.storage.enable", "false")).toMatchObject({
      resources: [{ errorMessage: expect.stringContaining("is being restored") }],
    });
    const { topicId, partition, leaderEpoch } = cluster.row();
    const topics = [{ name: "t", totalCount: 2, assignments: null }];
    await cluster.admin({ kind: "createPartitions", topics, validateOnly: false });
    await cluster.report(1, { type: "historyCopied", partitions: [{ topicId, partition, leaderEpoch }] });
    expect(cluster.topic().restore).toBeUndefined();
    expect(cluster.topic().tiering).toMatchObject({ isEnabled: true, epoch: 0, location: LOCATION });
  });

  test("a topic that asks for tiering while its history goes to the disks becomes tiered afterwards", async () => {
    const cluster = await imported(offerOf(), WITH_BOTH);
    await cluster.load();
    await setConfig(cluster, "remote.storage.enable", "true");
    expect(cluster.controller.status().tiering).toMatchObject({ tieredTopicCount: 0, location: LOCATION });
    for (const broker of [1, 2]) await cluster.reportAll(broker, "historyCopied");
    expect(cluster.topic().tiering).toMatchObject({ isEnabled: true, epoch: 1, location: LOCATION, purges: [] });
  });

  test("deleting the last restored topic ends the restore", async () => {
    const cluster = await imported();
    await cluster.admin({ kind: "deleteTopics", topics: [{ name: "t", topicId: null }] });
    await cluster.pass(50);
    expect(cluster.state.restore?.phase).toBe("unpinning");
  });
});

test("retention resumes for one topic or for all", async () => {
  const topics = [backedUpTopic("t"), backedUpTopic("u")];
  const cluster = await imported(offerOf({ topics }, { topicsWithHistory: [], unpinnedUntilMs: 9 }));
  await cluster.load();
  const resume = (topic: string | null) => cluster.admin({ kind: "resumeRetention", topic });
  expect(await resume("none")).toMatchObject({ errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION });
  expect(await resume("u")).toMatchObject({ errorCode: 0, topics: ["u"] });
  expect(await resume(null)).toMatchObject({ topics: ["t"] });
  expect(statusOf(cluster)?.pausedTopicCount).toBe(0);
  const causes = new Set(cluster.broker(1).events.map(({ cause }) => cause));
  expect([...causes].slice(-4)).toEqual([
    "restore-started",
    "restore-loaded",
    "restore-completed",
    "retention-resumed",
  ]);
});

describe("a restore point with mirrored and promoted topics", () => {
  const source = { sourceClusterId: "old", sourceTopicId: TIERED.topicId };
  const mirrored = { mirror: { ...source, state: "draining" }, copiedConfig: { "retention.ms": "-1" } } as const;
  const promotions = [{ ...source, name: "deleted", topicId: TIERED.topicId, timeMs: 1, isForced: false }];
  const offer = offerOf({ topics: [backedUpTopic("t", mirrored)], promotions });

  test("keeps both", async () => {
    const cluster = await imported(offer);
    expect(cluster.topic()).toMatchObject(mirrored);
    expect(snapshotRows(cluster.state).promotions).toEqual(promotions);
  });

  test("gives a writable topic when one topic is restored", async () => {
    const cluster = await BackupCluster.of(BACKED_UP, [WITH_BOTH]);
    const topic = backedUpTopic("t", mirrored);
    const request = { point: POINT, topic, newName: "t", newTopicId: topic.topicId, leaderEpochMax: 1 };
    const defaults = { brokerConfigs: [], staticConfig: {} };
    await cluster.admin({ kind: "restoreTopic", ...request, defaults, hasHistory: false, validateOnly: false });
    expect([cluster.topic().mirror, cluster.topic().copiedConfig]).toEqual([undefined, mirrored.copiedConfig]);
  });
});
