/* A demoted broker keeps running and replicating, but leads and is in sync only where it is needed (docs/adr/0081). */
import type { BrokerId } from "../base/ids.ts";
import { type Check, flag, list, object, oneOf, optional, text, whole } from "../base/shape.ts";
import type { ReplicaLag } from "./wait-report.ts";

/** Why a broker is considered degraded. A reader must accept unknown reasons, because a later version may add some. */
export type DegradationReason =
  /** Its writes, or the fsyncs that commits await, are slow or hang. */
  | "SlowDisk"
  /** Its event loop stalls repeatedly. */
  | "Pauses"
  /** Replication between it and `Evidence.peers` is slow or interrupted. */
  | "SlowReplication"
  /** Its session expired, and the same process returned. */
  | "SessionExpired";

export interface Evidence {
  readonly reason: DegradationReason;
  /** The longest wait that was observed. */
  readonly waitMs: number;
  /** The brokers at the other end of the slow links. With one peer and `SlowReplication`, either end may be faulty. */
  readonly peers: readonly BrokerId[];
}

export interface AutomaticDemotion extends Evidence {
  /** Unix time. */
  readonly sinceMs: number;
  /** The demotion ends once the broker has been healthy for this long. */
  readonly probationMs: number;
}

/** Lasts until an administrator ends it. */
export interface RequestedDemotion extends Pick<DemotionRequest, "isForced" | "isManaged"> {
  readonly reason: "Requested";
  /** Unix time. */
  readonly sinceMs: number;
  /** `isForced` is set only because the demotion has replaced an automatic demotion, whose rules still apply. */
  readonly wasAutomatic?: boolean;
}

export type Demotion = AutomaticDemotion | RequestedDemotion;

const automaticShape = object({
  reason: text,
  waitMs: whole(0),
  peers: list(whole(0)),
  sinceMs: whole(0),
  probationMs: whole(0),
});
const requestedShape = object({
  reason: oneOf("Requested"),
  sinceMs: whole(0),
  isForced: optional(flag),
  isManaged: optional(flag),
  wasAutomatic: optional(flag),
});
export const demotionShape: Check = (value) => automaticShape(value) || requestedShape(value);

export const isAutomatic = (demotion: Demotion | undefined): demotion is AutomaticDemotion =>
  demotion !== undefined && demotion.reason !== "Requested";

/** Whether the controller forces elections where hand-overs fail. `ifNeeded`: where that improves the service. */
export function forcingOf(demotion: Demotion): "never" | "ifNeeded" | "always" {
  if (isAutomatic(demotion) || demotion.wasAutomatic === true) return "ifNeeded";
  return demotion.isForced === true ? "always" : "never";
}

/** Starts a demotion, or ends any demotion. The response does not wait for the leadership transfers. */
export interface DemotionRequest {
  readonly kind: "demoteBroker";
  readonly broker: BrokerId;
  readonly isDemoted: boolean;
  /** Leaders that cannot be transferred are replaced as in a failover, which can lose `acks=1` records. */
  readonly isForced?: boolean;
  /** The request comes from the Cluster resource. Only such a request ends the demotion that it starts. */
  readonly isManaged?: boolean;
}

/** The present condition of a running demoted broker. Only the active controller knows it. */
export interface DemotionProgress {
  readonly broker: BrokerId;
  /** The evidence of the last seconds. Absent: it would not demote the broker. */
  readonly evidence?: Evidence;
  /** How much of its probation the broker has passed; 0 for a requested demotion. */
  readonly healthyMs: number;
  /** Absent: no leader has reported it. */
  readonly lag?: ReplicaLag;
}

/** Why a degraded broker is not demoted. */
export type DemotionObstacle =
  | "Disabled"
  /** No single broker or node explains all waits, as under general overload. */
  | "NoSingleCause"
  /** The broker does far more work than the other brokers, or its own traffic fills its links. */
  | "Busy"
  | "OtherBrokerDemoted"
  /** Recent demotions did not help. */
  | "BackingOff";

/** A broker that delays commits, but is not demoted. */
export interface Suspect extends Evidence {
  readonly broker: BrokerId;
  readonly obstacle: DemotionObstacle;
}

/** For example "its disk is slow (a write or fsync took 2.1 s)". It names no topic. */
export function evidenceText(evidence: Evidence | RequestedDemotion): string {
  if (evidence.reason === "Requested") {
    return evidence.isManaged === true ? "the Cluster resource requests it" : "an administrator requested it";
  }
  const { reason, waitMs, peers } = evidence;
  const duration = `${(waitMs / 1000).toFixed(1)} s`;
  switch (reason) {
    case "SlowDisk":
      return `its disk is slow or hangs (waits of up to ${duration})`;
    case "Pauses":
      return `its process pauses repeatedly (for up to ${duration})`;
    case "SlowReplication": {
      const links = peers.length === 1 ? `link to broker ${peers[0]} is` : `links to brokers ${peers.join(", ")} are`;
      return `its replication ${links} slow or interrupted (waits of up to ${duration})`;
    }
    case "SessionExpired":
      return `its session expired without a restart (no heartbeat for ${duration})`;
    default:
      return reason;
  }
}

const OBSTACLE_TEXTS: Readonly<Record<DemotionObstacle, string>> = {
  Disabled: "broker.demotion.enable is false",
  NoSingleCause: "no single broker or node explains all waits, so the cluster may be overloaded",
  Busy: "its own load explains the waits",
  OtherBrokerDemoted: "another broker is demoted",
  BackingOff: "recent demotions did not help",
};

/** Completes "The broker is not demoted, because ". */
export const obstacleText = (obstacle: DemotionObstacle): string => OBSTACLE_TEXTS[obstacle] ?? obstacle;
