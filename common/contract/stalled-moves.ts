import type { BrokerId } from "../base/ids.ts";

/** Why reassignments or a drain cannot progress. */
export type StallReason =
  | "NoLeader"
  | "RecordsDamaged"
  /** A broker of the target assignment is down. */
  | "TargetDown"
  /** A broker of the target assignment is demoted. */
  | "TargetDemoted"
  /** A write of a target replica has failed. */
  | "TargetFailed"
  /** A cancelled or finished move keeps a surplus replica, because an assigned replica is down or has failed. */
  | "ReplicaNeeded"
  /** A broker has paused its copies, because its disk is nearly full. */
  | "CopyPaused"
  /** No other reason applies, and the bytes to copy do not decrease. */
  | "NoProgress"
  /** The planner fails for a drain or a rebalance. */
  | "PlanningFailed"
  /* The remaining reasons are those of a drain. */
  | "NoSpareBroker"
  | "NoSpareNode"
  | "NoDiskSpace"
  | "PartitionLimit"
  /** The partitions have moved, but cannot spare the copies on the draining broker. */
  | "CopiesKept";

/** The partitions whose moves are stalled for one reason. */
export interface StalledMoves {
  readonly reason: StallReason;
  /** The broker that the reason is about; absent if it is about the partitions. */
  readonly broker?: BrokerId;
  /** 0 for a rebalance that has no plan. */
  readonly partitions: number;
  /** Whether a drain waits for any of these partitions. */
  readonly blocksDrain: boolean;
  /** Says why, and what to do. It names no topic. */
  readonly message: string;
}

export const stallText = (stalls: readonly StalledMoves[]): string => stalls.map(({ message }) => message).join(" ");
