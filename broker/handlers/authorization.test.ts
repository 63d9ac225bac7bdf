import { beforeEach, describe, expect, test } from "@jest/globals";
import type { BrokerId, PartitionEpoch, PartitionIndex, TopicId } from "#base/ids.ts";
import { NO_TOPIC_ID, offset } from "#base/ids.ts";
import { type AclRow, type Operation, type ResourceType } from "#contract/acls.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { writerOf } from "./records/produce-transaction.ts";
import type { AuthorizationMode } from "../security/access-control.ts";
import { idOf, partitionRow, TestBroker } from "../testing/test-broker.ts";
import type { TestClient } from "../testing/test-client.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { heartbeat } from "#protocol/apis/12-heartbeat.ts";
import { describeGroups } from "#protocol/apis/15-describe-groups.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { deleteRecords } from "#protocol/apis/21-delete-records.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { alterConfigs } from "#protocol/apis/33-alter-configs.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { describeDamage } from "#protocol/apis/32000-describe-damage.ts";
import { skipDamaged } from "#protocol/apis/32001-skip-damaged.ts";
import { skipStoreCheck } from "#protocol/apis/32004-skip-store-check.ts";
import { alterMirror, MIRROR_OPERATIONS } from "#protocol/apis/32050-alter-mirror.ts";
import { appendMirrored } from "#protocol/apis/32051-append-mirrored.ts";
import { describeMirror } from "#protocol/apis/32052-describe-mirror.ts";
import { mirrorReports } from "#protocol/apis/32053-mirror-reports.ts";
import { describeMirroredGroups } from "#protocol/apis/32055-describe-mirrored-groups.ts";
import { commitMirroredOffsets } from "#protocol/apis/32056-commit-mirrored-offsets.ts";
import { describeBalancing } from "#protocol/apis/32030-describe-balancing.ts";
import { planReassignments } from "#protocol/apis/32031-plan-reassignments.ts";
import { demoteBroker } from "#protocol/apis/32032-demote-broker.ts";
import { listSetAside } from "#protocol/apis/32010-list-set-aside.ts";
import { readSetAside } from "#protocol/apis/32011-read-set-aside.ts";
import { releaseSetAside } from "#protocol/apis/32012-release-set-aside.ts";
import { electLeaders } from "#protocol/apis/43-elect-leaders.ts";
import { listPartitionReassignments } from "#protocol/apis/46-list-partition-reassignments.ts";
import { describeUserScramCredentials } from "#protocol/apis/50-describe-user-scram-credentials.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { describeCluster } from "#protocol/apis/60-describe-cluster.ts";
import { describeTopicPartitions } from "#protocol/apis/75-describe-topic-partitions.ts";

const [TOPIC_DENIED, GROUP_DENIED, CLUSTER_DENIED, ID_DENIED] = [29, 30, 31, 53];
const SECRET = "secret";
const P0 = 0 as PartitionIndex;

let broker: TestBroker;
let client: TestClient;

function begin(mode: AuthorizationMode = "Enforce"): void {
  broker = new TestBroker({ authorization: { superUsers: ["User:admin"], mode } });
  for (const [id, name] of ["open", SECRET].entries()) broker.addTopic({ name, id: id + 1 });
  allow("READ", "TOPIC", "open");
  client = broker.connect();
}

/** Of clients who have not logged in. */
function allow(operation: Operation, resourceType: ResourceType, resourceName: string): void {
  const of = { patternType: "LITERAL", principal: "User:ANONYMOUS", host: "*", permission: "ALLOW" } as const;
  const acl: AclRow = { ...of, resourceType, resourceName, operation };
  broker.apply({ security: { decoyKey: "d", users: [], acls: [acl] } });
}

beforeEach(() => begin());

const topics = (...names: (string | TopicId)[]) =>
  names.map((name) => (name.length === 32 ? { topicId: name as TopicId, name: null } : { name }));

const describeTopics = async (asked: ReturnType<typeof topics> | null) => {
  const answer = await client.request(metadata, 12, {
    topics: asked,
    allowAutoTopicCreation: true,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: true,
  });
  return answer.topics.map(({ name, errorCode, topicId }) => [name, errorCode, topicId]);
};

describe("a topic that a client may not see", () => {
  test("is omitted from listings, and is denied by name whether or not it exists", async () => {
    expect(await describeTopics(null)).toEqual([["open", 0, idOf(1)]]);
    const found = await describeTopics(topics(SECRET, "none", idOf(2), idOf(9)));
    expect(found).toEqual([
      [SECRET, TOPIC_DENIED, NO_TOPIC_ID],
      ["none", TOPIC_DENIED, NO_TOPIC_ID],
      [null, TOPIC_DENIED, idOf(2)],
      [null, 100, idOf(9)],
    ]);
    expect(broker.asked).toEqual([]);
  });

  test("cannot be part of a reassignment plan", async () => {
    allow("DESCRIBE", "CLUSTER", "kafka-cluster");
    broker.admin = async () => ({ kind: "planReassignments", moves: [], copyBytes: 0, brokers: [] });
    const plan = async (topics: string[] | null): Promise<number> =>
      (await client.request(planReassignments, 0, { topics, brokers: null, removedBrokers: [], timeoutMs: 1 }))
        .errorCode;
    for (const denied of [null, [SECRET], ["none"]]) expect(await plan(denied)).toBe(TOPIC_DENIED);
    expect(await plan(["open"])).toBe(0);
  });

  test("is omitted from DescribeDamage", async () => {
    const damaged = [{ broker: 2 as BrokerId, ranges: [{ from: offset(1), to: offset(2) }] }];
    const changed = { damaged, partitionEpoch: 8 as PartitionEpoch };
    broker.apply({ partitions: [1, 2].map((id) => ({ ...partitionRow({ name: "", id }, 0), ...changed })) });
    const described = async (topic: string | null): Promise<string[]> =>
      (await client.request(describeDamage, 0, { topic })).partitions.map((one) => one.topic);
    expect([await described(null), await described(SECRET)]).toEqual([["open"], []]);
  });

  test("is hidden by every other request that names topics, too", async () => {
    const names = [SECRET, "none"];
    const page = { topics: names.map((name) => ({ name })), responsePartitionLimit: 10, cursor: null };
    const described = await client.request(describeTopicPartitions, 0, page);
    expect(described.topics.map(({ errorCode, topicId }) => [errorCode, topicId])).toEqual([
      [TOPIC_DENIED, NO_TOPIC_ID],
      [TOPIC_DENIED, NO_TOPIC_ID],
    ]);
    const offsets = await client.request(listOffsets, 7, {
      replicaId: -1 as BrokerId,
      isolationLevel: 0,
      topics: names.map((name) => ({
        name,
        partitions: [{ partitionIndex: P0, currentLeaderEpoch: -1 as never, timestamp: -1 }],
      })),
      timeoutMs: 0,
    });
    expect(offsets.topics.map(({ partitions }) => partitions[0]?.errorCode)).toEqual([TOPIC_DENIED, TOPIC_DENIED]);
    const wanted = { numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    const made = await client.request(createTopics, 7, { topics: names.map((name) => ({ name, ...wanted })) });
    expect(made.topics.map(({ errorCode }) => errorCode)).toEqual([TOPIC_DENIED, TOPIC_DENIED]);
    const gone = await client.request(deleteTopics, 6, {
      topics: names.map((name) => ({ name, topicId: NO_TOPIC_ID })),
      topicNames: [],
      timeoutMs: 1,
    });
    expect(gone.responses.map(({ errorCode }) => errorCode)).toEqual([TOPIC_DENIED, TOPIC_DENIED]);
    expect(broker.asked).toEqual([]);
  });
});

test("DeleteTopics by name requires Describe, and reports an unknown topic to a client that has Describe", async () => {
  const ofSecret = { resourceType: "TOPIC", resourceName: SECRET, patternType: "LITERAL", host: "*" } as const;
  const acl: AclRow = { ...ofSecret, principal: "User:ANONYMOUS", operation: "DESCRIBE", permission: "DENY" };
  broker.apply({ security: { decoyKey: "d", users: [], acls: [acl] } });
  allow("DELETE", "TOPIC", SECRET);
  allow("DESCRIBE", "TOPIC", "none");
  const topicNames = [SECRET, "none", "open"];
  const { responses } = await client.request(deleteTopics, 5, { topics: [], topicNames, timeoutMs: 1 });
  expect(responses.map(({ errorCode }) => errorCode)).toEqual([TOPIC_DENIED, 3, TOPIC_DENIED]);
  expect(broker.asked).toEqual([]);
});

test("DescribeConfigs with an empty list of keys returns all keys", async () => {
  allow("DESCRIBE_CONFIGS", "TOPIC", "open");
  const describeKeys = (configurationKeys: string[] | null) =>
    client.request(describeConfigs, 4, { resources: [{ resourceType: 2, resourceName: "open", configurationKeys }] });
  expect(await describeKeys([])).toEqual(await describeKeys(null));
});

describe("records", () => {
  const write = async (name: string, transactionalId: string | null = null) => {
    const partitionData = [{ index: P0, records: new Uint8Array(1) }];
    const body = { transactionalId, acks: -1, timeoutMs: 1, topicData: [{ name, partitionData }] };
    const { responses } = await client.request(produce, 9, body);
    return responses[0]?.partitionResponses[0]?.errorCode;
  };
  const read = async (name: string, replicaId = -1) => {
    const partitions = [{ partition: P0, fetchOffset: 0 as never, partitionMaxBytes: 1 }];
    const body = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: name, partitions }], forgottenTopicsData: [] };
    const asked = { ...body, replicaId: replicaId as BrokerId, rackId: "", isolationLevel: 0, maxBytes: 1 };
    const { responses } = await client.request(fetch, 11, { ...asked, sessionId: 0, sessionEpoch: -1 });
    return responses[0]?.partitions[0]?.errorCode;
  };

  test("are written with WRITE only, and under a transactional id with WRITE on that", async () => {
    expect([await write("open"), await write("none"), await write("__consumer_offsets")]).toEqual([29, 29, 29]);
    allow("WRITE", "TOPIC", "open");
    // The batch is no batch, which is looked at after the rights.
    expect([await write("open"), await write("open", "id")]).toEqual([2, ID_DENIED]);
  });

  test("with an empty transactional id need no permission on it, but cannot be transactional", async () => {
    allow("WRITE", "TOPIC", "open");
    expect(await write("open", "")).toBe(await write("open", null));
    const producer = { id: 1, epoch: 0, baseSequence: 0 };
    const records = buildBatch([{ value: "v", timestamp: 1 }], { isTransactional: true, producer });
    const topicData = [{ name: "open", partitionData: [{ index: P0, records }] }];
    expect(writerOf({ transactionalId: "", topicData } as never).errorCode).toBe(ID_DENIED);
  });

  test("are refused under a transactional id without WRITE on that, in every version", async () => {
    allow("WRITE", "TOPIC", "open");
    const partitionData = [{ index: P0, records: new Uint8Array(1) }];
    const body = { transactionalId: "id", acks: -1, timeoutMs: 1, topicData: [{ name: "open", partitionData }] };
    for (let version = 3; version <= 11; version++) {
      const { responses } = await client.request(produce, version, body);
      expect([version, responses[0]?.partitionResponses[0]?.errorCode]).toEqual([version, ID_DENIED]);
    }
  });

  test("are read with READ only; saying to be a broker gives no right", async () => {
    expect([await read("open"), await read(SECRET), await read(SECRET, 2)]).toEqual([0, 29, 29]);
  });
});

test("a group is its members' who may read it; who may describe it sees it", async () => {
  const beat = async () =>
    (await client.request(heartbeat, 4, { groupId: "g", generationId: 1, memberId: "m" })).errorCode;
  const described = async () =>
    (await client.request(describeGroups, 5, { groups: ["g"], includeAuthorizedOperations: true })).groups[0]
      ?.errorCode;
  const found = async (keyType: number) =>
    (await client.request(findCoordinator, 4, { key: "", keyType, coordinatorKeys: ["g"] })).coordinators[0]?.errorCode;
  const partitions = [{ partitionIndex: P0, committedOffset: 1 as never, committedMetadata: null }];
  const commit = { groupId: "g", generationIdOrMemberEpoch: -1, memberId: "", topics: [{ name: "open", partitions }] };
  const committed = await client.request(offsetCommit, 8, commit);
  const groups = [{ groupId: "g", topics: null }];
  const offsets = await client.request(offsetFetch, 8, { groupId: "", topics: [], groups, requireStable: false });
  const deleted = await client.request(deleteGroups, 2, { groupsNames: ["g"] });
  expect([
    await beat(),
    await described(),
    await found(0),
    committed.topics[0]?.partitions[0]?.errorCode,
    offsets.groups[0]?.errorCode,
    deleted.results[0]?.errorCode,
  ]).toEqual(Array.from({ length: 6 }, () => GROUP_DENIED));
  expect(await found(1)).toBe(ID_DENIED);
  expect(broker.asked).toEqual([]);
  allow("READ", "GROUP", "g");
  expect([await beat(), await described()]).not.toContain(GROUP_DENIED);
});

describe("a producer gets its id", () => {
  const ask = async (transactionalId: string | null = null) =>
    (await client.request(initProducerId, 4, { transactionalId, transactionTimeoutMs: 1 })).errorCode;

  test("with the right to write to any topic, or to write idempotently at all", async () => {
    expect([await ask(), await ask("id")]).toEqual([CLUSTER_DENIED, ID_DENIED]);
    allow("WRITE", "TOPIC", "anything");
    expect(await ask()).not.toBe(CLUSTER_DENIED);
    begin();
    allow("IDEMPOTENT_WRITE", "CLUSTER", "kafka-cluster");
    expect(await ask()).not.toBe(CLUSTER_DENIED);
  });
});

test("what is asked of the cluster takes rights to the cluster", async () => {
  const any = { resourceNameFilter: null, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1 };
  const resource = (resourceType: number, resourceName: string) => ({ resourceType, resourceName, configs: [] });
  const asked = [resource(2, "open"), resource(4, "1"), resource(32, "g")];
  const described = await client.request(describeConfigs, 4, {
    resources: asked.map((one) => ({ ...one, configurationKeys: null })),
  });
  const altered = await client.request(alterConfigs, 1, { resources: asked, validateOnly: false });
  for (const results of [described.results, altered.responses]) {
    expect(results.map(({ errorCode }) => errorCode)).toEqual([TOPIC_DENIED, CLUSTER_DENIED, GROUP_DENIED]);
  }
  const grown = { topics: [{ name: "open", count: 5, assignments: null }], timeoutMs: 1, validateOnly: false };
  expect((await client.request(createPartitions, 3, grown)).results[0]?.errorCode).toBe(TOPIC_DENIED);
  const cut = { topics: [{ name: "open", partitions: [{ partitionIndex: P0, offset: 0 as never }] }], timeoutMs: 1 };
  expect((await client.request(deleteRecords, 2, cut)).topics[0]?.partitions[0]?.errorCode).toBe(TOPIC_DENIED);
  const errors = [
    (await client.request(describeAcls, 3, { resourceTypeFilter: 1, patternTypeFilter: 1, ...any })).errorCode,
    (await client.request(describeLogDirs, 4, { topics: null })).errorCode,
    (await client.request(listPartitionReassignments, 0, { topics: null })).errorCode,
    (await client.request(electLeaders, 2, { electionType: 0, topicPartitions: null })).errorCode,
    (await client.request(describeUserScramCredentials, 0, { users: null })).errorCode,
    (await client.request(skipDamaged, 0, { topic: "open", partition: P0, validateOnly: true, timeoutMs: 1 }))
      .errorCode,
    (await client.request(skipStoreCheck, 0, { topic: "open", partition: 0, validateOnly: true, timeoutMs: 1 }))
      .errorCode,
    (await client.request(alterMirror, 0, { operation: 0, timeoutMs: 1 })).errorCode,
    (await client.request(demoteBroker, 0, { broker: 1 as BrokerId, isDemoted: true, isForced: false, timeoutMs: 1 }))
      .errorCode,
    (await client.request(describeBalancing, 0, { timeoutMs: 1 })).errorCode,
    (await client.request(planReassignments, 0, { topics: null, brokers: null, removedBrokers: [], timeoutMs: 1 }))
      .errorCode,
  ];
  expect(errors).toEqual(Array.from({ length: 11 }, () => CLUSTER_DENIED));
  const cluster = await client.request(describeCluster, 1, {
    includeClusterAuthorizedOperations: true,
    includeFencedBrokers: false,
  });
  expect([cluster.errorCode, cluster.clusterAuthorizedOperations]).toEqual([0, 0]);
});

test("Describe on the cluster lists the copied ACLs, but does not change them", async () => {
  broker.admin = async () => ({ kind: "alterMirror", results: [] });
  const send = async (change: object): Promise<number> =>
    (await client.request(alterMirror, 0, { operation: MIRROR_OPERATIONS.copyAcls, timeoutMs: 1, ...change }))
      .errorCode;
  expect(await send({})).toBe(CLUSTER_DENIED);
  allow("DESCRIBE", "CLUSTER", "kafka-cluster");
  expect(await send({})).toBe(0);
  const acls = [...broker.image.security!.acls.values()];
  for (const change of [{ acls }, { removedAcls: acls }, { operation: MIRROR_OPERATIONS.close }]) {
    expect(await send(change)).toBe(CLUSTER_DENIED);
  }
});

test("set-aside records require Describe, Read and Delete on their topic", async () => {
  const range = {
    partition: 0,
    from: 0,
    to: 1,
    epochBefore: -1,
    lastEpoch: 0,
    sizeBytes: 70,
    atMs: 1,
    reason: "removed",
  };
  const setAside = {
    copies: [1, 2, 9].map((id) => ({ ...range, id: String(id), topicId: idOf(id) })),
    expiresAtMs: () => null,
    read: async () => ({ records: new Uint8Array(), next: null }),
    release: async () => undefined,
  };
  Object.assign(broker.context, { setAside });
  expect((await client.request(listSetAside, 0, { topic: null })).copies).toMatchObject([{ topic: "open" }]);
  const read = async (topic: string, id: string) =>
    (await client.request(readSetAside, 0, { topic, id, cursor: null })).errorCode;
  const release = async () => (await client.request(releaseSetAside, 0, { topic: "open", id: "1" })).errorCode;
  expect([await read("open", "1"), await read("open", "2"), await read(SECRET, "2"), await release()]).toEqual([
    0,
    91,
    TOPIC_DENIED,
    TOPIC_DENIED,
  ]);
  allow("ALL", "TOPIC", "*");
  expect([await release(), await read(idOf(9), "9")]).toEqual([0, CLUSTER_DENIED]);
});

test("users are altered by who may alter the cluster, and others learn nothing", async () => {
  const deletions = [1, 7].map((mechanism) => ({ name: `of ${mechanism}`, mechanism }));
  const { results } = await client.request(alterUserScramCredentials, 0, { deletions, upsertions: [] });
  expect(results.map(({ errorCode }) => errorCode)).toEqual([CLUSTER_DENIED, CLUSTER_DENIED]);
});

test("a broker that has not received the ACLs serves no client, instead of denying access", async () => {
  const authorization = { superUsers: [], mode: "Enforce" } as const;
  await new TestBroker({ authorization }).connect().closed();
  const reporting = new TestBroker({ authorization: { ...authorization, mode: "Report" } }).connect();
  expect((await reporting.request(listGroups, 4, { statesFilter: [], typesFilter: [] })).errorCode).toBe(0);
});

test("rules are made and shown by who may alter and describe the cluster", async () => {
  allow("ALTER", "CLUSTER", "kafka-cluster");
  broker.admin = async (request) => {
    if (request.kind !== "createAcls") throw new Error("only rules are expected");
    broker.apply({ security: { decoyKey: "d", users: [], acls: request.acls } });
    return { kind: "createAcls", acls: request.acls.map(() => ({ errorCode: 0, errorMessage: null })) };
  };
  const of = { resourceType: 2, resourceName: "t", principal: "User:ann", host: "*", permissionType: 3 };
  const creations = [3, 99, 4].map((operation) => ({ ...of, resourcePatternType: 4, operation }));
  const { results } = await client.request(createAcls, 3, { creations });
  expect(results.map(({ errorCode }) => errorCode)).toEqual([0, 42, 0]);
  const filter = { resourceTypeFilter: 2, resourceNameFilter: "tea", patternTypeFilter: 2, hostFilter: null };
  const asked = { ...filter, principalFilter: "User:ann", operation: 1, permissionType: 1 };
  const { resources } = await client.request(describeAcls, 3, asked);
  expect(resources).toMatchObject([{ resourceName: "t", patternType: 4, acls: [{ operation: 3 }, { operation: 4 }] }]);
});

test("a denial is a line that says who lacks what, and is counted", async () => {
  await describeTopics(topics(SECRET));
  const line = broker.lines.find(({ message }) => message === "authorization denied");
  expect(line?.fields).toMatchObject({
    principal: "User:ANONYMOUS",
    operation: "DESCRIBE",
    resource: `TOPIC ${SECRET}`,
    api: "Metadata",
    why: "no ACL allows the operation",
  });
  const reading = broker.metrics.read().find(({ name }) => name === "tidemark_authorization_denials_total");
  expect([...(reading?.samples ?? [])].map(({ value }) => value)).toEqual([1]);
});

test("while authorization only reports, everything is served, and what would be refused is said", async () => {
  begin("Report");
  expect((await describeTopics(null)).length).toBe(2);
  expect(await describeTopics(topics(SECRET))).toEqual([[SECRET, 0, idOf(2)]]);
  expect(broker.lines.map(({ message }) => message)).toContain("authorization would be denied (not enforced)");
});

test("mirrored offsets need permissions on the group, and their commit also Alter on the cluster", async () => {
  const groups = [{ groupId: "g", isShareGroup: false, isReturn: false, offsets: [] }];
  const commit = async () => (await client.request(commitMirroredOffsets, 0, { groups })).groups[0]!.errorCode;
  expect(await commit()).toBe(CLUSTER_DENIED);
  allow("ALTER", "CLUSTER", "kafka-cluster");
  expect(await commit()).toBe(GROUP_DENIED);
  const described = await client.request(describeMirroredGroups, 0, { groupIds: ["g"] });
  expect(described.groups[0]!.errorCode).toBe(GROUP_DENIED);
});

test("the check before a promotion requires Alter on the cluster", async () => {
  const query = Buffer.from(JSON.stringify({ kind: "listChecks", mirrorId: "a" }));
  expect((await client.request(mirrorReports, 0, { query, timeoutMs: 1 })).errorCode).toBe(CLUSTER_DENIED);
});

test("a mirrored topic is listed only with Describe on it, and copied only with Alter on the cluster", async () => {
  const mirror = { sourceClusterId: "old", sourceTopicId: idOf(9), state: "copying" } as const;
  broker.apply({ topics: [...broker.image.topics()].map((row) => ({ ...row, mirror })) });
  allow("WRITE", "TOPIC", "open");
  const described = await client.request(describeMirror, 0, { topics: null });
  expect(described.topics.map(({ name }) => name)).toEqual(["open"]);
  const appends = [{ name: "open", sourceTopicId: idOf(9), partitions: [{ partition: P0, records: null }] }];
  const appended = await client.request(appendMirrored, 0, { timeoutMs: 1, sourceClusterId: "old", topics: appends });
  expect(appended.topics[0]!.partitions[0]!.errorCode).toBe(CLUSTER_DENIED);
});

test("the controller learns which client changes a group's settings", async () => {
  allow("ALTER_CONFIGS", "GROUP", "g");
  const configs = [{ name: "errors.deadletterqueue.topic.name", configOperation: 0, value: "dlq.g" }];
  const resources = [{ resourceType: 32, resourceName: "g", configs }];
  await client.request(incrementalAlterConfigs, 1, { resources, validateOnly: false });
  expect(broker.asked).toMatchObject([{ resources: [{ name: "g", author: { principal: "User:ANONYMOUS" } }] }]);
});
