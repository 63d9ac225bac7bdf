import type { ClusterName, PointRef, Problem } from "./backup.ts";

/* The restore of a cluster, as the controller stores and reports it (docs/adr/0049). */

/** The pin of a restore. `id` is the new cluster's id, or the new topic's id. */
export const restorePinName = (id: string): string => `restore-${id}`;

/** The restore point that a cluster is restored from. */
export interface RestoreSource {
  readonly point: PointRef;
  readonly isPartial: boolean;
  /** The point is in the cluster's own object store, not in that of the brokers' option `restore`. */
  readonly isInOwnStore?: boolean | undefined;
  /** Null: the point is pinned. Otherwise the source may delete the point's objects after this Unix time. */
  readonly unpinnedUntilMs: number | null;
  /** One line each. */
  readonly warnings: readonly string[];
}

/** Asks for the newest backup of this name in the cluster's own object store (docs/adr/0058). */
export interface AutoRestore extends ClusterName {
  /** The time between the source's restore points, if it still runs. */
  readonly intervalMs: number;
}

/** Asks whether the cluster's own object store has a backup of this name that may have records (docs/adr/0058). */
export interface BackupCheck extends ClusterName {
  /** The cluster id of a backup that the administrator does not want to restore. */
  readonly ignored?: string | undefined;
}

export interface RestoreFailure extends Problem {
  /** The value of `BackupCheck.ignored` that ends the wait. */
  readonly clusterId?: string | undefined;
}

/** The cluster has no topics yet. In `resolving`, the live broker with the lowest id sends `offerRestore`. */
export interface PendingRestore {
  readonly phase: "awaitingBrokers" | "resolving";
  readonly automatic?: AutoRestore | undefined;
  /** The cluster may start empty. Brokers run the check only without `automatic` and without a restore source. */
  readonly backupCheck?: BackupCheck | undefined;
  /** Brokers offer their source only if no cluster has written records after the same restore. */
  readonly successorCheck?: BackupCheck | undefined;
}

/**
 * `restoring`: topics have the field `restore`. `unpinning`: none has it any more, and the live broker with the lowest
 * id deletes the pin and sends `restoreUnpinned`.
 */
export interface ImportedRestore extends RestoreSource {
  readonly phase: "restoring" | "unpinning" | "done";
  /** See `ClusterDescription`. Starts with `point`. */
  readonly ancestors: readonly PointRef[];
  /** The cluster issues no lower producer id, also after a recovery of its metadata. */
  readonly firstProducerId: number;
}

/** Exists in a cluster that was created by a restore. */
export type RestoreRow = PendingRestore | ImportedRestore;

export const isPending = (row: RestoreRow | null | undefined): row is PendingRestore =>
  row?.phase === "awaitingBrokers" || row?.phase === "resolving";

/** `Rejected`: a restore is requested, but the cluster existed before. The cluster runs unchanged. */
export type RestorePhase = "Pending" | "Loading" | "CopyingHistory" | "Completed" | "Rejected";

/** Restores in the controller's status. Each list of topics has the first 20 of its count. */
export interface RestoreStatus {
  /** Of the whole cluster, which serves from `CopyingHistory` on. Null: only single topics were restored. */
  readonly phase: RestorePhase | null;
  /** Null until the restore point is imported, and if only single topics were restored. */
  readonly source: RestoreSource | null;
  /** The brokers need the source's object store. */
  readonly dependsOnSource: boolean;
  /** What the restore waits for without any fault, such as brokers that have not started. */
  readonly waiting: Problem | null;
  /** What stops the restore. It continues when the cause is removed, except in phase `Rejected`. */
  readonly failure: RestoreFailure | null;
  /** Topics that still need the objects of their restore point. */
  readonly restoringTopicCount: number;
  readonly restoringTopics: readonly string[];
  /** The restored partitions of those topics (of all topics while a cluster loads), and how many do not serve yet. */
  readonly partitionCount: number;
  readonly loadingPartitionCount: number;
  /** The history that brokers have copied and have to copy in all, by their latest reports. */
  readonly copiedBytes: number;
  readonly historyBytes: number;
  /** Topics whose retention is paused. */
  readonly pausedTopicCount: number;
  readonly pausedTopics: readonly string[];
}

/** The reasons that the controller itself gives in `RestoreStatus`. Brokers report others. */
export const RESTORE_REASONS = [
  "WaitingForBrokers",
  "WaitingForStore",
  "Resolving",
  "BrokerUnsupported",
  "RestoreNotRequested",
  "SourceIsSecured",
  "InsufficientCapacity",
  "BackupDamaged",
  "MetadataNotStored",
  "ClusterHasData",
  "BackupExists",
] as const;
export type RestoreReason = (typeof RESTORE_REASONS)[number];
