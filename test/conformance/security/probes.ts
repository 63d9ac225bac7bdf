/*
 * One request for each API, with the names of its resources as parameters. The topic does not exist and the member and
 * producer are unknown, so an authorized request fails later and changes nothing that another request depends on.
 */
import { type BrokerId, type LeaderEpoch, NO_TOPIC_ID, type Offset, type PartitionIndex } from "#base/ids.ts";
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
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { deleteRecords } from "#protocol/apis/21-delete-records.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import { addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { addOffsetsToTxn } from "#protocol/apis/25-add-offsets-to-txn.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { writeTxnMarkers } from "#protocol/apis/27-write-txn-markers.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";
import { describeAcls } from "#protocol/apis/29-describe-acls.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { deleteAcls } from "#protocol/apis/31-delete-acls.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { alterConfigs } from "#protocol/apis/33-alter-configs.ts";
import { alterReplicaLogDirs } from "#protocol/apis/34-alter-replica-log-dirs.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import { deleteGroups } from "#protocol/apis/42-delete-groups.ts";
import { electLeaders } from "#protocol/apis/43-elect-leaders.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { alterPartitionReassignments } from "#protocol/apis/45-alter-partition-reassignments.ts";
import { listPartitionReassignments } from "#protocol/apis/46-list-partition-reassignments.ts";
import { offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { describeClientQuotas } from "#protocol/apis/48-describe-client-quotas.ts";
import { alterClientQuotas } from "#protocol/apis/49-alter-client-quotas.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { describeProducers } from "#protocol/apis/61-describe-producers.ts";
import { describeTransactions } from "#protocol/apis/65-describe-transactions.ts";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import { consumerGroupDescribe } from "#protocol/apis/69-consumer-group-describe.ts";
import { listConfigResources } from "#protocol/apis/74-list-config-resources.ts";
import { describeTopicPartitions } from "#protocol/apis/75-describe-topic-partitions.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import { shareGroupDescribe } from "#protocol/apis/77-share-group-describe.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { shareAcknowledge } from "#protocol/apis/79-share-acknowledge.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { deleteShareGroupOffsets } from "#protocol/apis/92-delete-share-group-offsets.ts";
import type { RawClient } from "./raw-client.ts";

export interface Names {
  readonly topic: string;
  readonly groupId: string;
  readonly transactionalId: string;
}

export type Probe = (client: RawClient, names: Names) => Promise<unknown>;

const P0 = 0 as PartitionIndex;
const START = 0 as Offset;
const NO_EPOCH = -1 as LeaderEpoch;
const CONSUMER = -1 as BrokerId;
const PRODUCER = { producerId: 999_999, producerEpoch: 0 };
const MEMBER = { memberId: "m", groupInstanceId: null };
const WAIT = { timeoutMs: 1000 };
const COMMIT = { partitionIndex: P0, committedOffset: START, committedMetadata: null };
const SHARE_SESSION = { memberId: "AAAAAAAAAAAAAAAAAAAAAg", shareSessionEpoch: 5, topics: [] };
const ALL_BROKERS = { resourceType: 4, resourceName: "", configs: [], configurationKeys: null };
export const ANY_ACL = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};

const configsOf = ({ topic, groupId }: Names) => [
  { resourceType: 2, resourceName: topic, configs: [], configurationKeys: null },
  { resourceType: 32, resourceName: groupId, configs: [], configurationKeys: null },
];

const ofTopics: Readonly<Record<string, Probe>> = {
  Produce: (client, { topic }) =>
    client.ask(produce, 9, {
      transactionalId: null,
      acks: 1,
      ...WAIT,
      topicData: [{ name: topic, partitionData: [{ index: P0, records: buildBatch([{ value: "v", timestamp: 1 }]) }] }],
    }),
  Fetch: (client, { topic }) =>
    client.ask(fetch, 11, {
      replicaId: CONSUMER,
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: 1,
      isolationLevel: 0,
      sessionId: 0,
      sessionEpoch: -1,
      topics: [{ topic, partitions: [{ partition: P0, fetchOffset: START, partitionMaxBytes: 1 }] }],
      forgottenTopicsData: [],
      rackId: "",
    }),
  ListOffsets: (client, { topic }) =>
    client.ask(listOffsets, 7, {
      replicaId: CONSUMER,
      isolationLevel: 0,
      ...WAIT,
      topics: [{ name: topic, partitions: [{ partitionIndex: P0, currentLeaderEpoch: NO_EPOCH, timestamp: -2 }] }],
    }),
  Metadata: (client, { topic }) =>
    client.ask(metadata, 12, {
      topics: [{ name: topic }],
      allowAutoTopicCreation: false,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    }),
  CreateTopics: (client, { topic }) =>
    client.ask(createTopics, 7, {
      topics: [{ name: topic, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
      ...WAIT,
      validateOnly: true,
    }),
  DeleteTopics: (client, { topic }) => client.ask(deleteTopics, 5, { topics: [], topicNames: [topic], ...WAIT }),
  DeleteRecords: (client, { topic }) =>
    client.ask(deleteRecords, 2, {
      topics: [{ name: topic, partitions: [{ partitionIndex: P0, offset: START }] }],
      ...WAIT,
    }),
  OffsetForLeaderEpoch: (client, { topic }) =>
    client.ask(offsetForLeaderEpoch, 4, {
      replicaId: CONSUMER,
      topics: [{ topic, partitions: [{ partition: P0, currentLeaderEpoch: NO_EPOCH, leaderEpoch: NO_EPOCH }] }],
    }),
  DescribeConfigs: (client, names) => client.ask(describeConfigs, 4, { resources: configsOf(names) }),
  AlterConfigs: (client, names) => client.ask(alterConfigs, 1, { resources: configsOf(names), validateOnly: true }),
  IncrementalAlterConfigs: (client, names) =>
    client.ask(incrementalAlterConfigs, 1, { resources: configsOf(names), validateOnly: true }),
  CreatePartitions: (client, { topic }) =>
    client.ask(createPartitions, 3, {
      topics: [{ name: topic, count: 2, assignments: null }],
      ...WAIT,
      validateOnly: true,
    }),
  DescribeProducers: (client, { topic }) =>
    client.ask(describeProducers, 0, { topics: [{ name: topic, partitionIndexes: [P0] }] }),
  DescribeTopicPartitions: (client, { topic }) =>
    client.ask(describeTopicPartitions, 0, { topics: [{ name: topic }], responsePartitionLimit: 1, cursor: null }),
};

const ofGroups: Readonly<Record<string, Probe>> = {
  "FindCoordinator for a group": (client, { groupId }) =>
    client.ask(findCoordinator, 4, { key: "", keyType: 0, coordinatorKeys: [groupId] }),
  OffsetCommit: (client, { groupId, topic }) =>
    client.ask(offsetCommit, 8, {
      groupId,
      generationIdOrMemberEpoch: -1,
      memberId: "",
      topics: [{ name: topic, partitions: [COMMIT] }],
    }),
  OffsetFetch: (client, { groupId, topic }) =>
    client.ask(offsetFetch, 8, {
      groupId: "",
      topics: [],
      requireStable: false,
      groups: [{ groupId, topics: [{ name: topic, topicId: NO_TOPIC_ID, partitionIndexes: [P0] }] }],
    }),
  JoinGroup: (client, { groupId }) =>
    client.ask(joinGroup, 5, {
      groupId,
      ...MEMBER,
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: new Uint8Array(0) }],
    }),
  Heartbeat: (client, { groupId }) => client.ask(heartbeat, 4, { groupId, generationId: 1, ...MEMBER }),
  LeaveGroup: (client, { groupId }) => client.ask(leaveGroup, 3, { groupId, memberId: "", members: [MEMBER] }),
  SyncGroup: (client, { groupId }) =>
    client.ask(syncGroup, 3, { groupId, generationId: 1, ...MEMBER, assignments: [] }),
  DescribeGroups: (client, { groupId }) =>
    client.ask(describeGroups, 5, { groups: [groupId], includeAuthorizedOperations: false }),
  DeleteGroups: (client, { groupId }) => client.ask(deleteGroups, 2, { groupsNames: [groupId] }),
  OffsetDelete: (client, { groupId, topic }) =>
    client.ask(offsetDelete, 0, { groupId, topics: [{ name: topic, partitions: [{ partitionIndex: P0 }] }] }),
  ConsumerGroupHeartbeat: (client, { groupId, topic }) =>
    client.ask(consumerGroupHeartbeat, 1, { groupId, memberId: "m", memberEpoch: 5, subscribedTopicNames: [topic] }),
  ConsumerGroupDescribe: (client, { groupId }) =>
    client.ask(consumerGroupDescribe, 1, { groupIds: [groupId], includeAuthorizedOperations: false }),
  ShareGroupHeartbeat: (client, { groupId, topic }) =>
    client.ask(shareGroupHeartbeat, 1, { groupId, memberId: "m", memberEpoch: 5, subscribedTopicNames: [topic] }),
  ShareGroupDescribe: (client, { groupId }) =>
    client.ask(shareGroupDescribe, 1, { groupIds: [groupId], includeAuthorizedOperations: false }),
  ShareFetch: (client, { groupId }) =>
    client.ask(shareFetch, 1, {
      groupId,
      ...SHARE_SESSION,
      maxWaitMs: 0,
      minBytes: 0,
      maxRecords: 1,
      batchSize: 1,
      forgottenTopicsData: [],
    }),
  ShareAcknowledge: (client, { groupId }) => client.ask(shareAcknowledge, 1, { groupId, ...SHARE_SESSION }),
  DescribeShareGroupOffsets: (client, { groupId, topic }) =>
    client.ask(describeShareGroupOffsets, 1, {
      groups: [{ groupId, topics: [{ topicName: topic, partitions: [P0] }] }],
    }),
  DeleteShareGroupOffsets: (client, { groupId, topic }) =>
    client.ask(deleteShareGroupOffsets, 0, { groupId, topics: [{ topicName: topic }] }),
};

const ofTransactions: Readonly<Record<string, Probe>> = {
  "FindCoordinator for a transaction": (client, { transactionalId }) =>
    client.ask(findCoordinator, 4, { key: "", keyType: 1, coordinatorKeys: [transactionalId] }),
  "Produce in a transaction": (client, { transactionalId, topic }) => {
    const producer = { id: PRODUCER.producerId, epoch: 0, baseSequence: 0 };
    const records = buildBatch([{ value: "v", timestamp: 1 }], { isTransactional: true, producer });
    const topicData = [{ name: topic, partitionData: [{ index: P0, records }] }];
    return client.ask(produce, 9, { transactionalId, acks: -1, ...WAIT, topicData });
  },
  InitProducerId: (client, { transactionalId }) =>
    client.ask(initProducerId, 4, { transactionalId, transactionTimeoutMs: 0 }),
  AddPartitionsToTxn: (client, { transactionalId, topic }) =>
    client.ask(addPartitionsToTxn, 3, {
      transactions: [],
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: PRODUCER.producerId,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [{ name: topic, partitions: [P0] }],
    }),
  AddOffsetsToTxn: (client, { transactionalId, groupId }) =>
    client.ask(addOffsetsToTxn, 3, { transactionalId, groupId, ...PRODUCER }),
  EndTxn: (client, { transactionalId }) => client.ask(endTxn, 3, { transactionalId, ...PRODUCER, committed: false }),
  TxnOffsetCommit: (client, { transactionalId, groupId, topic }) =>
    client.ask(txnOffsetCommit, 3, {
      transactionalId,
      memberId: "",
      groupId,
      ...PRODUCER,
      topics: [{ name: topic, partitions: [COMMIT] }],
    }),
  DescribeTransactions: (client, { transactionalId }) =>
    client.ask(describeTransactions, 0, { transactionalIds: [transactionalId] }),
};

const ofCluster: Readonly<Record<string, Probe>> = {
  "InitProducerId without a transactional id": (client) =>
    client.ask(initProducerId, 4, { transactionalId: null, transactionTimeoutMs: 1000 }),
  WriteTxnMarkers: (client, { topic }) =>
    client.ask(writeTxnMarkers, 1, {
      markers: [
        {
          ...PRODUCER,
          transactionResult: false,
          coordinatorEpoch: 0,
          topics: [{ name: topic, partitionIndexes: [P0] }],
        },
      ],
    }),
  DescribeAcls: (client) => client.ask(describeAcls, 3, { ...ANY_ACL, principalFilter: "User:nobody" }),
  DeleteAcls: (client) => client.ask(deleteAcls, 3, { filters: [{ ...ANY_ACL, principalFilter: "User:nobody" }] }),
  AlterReplicaLogDirs: (client, { topic }) =>
    client.ask(alterReplicaLogDirs, 2, { dirs: [{ path: "none", topics: [{ name: topic, partitions: [P0] }] }] }),
  DescribeLogDirs: (client, { topic }) => client.ask(describeLogDirs, 4, { topics: [{ topic, partitions: [P0] }] }),
  ElectLeaders: (client, { topic }) =>
    client.ask(electLeaders, 2, { electionType: 0, topicPartitions: [{ topic, partitions: [P0] }], ...WAIT }),
  AlterPartitionReassignments: (client, { topic }) =>
    client.ask(alterPartitionReassignments, 0, {
      ...WAIT,
      allowReplicationFactorChange: true,
      topics: [{ name: topic, partitions: [{ partitionIndex: P0, replicas: null }] }],
    }),
  ListPartitionReassignments: (client, { topic }) =>
    client.ask(listPartitionReassignments, 0, { topics: [{ name: topic, partitionIndexes: [P0] }], ...WAIT }),
  CreateAcls: (client) => {
    const resource = { resourceType: 2, resourceName: "none", resourcePatternType: 3 };
    return client.ask(createAcls, 3, {
      creations: [{ ...resource, principal: "User:other", host: "*", operation: 3, permissionType: 3 }],
    });
  },
  AlterUserScramCredentials: (client) =>
    client.ask(alterUserScramCredentials, 0, { deletions: [{ name: "nobody", mechanism: 1 }], upsertions: [] }),
  AlterClientQuotas: (client) => {
    const entity = [{ entityType: "user", entityName: "nobody" }];
    const ops = [{ key: "producer_byte_rate", value: 0, remove: true }];
    return client.ask(alterClientQuotas, 1, { entries: [{ entity, ops }], validateOnly: true });
  },
  "DescribeConfigs for brokers": (client) => client.ask(describeConfigs, 4, { resources: [ALL_BROKERS] }),
  "IncrementalAlterConfigs for brokers": (client) =>
    client.ask(incrementalAlterConfigs, 1, { resources: [ALL_BROKERS], validateOnly: true }),
  DescribeClientQuotas: (client) => client.ask(describeClientQuotas, 1, { components: [], strict: true }),
  ListConfigResources: (client) => client.ask(listConfigResources, 1, { resourceTypes: [2] }),
};

export const probes: Readonly<Record<string, Probe>> = { ...ofTopics, ...ofGroups, ...ofTransactions, ...ofCluster };

/** The error codes in a response, at any depth, in ascending order and without 0; or how the request ended. */
export function errorCodesOf(response: unknown): string | number[] {
  if (typeof response === "string") return response;
  const codes = [...JSON.stringify(response).matchAll(/rrorCode":(-?\d+)/g)].map(([, code]) => Number(code));
  return [...new Set(codes)].filter((code) => code !== 0).sort((a, b) => a - b);
}
