/* Requests of a super user in which a field other than a resource's name is empty or null. */
import { NO_TOPIC_ID, type Offset, type PartitionIndex } from "#base/ids.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { joinGroup } from "#protocol/apis/11-join-group.ts";
import { leaveGroup } from "#protocol/apis/13-leave-group.ts";
import { syncGroup } from "#protocol/apis/14-sync-group.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { alterConfigs } from "#protocol/apis/33-alter-configs.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import { electLeaders } from "#protocol/apis/43-elect-leaders.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { alterPartitionReassignments } from "#protocol/apis/45-alter-partition-reassignments.ts";
import { offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { alterClientQuotas } from "#protocol/apis/49-alter-client-quotas.ts";
import { describeUserScramCredentials } from "#protocol/apis/50-describe-user-scram-credentials.ts";
import { listTransactions } from "#protocol/apis/66-list-transactions.ts";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import { listConfigResources } from "#protocol/apis/74-list-config-resources.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import { shareAcknowledge } from "#protocol/apis/79-share-acknowledge.ts";
import type { Draft } from "#protocol/schema.ts";
import { ANY_ACL, errorCodesOf } from "./probes.ts";
import type { Answered, RawClient } from "./raw-client.ts";

type Request = (client: RawClient) => Promise<unknown>;

/** The only topic that the earlier requests do not delete. */
const TOPIC = "written";
const P0 = 0 as PartitionIndex;
const WAIT = { timeoutMs: 1000 };
const RESOURCE = { resourceType: 2, resourceName: TOPIC };

/** The error codes of a response, and whether the list that it returns has entries. */
const listed = async <T>(
  request: Promise<Answered<T>>,
  listOf: (response: T) => readonly unknown[] | null,
): Promise<unknown> => {
  const response = await request;
  if (typeof response === "string") return response;
  return { codes: errorCodesOf(response), isEmpty: (listOf(response as T) ?? []).length === 0 };
};

const codes =
  (request: Request): Request =>
  (client) =>
    request(client).then(errorCodesOf);

const joinClassic = (fields: Partial<Draft<(typeof joinGroup)["request"]>>): Request =>
  codes((client) =>
    client.ask(joinGroup, 5, {
      groupId: "empty-classic",
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      memberId: "",
      groupInstanceId: null,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: new Uint8Array(0) }],
      ...fields,
    }),
  );

const joinConsumer = (fields: Partial<Draft<(typeof consumerGroupHeartbeat)["request"]>>): Request =>
  codes((client) =>
    client.ask(consumerGroupHeartbeat, 1, {
      groupId: "empty-consumer",
      memberId: "m",
      memberEpoch: 0,
      rebalanceTimeoutMs: 1000,
      topicPartitions: [],
      subscribedTopicNames: [TOPIC],
      ...fields,
    }),
  );

const joinShare = (fields: Partial<Draft<(typeof shareGroupHeartbeat)["request"]>>): Request =>
  codes((client) =>
    client.ask(shareGroupHeartbeat, 1, {
      groupId: "empty-share",
      memberId: "m",
      memberEpoch: 0,
      subscribedTopicNames: ["none"],
      ...fields,
    }),
  );

const commit = (groupId: string, groupInstanceId: string | null): Request =>
  codes((client) =>
    client.ask(offsetCommit, 8, {
      groupId,
      generationIdOrMemberEpoch: -1,
      memberId: "",
      groupInstanceId,
      topics: [
        { name: TOPIC, partitions: [{ partitionIndex: P0, committedOffset: 0 as Offset, committedMetadata: "" }] },
      ],
    }),
  );

const fetchOffsets =
  (group: Draft<(typeof offsetFetch)["request"]>["groups"][number]): Request =>
  (client) =>
    listed(
      client.ask(offsetFetch, 9, { groupId: "", topics: [], groups: [group], requireStable: false }),
      ({ groups }) => groups[0]!.topics,
    );

const produceRecords = (records: Uint8Array | null): Request =>
  codes((client) =>
    client.ask(produce, 9, {
      transactionalId: null,
      acks: 1,
      ...WAIT,
      topicData: [{ name: TOPIC, partitionData: [{ index: P0, records }] }],
    }),
  );

const findAcls =
  (filter: object): Request =>
  (client) =>
    listed(client.ask(describeAcls, 3, { ...ANY_ACL, ...filter }), ({ resources }) => resources);

const setConfig = (value: string | null): Request =>
  codes((client) =>
    client.ask(incrementalAlterConfigs, 1, {
      resources: [{ ...RESOURCE, configs: [{ name: "retention.ms", configOperation: 0, value }] }],
      validateOnly: true,
    }),
  );

const createWith = (value: string | null): Request =>
  codes((client) =>
    client.ask(createTopics, 7, {
      topics: [
        {
          name: "none",
          numPartitions: 1,
          replicationFactor: 1,
          assignments: [],
          configs: [{ name: "retention.ms", value }],
        },
      ],
      ...WAIT,
      validateOnly: true,
    }),
  );

const describeNamed =
  (topics: { name: string | null }[], version: number): Request =>
  (client) =>
    listed(
      client.ask(metadata, version, {
        topics,
        allowAutoTopicCreation: version < 4,
        includeClusterAuthorizedOperations: false,
        includeTopicAuthorizedOperations: false,
      }),
      (response) => response.topics,
    );

/** Sent in this order. */
export const emptyFields: Readonly<Record<string, Request>> = {
  "Produce with null records": produceRecords(null),
  "Produce with empty records": produceRecords(new Uint8Array(0)),
  "Metadata v0 with no topics": describeNamed([], 0),
  "Metadata with no topics": describeNamed([], 12),
  "Metadata with a null name": describeNamed([{ name: null }], 12),
  "OffsetCommit with an empty group id": commit("", null),
  "OffsetCommit with an empty instance id": commit("empty-commit", ""),
  "OffsetFetch with an empty group id": fetchOffsets({ groupId: "", topics: null }),
  "OffsetFetch with no topics": fetchOffsets({ groupId: "empty-commit", topics: [] }),
  "OffsetFetch with an empty member id": fetchOffsets({ groupId: "empty-commit", memberId: "", topics: null }),
  "OffsetDelete with no topics": codes((client) =>
    client.ask(offsetDelete, 0, { groupId: "empty-commit", topics: [] }),
  ),
  "FindCoordinator with no keys": (client) =>
    listed(
      client.ask(findCoordinator, 4, { key: "", keyType: 0, coordinatorKeys: [] }),
      ({ coordinators }) => coordinators,
    ),
  "JoinGroup with an empty protocol type": joinClassic({ protocolType: "" }),
  "JoinGroup with no protocols": joinClassic({ protocols: [] }),
  "LeaveGroup with no members": codes((client) =>
    client.ask(leaveGroup, 3, { groupId: "empty-commit", memberId: "", members: [] }),
  ),
  "SyncGroup with a null protocol": codes((client) =>
    client.ask(syncGroup, 5, { groupId: "empty-commit", generationId: 1, memberId: "m", assignments: [] }),
  ),
  "ListGroups with an empty state": (client) =>
    listed(client.ask(listGroups, 5, { statesFilter: [""], typesFilter: [] }), ({ groups }) => groups),
  "ListGroups with an empty type": (client) =>
    listed(client.ask(listGroups, 5, { statesFilter: [], typesFilter: [""] }), ({ groups }) => groups),
  "ConsumerGroupHeartbeat with an empty member id": joinConsumer({ memberId: "" }),
  "ConsumerGroupHeartbeat with an empty instance id": joinConsumer({ instanceId: "" }),
  "ConsumerGroupHeartbeat with an empty rack": joinConsumer({ rackId: "" }),
  "ConsumerGroupHeartbeat with an empty assignor": joinConsumer({ serverAssignor: "" }),
  "ConsumerGroupHeartbeat with null partitions": joinConsumer({ topicPartitions: null }),
  "ConsumerGroupHeartbeat with null topics": joinConsumer({ subscribedTopicNames: null }),
  "ConsumerGroupHeartbeat with no topics": joinConsumer({ subscribedTopicNames: [] }),
  "ConsumerGroupHeartbeat with an empty regex": joinConsumer({ subscribedTopicNames: null, subscribedTopicRegex: "" }),
  "OffsetFetch of a consumer group with an empty member id": fetchOffsets({
    groupId: "empty-consumer",
    memberId: "",
    topics: null,
  }),
  "OffsetCommit of a consumer group with an empty member id": commit("empty-consumer", null),
  "ShareGroupHeartbeat with an empty member id": joinShare({ memberId: "" }),
  "ShareGroupHeartbeat with an empty rack": joinShare({ rackId: "" }),
  "ShareGroupHeartbeat with no topics": joinShare({ subscribedTopicNames: [] }),
  "ShareAcknowledge with a null group id": codes((client) =>
    client.ask(shareAcknowledge, 1, { groupId: null, memberId: "m", shareSessionEpoch: 1, topics: [] }),
  ),
  "ShareAcknowledge with a null member id": codes((client) =>
    client.ask(shareAcknowledge, 1, { groupId: "empty-share", memberId: null, shareSessionEpoch: 1, topics: [] }),
  ),
  "DescribeConfigs with no keys": (client) =>
    listed(
      client.ask(describeConfigs, 4, { resources: [{ ...RESOURCE, configurationKeys: [] }] }),
      ({ results }) => results[0]!.configs,
    ),
  "AlterConfigs with a null value": codes((client) =>
    client.ask(alterConfigs, 1, {
      resources: [{ ...RESOURCE, configs: [{ name: "retention.ms", value: null }] }],
      validateOnly: true,
    }),
  ),
  "IncrementalAlterConfigs with a null value": setConfig(null),
  "IncrementalAlterConfigs with an empty value": setConfig(""),
  "CreateTopics with a null config": createWith(null),
  "CreateTopics with an empty config": createWith(""),
  "CreatePartitions with no assignments": codes((client) =>
    client.ask(createPartitions, 3, {
      topics: [{ name: TOPIC, count: 2, assignments: [] }],
      ...WAIT,
      validateOnly: true,
    }),
  ),
  "DeleteTopics with a null name": codes((client) =>
    client.ask(deleteTopics, 6, { topics: [{ name: null, topicId: NO_TOPIC_ID }], topicNames: [], ...WAIT }),
  ),
  "DescribeAcls with an empty name": findAcls({ resourceNameFilter: "" }),
  "DescribeAcls with an empty principal": findAcls({ principalFilter: "" }),
  "DescribeAcls with an empty host": findAcls({ hostFilter: "", principalFilter: "User:alice" }),
  "DescribeLogDirs with no topics": (client) =>
    listed(client.ask(describeLogDirs, 4, { topics: [] }), ({ results }) => results.flatMap(({ topics }) => topics)),
  "DescribeLogDirs with no partitions": (client) =>
    listed(client.ask(describeLogDirs, 4, { topics: [{ topic: TOPIC, partitions: [] }] }), ({ results }) =>
      results.flatMap(({ topics }) => topics),
    ),
  "ElectLeaders with no topics": codes((client) =>
    client.ask(electLeaders, 2, { electionType: 0, topicPartitions: [], ...WAIT }),
  ),
  "ElectLeaders with null topics": codes((client) =>
    client.ask(electLeaders, 2, { electionType: 0, topicPartitions: null, ...WAIT }),
  ),
  "AlterPartitionReassignments with no replicas": codes((client) =>
    client.ask(alterPartitionReassignments, 0, {
      ...WAIT,
      allowReplicationFactorChange: true,
      topics: [{ name: TOPIC, partitions: [{ partitionIndex: P0, replicas: [] }] }],
    }),
  ),
  "DescribeUserScramCredentials with no users": (client) =>
    listed(client.ask(describeUserScramCredentials, 0, { users: [] }), ({ results }) => results),
  "AlterClientQuotas with an empty name": codes((client) =>
    client.ask(alterClientQuotas, 1, {
      entries: [
        {
          entity: [{ entityType: "client-id", entityName: "" }],
          ops: [{ key: "producer_byte_rate", value: 1e9, remove: false }],
        },
      ],
      validateOnly: true,
    }),
  ),
  "ListTransactions with an empty pattern": codes((client) =>
    client.ask(listTransactions, 2, { stateFilters: [], producerIdFilters: [], transactionalIdPattern: "" }),
  ),
  "ListConfigResources with no types": (client) =>
    listed(client.ask(listConfigResources, 1, { resourceTypes: [] }), ({ configResources }) => configResources),
};
