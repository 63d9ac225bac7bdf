import { deferredByRestore } from "./backup/pending-restore.ts";
import { decideAclsCreateRequested } from "./decide/acls-create-requested.ts";
import { decideAclsDeleteRequested } from "./decide/acls-delete-requested.ts";
import { decideBackupReported } from "./decide/backup-reported.ts";
import { decideBackupReviewed } from "./decide/backup-reviewed.ts";
import { decideBrokerRegistered } from "./decide/broker-registered.ts";
import { decideBrokerRemovalRequested } from "./decide/broker-removal-requested.ts";
import { decideBrokersLost } from "./decide/brokers-lost.ts";
import { decideCircumstancesChanged } from "./decide/circumstances-changed.ts";
import { decideClusterRestoreRequested } from "./decide/cluster-restore-requested.ts";
import { decideConfigsAlterRequested } from "./decide/configs-alter-requested.ts";
import { decideConflictChecked } from "./decide/conflict-checked.ts";
import { decideLossDeclarationRequested } from "./decide/loss-declaration-requested.ts";
import { decideDamageReported } from "./decide/damage-reported.ts";
import { decideDamagedLeaderStuck } from "./decide/damaged-leader-stuck.ts";
import { decideDemotionRequested } from "./decide/demotion-requested.ts";
import { decideDemotionStep } from "./decide/demotion-steps.ts";
import { decideDiskShortageReported } from "./decide/disk-shortage-reported.ts";
import { decideDrainRequested } from "./decide/drain-requested.ts";
import { decideHandOverAnswered } from "./decide/hand-over-answered.ts";
import { decideIsrProposed } from "./decide/isr-proposed.ts";
import { decideLogEndsReported } from "./decide/log-ends-reported.ts";
import { decideLossChecks } from "./decide/loss-checks.ts";
import { decideManagedUserRemovalRequested } from "./decide/managed-user-removal-requested.ts";
import { decideMirrorAlterRequested } from "./decide/mirror-alter-requested.ts";
import { decideMovesPlanned } from "./decide/moves-planned.ts";
import { decidePartitionsCreateRequested } from "./decide/partitions-create-requested.ts";
import { decideProducerIdsRequested } from "./decide/producer-ids-requested.ts";
import { decideQuotasAlterRequested } from "./decide/quotas-alter-requested.ts";
import { decideRacksSetRequested } from "./decide/racks-set-requested.ts";
import { decideReassignmentRequested } from "./decide/reassignment-requested.ts";
import { decideReplicaRemoved } from "./decide/replica-removed.ts";
import { decideSetAsideReported } from "./decide/set-aside-reported.ts";
import { decideReplicationFactorRequested } from "./decide/replication-factor-requested.ts";
import { decideRetentionResumeRequested } from "./decide/retention-resume-requested.ts";
import { decideShutdownPrepared } from "./decide/shutdown-prepared.ts";
import { decideShutdownStarted } from "./decide/shutdown-started.ts";
import { decideStorageMeasured } from "./decide/storage-measured.ts";
import { decideStoreCheckSkipRequested } from "./decide/store-check-skip-requested.ts";
import { decideStoreReported } from "./decide/store-reported.ts";
import { decideSyncedReported } from "./decide/synced-reported.ts";
import { decideTargetSynced } from "./decide/target-synced.ts";
import { decideTieringReported } from "./decide/tiering-reported.ts";
import { decideTieringReviewed } from "./decide/tiering-reviewed.ts";
import { decideTopicRemoved } from "./decide/topic-removed.ts";
import { decideTopicRestoreRequested } from "./decide/topic-restore-requested.ts";
import { decideTopicsCreateRequested } from "./decide/topics-create-requested.ts";
import { decideTopicsDeleteRequested } from "./decide/topics-delete-requested.ts";
import { decideTopicsOwnRequested } from "./decide/topics-own-requested.ts";
import { decideUncleanElectionRequested } from "./decide/unclean-election-requested.ts";
import { decideUserManageRequested } from "./decide/user-manage-requested.ts";
import { decideUsersAlterRequested } from "./decide/users-alter-requested.ts";
import type { Decision } from "./decision.ts";
import type { Event } from "./events.ts";
import type { State } from "./state.ts";
import { decideWithSyncing } from "./syncing/indirect-changes.ts";

/** Every decision of the controller. An event goes in; the changes to commit, and an answer, come out. */
export const decide = (state: State, event: Event): Decision => decideWithSyncing(state, event, decideEvent);

function decideEvent(state: State, event: Event): Decision {
  switch (event.kind) {
    case "brokerRegistered":
      return decideBrokerRegistered(state, event);
    case "brokersLost":
      return decideBrokersLost(state, event);
    case "circumstancesChanged":
      return decideCircumstancesChanged(state);
    case "isrProposed":
      return decideIsrProposed(state, event);
    case "targetSynced":
      return decideTargetSynced(state, event);
    case "syncedReported":
      return decideSyncedReported(state, event);
    case "logEndsReported":
      return decideLogEndsReported(state, event);
    case "lossChecksInherited":
    case "lossChecksAnswered":
    case "lossChecksDisproved":
    case "lossChecksExpired":
      return decideLossChecks(state, event);
    case "handOverAnswered":
      return decideHandOverAnswered(state, event);
    case "setAsideReported":
      return decideSetAsideReported(state, event);
    case "diskShortageReported":
      return decideDiskShortageReported(state, event);
    case "storageMeasured":
      return decideStorageMeasured(state, event);
    case "damageReported":
      return decideDamageReported(state, event);
    case "damagedLeaderStuck":
      return decideDamagedLeaderStuck(state, event);
    case "conflictChecked":
      return decideConflictChecked(state, event);
    case "shutdownStarted":
      return decideShutdownStarted(state, event);
    case "shutdownPrepared":
      return decideShutdownPrepared(state, event);
    case "brokerDegraded":
    case "demotedFollowersFound":
    case "demotedLeadersStuck":
    case "demotionEnded":
      return decideDemotionStep(state, event);
    case "replicaRemoved":
      return decideReplicaRemoved(state, event);
    case "movesPlanned":
      return decideMovesPlanned(state, event);
    case "topicRemoved":
      return decideTopicRemoved(state, event);
    case "storeReported":
      return decideStoreReported(state, event);
    case "tieringReported":
      return decideTieringReported(state, event);
    case "tieringReviewed":
      return decideTieringReviewed(state);
    case "backupReviewed":
      return decideBackupReviewed(state);
    case "historyCopied":
      return decideBackupReviewed(state, event.copied);
    case "backupReported":
      return decideBackupReported(state, event);
    default:
      return deferredByRestore(state, event) ?? decideRequest(state, event);
  }
}

function decideRequest(state: State, event: Extract<Event, { kind: `${string}Requested` }>): Decision {
  switch (event.kind) {
    case "reassignmentRequested":
      return decideReassignmentRequested(state, event);
    case "demotionRequested":
      return decideDemotionRequested(state, event);
    case "drainRequested":
      return decideDrainRequested(state, event);
    case "replicationFactorRequested":
      return decideReplicationFactorRequested(state, event);
    case "brokerRemovalRequested":
      return decideBrokerRemovalRequested(state, event);
    case "racksSetRequested":
      return decideRacksSetRequested(state, event);
    case "topicsCreateRequested":
      return decideTopicsCreateRequested(state, event);
    case "topicsOwnRequested":
      return decideTopicsOwnRequested(state, event);
    case "topicsDeleteRequested":
      return decideTopicsDeleteRequested(state, event);
    case "partitionsCreateRequested":
      return decidePartitionsCreateRequested(state, event);
    case "configsAlterRequested":
      return decideConfigsAlterRequested(state, event);
    case "uncleanElectionRequested":
      return decideUncleanElectionRequested(state, event);
    case "lossDeclarationRequested":
      return decideLossDeclarationRequested(state, event);
    case "storeCheckSkipRequested":
      return decideStoreCheckSkipRequested(state, event);
    case "clusterRestoreRequested":
      return decideClusterRestoreRequested(state, event);
    case "topicRestoreRequested":
      return decideTopicRestoreRequested(state, event);
    case "retentionResumeRequested":
      return decideRetentionResumeRequested(state, event);
    case "mirrorAlterRequested":
      return decideMirrorAlterRequested(state, event);
    case "producerIdsRequested":
      return decideProducerIdsRequested(state);
    case "usersAlterRequested":
      return decideUsersAlterRequested(state, event);
    case "aclsCreateRequested":
      return decideAclsCreateRequested(state, event);
    case "aclsDeleteRequested":
      return decideAclsDeleteRequested(state, event);
    case "userManageRequested":
      return decideUserManageRequested(state, event);
    case "managedUserRemovalRequested":
      return decideManagedUserRemovalRequested(state, event);
    case "quotasAlterRequested":
      return decideQuotasAlterRequested(state, event);
  }
}
