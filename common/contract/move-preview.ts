import type { BalancingStatus, MoveCause } from "./balancing.ts";
import type { DemotionProgress, Suspect } from "./demotion.ts";
import type { HealingStatus } from "./healing.ts";
import type { StalledMoves } from "./stalled-moves.ts";
import type { ThrottleStatus } from "./throttles.ts";

export interface MoveSelection {
  /** The topics that may move. Null: all topics that are not excluded from balancing. */
  readonly topics: readonly string[] | null;
  /** The brokers that may hold replicas of those topics. Null: all brokers. */
  readonly brokers: readonly number[] | null;
  /** Brokers that must hold no replica of those topics afterwards. */
  readonly removedBrokers: readonly number[];
}

/** What a broker holds under an assignment. Null: the load is not reported. */
export interface BrokerShare {
  readonly replicas: number;
  /** Partitions of which it is the preferred leader. */
  readonly leaders: number;
  readonly sizeBytes: number | null;
  /** In and out, replication included. */
  readonly bytesPerSecond: number | null;
}

export interface PreviewedMove {
  readonly topic: string;
  readonly partition: number;
  readonly from: readonly number[];
  readonly to: readonly number[];
  /** Null: the partition's size is not reported. */
  readonly copyBytes: number | null;
}

/** A plan that the controller has computed, but does not execute. */
export interface MovePreview {
  readonly moves: readonly PreviewedMove[];
  readonly copyBytes: number | null;
  readonly brokers: readonly { readonly broker: number; readonly before: BrokerShare; readonly after: BrokerShare }[];
}

export interface MoveStatuses {
  readonly healing: HealingStatus | null;
  readonly balancing: BalancingStatus | null;
  /** The running reassignments that the controller has started. */
  readonly moves: readonly { readonly topic: string; readonly partition: number; readonly cause: MoveCause }[];
  /** The running reassignments that have their own throttle. */
  readonly throttledMoves: readonly { readonly topic: string; readonly partition: number; bytesPerSecond: number }[];
  readonly throttles: readonly ThrottleStatus[];
  readonly stalledMoves: readonly Omit<StalledMoves, "broker">[];
}

interface DemotionStatuses {
  readonly suspects: readonly Suspect[];
  readonly demotionProgress: readonly DemotionProgress[];
}

export type BalancingRequest =
  { readonly kind: "describeBalancing" } | ({ readonly kind: "planReassignments" } & MoveSelection);

export type BalancingResponse =
  | ({ readonly kind: "describeBalancing" } & MoveStatuses & DemotionStatuses)
  | ({ readonly kind: "planReassignments" } & MovePreview);
