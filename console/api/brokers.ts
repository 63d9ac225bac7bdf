import type { MoveStatuses } from "#contract/move-preview.ts";
import type { NoInput } from "./no-input.ts";

export interface ReassignmentProgress {
  readonly topic: string;
  readonly partition: number;
  /** The target replicas, and those that are being removed. */
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  /** A `MoveCause`. Null if the reassignment was requested, or the cluster reports no causes. */
  readonly cause: string | null;
  /** What the added replicas have once they are in sync. Null if no broker reported the partition's size. */
  readonly totalBytes: number | null;
  readonly missingBytes: number | null;
}

/** Counts only partitions of the topics that the viewer may describe. */
export interface ElectionResult {
  readonly elected: number;
  readonly failed: number;
  /** Why the first of them failed. */
  readonly reason: string | null;
}

export interface BrokersApi {
  /** Of the topics that the viewer may describe. */
  "brokers.reassignments": { input: NoInput; output: readonly ReassignmentProgress[] };
  /** Both parts are null if the cluster does not report them. */
  "brokers.moves": { input: NoInput; output: Pick<MoveStatuses, "healing" | "balancing"> };
  /** Runs a preferred leader election for all partitions of the cluster. */
  "brokers.elect": { input: NoInput; output: ElectionResult };
}
