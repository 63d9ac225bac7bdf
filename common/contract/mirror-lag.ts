import { object, whole } from "../base/shape.ts";

/** The lag of some mirrored partitions. Brokers report it in their heartbeats, for the Cluster's condition. */
export interface MirrorLagSummary {
  /** The partitions whose lag is known. */
  readonly partitionCount: number;
  /** The sum over those partitions. */
  readonly lagRecords: number;
  /** The maximum of those partitions. */
  readonly lagMs: number;
  /** The longest time for which any partition has waited for a heartbeat of the mirror. */
  readonly heartbeatAgeMs: number;
}

export const mirrorLagSummary = object({
  partitionCount: whole(0),
  lagRecords: whole(0),
  lagMs: whole(0),
  heartbeatAgeMs: whole(0),
});

export function combinedLag(all: Iterable<MirrorLagSummary>): MirrorLagSummary {
  const total = { partitionCount: 0, lagRecords: 0, lagMs: 0, heartbeatAgeMs: 0 };
  for (const { partitionCount, lagRecords, lagMs, heartbeatAgeMs } of all) {
    total.partitionCount += partitionCount;
    // The controller would disconnect a broker that reports an unsafe integer.
    total.lagRecords = Math.min(Number.MAX_SAFE_INTEGER, total.lagRecords + lagRecords);
    total.lagMs = Math.max(total.lagMs, lagMs);
    total.heartbeatAgeMs = Math.max(total.heartbeatAgeMs, heartbeatAgeMs);
  }
  return total;
}
