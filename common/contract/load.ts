import type { BrokerId, PartitionIndex, TopicId } from "../base/ids.ts";
import type { BrokerLoad } from "./balancing.ts";

/** Asks a broker for a `LoadReport`. */
export interface QueryLoad {
  readonly type: "queryLoad";
}

/** A report with more partitions is split into several messages. */
export const LOAD_REPORT_PARTITIONS_MAX = 2000;

/** See `PartitionLoad`. The traffic is in bytes since the previous report. */
export type PartitionSample = readonly [
  partition: number,
  sizeBytes: number,
  copyBytes: number,
  bytesIn: number,
  bytesOut: number,
];

/** The disk space for the copies of new replicas. */
export interface CopySpaceSample {
  /** What copies may still write before the broker pauses them. */
  readonly availableBytes: number;
  readonly isPaused: boolean;
}

/** The throttle time that byte-rate quotas have imposed on a tenant's clients since the previous report. */
export interface TenantThrottleSample {
  readonly namespace: string;
  readonly throttleMs: number;
}

/** See `BrokerLoad`. The traffic and the event loop's busy time are amounts since the previous report. */
export interface BrokerSample {
  readonly sizeBytes: number;
  readonly disk: { readonly totalBytes: number; readonly usedBytes: number } | null;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly busyMs: number;
  /** Absent if the disk's size is unknown. */
  readonly copySpace?: CopySpaceSample | undefined;
  /** Absent if no tenant was throttled. */
  readonly tenantThrottles?: readonly TenantThrottleSample[];
}

export interface LoadReport {
  readonly type: "loadReport";
  /** The time since the previous report. 0 in the first report of a session, whose traffic is ignored. */
  readonly periodMs: number;
  /** The partitions that the broker leads, except those that have not changed since its previous report. */
  readonly topics: readonly { readonly topicId: TopicId; readonly partitions: readonly PartitionSample[] }[];
  /** Only in the last message of a report. */
  readonly broker?: BrokerSample;
}

export interface PartitionLoad {
  /** The size of the leader's local log. */
  readonly sizeBytes: number;
  /** What a new replica has to copy: the records that are not in the object store. */
  readonly copyBytes: number;
  /** From producers. */
  readonly bytesInPerSecond: number;
  /** From the leader to consumers. */
  readonly bytesOutPerSecond: number;
}

/** The load that brokers have reported. Null: no report yet. */
export interface Loads {
  partition(name: { readonly topicId: TopicId; readonly partition: PartitionIndex }): PartitionLoad | null;
  broker(broker: BrokerId): BrokerLoad | null;
  copySpace(broker: BrokerId): CopySpaceSample | null;
}
