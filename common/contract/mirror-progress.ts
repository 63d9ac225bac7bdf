import type { MirrorFailure, MirrorState } from "./mirror.ts";

/** How far a mirrored topic is, as the command line and the console show it. */
export interface MirrorProgress {
  readonly sourceClusterId: string;
  readonly state: MirrorState;
  readonly failure: MirrorFailure | null;
  /** The sum over all partitions, in offsets. Null unless every partition has a recent heartbeat. */
  readonly lagRecords: number | null;
  /** Of the slowest partition. Null if `lagRecords` is. */
  readonly lagSeconds: number | null;
  /** The committed offsets of the reported partitions. */
  readonly copiedRecords: number;
  /** The longest time without a heartbeat, if a partition's heartbeats have stopped. */
  readonly silentSeconds: number | null;
  /** The number of partitions that no leader has reported. */
  readonly unreportedPartitions: number;
}

/** Why the lag is unknown; null if it is known, or if nothing is to be copied. */
export function unknownLagCause(progress: MirrorProgress): string | null {
  const { lagRecords, failure, state, silentSeconds, unreportedPartitions: count } = progress;
  if (lagRecords !== null || failure !== null || state === "checking" || state === "closing") return null;
  const causes = [
    ...(count > 0 ? [`no leader responds for ${count} ${count === 1 ? "partition" : "partitions"}`] : []),
    ...(silentSeconds === null ? [] : [`no heartbeat from a mirror process for ${silentSeconds} s`]),
  ];
  return causes.join("; ") || "waiting for a heartbeat from the mirror process";
}
