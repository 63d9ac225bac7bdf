import type { BrokerEpoch, BrokerId, Incarnation, LeaderEpoch, PartitionEpoch, TopicId } from "#base/ids.ts";
import type { BackupConflict, NothingToRestore, RestoreLoaded, RestoreUnpinned } from "#contract/backup-control.ts";
import type { EventCause } from "#contract/cluster-events.ts";
import type { AdminRequest } from "#contract/admin-calls.ts";
import type { IsrProposal, PartitionName, Registration } from "#contract/control.ts";
import type { LogTail } from "#contract/log-tail.ts";
import type { DamageReport } from "#contract/damage.ts";
import type { AutomaticDemotion } from "#contract/demotion.ts";
import type { ConflictVerdict, ReportedConflict } from "#contract/log-conflict.ts";
import type { MirrorRequest } from "#contract/mirror.ts";
import type { DiskShortage, TopicRow } from "#contract/rows.ts";
import type { BrokerStore, TieringReport } from "#contract/tiering.ts";
import type { CopiedHistory } from "./backup/restore-end.ts";
import type { WaitReason } from "#contract/election-wait.ts";
import type { SetAsideSummary } from "#contract/set-aside.ts";
import type { Move } from "./decision.ts";
import type { KnownSizes } from "./copy-ledger.ts";
import type { PlannedMove } from "./planned-moves.ts";
import type { StorageSample } from "./storage-budget.ts";

type Admin<Kind extends AdminRequest["kind"]> = Extract<AdminRequest, { kind: Kind }>;

/** What a replica said of its log after recovery, bound to the process that said it. */
export interface ReplicaEnd extends LogTail {
  readonly broker: BrokerId;
  readonly brokerEpoch: BrokerEpoch;
}

export type PartitionEnds = PartitionName & { readonly ends: readonly ReplicaEnd[] };

/** What the leaders said of a topic's logs while the topic had this row. */
export interface LogCheck {
  readonly topic: TopicRow;
  readonly logs: "empty" | "written" | "unknown";
}

/** Why a broker counts as lost. No decision depends on it. */
export type LossCause = Extract<
  EventCause,
  "connection-refused" | "process-replaced" | "session-timeout" | "address-changed" | "disk-failed"
>;

/** Why leadership is transferred. No decision depends on it. */
export type HandOverCause = Extract<
  EventCause,
  | "shutdown"
  | "demotion"
  | "preferred-election"
  | "preferred-election-requested"
  | "damaged-leader"
  | "reassignment"
  | "reassignment-requested"
>;

export type DemotionEvent =
  | { readonly kind: "brokerDegraded"; readonly broker: BrokerId; readonly demotion: AutomaticDemotion }
  /** The demoted broker may be in an ISR that can spare it. */
  | { readonly kind: "demotedFollowersFound"; readonly broker: BrokerId }
  /** The hand-overs of these partitions from the demoted broker have not finished in time. */
  | {
      readonly kind: "demotedLeadersStuck";
      readonly broker: BrokerId;
      readonly partitions: readonly (PartitionName & { readonly leaderEpoch: LeaderEpoch })[];
    }
  | {
      readonly kind: "demotionEnded";
      readonly broker: BrokerId;
      readonly cause: Extract<EventCause, "demotion-ended" | "demotion-reverted">;
    };

/** What happened: facts, in the past. Time and chance are values in them. */
export type Event =
  | { readonly kind: "brokerRegistered"; readonly registration: Registration }
  /** Sessions that ended together, or processes that are proven dead. */
  | {
      readonly kind: "brokersLost";
      readonly brokers: readonly { readonly broker: BrokerId; readonly incarnation: Incarnation }[];
      readonly cause: LossCause;
    }
  /** A broker came or went, a setting changed, a controller took over: offline partitions are looked at again. */
  | { readonly kind: "circumstancesChanged" }
  | { readonly kind: "isrProposed"; readonly broker: BrokerId; readonly proposal: IsrProposal }
  | { readonly kind: "targetSynced"; readonly partition: PartitionName; readonly partitionEpoch: PartitionEpoch }
  | {
      readonly kind: "syncedReported";
      readonly broker: BrokerId;
      readonly partition: PartitionName;
      readonly leaderEpoch: LeaderEpoch;
      readonly partitionEpoch: PartitionEpoch;
      readonly synced: boolean;
    }
  /** `expired`: the wait whose time limit has passed, so that the best of the reported logs leads. */
  | { readonly kind: "logEndsReported"; readonly partition: PartitionEnds; readonly expired: WaitReason | null }
  /** A controller has taken over rows that have a `lossCheck`. */
  | { readonly kind: "lossChecksInherited" }
  /** A broker has reported the logs with which it returned after lossy elections. Null: the log proves nothing. */
  | {
      readonly kind: "lossChecksAnswered";
      readonly broker: BrokerId;
      readonly brokerEpoch: BrokerEpoch;
      readonly logs: readonly (PartitionName & { readonly returned: LogTail | null })[];
    }
  /** A follower has committed records that the leader lacks, and may not be elected for them. */
  | { readonly kind: "lossChecksDisproved"; readonly broker: BrokerId; readonly partition: PartitionName }
  /** The results of these checks have been shown for long enough. */
  | {
      readonly kind: "lossChecksExpired";
      readonly checks: readonly (PartitionName & { readonly leaderEpoch: LeaderEpoch })[];
    }
  | {
      readonly kind: "handOverAnswered";
      readonly broker: BrokerId;
      readonly partition: PartitionName;
      readonly leaderEpoch: LeaderEpoch;
      readonly target: BrokerId;
      readonly cause: HandOverCause;
    }
  | {
      readonly kind: "setAsideReported";
      readonly broker: BrokerId;
      readonly epoch: BrokerEpoch;
      readonly summary: SetAsideSummary | undefined;
    }
  /** Null: the broker has enough space. */
  | {
      readonly kind: "diskShortageReported";
      readonly broker: BrokerId;
      readonly epoch: BrokerEpoch;
      readonly shortage: DiskShortage | null;
      readonly lacksInodes?: boolean;
    }
  | {
      readonly kind: "damageReported";
      readonly broker: BrokerId;
      readonly brokerEpoch: BrokerEpoch;
      readonly report: DamageReport;
    }
  | {
      readonly kind: "storeReported";
      readonly broker: BrokerId;
      readonly epoch: BrokerEpoch;
      readonly store: BrokerStore;
    }
  | { readonly kind: "tieringReported"; readonly broker: BrokerId; readonly report: TieringReport }
  /** Follows `circumstancesChanged` in a cluster with an object store. */
  | { readonly kind: "tieringReviewed" }
  | { readonly kind: "storeCheckSkipRequested"; readonly request: Admin<"skipStoreCheck"> }
  | {
      readonly kind: "lossDeclarationRequested";
      readonly partition: PartitionName;
      readonly brokers: readonly BrokerId[];
    }
  /** Follows `circumstancesChanged` in a cluster with a backup or a restore. */
  | { readonly kind: "backupReviewed" }
  /** `nowMs`: Unix time. */
  | {
      readonly kind: "backupReported";
      readonly broker: BrokerId;
      readonly report: BackupConflict | NothingToRestore | RestoreLoaded | RestoreUnpinned;
      readonly nowMs: number;
    }
  | { readonly kind: "historyCopied"; readonly copied: CopiedHistory }
  | { readonly kind: "clusterRestoreRequested"; readonly request: Admin<"offerRestore">; readonly start: number }
  | { readonly kind: "topicRestoreRequested"; readonly request: Admin<"restoreTopic">; readonly start: number }
  | { readonly kind: "retentionResumeRequested"; readonly request: Admin<"resumeRetention"> }
  /** `samples`: by namespace, of the tenants that have a storage budget. */
  | { readonly kind: "storageMeasured"; readonly samples: ReadonlyMap<string, StorageSample> }
  /** The hand-over from a damaged leader has failed. */
  | { readonly kind: "damagedLeaderStuck"; readonly move: Move }
  | {
      readonly kind: "conflictChecked";
      readonly broker: BrokerId;
      readonly conflict: ReportedConflict;
      readonly verdict: ConflictVerdict;
      readonly followers: readonly BrokerId[];
    }
  | { readonly kind: "shutdownStarted"; readonly broker: BrokerId }
  /** Whatever could be moved away from the broker was. */
  | { readonly kind: "shutdownPrepared"; readonly broker: BrokerId }
  /** The broker has no data of a partition any more, as of the row of that leader epoch. */
  | {
      readonly kind: "replicaRemoved";
      readonly broker: BrokerId;
      readonly partition: PartitionName;
      readonly leaderEpoch: LeaderEpoch;
    }
  | {
      readonly kind: "reassignmentRequested";
      readonly request: Admin<"alterReassignments">;
      readonly sizes?: KnownSizes;
    }
  | DemotionEvent
  /** `nowMs`: Unix time. */
  | { readonly kind: "demotionRequested"; readonly request: Admin<"demoteBroker">; readonly nowMs: number }
  | { readonly kind: "drainRequested"; readonly request: Admin<"drainBroker"> }
  | { readonly kind: "movesPlanned"; readonly moves: readonly PlannedMove[] }
  | {
      readonly kind: "replicationFactorRequested";
      readonly request: Admin<"setReplicationFactor">;
      /** The controller itself raises a replication factor that a restore has capped. */
      readonly isRaise?: true;
      readonly sizes?: KnownSizes;
      readonly countMax: number;
    }
  | { readonly kind: "brokerRemovalRequested"; readonly request: Admin<"removeBroker"> }
  | { readonly kind: "racksSetRequested"; readonly request: Admin<"setRacks"> }
  | { readonly kind: "topicRemoved"; readonly broker: BrokerId; readonly topicId: TopicId }
  | {
      readonly kind: "topicsCreateRequested";
      readonly request: Admin<"createTopics">;
      /** One fresh id for each topic of the request. */
      readonly topicIds: readonly TopicId[];
      /** Any whole number ≥ 0: where placement begins to rotate. */
      readonly start: number;
    }
  | { readonly kind: "topicsOwnRequested"; readonly request: Admin<"ownTopics"> }
  | { readonly kind: "topicsDeleteRequested"; readonly request: Admin<"deleteTopics"> }
  | {
      readonly kind: "partitionsCreateRequested";
      readonly request: Admin<"createPartitions">;
      readonly start: number;
    }
  | { readonly kind: "configsAlterRequested"; readonly request: Admin<"alterConfigs"> }
  | {
      readonly kind: "uncleanElectionRequested";
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[] | null;
      /** What is known of the replicas' logs. */
      readonly ends: readonly PartitionEnds[];
    }
  | {
      readonly kind: "mirrorAlterRequested";
      readonly change: MirrorRequest;
      /** Of the existing topics that are to become mirrors. */
      readonly checks: ReadonlyMap<TopicId, LogCheck>;
      /** One fresh id for each topic of the request. */
      readonly topicIds: readonly TopicId[];
      readonly start: number;
      readonly decoyKey: string;
    }
  | { readonly kind: "producerIdsRequested" }
  /** `decoyKey`: random; counts when there is none yet. */
  | { readonly kind: "usersAlterRequested"; readonly request: Admin<"alterUsers">; readonly decoyKey: string }
  | { readonly kind: "aclsCreateRequested"; readonly request: Admin<"createAcls">; readonly decoyKey: string }
  | { readonly kind: "aclsDeleteRequested"; readonly request: Admin<"deleteAcls"> }
  | { readonly kind: "userManageRequested"; readonly request: Admin<"manageUser">; readonly decoyKey: string }
  | { readonly kind: "managedUserRemovalRequested"; readonly request: Admin<"removeManagedUser"> }
  | { readonly kind: "quotasAlterRequested"; readonly request: Admin<"alterQuotas"> };
