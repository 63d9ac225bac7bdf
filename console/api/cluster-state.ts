/* The cluster as one principal may see it. Times are milliseconds since the epoch; null means "not known". */
import type { MirrorProgress } from "#contract/mirror-progress.ts";
import type { CombinedReport } from "#contract/mirror-report.ts";

export interface BrokerState {
  readonly id: number;
  /** False for a broker that is fenced, or is only known from the replica lists of partitions. */
  readonly isAlive: boolean;
  /** Metadata lists it as alive, but it did not respond to the latest round of requests. */
  readonly isUnreachable?: boolean;
  /** Absent unless the broker is demoted or suspect. `lines` give the evidence and the affected partitions. */
  readonly degradation?: { readonly state: "demoted" | "suspect"; readonly lines: readonly string[] };
  readonly address: string | null;
  readonly rack: string | null;
  /** When `isAlive` was seen to change. */
  readonly sinceMs: number | null;
  /** Of its replicas of the visible topics, each with the size that it has on its leader. */
  readonly sizeBytes: number | null;
  /** Some sizes are not known, so `sizeBytes` is a minimum, or null. */
  readonly isSizePartial?: boolean;
}

/**
 * From best to worst. `reassigning`: every replica that is not being added is in sync. `under-replicated`: writes
 * continue. `under-min-isr`: writes with acks=all are rejected. `offline`: there is no leader.
 */
export const HEALTHS = ["healthy", "reassigning", "under-replicated", "under-min-isr", "offline"] as const;
export type Health = (typeof HEALTHS)[number];

export interface PartitionState {
  /** −1 without a leader. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** Never `under-min-isr` while the topic's `minIsr` is not known. */
  readonly health: Health;
  /** The replicas that a reassignment adds, until they join the ISR. */
  readonly adding?: readonly number[];
  /** The replicas that are damaged or have failed. */
  readonly damaged?: readonly number[];
  /** Some records are damaged on every replica. */
  readonly isUnreadable?: true;
  /** It is offline until its leader has compared its log with the object store. */
  readonly awaitsStore?: true;
}

/** A Kafka ACL operation, named as in common/contract/acls.ts: `READ`, `ALTER_CONFIGS`. */
export type AllowedOperation = string;

export interface TopicState {
  readonly name: string;
  readonly isInternal: boolean;
  /** By partition number. */
  readonly partitions: readonly PartitionState[];
  /** The worst health of its partitions. */
  readonly health: Health;
  readonly minIsr: number | null;
  /** About: the sum of end offsets minus start offsets. */
  readonly records: number | null;
  readonly recordsPerSecond: number | null;
  /** Some partitions have no rate, so `recordsPerSecond` is a minimum, or null. */
  readonly isRatePartial?: boolean;
  /** On the disk of one replica of each partition. */
  readonly sizeBytes: number | null;
  /** Names the brokers that the offline partitions wait for, and why. */
  readonly wait: string | null;
  /** An offline partition waits for a broker to return from a controlled shutdown. */
  readonly isAwaitingRestart: boolean;
  readonly isTiered: boolean;
  /** In the object store; null unless the topic is tiered. */
  readonly remoteBytes: number | null;
  /** The Topic resource that manages the topic, and would undo an edit. */
  readonly owner: string | null;
  /** Null unless the topic is mirrored. */
  readonly mirror: MirrorProgress | null;
  readonly operations: readonly AllowedOperation[] | null;
}

export interface GroupState {
  readonly id: string;
  readonly type: "classic" | "consumer" | "share";
  /** As Kafka names it: Stable, Empty, PreparingRebalance. */
  readonly state: string;
  /** The visible topics for which the group has offsets. */
  readonly topics: readonly string[] | null;
  /** As common/protocol/lag.ts defines it. */
  readonly lagRecords: number | null;
  /** The lag of some partitions is not known, so `lagRecords` is a minimum, or null. */
  readonly isLagPartial?: boolean;
  /** The change of `lagRecords` per second, over the last half minute. */
  readonly lagTrend: number | null;
}

export type SampleFigure = "recordsPerSecond" | "sizeBytes" | "greatestLagRecords";

/** Totals over the visible topics and groups. */
export interface Sample {
  readonly atMs: number;
  /** Without internal topics. */
  readonly recordsPerSecond: number | null;
  readonly sizeBytes: number | null;
  readonly greatestLagRecords: number | null;
  /** The figures that have unknown parts, and so are a minimum. Absent if there are none. */
  readonly partial?: readonly SampleFigure[];
}

/** One cause, and what it did to the visible partitions. */
export interface TimelineEntry {
  readonly id: string;
  readonly atMs: number;
  readonly kind: "broker" | "election" | "isr" | "reassignment" | "repair" | "topic";
  readonly severity: "info" | "warning" | "error";
  /** "Broker 2 stopped responding". Null if the change was only observed, and its cause is not known. */
  readonly cause: string | null;
  /** "12 partitions elected a new leader; 36 partitions lost an in-sync replica". */
  readonly effect: string;
  /** The affected partitions by topic; a large entry lists only the first ones. */
  readonly partitions: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

export interface ClusterState {
  /** When brokers last responded. */
  readonly updatedAtMs: number;
  /** Why the latest poll failed; the rest is then as of `updatedAtMs`. */
  readonly failure: string | null;
  /** By id. */
  readonly brokers: readonly BrokerState[];
  /** By name. An unchanged topic keeps its identity from one state to the next. */
  readonly topics: readonly TopicState[];
  /** By id. */
  readonly groups: readonly GroupState[];
  /** False in the first states, which have only metadata: `groups` is empty then, and all figures are null. */
  readonly isMeasured: boolean;
  /** What the principal may do with the cluster resource. */
  readonly operations: readonly AllowedOperation[] | null;
  /** The last hour, oldest first, about one sample in five seconds. Time without samples is a gap. */
  readonly history: readonly Sample[];
  /** Newest first. */
  readonly timeline: readonly TimelineEntry[];
  /** False with Apache Kafka. */
  readonly hasCauses: boolean;
  /** Whether the built-in schema registry is on. */
  readonly hasSchemas: boolean;
  /** The issues that need action. Null without a mirrored topic and without such issues. */
  readonly mirrorReport: CombinedReport | null;
}
