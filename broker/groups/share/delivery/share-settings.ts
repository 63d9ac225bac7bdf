/** What share partitions go by of their group's configuration. */
export interface ShareSettings {
  /** "" without a dead-letter topic. */
  readonly shareDeadLetterTopic: string;
  /** A record that was handed out so often and comes back is archived. */
  readonly shareDeliveryCountLimit: number;
  /** Members have at most so many records of a partition. The last batch may exceed it. */
  readonly sharePartitionMaxRecordLocks: number;
  readonly shareRecordLockDurationMs: number;
  readonly shareRenewAcknowledgeEnable: boolean;
  readonly shareIsolationLevel: "read_uncommitted" | "read_committed";
  /** Where the group begins to read a partition. */
  readonly shareAutoOffsetReset: "latest" | "earliest" | { readonly byDurationMs: number };
}
