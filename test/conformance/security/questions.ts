import type { BrokerId, LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import { NO_TOPIC_ID } from "#base/ids.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { joinGroup } from "#protocol/apis/11-join-group.ts";
import { heartbeat } from "#protocol/apis/12-heartbeat.ts";
import { leaveGroup } from "#protocol/apis/13-leave-group.ts";
import { syncGroup } from "#protocol/apis/14-sync-group.ts";
import { describeGroups } from "#protocol/apis/15-describe-groups.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { deleteRecords } from "#protocol/apis/21-delete-records.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import { describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { deleteAcls } from "#protocol/apis/31-delete-acls.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { alterConfigs } from "#protocol/apis/33-alter-configs.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { describeDelegationToken } from "#protocol/apis/41-describe-delegation-token.ts";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { electLeaders } from "#protocol/apis/43-elect-leaders.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { alterPartitionReassignments } from "#protocol/apis/45-alter-partition-reassignments.ts";
import { listPartitionReassignments } from "#protocol/apis/46-list-partition-reassignments.ts";
import { offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { describeUserScramCredentials } from "#protocol/apis/50-describe-user-scram-credentials.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { describeCluster } from "#protocol/apis/60-describe-cluster.ts";
import { describeProducers } from "#protocol/apis/61-describe-producers.ts";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import { consumerGroupDescribe } from "#protocol/apis/69-consumer-group-describe.ts";
import { listConfigResources } from "#protocol/apis/74-list-config-resources.ts";
import { describeTopicPartitions } from "#protocol/apis/75-describe-topic-partitions.ts";
import { quotaQuestions, quotasFirst } from "./quota-questions.ts";
import type { Draft } from "#protocol/schema.ts";
import type { RawClient } from "./raw-client.ts";
import { shareQuestions } from "./share-questions.ts";

/** What was made before anybody asks. */
export interface World {
  readonly topicIds: ReadonlyMap<string, TopicId>;
}

/** Topics: `read` and `written` are named after what alice may do to them; nobody but the super user sees `secret`. */
export const TOPICS = ["read", "written", "secret"] as const;
const ASKED = [...TOPICS, "none"];

const P0 = 0 as PartitionIndex;
const NO_EPOCH = -1 as LeaderEpoch;
const START = 0 as Offset;
const ANYBODY = -1 as BrokerId;

/** Both systems look a group's patterns up at most every 10 s, and the user before may just have had them look. */
const TURNS = 48;
const TURN_MS = 250;

type Question = (client: RawClient, world: World) => Promise<unknown>;

const described =
  (names: readonly string[] | null, mayCreate = false): Question =>
  (client) =>
    client.ask(metadata, 12, {
      topics: names?.map((name) => ({ name })) ?? null,
      allowAutoTopicCreation: mayCreate,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: true,
    });

type Written = NonNullable<Parameters<typeof buildBatch>[1]> & { readonly topics?: readonly string[] };

const record =
  (transactionalId: string | null, { topics = ASKED, ...options }: Written = {}): Question =>
  (client) =>
    client.ask(produce, 9, {
      transactionalId,
      acks: -1,
      timeoutMs: 1000,
      topicData: topics.map((name) => ({
        name,
        partitionData: [{ index: P0, records: buildBatch([{ value: "v", timestamp: Date.now() }], options) }],
      })),
    });

const fetched =
  (replicaId: number): Question =>
  (client) =>
    client.ask(fetch, 11, {
      replicaId: replicaId as BrokerId,
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: 1000,
      isolationLevel: 0,
      sessionId: 0,
      sessionEpoch: -1,
      topics: ASKED.map((topic) => ({
        topic,
        partitions: [{ partition: P0, fetchOffset: START, partitionMaxBytes: 1000 }],
      })),
      forgottenTopicsData: [],
      rackId: "",
    });

const ofTopics = <T>(partition: T) => ASKED.map((name) => ({ name, partitions: [partition] }));
const anyAcl = { resourceNameFilter: null, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1 };
const resource = (resourceType: number, resourceName: string) => ({ resourceType, resourceName, configs: [] });
const resources = [resource(2, "read"), resource(2, "secret"), resource(2, "none"), resource(4, ""), resource(32, "g")];

const RULE = {
  resourceType: 2,
  resourceName: "x",
  resourcePatternType: 3,
  principal: "User:x",
  host: "*",
  operation: 3,
  permissionType: 3,
};

type Joining = Partial<Draft<(typeof consumerGroupHeartbeat)["request"]>> & { readonly groupId: string };

/** Joins a group of KIP-848, says what it got a while later, and leaves. */
const joined =
  (wishes: Joining): Question =>
  async (client) => {
    const member = { memberId: "m", memberEpoch: 0, rebalanceTimeoutMs: 1000, topicPartitions: [] };
    const first = await client.ask(consumerGroupHeartbeat, 1, { ...member, ...wishes });
    if (typeof first === "string" || first.errorCode !== 0) return first;
    let last = first;
    for (let turn = 0; turn < TURNS && (last.assignment?.topicPartitions ?? []).length === 0; turn++) {
      await new Promise((resolve) => setTimeout(resolve, TURN_MS));
      const next = await client.ask(consumerGroupHeartbeat, 1, { ...member, ...wishes, memberEpoch: last.memberEpoch });
      if (typeof next === "string" || next.errorCode !== 0) return next;
      last = next;
    }
    await client.ask(consumerGroupHeartbeat, 1, { ...member, groupId: wishes.groupId, memberEpoch: -1 });
    return last.assignment;
  };

/** One by one: Kafka answers a request with a fault in it by that fault alone. */
const ruled =
  (rules: readonly Partial<typeof RULE>[]): Question =>
  async (client) => {
    const told: string[] = [];
    for (const one of rules) {
      const answer = await client.ask(createAcls, 3, { creations: [{ ...RULE, ...one }] });
      const code = typeof answer === "string" ? answer : answer.results[0]?.errorCode;
      told.push(`${JSON.stringify(one)} ${code}`);
    }
    return told;
  };

/** Asked by each user in this order. What changes anything comes last. */
export const questions: Readonly<Record<string, Question>> = {
  ...quotasFirst,
  "versions are told": (client) =>
    client
      .ask(apiVersions, 3, { clientSoftwareName: "raw", clientSoftwareVersion: "1" })
      .then((answer) => (typeof answer === "string" ? answer : answer.errorCode)),
  "all topics": described(null),
  "topics by name": described(ASKED),
  "topics by id": (client, { topicIds }) =>
    client.ask(metadata, 12, {
      topics: [...topicIds.values()].map((topicId) => ({ topicId, name: null })),
      allowAutoTopicCreation: false,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    }),
  "partitions of topics": (client) =>
    client.ask(describeTopicPartitions, 0, {
      topics: ASKED.map((name) => ({ name })),
      responsePartitionLimit: 100,
      cursor: null,
    }),
  "partitions of all topics": (client) =>
    client.ask(describeTopicPartitions, 0, { topics: [], responsePartitionLimit: 100, cursor: null }),
  "a topic that would be created": described(["made-by-metadata"], true),
  "records written": record(null),
  "records written in a transaction": record("id", {
    isTransactional: true,
    producer: { id: 1, epoch: 0, baseSequence: 0 },
  }),
  "records written under a transactional id alone": record("id", { topics: ["none"] }),
  "records written with an empty transactional id": record(""),
  "records read": fetched(-1),
  "records read as a broker": fetched(1),
  "ends of logs": (client) =>
    client.ask(listOffsets, 7, {
      replicaId: ANYBODY,
      isolationLevel: 0,
      topics: ofTopics({ partitionIndex: P0, currentLeaderEpoch: NO_EPOCH, timestamp: -2 }),
      timeoutMs: 0,
    }),
  "ends of epochs": (client) =>
    client.ask(offsetForLeaderEpoch, 4, {
      replicaId: ANYBODY,
      topics: ASKED.map((topic) => ({
        topic,
        partitions: [{ partition: P0, currentLeaderEpoch: NO_EPOCH, leaderEpoch: 0 as LeaderEpoch }],
      })),
    }),
  "coordinators of groups": (client) =>
    client.ask(findCoordinator, 4, { key: "", keyType: 0, coordinatorKeys: ["g", "other"] }),
  "coordinators of transactions": (client) =>
    client.ask(findCoordinator, 4, { key: "", keyType: 1, coordinatorKeys: ["id"] }),
  "offsets committed": (client) =>
    client.ask(offsetCommit, 8, {
      groupId: "g",
      generationIdOrMemberEpoch: -1,
      memberId: "",
      groupInstanceId: null,
      topics: ofTopics({ partitionIndex: P0, committedOffset: START, committedMetadata: null }),
    }),
  "offsets committed for another group": (client) =>
    client.ask(offsetCommit, 8, {
      groupId: "other",
      generationIdOrMemberEpoch: -1,
      memberId: "",
      groupInstanceId: null,
      topics: ofTopics({ partitionIndex: P0, committedOffset: START, committedMetadata: null }),
    }),
  "offsets of groups": (client) =>
    client.ask(offsetFetch, 8, {
      groupId: "",
      topics: [],
      groups: ["g", "other"].flatMap((groupId) => [
        { groupId, topics: ASKED.map((name) => ({ name, topicId: NO_TOPIC_ID, partitionIndexes: [0] })) },
      ]),
      requireStable: false,
    }),
  "all offsets of a group": (client) =>
    client.ask(offsetFetch, 8, {
      groupId: "",
      topics: [],
      groups: [{ groupId: "g", topics: null }],
      requireStable: false,
    }),
  "a group joined": (client) =>
    client
      .ask(joinGroup, 5, {
        groupId: "other",
        sessionTimeoutMs: 10_000,
        rebalanceTimeoutMs: 10_000,
        memberId: "",
        groupInstanceId: null,
        protocolType: "consumer",
        protocols: [{ name: "range", metadata: new Uint8Array(0) }],
      })
      .then((answer) => (typeof answer === "string" ? answer : answer.errorCode)),
  "a heartbeat": (client) => client.ask(heartbeat, 4, { groupId: "other", generationId: 1, memberId: "m" }),
  "a group left": (client) =>
    client.ask(leaveGroup, 3, { groupId: "other", memberId: "", members: [{ memberId: "m", groupInstanceId: null }] }),
  "a group synced": (client) =>
    client.ask(syncGroup, 3, {
      groupId: "other",
      generationId: 1,
      memberId: "m",
      groupInstanceId: null,
      assignments: [],
    }),
  "groups described": (client) =>
    client.ask(describeGroups, 5, { groups: ["g", "other"], includeAuthorizedOperations: true }),
  "a new group joined": joined({ groupId: "new", subscribedTopicNames: ["read"] }),
  "a new group joined that is another's": joined({ groupId: "other-new", subscribedTopicNames: ["read"] }),
  "a new group joined for all topics": joined({ groupId: "new-all", subscribedTopicNames: ASKED }),
  "a new group joined by a pattern": joined({ groupId: "new-pattern", subscribedTopicRegex: "read|secret|written" }),
  "new groups described": (client) =>
    client.ask(consumerGroupDescribe, 1, {
      groupIds: ["new", "other-new", "g", "none"],
      includeAuthorizedOperations: true,
    }),
  "groups listed": (client) => client.ask(listGroups, 4, { statesFilter: [], typesFilter: [] }),
  "an id for a producer": (client) =>
    client.ask(initProducerId, 4, { transactionalId: null, transactionTimeoutMs: 1000 }),
  "producers of partitions": (client) =>
    client
      .ask(describeProducers, 0, { topics: ASKED.map((name) => ({ name, partitionIndexes: [P0] })) })
      .then((answer) =>
        typeof answer === "string"
          ? answer
          : answer.topics.map(({ name, partitions }) => [name, partitions.map(({ errorCode }) => errorCode)]),
      ),
  "rules described": (client) =>
    client.ask(describeAcls, 3, { resourceTypeFilter: 1, patternTypeFilter: 1, ...anyAcl }),
  "rules that concern a name": (client) =>
    client.ask(describeAcls, 3, {
      ...anyAcl,
      resourceTypeFilter: 2,
      patternTypeFilter: 2,
      resourceNameFilter: "prefixed",
    }),
  "settings described": (client) =>
    client.ask(describeConfigs, 4, {
      resources: resources.map((one) => ({ ...one, configurationKeys: null })),
      includeSynonyms: false,
      includeDocumentation: false,
    }),
  "settings listed": (client) => client.ask(listConfigResources, 1, { resourceTypes: [2] }),
  "folders described": (client) =>
    client
      .ask(describeLogDirs, 4, { topics: [] })
      .then((answer) => (typeof answer === "string" ? answer : answer.errorCode)),
  "moves listed": (client) => client.ask(listPartitionReassignments, 0, { topics: null, timeoutMs: 1000 }),
  "tokens described": (client) => client.ask(describeDelegationToken, 3, { owners: null }),
  ...quotaQuestions,
  ...shareQuestions,
  "users described": (client) => client.ask(describeUserScramCredentials, 0, { users: null }),
  "users described by name": (client) =>
    client.ask(describeUserScramCredentials, 0, { users: [{ name: "alice" }, { name: "nobody" }, { name: "nobody" }] }),
  "the cluster described": (client) =>
    client.ask(describeCluster, 1, { includeClusterAuthorizedOperations: true, includeFencedBrokers: false }),
  "leaders elected": (client) =>
    client.ask(electLeaders, 2, {
      electionType: 0,
      topicPartitions: [{ topic: "read", partitions: [P0] }],
      timeoutMs: 1000,
    }),
  "moves ended": (client) =>
    client.ask(alterPartitionReassignments, 0, {
      timeoutMs: 1000,
      allowReplicationFactorChange: true,
      topics: [{ name: "read", partitions: [{ partitionIndex: P0, replicas: null }] }],
    }),
  "settings replaced": (client) => client.ask(alterConfigs, 1, { resources, validateOnly: true }),
  "settings changed": (client) => client.ask(incrementalAlterConfigs, 1, { resources, validateOnly: true }),
  "rules made": ruled([
    {},
    {},
    { host: "10.0.0.0/8" },
    { host: "by.name" },
    { resourceType: 4, resourceName: "kafka-cluster" },
  ]),
  "rules without a sense made": ruled([
    { principal: "y" },
    { principal: "User:y", resourceName: "" },
    { principal: "User:y", resourceType: 4 },
  ]),
  "rules that concern nobody made": ruled([
    { principal: "User:y", host: "" },
    { principal: "User:y", host: "10.0.0.0/99" },
  ]),
  "rules of any kind made": ruled([
    { resourceType: 1 },
    { operation: 1 },
    { resourcePatternType: 2 },
    { permissionType: 1 },
  ]),
  "rules deleted": (client) =>
    client.ask(deleteAcls, 3, {
      filters: [
        { resourceTypeFilter: 1, patternTypeFilter: 1, ...anyAcl, principalFilter: "User:x" },
        { resourceTypeFilter: 1, patternTypeFilter: 1, ...anyAcl, principalFilter: "User:nobody" },
      ],
    }),
  "users altered": (client) => {
    const salted = { salt: Buffer.from("salt"), saltedPassword: Buffer.alloc(32) };
    const user = (name: string, iterations: number, mechanism = 1) => ({ name, iterations, mechanism, ...salted });
    return client.ask(alterUserScramCredentials, 0, {
      deletions: [{ name: "nobody", mechanism: 1 }],
      upsertions: [
        user("less than none", -1),
        user("few", 4095),
        user("many", 16_385),
        user("", 4096),
        user("odd", 4096, 7),
      ],
    });
  },
  "partitions added": (client) =>
    client.ask(createPartitions, 3, {
      topics: ["read", "secret", "none"].map((name) => ({ name, count: 1, assignments: null })),
      timeoutMs: 1000,
      validateOnly: true,
    }),
  "topics created": (client) =>
    client.ask(createTopics, 7, {
      topics: ["read", "secret", "alices-own"].map((name) => ({
        name,
        numPartitions: 1,
        replicationFactor: 1,
        assignments: [],
        configs: [],
      })),
      timeoutMs: 5000,
      validateOnly: false,
    }),
  "records deleted": (client) =>
    client.ask(deleteRecords, 2, { topics: ofTopics({ partitionIndex: P0, offset: START }), timeoutMs: 1000 }),
  "offsets deleted": (client) =>
    client.ask(offsetDelete, 0, { groupId: "g", topics: ofTopics({ partitionIndex: P0 }) }),
  "groups deleted": (client) => client.ask(deleteGroups, 2, { groupsNames: ["other"] }),
  "topics deleted": (client, { topicIds }) =>
    client.ask(deleteTopics, 6, {
      topics: [
        { name: "none", topicId: NO_TOPIC_ID },
        { name: "secret-too", topicId: NO_TOPIC_ID },
        { name: null, topicId: topicIds.get("read")! },
        { name: null, topicId: topicIds.get("secret")! },
      ],
      topicNames: [],
      timeoutMs: 5000,
    }),
};
