import { produceHandler } from "./records/00-produce.ts";
import { fetchHandler } from "./records/01-fetch.ts";
import { listOffsetsHandler } from "./records/02-list-offsets.ts";
import { metadataHandler } from "./cluster/03-metadata.ts";
import { offsetCommitHandler } from "./groups/08-offset-commit.ts";
import { offsetFetchHandler } from "./groups/09-offset-fetch.ts";
import { findCoordinatorHandler } from "./groups/10-find-coordinator.ts";
import { joinGroupHandler } from "./groups/11-join-group.ts";
import { heartbeatHandler } from "./groups/12-heartbeat.ts";
import { leaveGroupHandler } from "./groups/13-leave-group.ts";
import { syncGroupHandler } from "./groups/14-sync-group.ts";
import { describeGroupsHandler } from "./groups/15-describe-groups.ts";
import { listGroupsHandler } from "./groups/16-list-groups.ts";
import { saslHandshakeHandler } from "./security/17-sasl-handshake.ts";
import { apiVersionsHandler, apiVersionsRefusal } from "./cluster/18-api-versions.ts";
import { createTopicsHandler } from "./topics/19-create-topics.ts";
import { deleteTopicsHandler } from "./topics/20-delete-topics.ts";
import { deleteRecordsHandler } from "./records/21-delete-records.ts";
import { initProducerIdHandler } from "./transactions/22-init-producer-id.ts";
import { offsetForLeaderEpochHandler } from "./records/23-offset-for-leader-epoch.ts";
import { addPartitionsToTxnHandler } from "./transactions/24-add-partitions-to-txn.ts";
import { addOffsetsToTxnHandler } from "./transactions/25-add-offsets-to-txn.ts";
import { endTxnHandler } from "./transactions/26-end-txn.ts";
import { writeTxnMarkersHandler } from "./transactions/27-write-txn-markers.ts";
import { txnOffsetCommitHandler } from "./transactions/28-txn-offset-commit.ts";
import { describeAclsHandler } from "./security/29-describe-acls.ts";
import { createAclsHandler } from "./security/30-create-acls.ts";
import { deleteAclsHandler } from "./security/31-delete-acls.ts";
import { describeConfigsHandler } from "./configs/32-describe-configs.ts";
import { alterConfigsHandler } from "./configs/33-alter-configs.ts";
import { alterReplicaLogDirsHandler } from "./cluster/34-alter-replica-log-dirs.ts";
import { describeLogDirsHandler } from "./cluster/35-describe-log-dirs.ts";
import { saslAuthenticateHandler } from "./security/36-sasl-authenticate.ts";
import { createPartitionsHandler } from "./topics/37-create-partitions.ts";
import { createDelegationTokenHandler } from "./security/38-create-delegation-token.ts";
import { renewDelegationTokenHandler } from "./security/39-renew-delegation-token.ts";
import { expireDelegationTokenHandler } from "./security/40-expire-delegation-token.ts";
import { describeDelegationTokenHandler } from "./security/41-describe-delegation-token.ts";
import { deleteGroupsHandler } from "./groups/42-delete-groups.ts";
import { electLeadersHandler } from "./cluster/43-elect-leaders.ts";
import { incrementalAlterConfigsHandler } from "./configs/44-incremental-alter-configs.ts";
import { alterPartitionReassignmentsHandler } from "./cluster/45-alter-partition-reassignments.ts";
import { listPartitionReassignmentsHandler } from "./cluster/46-list-partition-reassignments.ts";
import { offsetDeleteHandler } from "./groups/47-offset-delete.ts";
import { describeClientQuotasHandler } from "./quotas/48-describe-client-quotas.ts";
import { alterClientQuotasHandler } from "./quotas/49-alter-client-quotas.ts";
import { describeUserScramCredentialsHandler } from "./security/50-describe-user-scram-credentials.ts";
import { alterUserScramCredentialsHandler } from "./security/51-alter-user-scram-credentials.ts";
import { describeClusterHandler } from "./cluster/60-describe-cluster.ts";
import { describeProducersHandler } from "./transactions/61-describe-producers.ts";
import { describeTransactionsHandler } from "./transactions/65-describe-transactions.ts";
import { listTransactionsHandler } from "./transactions/66-list-transactions.ts";
import { consumerGroupHeartbeatHandler } from "./groups/68-consumer-group-heartbeat.ts";
import { consumerGroupDescribeHandler } from "./groups/69-consumer-group-describe.ts";
import { listConfigResourcesHandler } from "./configs/74-list-config-resources.ts";
import { describeTopicPartitionsHandler } from "./topics/75-describe-topic-partitions.ts";
import { shareGroupHeartbeatHandler } from "./share-groups/76-share-group-heartbeat.ts";
import { shareGroupDescribeHandler } from "./share-groups/77-share-group-describe.ts";
import { shareFetchHandler } from "./share-groups/78-share-fetch.ts";
import { shareAcknowledgeHandler } from "./share-groups/79-share-acknowledge.ts";
import { initializeShareGroupStateHandler } from "./share-groups/83-initialize-share-group-state.ts";
import { readShareGroupStateHandler } from "./share-groups/84-read-share-group-state.ts";
import { writeShareGroupStateHandler } from "./share-groups/85-write-share-group-state.ts";
import { deleteShareGroupStateHandler } from "./share-groups/86-delete-share-group-state.ts";
import { readShareGroupStateSummaryHandler } from "./share-groups/87-read-share-group-state-summary.ts";
import { describeShareGroupOffsetsHandler } from "./share-groups/90-describe-share-group-offsets.ts";
import { alterShareGroupOffsetsHandler } from "./share-groups/91-alter-share-group-offsets.ts";
import { deleteShareGroupOffsetsHandler } from "./share-groups/92-delete-share-group-offsets.ts";
import { describeDamageHandler } from "./cluster/32000-describe-damage.ts";
import { skipDamagedHandler } from "./cluster/32001-skip-damaged.ts";
import { describeClusterEventsHandler } from "./cluster/32002-describe-cluster-events.ts";
import { describeTopicDetailsHandler } from "./cluster/32003-describe-topic-details.ts";
import { skipStoreCheckHandler } from "./cluster/32004-skip-store-check.ts";
import { syncTxnPartitionsHandler } from "./transactions/32020-sync-txn-partitions.ts";
import { findTxnOutcomesHandler } from "./transactions/32021-find-txn-outcomes.ts";
import { forwardSchemaRequestHandler } from "./cluster/32041-forward-schema-request.ts";
import { backupRoundHandler } from "./cluster/32005-backup-round.ts";
import { describeBackupHandler } from "./cluster/32006-describe-backup.ts";
import { alterBackupHandler } from "./cluster/32007-alter-backup.ts";
import { listSetAsideHandler } from "./cluster/32010-list-set-aside.ts";
import { readSetAsideHandler } from "./cluster/32011-read-set-aside.ts";
import { releaseSetAsideHandler } from "./cluster/32012-release-set-aside.ts";
import type { Handler } from "./handler.ts";
import { describeBalancingHandler } from "./cluster/32030-describe-balancing.ts";
import { planReassignmentsHandler } from "./cluster/32031-plan-reassignments.ts";
import { demoteBrokerHandler } from "./cluster/32032-demote-broker.ts";
import { describeDemotionsHandler } from "./cluster/32033-describe-demotions.ts";
import { profileBrokerHandler } from "./cluster/32060-profile-broker.ts";
import { alterMirrorHandler } from "./mirror/32050-alter-mirror.ts";
import { appendMirroredHandler } from "./mirror/32051-append-mirrored.ts";
import { describeMirrorHandler } from "./mirror/32052-describe-mirror.ts";
import { mirrorReportsHandler } from "./mirror/32053-mirror-reports.ts";
import { describeMirroredGroupsHandler } from "./mirror/32055-describe-mirrored-groups.ts";
import { commitMirroredOffsetsHandler } from "./mirror/32056-commit-mirrored-offsets.ts";
import { describeSchemasHandler } from "./cluster/32040-describe-schemas.ts";

const withoutVersions: readonly Handler[] = [
  produceHandler,
  fetchHandler,
  listOffsetsHandler,
  metadataHandler,
  offsetCommitHandler,
  offsetFetchHandler,
  findCoordinatorHandler,
  joinGroupHandler,
  heartbeatHandler,
  leaveGroupHandler,
  syncGroupHandler,
  describeGroupsHandler,
  listGroupsHandler,
  saslHandshakeHandler,
  createTopicsHandler,
  deleteTopicsHandler,
  deleteRecordsHandler,
  initProducerIdHandler,
  offsetForLeaderEpochHandler,
  addPartitionsToTxnHandler,
  addOffsetsToTxnHandler,
  endTxnHandler,
  writeTxnMarkersHandler,
  txnOffsetCommitHandler,
  describeAclsHandler,
  createAclsHandler,
  deleteAclsHandler,
  describeConfigsHandler,
  alterConfigsHandler,
  alterReplicaLogDirsHandler,
  describeLogDirsHandler,
  saslAuthenticateHandler,
  createPartitionsHandler,
  createDelegationTokenHandler,
  renewDelegationTokenHandler,
  expireDelegationTokenHandler,
  describeDelegationTokenHandler,
  deleteGroupsHandler,
  electLeadersHandler,
  incrementalAlterConfigsHandler,
  alterPartitionReassignmentsHandler,
  listPartitionReassignmentsHandler,
  offsetDeleteHandler,
  describeClientQuotasHandler,
  alterClientQuotasHandler,
  describeUserScramCredentialsHandler,
  alterUserScramCredentialsHandler,
  describeClusterHandler,
  describeProducersHandler,
  describeTransactionsHandler,
  listTransactionsHandler,
  consumerGroupHeartbeatHandler,
  consumerGroupDescribeHandler,
  listConfigResourcesHandler,
  describeTopicPartitionsHandler,
  shareGroupHeartbeatHandler,
  shareGroupDescribeHandler,
  shareFetchHandler,
  shareAcknowledgeHandler,
  initializeShareGroupStateHandler,
  readShareGroupStateHandler,
  writeShareGroupStateHandler,
  deleteShareGroupStateHandler,
  readShareGroupStateSummaryHandler,
  describeShareGroupOffsetsHandler,
  alterShareGroupOffsetsHandler,
  deleteShareGroupOffsetsHandler,
  describeDamageHandler,
  skipDamagedHandler,
  describeClusterEventsHandler,
  describeTopicDetailsHandler,
  skipStoreCheckHandler,
  describeBackupHandler,
  alterBackupHandler,
  listSetAsideHandler,
  readSetAsideHandler,
  releaseSetAsideHandler,
  describeBalancingHandler,
  planReassignmentsHandler,
  demoteBrokerHandler,
  describeDemotionsHandler,
  describeSchemasHandler,
  alterMirrorHandler,
  appendMirroredHandler,
  describeMirrorHandler,
  mirrorReportsHandler,
  describeMirroredGroupsHandler,
  commitMirroredOffsetsHandler,
  profileBrokerHandler,
];

/** The handlers of all API keys. ApiVersions lists them. */
export const handlers: readonly Handler[] = [...withoutVersions, apiVersionsHandler(withoutVersions)];

/** The handlers of requests that only brokers send. ApiVersions does not list them. */
export const interBrokerHandlers: readonly Handler[] = [
  backupRoundHandler,
  syncTxnPartitionsHandler,
  findTxnOutcomesHandler,
  forwardSchemaRequestHandler,
];

/** The answer, in version 0, to an ApiVersions request of a version that is not served. */
export const versionRefusal = apiVersionsRefusal;
