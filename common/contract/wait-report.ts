import type { BrokerId } from "../base/ids.ts";
import { flag, list, object, optional, whole } from "../base/shape.ts";

/** A wait of this length is evidence of a degraded broker. */
export const SLOW_WAIT_MS = 500;
/** A degraded broker's waits are at least this many times those of the other brokers. */
export const OUTLIER_FACTOR = 5;
/** A shorter wait cannot affect a verdict, so brokers do not report it. */
export const REPORTED_WAIT_MS_MIN = SLOW_WAIT_MS / OUTLIER_FACTOR;

/** A POST request to this path of a broker returns its body. It tests a link with large packets. */
export const ECHO_PATH = "/v1/echo";

export interface PeerWait {
  readonly broker: BrokerId;
  readonly waitMs: number;
  /** The reporter has waited behind its own bulk data, which the peer receives steadily. */
  readonly isSaturated?: boolean;
}

/** The committed records that a demoted broker's replicas lack. It must copy them before it can rejoin the ISRs. */
export interface ReplicaLag {
  /** The partitions in which it lacks any. */
  readonly partitions: number;
  /** Counted in offsets. A lower bound where the replica has not reached its current leader. */
  readonly records: number;
}

/**
 * What a broker has waited for since its previous report. A wait is the age of the oldest unfinished operation, or the
 * duration of the slowest finished operation if that is longer.
 */
export interface WaitReport {
  readonly peers: readonly PeerWait[];
  readonly diskWaitMs: number;
  /** How long the broker's event loop did not run. No other wait includes that time. */
  readonly pausedMs: number;
  /** The CPU time of the event loop's thread. With `trafficBytes`, it tells a busy broker from a degraded broker. */
  readonly cpuMs: number;
  /** The bytes of records that the broker exchanged with clients and other brokers. */
  readonly trafficBytes: number;
  /** For each demoted broker, in the partitions that the reporter leads. Absent if there are none. */
  readonly demotedLags?: readonly (ReplicaLag & { readonly broker: BrokerId })[];
}

export const waitReport = object({
  peers: list(object({ broker: whole(0), waitMs: whole(0), isSaturated: optional(flag) })),
  diskWaitMs: whole(0),
  pausedMs: whole(0),
  cpuMs: whole(0),
  trafficBytes: whole(0),
  demotedLags: optional(list(object({ broker: whole(0), partitions: whole(0), records: whole(0) }))),
});
