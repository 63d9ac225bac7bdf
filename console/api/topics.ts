import type { GroupState } from "./cluster-state.ts";
import type { SettingsApi } from "./settings.ts";

export const PARTITIONS_MAX = 100_000;
export const REPLICAS_MAX = 32_767;
/** The number of groups whose lag one request returns. */
export const LAG_GROUPS_MAX = 100;

export interface NewTopic {
  readonly name: string;
  /** Null selects the brokers' default. */
  readonly partitions: number | null;
  readonly replicationFactor: number | null;
  readonly configs: Readonly<Record<string, string>>;
}

/** A value is null if the partition has no leader, or the leader did not report it. */
export interface PartitionDetail {
  readonly startOffset: number | null;
  readonly endOffset: number | null;
  /** Of the leader's replica. */
  readonly sizeBytes: number | null;
  /** In the object store. Absent: the topic is not tiered, or the leader did not report it. */
  readonly remoteBytes?: number;
}

/** The position of one group on one topic. */
export interface TopicLag {
  readonly id: string;
  readonly lagRecords: number | null;
  /** The lag of some partitions is not known, so `lagRecords` is a minimum, or null. */
  readonly isLagPartial: boolean;
  /** Why the offsets could not be read. */
  readonly failure: string | null;
}

export interface TopicsApi extends SettingsApi {
  /**
   * By partition number. Apache Kafka reports sizes only with DESCRIBE on the cluster, and logs each denial, so it is
   * asked only if `mayDescribeCluster`.
   */
  "topics.partitions": { input: { name: string; mayDescribeCluster: boolean }; output: readonly PartitionDetail[] };
  "topics.lags": {
    input: { name: string; groups: readonly Pick<GroupState, "id" | "type">[] };
    output: readonly TopicLag[];
  };
  "topics.create": { input: NewTopic; output: null };
  /** `partitions` is the new total. */
  "topics.grow": { input: { name: string; partitions: number }; output: null };
  "topics.delete": { input: { name: string }; output: null };
}
