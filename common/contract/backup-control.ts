import type { LeaderEpoch, PartitionIndex, TopicId } from "../base/ids.ts";
import type { BackedUpTopic, BackupMetadata } from "./backup-metadata.ts";
import type { BackupProgress, BackupStatus, LostRange, PointRef } from "./backup.ts";
import type { RestoreFailure, RestoreSource, RestoreStatus } from "./restore.ts";

/*
 * Control messages of backup and restore. A broker sends them only while its metadata has the row `backup` or
 * `restore`.
 */

/** A partition, and the leader epoch in the sender's row. The controller ignores an entry of any other leader epoch. */
export interface PartitionInEpoch {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly leaderEpoch: LeaderEpoch;
}

/** From the backup coordinator, after each round. */
export interface BackupProgressReport {
  readonly type: "backupProgress";
  readonly progress: BackupProgress;
}

/** From the backup coordinator: another cluster writes restore points under `generation`. */
export interface BackupConflict {
  readonly type: "backupConflict";
  readonly generation: string;
}

/** From a leader: these partitions are loaded, synced, and committed on the ISR. Clears `awaitsRestore`. */
export interface RestoreLoaded {
  readonly type: "restoreLoaded";
  readonly partitions: readonly PartitionInEpoch[];
}

/**
 * All partitions of topics with `restore` and `tiering` whose history this broker has copied, or that have none: as the
 * leader for `store`, as any replica for `disks`. It replaces the broker's earlier list.
 */
export interface HistoryCopied {
  readonly type: "historyCopied";
  readonly partitions: readonly PartitionInEpoch[];
}

/** For the status only. It replaces the broker's earlier report of the same stage. */
export interface RestoreProgress {
  readonly type: "restoreProgress";
  readonly stage: "resolve" | "load" | "copy";
  /** In stage `copy`. */
  readonly copiedBytes?: number | undefined;
  readonly totalBytes?: number | undefined;
  readonly failure?: RestoreFailure | undefined;
}

/** The pin is deleted: that of the cluster's restore in phase `unpinning`, or one in `BackupRow.unpins`. */
export interface RestoreUnpinned {
  readonly type: "restoreUnpinned";
  readonly name: string;
}

/** A slow store must delay neither a rolling restart nor a deletion for longer than this. */
export const FLUSH_MS_MAX = 3000;

/** To the backup coordinator: write a restore point now. */
export interface FlushBackup {
  readonly type: "flushBackup";
  readonly call: number;
}

/** The response to `flushBackup`. It is sent only once. */
export interface BackupFlushed {
  readonly type: "backupFlushed";
  readonly call: number;
  /** A complete restore point has everything that was committed before the request. */
  readonly isCovered: boolean;
}

/** For a pending automatic restore or backup check: the object store at `location` has no backup that counts. */
export interface NothingToRestore {
  readonly type: "nothingToRestore";
  readonly location: string;
}

/** Brokers repeat these messages until the rows show their effect, because a new controller knows none of them. */
export type BackupReport =
  | BackupProgressReport
  | BackupConflict
  | BackupFlushed
  | RestoreLoaded
  | HistoryCopied
  | RestoreProgress
  | NothingToRestore
  | RestoreUnpinned;

/** Creates the topics, users, ACLs, quotas and settings of a restore point in a cluster whose restore is pending. */
export interface OfferRestore extends RestoreSource {
  readonly kind: "offerRestore";
  readonly metadata: BackupMetadata;
  /** The highest leader epoch of any entry in the restore point. */
  readonly leaderEpochMax: number;
  /** The topics in which at least one partition's entry has `history`. */
  readonly topicsWithHistory: readonly TopicId[];
  /** See `TopicRestore`. */
  readonly lost?: readonly LostRange[] | undefined;
}

/** Restores one topic from the cluster's own store. A repetition with the same `newTopicId` succeeds. */
export interface RestoreTopic {
  readonly kind: "restoreTopic";
  readonly point: PointRef;
  /** From the restore point's metadata. */
  readonly topic: BackedUpTopic;
  /** Of the same metadata. */
  readonly defaults: Pick<BackupMetadata, "brokerConfigs" | "staticConfig">;
  readonly newName: string;
  /** Random. The sender has pinned the point as `restorePinName(newTopicId)`, and unpins it if it is rejected. */
  readonly newTopicId: TopicId;
  readonly leaderEpochMax: number;
  readonly hasHistory: boolean;
  /** See `TopicRestore`. */
  readonly lost?: readonly LostRange[] | undefined;
  readonly validateOnly: boolean;
}

export type BackupRequest =
  | OfferRestore
  | RestoreTopic
  /** `topic` null: all topics. */
  | { readonly kind: "resumeRetention"; readonly topic: string | null }
  | { readonly kind: "describeBackup" };

interface Outcome {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export type BackupResponse =
  /**
   * POLICY_VIOLATION: the restore point is rejected, and the controller's status shows `reason`. BROKER_NOT_AVAILABLE:
   * the controller waits for brokers. INVALID_REQUEST: another restore point is imported already.
   */
  | ({ readonly kind: "offerRestore"; readonly reason?: string } & Outcome)
  /** `warnings`: how the new topic differs from the one in the restore point. */
  | ({ readonly kind: "restoreTopic"; readonly warnings?: readonly string[] } & Outcome)
  /** `topics`: those whose retention was paused until now. */
  | ({ readonly kind: "resumeRetention"; readonly topics: readonly string[] } & Outcome)
  | { readonly kind: "describeBackup"; readonly backup: BackupStatus | null; readonly restore: RestoreStatus | null };
