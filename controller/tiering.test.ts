import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { brokerId, type Incarnation } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { ABILITIES, TIERED_STORAGE } from "#contract/abilities.ts";
import type { ConfigChange, Outcome } from "#contract/admin-calls.ts";
import type { Registration } from "#contract/control.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { BrokerStore, TopicTiering } from "#contract/tiering.ts";
import { snapshotRows, topicByName } from "./machine/state.ts";
import { FakeBroker, TestCluster } from "./testing/cluster.ts";

const LOCATION = "s3://bucket/prefix";
const TIERED = { "remote.storage.enable": "true" };
const BY_DEFAULT = { config: { "log.remote.storage.enable": "true" } };
const OFF = { "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" };
const PROBING = { location: LOCATION, failure: { reason: "Probing", message: "the probe has not ended" } };
const ACCEPTED = { errorCode: 0, errorMessage: null };

const withStore = (objectStore: BrokerStore = { location: LOCATION }): Partial<Registration> => ({
  abilities: [...ABILITIES, TIERED_STORAGE],
  objectStore,
});

class Site extends TestCluster {
  static async of(
    brokers: readonly Partial<Registration>[] = [withStore(), withStore()],
    options: ConstructorParameters<typeof TestCluster>[0] = {},
  ): Promise<Site> {
    const site = new Site(options);
    await site.start(0);
    for (const [at, different] of brokers.entries()) await site.join(new FakeBroker(at + 1, different));
    return site;
  }

  /** Topic `t` is tiered, has one partition, and is led by broker 1. */
  static async tiered(config: Record<string, string> = {}): Promise<Site> {
    const site = await Site.of();
    await site.createTopic("t", [[1, 2]], { ...TIERED, ...config });
    return site;
  }

  topic(name = "t"): TopicRow {
    return topicByName(this.metadata.state, name)!;
  }

  tiering(name = "t"): TopicTiering {
    return this.topic(name).tiering!;
  }

  /** A null value deletes the key. The name "" stands for all brokers. */
  async alter(name: string, config: Record<string, string | null>): Promise<Outcome> {
    const changes = Object.entries(config).map(
      ([key, value]): ConfigChange => ({ key, value, operation: value === null ? "delete" : "set" }),
    );
    const resources = [{ kind: name === "" ? "broker" : "topic", name, changes } as const];
    const response = await this.admin({ kind: "alterConfigs", resources, validateOnly: false });
    await settle();
    const { errorCode, errorMessage } = (response as { resources: readonly Outcome[] }).resources[0]!;
    return { errorCode, errorMessage };
  }

  async report(broker: number, message: Record<string, unknown>): Promise<void> {
    const { topicId, partition, leaderEpoch } = this.row();
    this.broker(broker).say({ topicId, partition, leaderEpoch, ...message });
    await settle();
  }

  async setStore(broker: number, objectStore: BrokerStore): Promise<void> {
    Object.assign(this.broker(broker).registration, { objectStore });
    this.broker(broker).heartbeat();
    await settle();
  }

  async kill(broker: number): Promise<void> {
    this.broker(broker).die();
    await this.pass(5000);
  }

  /** Another controller takes over, and the brokers reconnect with the metadata that they have. */
  async takeOver(): Promise<void> {
    const { version: metadataVersion, writer: metadataWriter } = this.metadata.newest;
    await this.controller.stop();
    this.controller = this.newController();
    await this.controller.start();
    for (const broker of this.brokers) {
      Object.assign(broker.registration, { metadataVersion, metadataWriter });
      broker.dial(this.controller);
    }
    await settle();
  }

  /** Broker 2 leaves the ISR, broker 1 dies, and broker 2 is elected uncleanly. */
  async electUncleanly(): Promise<void> {
    this.broker(1).propose(this.row(), [{ broker: 1, brokerEpoch: this.broker(1).registered!.brokerEpoch }]);
    await settle();
    for (const broker of this.brokers) broker.logEnd = 0;
    await this.kill(1);
    const elected = this.admin({ kind: "electLeaders", election: "unclean", partitions: null });
    await this.pass(500);
    await elected;
  }
}

const rejected = (text: string): unknown => ({
  errorCode: kafkaErrors.INVALID_CONFIG,
  errorMessage: expect.stringContaining(text),
});

describe("enabling", () => {
  test("a new topic is tiered at the brokers' location", async () => {
    const site = await Site.of();
    await site.createTopic("plain", [[1]]);
    expect(site.topic("plain").tiering).toBeUndefined();
    await site.createTopic("t", [[1, 2]], { ...TIERED, "cleanup.policy": "compact" });
    expect(site.tiering()).toMatchObject({ isEnabled: true, epoch: 0, location: LOCATION, inherits: [], purges: [] });
    expect(site.tiering().generation).toMatch(/^[0-9a-f]{16,64}$/);
  });

  test.each([
    [[{}, {}], "the cluster has no object store; set spec.objectStore"],
    [[withStore(), {}], "broker 2 does not use the object store of broker 1"],
    [[withStore(), withStore({ location: "s3://other" })], "broker 2 does not use the object store of broker 1"],
  ])("it is rejected unless every broker, even a dead one, has the same store (%#)", async (brokers, text) => {
    const site = await Site.of(brokers);
    await site.createTopic("t", [[1]]);
    await site.kill(2);
    expect(await site.alter("t", TIERED)).toEqual(rejected(text));
    await expect(site.createTopic("u", [[1]], TIERED)).rejects.toThrow(text);
    expect(site.topic()).toMatchObject({ config: {} });
  });

  test("a broker's row remembers the store's marker when the broker restarts", async () => {
    const site = await Site.of([withStore(PROBING)]);
    await site.setStore(1, { location: LOCATION, isMarked: true });
    await site.kill(1);
    await site.join(new FakeBroker(1, { ...withStore(PROBING), incarnation: "again" as never }));
    expect(site.controller.status().brokers[0]?.objectStore).toEqual({ ...PROBING, isMarked: true });
  });

  test("a store that no broker has reached does not fix the location", async () => {
    const site = await Site.of([withStore({ ...PROBING, location: "s3://typo" })]);
    await site.createTopic("t", [[1]], TIERED);
    expect(site.controller.status().tiering?.skippedTopics).toEqual([
      { topic: "t", reason: "no broker has reached s3://typo yet: the probe has not ended" },
    ]);
    await site.kill(1);
    await site.join(new FakeBroker(1, { ...withStore(PROBING), incarnation: "again" as never }));
    expect(site.topic().tiering).toBeUndefined();
    await site.setStore(1, { location: LOCATION });
    expect(site.tiering()).toMatchObject({ isEnabled: true, location: LOCATION });
  });

  test.each([
    [{ "retention.ms": "10", "local.retention.ms": "11" }, "local.retention.ms (11) must not exceed retention.ms (10)"],
    [{ "retention.bytes": "10", "local.retention.bytes": "-1" }, "local.retention.bytes (-1, no limit) must not"],
    [{ "local.retention.ms": "5", "remote.log.copy.disable": "true" }, "must be -2 or equal to retention.ms"],
    [{ "local.retention.ms": "5", "remote.copy.lag.ms": "6" }, "remote.copy.lag.ms (6) must not exceed local."],
    [{ "cleanup.policy": "compact", "remote.log.copy.disable": "true" }, "must be false on a compacted topic"],
  ])("%j is inert on a topic that is not tiered, and rejected on a tiered one", async (config, text) => {
    const site = await Site.tiered();
    expect(await site.alter("t", config)).toEqual(rejected(text));
    await site.createTopic("plain", [[1]], config);
    expect(await site.alter("plain", TIERED)).toEqual(rejected(text));
  });

  test("a conflict from a changed broker default does not block other changes", async () => {
    const site = await Site.tiered({ "local.retention.ms": "1000" });
    await site.alter("", { "log.retention.ms": "10" });
    expect(await site.alter("t", { "segment.ms": "5" })).toEqual(ACCEPTED);
  });
});

describe("the cluster-wide default", () => {
  test("it skips and reports conflicting topics, and never covers internal topics", async () => {
    const site = await Site.of();
    await site.createTopic("t", [[1]]);
    await site.createTopic("own", [[1]], { "remote.storage.enable": "false" });
    await site.createTopic("odd", [[1]], { "retention.ms": "1", "local.retention.ms": "2" });
    await site.createTopic("__consumer_offsets", [[1]]);
    await site.alter("", BY_DEFAULT.config);
    expect(site.controller.status().tiering).toMatchObject({
      tieredTopics: ["t"],
      skippedTopics: [{ topic: "odd", reason: expect.stringContaining("local.retention.ms (2)") }],
    });
    expect(await site.alter("__consumer_offsets", TIERED)).toEqual(rejected("internal topic"));
    await site.alter("odd", { "local.retention.ms": null });
    expect(site.tiering("odd").isEnabled).toBe(true);
  });

  test("it takes effect when the last broker without the store is removed", async () => {
    const site = await Site.of([withStore(), {}], BY_DEFAULT);
    await site.createTopic("t", [[1]]);
    await site.kill(2);
    expect(site.topic().tiering).toBeUndefined();
    await site.admin({ kind: "removeBroker", broker: brokerId(2) });
    await settle();
    expect(site.tiering().isEnabled).toBe(true);
  });

  test("turning it off disables no topic, whatever remote.log.delete.on.disable says", async () => {
    const site = await Site.of(undefined, BY_DEFAULT);
    await site.createTopic("t", [[1]], { "remote.log.delete.on.disable": "true" });
    await site.alter("", { "log.remote.storage.enable": "false" });
    expect(await site.alter("t", { "segment.ms": "5" })).toEqual(ACCEPTED);
    expect(site.tiering()).toMatchObject({ isEnabled: true, epoch: 0 });
  });

  test("a metadata store that rejects the new format does not hold up elections", async () => {
    const site = await Site.of();
    await site.createTopic("t", [[1, 2]]);
    site.metadata.refuses = ({ changes }) => (changes.some(({ kind }) => kind === "topic") ? "too new" : null);
    await site.alter("", BY_DEFAULT.config);
    await site.kill(1);
    await site.pass(2000);
    expect([site.row().leader, site.topic().tiering]).toEqual([2, undefined]);
  });
});

describe("disabling and deleting", () => {
  test.each(["false", null])("remote.storage.enable=%s needs remote.log.delete.on.disable", async (value) => {
    const site = await Site.tiered();
    expect(await site.alter("t", { "remote.storage.enable": value })).toEqual(rejected("delete.on.disable=true"));
  });

  test("disabling purges the generation, and enabling again never reuses it", async () => {
    const site = await Site.tiered();
    const { generation } = site.tiering();
    await site.alter("t", OFF);
    expect(site.tiering()).toMatchObject({ isEnabled: false, epoch: 1, purges: [generation] });
    await site.alter("t", TIERED);
    expect(site.tiering()).toMatchObject({ isEnabled: true, epoch: 1, inherits: [], purges: [generation] });
    expect(site.tiering().generation).not.toBe(generation);
    await site.report(1, { type: "storePurged", generation });
    expect(site.tiering().purges).toEqual([]);
  });

  test("a deletion frees the name at once, and its row stays until the objects are purged", async () => {
    const site = await Site.tiered();
    const { topicId, tiering } = site.topic();
    await site.admin({ kind: "deleteTopics", topics: [{ name: "t", topicId: null }] });
    await site.createTopic("t", [[1]]);
    for (const broker of [1, 2]) await site.report(broker, { type: "topicRemoved", topicId });
    await site.takeOver();
    const purges = [tiering!.generation];
    expect(site.broker(1).registered?.snapshot.deletions).toEqual([{ topicId, name: "t", waitingFor: [], purges }]);
    expect(site.controller.status().tiering?.purgingTopicCount).toBe(1);
    await site.report(1, { type: "storePurged", topicId, generation: purges[0] });
    expect(site.metadata.state.deletions.size).toBe(0);
  });
});

describe("brokers", () => {
  test.each([
    [{}, "broker 3 has no object store"],
    [withStore({ location: "s3://other" }), "broker 3 uses the object store s3://other"],
  ])("a broker without the store is rejected while a topic is tiered (%#)", async (different, has) => {
    const site = await Site.tiered();
    const reason = `${has}, but tiered topics such as t keep records in ${LOCATION}; start the broker with that store`;
    const { received } = await site.join(new FakeBroker(3, different));
    expect(received).toMatchObject([{ type: "refused", code: "WRONG_CLUSTER", reason }]);
    await site.alter("t", OFF);
    expect((await site.join(new FakeBroker(3, different))).registered).not.toBeNull();
  });

  test("a store failure is committed once for each reason, and appears in the status", async () => {
    const site = await Site.tiered();
    const { sequence } = site.metadata.state.version;
    for (const message of ["first", "second"]) {
      await site.setStore(2, { location: LOCATION, failure: { reason: "Unreachable", message } });
    }
    expect(site.metadata.state.version.sequence).toBe(sequence + 1);
    expect(site.controller.status().tiering?.failures).toEqual([
      { broker: 2, reason: "Unreachable", message: "first" },
    ]);
    await site.setStore(2, { location: LOCATION });
    expect(site.controller.status().tiering?.failures).toEqual([]);
  });

  test("a cluster without a store has no tiering status", async () => {
    const site = await Site.of([{}]);
    await site.createTopic("t", [[1]]);
    expect(site.controller.status()).not.toHaveProperty("tiering");
  });
});

describe("generations", () => {
  test("a restart of the controller keeps the generation", async () => {
    const site = await Site.tiered();
    const before = site.tiering();
    await site.takeOver();
    expect(site.tiering()).toEqual(before);
  });

  test("the first metadata that a broker of a copy receives has a new generation", async () => {
    const site = await Site.tiered();
    const { generation } = site.tiering();
    site.metadata.identity = "copy";
    await site.takeOver();
    const { since, snapshot } = site.broker(1).registered!;
    expect(since).toBeDefined();
    expect(snapshot.topics).toMatchObject([{ tiering: { inherits: [generation] } }]);
    await site.takeOver();
    expect(site.tiering().inherits).toEqual([generation]);
  });

  test("a copy purges only its own generation", async () => {
    const site = await Site.tiered();
    site.metadata.identity = "copy";
    await site.takeOver();
    const { generation } = site.tiering();
    await site.admin({ kind: "deleteTopics", topics: [{ name: "t", topicId: null }] });
    expect([...site.metadata.state.deletions.values()]).toMatchObject([{ purges: [generation] }]);
  });

  test("recovered metadata keeps tiering under one new generation, and its leaders await the store", async () => {
    const lost = await Site.tiered();
    const kept = { version: lost.metadata.state.version, rows: snapshotRows(lost.metadata.state) };
    const site = new Site({ isRecovering: true, expectedBrokers: [brokerId(1), brokerId(2)] });
    const started = site.controller.start();
    await settle();
    for (const id of [1, 2]) {
      const broker = new FakeBroker(id, { ...withStore(), clusterId: "c1", metadataVersion: kept.version });
      await site.join(Object.assign(broker, { kept, logEnd: 5 }));
    }
    await site.pass(3000);
    await started;
    for (const broker of site.brokers) broker.dial(site.controller);
    await site.pass(1000);
    expect(site.row()).toMatchObject({ leader: 1, awaitsStore: true });
    expect(site.tiering()).toMatchObject({ isEnabled: true, inherits: [lost.tiering().generation], origin: "" });
  });

  test("only the current leader's conflict with the current generation starts a new one", async () => {
    const site = await Site.tiered();
    await site.kill(1);
    const { generation } = site.tiering();
    const conflict = { type: "storeConflict", generation, claimedEpoch: 1 };
    await site.report(2, { ...conflict, leaderEpoch: 0 });
    await site.report(2, { ...conflict, claimedEpoch: 0 });
    expect(site.tiering().inherits).toEqual([]);
    await site.report(2, conflict);
    await site.report(2, conflict);
    expect(site.tiering().inherits).toEqual([generation]);
  });
});

describe("elections", () => {
  const skip = { kind: "skipStoreCheck", topic: "t", partition: null, validateOnly: false } as const;

  test("a leader from the ISR does not await the store", async () => {
    const site = await Site.tiered();
    await site.kill(1);
    expect([site.row().leader, site.row().awaitsStore]).toEqual([2, undefined]);
  });

  test("an unclean leader of a topic that is not tiered does not await the store", async () => {
    const site = await Site.of();
    await site.createTopic("t", [[1, 2]]);
    await site.electUncleanly();
    expect([site.row().leader, site.row().awaitsStore]).toEqual([2, undefined]);
  });

  test("an unclean leader awaits the store until it reports its check in its own epoch", async () => {
    const site = await Site.tiered();
    await site.electUncleanly();
    await site.report(2, { type: "storeChecked", leaderEpoch: site.row().leaderEpoch - 1 });
    expect(site.controller.status().tiering?.waitingPartitions).toEqual([{ topic: "t", partition: 0 }]);
    await site.report(2, { type: "storeChecked" });
    expect(site.row()).not.toHaveProperty("awaitsStore");
  });

  const rebooted = (id: number): FakeBroker =>
    new FakeBroker(id, { ...withStore(), incarnation: `rebooted-${id}` as Incarnation, bootId: "another boot" });

  test("a leader that has lost its page cache and is elected uncleanly awaits the store", async () => {
    const site = await Site.of();
    await site.createTopic("t", [[1]], { ...TIERED, "unclean.leader.election.enable": "true" });
    await site.join(Object.assign(rebooted(1), { logEnd: 10 }));
    await site.pass(500);
    expect(site.row()).toMatchObject({ leader: 1, lossyEpoch: 2, awaitsStore: true });
  });

  test("a replica whose log equalled the leader's before the check cannot lead without a check", async () => {
    const site = await Site.tiered({ "min.insync.replicas": "2" });
    for (const id of [1, 2]) await site.kill(id);
    for (const id of [1, 2]) await site.join(Object.assign(rebooted(id), { logEnd: 5 }));
    expect(site.row()).toMatchObject({ leader: 1, elr: [2], awaitsStore: true });
    await site.report(1, { type: "storeChecked" });
    expect(site.row()).toMatchObject({ leader: 1, elr: [], lost: [2] });
  });

  test("the mark outlasts the leader, and cannot be skipped while the partition is offline", async () => {
    const site = await Site.tiered();
    await site.electUncleanly();
    await site.kill(2);
    expect(site.controller.status().tiering?.waitingPartitions).toEqual([]);
    expect(await site.admin(skip)).toMatchObject({ errorCode: kafkaErrors.INVALID_REQUEST });
    await site.join(new FakeBroker(2, withStore()));
    expect(site.row()).toMatchObject({ leader: 2, awaitsStore: true });
  });

  test("an administrator overrides the check", async () => {
    const site = await Site.tiered();
    await site.electUncleanly();
    expect(await site.admin({ ...skip, partition: 1 })).toMatchObject({ errorCode: 3 });
    expect(await site.admin({ ...skip, validateOnly: true })).toMatchObject({ errorCode: 0, partitions: [0] });
    expect(site.row().awaitsStore).toBe(true);
    await site.admin(skip);
    expect(site.row().awaitsStore).toBeUndefined();
  });

  test("disabling tiering ends the wait", async () => {
    const site = await Site.tiered();
    await site.electUncleanly();
    await site.alter("t", { ...OFF, "min.insync.replicas": "2" });
    expect([site.row().awaitsStore, site.row().minIsr]).toEqual([undefined, 2]);
  });
});

test("the timeline names the causes of tiering changes", async () => {
  const site = await Site.of();
  await site.createTopic("t", [[1, 2]]);
  await site.alter("t", TIERED);
  await site.electUncleanly();
  await site.setStore(2, { location: LOCATION, failure: { reason: "Unreachable", message: "no route" } });
  await site.setStore(2, { location: LOCATION });
  await site.report(2, { type: "storeChecked" });
  await site.report(2, { type: "storeConflict", generation: site.tiering().generation, claimedEpoch: 9 });
  await site.alter("t", OFF);
  const lines = site
    .broker(2)
    .events.map(({ cause, changes }) => [cause, ...changes.map((one) => one.effect)].join(" "));
  expect(lines).toContain("config-changed configured tiering-enabled");
  expect(lines.slice(-6)).toEqual([
    "unclean-election-requested elected possible-loss awaits-store",
    "store-failed",
    "store-available",
    "store-checked resumed",
    "store-conflict new-generation",
    "config-changed configured tiering-disabled",
  ]);
});
