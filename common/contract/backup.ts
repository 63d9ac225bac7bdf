import type { Offset, PartitionIndex, TimestampMs, TopicId } from "../base/ids.ts";

/* Backup (docs/adr/0049). */

/** `spec.backup`, or the options of `tidemark up --backup`. */
export interface BackupSettings {
  /** How far back a restore can go. */
  readonly windowMs: number;
  /** The time between restore points while the cluster changes. */
  readonly intervalMs: number;
}

export const DEFAULT_BACKUP_SETTINGS: BackupSettings = { windowMs: 86_400_000, intervalMs: 5000 };

/** Clocks that differ by more than this are reported, because restore points are selected by time. */
export const CLOCK_SKEW_MS_MAX = 5000;

/** `reason` is also the reason of a condition. `message` is one line. */
export interface Problem {
  readonly reason: string;
  readonly message: string;
}

/** Names the restore points that one cluster has written under one generation. */
export interface BackupId {
  readonly clusterId: string;
  /** Random, `[0-9a-f]+`. A copy of a cluster has the same cluster id, but another generation. */
  readonly generation: string;
}

export interface PointRef extends BackupId {
  /** Unique within the backup; contains `timeMs`. */
  readonly pointId: string;
  readonly timeMs: TimestampMs;
}

/** Describes a cluster to those who have only the object store. */
export interface ClusterDescription {
  readonly name: string;
  /** Absent on one machine. */
  readonly namespace?: string | undefined;
  /** The restore points that this cluster and its ancestors were restored from, newest first. */
  readonly ancestors: readonly PointRef[];
}

export type ClusterName = Pick<ClusterDescription, "name" | "namespace">;

/** The cluster's backup, from the first time that it is enabled. Brokers back up only while `isEnabled`. */
export interface BackupRow extends BackupSettings, ClusterDescription {
  readonly isEnabled: boolean;
  readonly generation: string;
  /** The `ObjectStore.location` that has the backup. */
  readonly location: string;
  /** Every producer id that the cluster has issued is lower. The controller raises it in large steps. */
  readonly producerIdBound: number;
  /** Identifies the metadata store that named `generation`, as `TopicTiering.origin` does. For the controller. */
  readonly origin?: string | undefined;
  /** The Unix time at which `generation` replaced one that another cluster wrote to as well. */
  readonly conflictAtMs?: number | undefined;
  /** Pins of finished topic restores. The live broker with the lowest id deletes each, and sends `restoreUnpinned`. */
  readonly unpins?: readonly { readonly name: string; readonly point: PointRef }[] | undefined;
}

export interface BackupWindow {
  /** The times of the oldest and the newest complete restore point. */
  readonly fromMs: TimestampMs;
  readonly toMs: TimestampMs;
}

/** A time without restore points, in which the cluster has changed. `toMs` is the time of the next restore point. */
export interface BackupGap {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The backup of another cluster of the same name, with records that this cluster lacks. */
export interface NewerBackup {
  readonly clusterId: string;
  /** One line. */
  readonly message: string;
}

/** From the backup coordinator to the controller, which keeps only the latest report, in memory. */
export interface BackupProgress {
  readonly generation: string;
  /** Null until the first complete restore point exists. */
  readonly window: BackupWindow | null;
  readonly newerBackup?: NewerBackup | undefined;
  /** The age of the oldest committed change that no complete restore point covers; 0 if there is none. */
  readonly ageMs: number;
  /** A complete restore point has everything that was committed before this Unix time. Absent: unknown. */
  readonly coveredMs?: number | undefined;
  /** Why the last attempts gave no complete restore point. */
  readonly failure?: Problem | undefined;
  /** The Unix time at which the periodic verification last found no damage. Absent before the first one. */
  readonly verifiedMs?: number | undefined;
  /** `BackupDamaged`: the newest restore point cannot be restored. `VerificationFailed`: it cannot be checked. */
  readonly verificationFailure?: Problem | undefined;
  /** Why objects that have left the window are not deleted. */
  readonly expiryFailure?: Problem | undefined;
  /** What keeps deleted data in the bucket beyond its deadline. */
  readonly erasureDelays?: readonly Problem[] | undefined;
}

/** Backup in the controller's status. */
export interface BackupStatus {
  readonly settings: BackupSettings;
  /** Why backup has not started, in one line. Null: it runs. */
  readonly waiting: Problem | null;
  /** For one window after the cluster has left a generation that another cluster wrote to. Backup continues. */
  readonly conflict: Problem | null;
  /** Null until a backup coordinator has reported. */
  readonly progress: BackupProgress | null;
}

/** Selects a restore point in an object store. Without `timeMs` and `name`, the latest. */
export interface RestoreTarget {
  /** `CLUSTER-ID` or `CLUSTER-ID/GENERATION`. Required if the store has several backups that could be meant. */
  readonly clusterId?: string | undefined;
  /** The last restore point at or before this time. */
  readonly timeMs?: number | undefined;
  /** The name of a pin, or the id of a restore point. */
  readonly name?: string | undefined;
  /** Also considers restore points in which some partitions are older than the rest, and skips damaged objects. */
  readonly allowPartial?: boolean | undefined;
}

/** The offsets in `[from, to)` of a partition in a restore point, whose objects are missing or damaged. */
export interface LostRange {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly from: Offset;
  readonly to: Offset;
  /**
   * The partition's manifest is lost, and the same leader's manifest with this sequence replaces it. That one ends at
   * `from`, so the range may be empty.
   */
  readonly manifestSequence?: number | undefined;
}

/** The field `restore` of a topic's row, until the topic no longer needs the restore point's objects. */
export interface TopicRestore {
  readonly point: PointRef;
  /** The topic's id in the restore point. */
  readonly topicId: TopicId;
  /** Partitions from this one on were added later, and have nothing to restore. */
  readonly partitionCount: number;
  /** `cluster`: the point is in the store of the brokers' option `restore`. `topic`: it is in the cluster's own. */
  readonly scope: "cluster" | "topic";
  /** The point is in the cluster's own store although the scope is `cluster`. */
  readonly isInOwnStore?: boolean | undefined;
  /**
   * Where history is copied to. With `disks`, the topic is tiered only until then, and uploads nothing. A topic without
   * history has `disks`, and is not tiered.
   */
  readonly history: "store" | "disks";
  /**
   * What leaders skip, ascending in each partition. It is stored because every leader must load the same records, also
   * if an object returns. Absent if the restore point is intact; empty if only other topics are damaged.
   */
  readonly lost?: readonly LostRange[] | undefined;
}

/** The field `cappedReplication` of a topic's row, while it has fewer replicas than in its restore point. */
export interface CappedReplication {
  /** The replication factor in the restore point, and the one that every partition has reached. */
  readonly wanted: number;
  readonly reached: number;
  /** The topic's `min.insync.replicas`, if the restore has lowered it. */
  readonly minIsr?: string | undefined;
}

/** The reasons of `BackupStatus.waiting` and `BackupStatus.conflict`. */
export const BACKUP_REASONS = ["WaitingForBrokers", "WaitingForStore", "WaitingForRestore", "PrefixConflict"] as const;
export type BackupReason = (typeof BACKUP_REASONS)[number];
