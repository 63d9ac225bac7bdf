import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { leaderEpoch, NO_EPOCH, offset, type TopicId, topicId } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { ABILITIES } from "#contract/abilities.ts";
import type { AclRow } from "#contract/acls.ts";
import type { ConfigChange } from "#contract/admin-calls.ts";
import type { MirrorOutcome, MirrorRequest, SourceTopic } from "#contract/mirror.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import type { TopicRow } from "#contract/rows.ts";
import { snapshotRows, topicByName } from "./machine/state.ts";
import { FakeBroker, TestCluster } from "./testing/cluster.ts";

const { INVALID_CONFIG, INVALID_REQUEST, LEADER_NOT_AVAILABLE, POLICY_VIOLATION, TOPIC_ALREADY_EXISTS } = kafkaErrors;
const SOURCE: SourceTopic = {
  name: "orders",
  sourceClusterId: "old",
  sourceTopicId: topicId("a".repeat(32)),
  partitionCount: 2,
  config: { "retention.ms": "-1" },
};
const CLOSED = { leaderEpoch: leaderEpoch(0), logEnd: offset(7) };
const TENANT = { namespace: "shop", name: "orders", uid: "u", deletionPolicy: "Retain" } as const;

class Target extends TestCluster {
  get orders(): TopicRow {
    return topicByName(this.metadata.state, "orders")!;
  }

  async alter(change: MirrorRequest): Promise<MirrorOutcome> {
    const response = await this.admin({ kind: "alterMirror", change });
    return (response.kind === "alterMirror" ? response.results[0] : response) as MirrorOutcome;
  }

  async mirror(different: Partial<SourceTopic> = {}): Promise<number> {
    return (await this.alter({ kind: "mirrorTopics", topics: [{ ...SOURCE, ...different }] })).errorCode;
  }

  async advance(state: "draining" | "closing"): Promise<number> {
    return (await this.alter({ kind: "advanceMirrors", topicIds: [this.orders.topicId], state })).errorCode;
  }

  async promote(closedLogs = [CLOSED, CLOSED]): Promise<number> {
    const topics = [{ topicId: this.orders.topicId, closedLogs }];
    return (await this.alter({ kind: "promoteMirrors", topics, isForced: false, timeMs: 5 })).errorCode;
  }

  async configure(...changes: ConfigChange[]): Promise<void> {
    const resources = [{ kind: "topic", name: "orders", changes } as const];
    await this.admin({ kind: "alterConfigs", resources, validateOnly: false });
  }

  async deleteOrders(): Promise<void> {
    await this.admin({ kind: "deleteTopics", topics: [{ name: "orders", topicId: null }] });
  }
}

async function started(tenancy?: Tenancy): Promise<Target> {
  const cluster = new Target({ tenancy, config: { "default.replication.factor": "2" } });
  await cluster.controller.start();
  for (const id of [1, 2]) (await cluster.join(new FakeBroker(id, { abilities: ABILITIES }))).logEnd = 0;
  return cluster;
}

/** The states that broker 1 was told, and the queries of its logs, in order. */
const toldTo1 = (cluster: Target): string[] =>
  cluster.broker(1).received.flatMap((message) => {
    if (message.type === "queryLogEnds") return ["query"];
    return message.type === "delta" ? message.rows.topics.map(({ mirror }) => mirror?.state ?? "writable") : [];
  });

describe("starting", () => {
  test("an attempt that arrives after its retry does not create a deleted topic again", async () => {
    const cluster = await started();
    const change = { kind: "mirrorTopics", topics: [SOURCE] } as const;
    const send = (attempt: number) =>
      cluster.admin({
        kind: "alterMirror",
        change,
        stamp: { leaderEpoch: NO_EPOCH, series: "a", senderEpoch: 0, attempt },
      });
    expect(await send(1)).toMatchObject({ results: [{ errorCode: 0 }] });
    await cluster.deleteOrders();
    expect(await send(0)).toMatchObject({ kind: "failed", errorCode: kafkaErrors.REQUEST_TIMED_OUT });
    expect(cluster.orders).toBeNull();
  });

  test("a missing topic is never writable, and a repeated request changes nothing", async () => {
    const cluster = await started();
    expect([await cluster.mirror(), await cluster.mirror()]).toEqual([0, 0]);
    await settle();
    expect(toldTo1(cluster)).toEqual(["copying"]);
    expect(cluster.orders).toMatchObject({ partitionCount: 2, config: SOURCE.config, copiedConfig: SOURCE.config });
  });

  test("an empty topic is checked again while writes are blocked, and gets the source's partitions", async () => {
    const cluster = await started();
    await cluster.createTopic("orders", [[1, 2]]);
    expect(await cluster.mirror()).toBe(0);
    expect(toldTo1(cluster).slice(0, 4)).toEqual(["writable", "query", "checking", "query"]);
    expect(cluster.orders).toMatchObject({ mirror: { state: "copying" }, partitionCount: 2, config: SOURCE.config });
  });

  test("a topic with records is never blocked", async () => {
    const cluster = await started();
    await cluster.createTopic("orders", [[1, 2]]);
    cluster.broker(1).logEnd = 1;
    expect(await cluster.mirror()).toBe(TOPIC_ALREADY_EXISTS);
    expect(toldTo1(cluster)).toEqual(["writable", "query"]);
  });

  test.each([
    ["gets a record", 1, TOPIC_ALREADY_EXISTS],
    ["has a silent leader", null, LEADER_NOT_AVAILABLE],
  ])("a topic that %s after the first check is left as it was", async (_, logEnd, errorCode) => {
    const cluster = await started();
    await cluster.createTopic("orders", [[1, 2]]);
    const before = cluster.orders;
    Object.defineProperty(cluster.broker(1), "logEnd", { get: () => (cluster.orders.mirror ? logEnd : 0) });
    const outcome = cluster.mirror();
    await cluster.pass(5000);
    expect(await outcome).toBe(errorCode);
    expect(cluster.orders).toEqual(before);
  });

  test("the next controller unblocks a topic whose check was interrupted", async () => {
    const cluster = await started();
    await cluster.createTopic("orders", [[1, 2]]);
    Object.defineProperty(cluster.broker(1), "logEnd", { get: () => (cluster.orders.mirror ? null : 0) });
    void cluster.mirror();
    await cluster.pass(100);
    expect(cluster.orders.mirror?.state).toBe("checking");
    await cluster.newController().start();
    await cluster.pass(100);
    expect(cluster.orders.mirror).toBeUndefined();
  });

  test.each([
    [[], kafkaErrors.TOPIC_AUTHORIZATION_FAILED],
    [[{ namespaces: ["other"], topics: ["*"] }], kafkaErrors.TOPIC_AUTHORIZATION_FAILED],
    [[{ namespaces: ["shop"], topics: ["ord*"] }], 0],
  ])("a tenant's topic needs an adoption grant, also after its Topic is gone: %j", async (adoption, errorCode) => {
    const cluster = await started({ namespace: "kafka", adoption, creation: [], limits: [{ topicPrefixes: ["*"] }] });
    const topic = { name: "orders", partitionCount: 1, replicationFactor: 1, assignments: null, config: {} };
    await cluster.admin({ kind: "createTopics", topics: [{ ...topic, owner: TENANT }], validateOnly: false });
    expect(await cluster.mirror()).toBe(errorCode);
    await cluster.admin({ kind: "ownTopics", topics: [{ topicId: cluster.orders.topicId, owner: null }] });
    expect(await cluster.mirror()).toBe(errorCode);
  });

  test("a topic whose promotion might not fit into its row is neither created nor grown", async () => {
    const cluster = await started();
    expect(await cluster.mirror({ partitionCount: 5001 })).toBe(kafkaErrors.INVALID_PARTITIONS);
    expect(await cluster.mirror()).toBe(0);
    expect(await cluster.mirror({ partitionCount: 5001 })).toBe(kafkaErrors.INVALID_PARTITIONS);
    expect(cluster.orders.partitionCount).toBe(2);
  });

  test("internal topics, local settings, more partitions and another source are rejected", async () => {
    const cluster = await started();
    expect(await cluster.mirror({ name: "__consumer_offsets" })).toBe(INVALID_REQUEST);
    expect(await cluster.mirror({ config: { "min.insync.replicas": "1" } })).toBe(INVALID_CONFIG);
    expect(await cluster.mirror({ partitionCount: -1 })).toBe(kafkaErrors.INVALID_PARTITIONS);
    await cluster.createTopic("orders", [[1], [1], [1]]);
    expect(await cluster.mirror()).toBe(TOPIC_ALREADY_EXISTS);
    expect(await cluster.mirror({ partitionCount: 3 })).toBe(0);
    expect(await cluster.mirror({ sourceTopicId: "b".repeat(32) as TopicId })).toBe(TOPIC_ALREADY_EXISTS);
  });
});

describe("a mirrored topic", () => {
  test("gets partitions only from its source", async () => {
    const cluster = await started();
    await cluster.mirror();
    const topics = [{ name: "orders", totalCount: 5, assignments: null }];
    const response = await cluster.admin({ kind: "createPartitions", topics, validateOnly: false });
    expect(response).toMatchObject({ topics: [{ errorCode: POLICY_VIOLATION }] });
    await cluster.mirror({ partitionCount: 3 });
    expect(cluster.orders.partitionCount).toBe(3);
  });

  test("keeps a local setting, and falls back to the source's value when that is deleted", async () => {
    const cluster = await started();
    await cluster.mirror();
    await cluster.configure({ key: "retention.ms", operation: "set", value: "5000" });
    await cluster.mirror({ config: { "retention.ms": "9000", "retention.bytes": "100" } });
    expect(cluster.orders.config).toEqual({ "retention.ms": "5000", "retention.bytes": "100" });
    await cluster.configure({ key: "retention.ms", operation: "delete", value: null });
    expect(cluster.orders.config["retention.ms"]).toBe("9000");
    await cluster.mirror();
    expect(cluster.orders.config["retention.ms"]).toBe("-1");
  });

  test.each(["created", "marked", "mirrored"])("that is %s syncs if its source does, and never stops", async (kind) => {
    const cluster = await started();
    if (kind === "marked") await cluster.createTopic("orders", [[1, 2]]);
    if (kind === "mirrored") await cluster.mirror();
    for (const isSynced of [true, false]) {
      expect(await cluster.mirror({ isSynced })).toBe(0);
      expect(cluster.orders.config["flush.messages"]).toBe("1");
    }
    // After a rollback, a mirror sends these back to a controller that rejects flush.messages.
    expect(cluster.orders.copiedConfig).toEqual(SOURCE.config);
    await cluster.advance("closing");
    await cluster.promote();
    expect(cluster.orders.copiedConfig).toEqual({ ...SOURCE.config, "flush.messages": "1" });
  });

  test("keeps a local flush.messages, and gets no other value than 1 from a mirror", async () => {
    const cluster = await started();
    await cluster.mirror();
    expect(await cluster.mirror({ config: { "flush.messages": "10000" } })).toBe(INVALID_CONFIG);
    await cluster.configure({ key: "flush.messages", operation: "set", value: "5" });
    await cluster.mirror({ isSynced: true });
    expect(cluster.orders.config["flush.messages"]).toBe("5");
  });

  test("is promoted only after all its logs are closed, and no step leads back", async () => {
    const cluster = await started();
    await cluster.mirror();
    expect(await cluster.promote()).toBe(INVALID_REQUEST);
    expect([await cluster.advance("closing"), await cluster.advance("draining")]).toEqual([0, 0]);
    expect(await cluster.mirror({ partitionCount: 3 })).toBe(0);
    expect(cluster.orders).toMatchObject({ mirror: { state: "closing" }, partitionCount: 2 });
    expect(await cluster.promote([CLOSED])).toBe(INVALID_REQUEST);
    expect([await cluster.promote(), await cluster.promote([]), await cluster.advance("closing")]).toEqual([0, 0, 0]);
    expect(cluster.orders.mirror).toBeUndefined();
    expect(cluster.orders.closedLogs).toEqual([CLOSED, CLOSED]);
    await cluster.pass(2000);
    const events = cluster.broker(1).events.filter(({ cause }) => cause === "mirroring");
    expect(JSON.stringify(events)).toMatch(/"created".*"promoted"/);
  });

  test("keeps its first failure, and can then be closed but not drained", async () => {
    const cluster = await started();
    await cluster.mirror();
    for (const reason of ["First", "Second"]) {
      await cluster.alter({ kind: "failMirrors", topics: [{ topicId: cluster.orders.topicId, reason, message: "" }] });
    }
    expect(cluster.orders.mirror?.failure?.reason).toBe("First");
    expect([await cluster.advance("draining"), await cluster.advance("closing")]).toEqual([INVALID_REQUEST, 0]);
  });

  test.each([
    [["SourceTopicDeleted"], undefined],
    [["SchemaConflict"], undefined],
    [["SourceTopicDeleted", "SourceTruncated", "SchemaConflict"], "SourceTruncated"],
  ])("that has failed with %j has the failure %s when it is mirrored again", async (reasons, remaining) => {
    const cluster = await started();
    await cluster.mirror();
    for (const reason of reasons) {
      await cluster.alter({ kind: "failMirrors", topics: [{ topicId: cluster.orders.topicId, reason, message: "" }] });
    }
    await cluster.mirror({ sourceTopicId: "b".repeat(32) as TopicId });
    expect(cluster.orders.mirror?.failure).toBeDefined();
    await cluster.mirror();
    expect(cluster.orders.mirror?.failure?.reason).toBe(remaining);
  });

  test("is copied again after its deletion, but never after its promotion", async () => {
    const cluster = await started();
    await cluster.mirror();
    await cluster.deleteOrders();
    expect(await cluster.mirror()).toBe(0);
    await cluster.advance("closing");
    await cluster.promote();
    expect(await cluster.mirror()).toBe(POLICY_VIOLATION);
    await cluster.deleteOrders();
    expect(await cluster.mirror()).toBe(POLICY_VIOLATION);
    expect(snapshotRows(cluster.metadata.state).promotions).toMatchObject([{ name: "orders", timeMs: 5 }]);
    expect(await cluster.mirror({ sourceTopicId: "b".repeat(32) as TopicId })).toBe(0);
  });
});

test("only copied ACLs are removed, and a tenant's User gets only Denies", async () => {
  const cluster = await started({ namespace: "kafka", adoption: [], creation: [], limits: [] });
  const aclOf = (user: string): AclRow => ({
    ...{ resourceType: "TOPIC", resourceName: "orders", patternType: "LITERAL", host: "*" },
    ...{ principal: `User:${user}`, operation: "READ", permission: "ALLOW" },
  });
  const user = { name: "tenant", owner: TENANT, verifiers: {}, acls: [], overlapMs: 0 };
  await cluster.admin({ kind: "manageUser", user, nowMs: 0 });
  await cluster.admin({ kind: "createAcls", acls: [aclOf("local")] });
  const acls = ["tenant", "local", "copied"].map(aclOf);
  const stored = (): AclRow[] => [...cluster.metadata.state.security.acls.values()];
  expect((await cluster.alter({ kind: "mirrorAcls", acls, removedAcls: [] })).errorCode).toBe(POLICY_VIOLATION);
  expect(stored()).toEqual([aclOf("local"), { ...aclOf("copied"), isMirrored: true }]);
  await cluster.alter({ kind: "mirrorAcls", acls: [], removedAcls: acls });
  expect(stored()).toEqual([aclOf("local")]);
  const denial: AclRow = { ...aclOf("tenant"), permission: "DENY" };
  expect((await cluster.alter({ kind: "mirrorAcls", acls: [denial], removedAcls: [] })).errorCode).toBe(0);
  await cluster.admin({ kind: "createAcls", acls: [denial] });
  await cluster.alter({ kind: "mirrorAcls", acls: [], removedAcls: [denial] });
  expect(stored()).toEqual([aclOf("local"), denial]);
});

test("gaps are stored once, and outlive the promotion", async () => {
  const cluster = await started();
  await cluster.mirror();
  for (const [fromOffset, toOffset] of [
    [5, 10],
    [5, 10],
    [5, 12],
    [20, 21],
  ] as const) {
    const topics = [{ topicId: cluster.orders.topicId, gap: { partition: 1, fromOffset, toOffset } }];
    await cluster.alter({ kind: "annotateMirrors", topics });
  }
  expect(cluster.orders.mirror?.gaps).toEqual([{ partition: 1, fromOffset: 5, toOffset: 21, offsetCount: 8 }]);
  await cluster.advance("closing");
  await cluster.promote();
  expect([...cluster.metadata.state.promotions.values()]).toMatchObject([{ missedOffsets: 8 }]);
});

test("a stalled topic drains only after it has resumed", async () => {
  const cluster = await started();
  await cluster.mirror();
  for (const stall of [{ reason: "SourceTopicDeleted", message: "" }, null]) {
    await cluster.alter({ kind: "annotateMirrors", topics: [{ topicId: cluster.orders.topicId, stall }] });
    expect(await cluster.advance("draining")).toBe(stall === null ? 0 : INVALID_REQUEST);
  }
});
