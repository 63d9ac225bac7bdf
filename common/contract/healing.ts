import type { BrokerId } from "../base/ids.ts";

export const REASSIGN_AFTER_KEY = "replica.reassign.after.ms";

/** A replica that `broker` holds in place of another broker. It moves back when that broker has returned. */
export interface Substitute {
  readonly broker: BrokerId;
  readonly replaces: BrokerId;
  /** A volume replacement moved the replica, not healing. It moves back even if its topic is excluded. */
  readonly isPlanned?: true;
}

/** Why replicas of a broker that is down are not re-created. */
export type HealingBlock =
  /** `replica.reassign.after.ms` is -1. */
  | "Disabled"
  /** An earlier release created the cluster or lost its metadata, and `replica.reassign.after.ms` is not set. */
  | "NotOptedIn"
  | "Paused"
  | "RestoreInProgress"
  | "TooManyBrokersDown"
  | "NoLeader"
  /** The new replica cannot be copied past records that the leader cannot read or repair. */
  | "RecordsDamaged"
  | "NoSpareBroker"
  | "NoSpareNode"
  | "NoDiskSpace"
  | "PartitionLimit"
  | "PlanningFailed"
  | "TopicExcluded"
  | "ReassignmentInProgress";

export interface HealingStatus {
  /** The effective `replica.reassign.after.ms`; null while healing is off. */
  readonly afterMs: number | null;
  /** Brokers that went down, and whose replicas are not all in sync again. `remainingMs` is 0 after the wait. */
  readonly brokers: readonly { readonly broker: BrokerId; readonly replicas: number; readonly remainingMs: number }[];
  /** Partitions for which a new replica is being copied. */
  readonly movingPartitions: number;
  /** Partitions that are due, and wait only for other moves to finish. */
  readonly queuedPartitions: number;
  /** Brokers whose replicas were re-created elsewhere, and move back once the broker is up. Absent: none. */
  readonly returning?: readonly { readonly broker: BrokerId; readonly replicas: number }[];
  /** `message` says why, and what to do. */
  readonly blocked: readonly { readonly reason: HealingBlock; readonly partitions: number; readonly message: string }[];
}
