/** What a tenant's storage budget allows of writes to its topics. */
export type StorageVerdict = "ok" | "throttled" | "exceeded";

/** From the mildest to the strictest. */
export const STORAGE_VERDICTS: readonly StorageVerdict[] = ["ok", "throttled", "exceeded"];

/** What brokers enforce on a topic whose tenant has a storage budget. The tenant's topics all have the same values. */
export interface TopicBudget {
  readonly verdict: StorageVerdict;
  /**
   * An upper limit for `segment.bytes`. Retention deletes whole segments, and compaction skips the active segment, so a
   * tenant whose active segments filled its budget could not free space.
   */
  readonly segmentBytes: number;
}

type Budgeted = { readonly budget?: TopicBudget };

/** Whether the topic's tenant is near its storage budget, or above it. */
export const isLimitedByBudget = ({ budget }: Budgeted): boolean => budget !== undefined && budget.verdict !== "ok";

export const isOverBudget = ({ budget }: Budgeted): boolean => budget?.verdict === "exceeded";

/** What a tenant's topics use, according to the brokers' last reports. */
export interface TenantStorage {
  /** Its partitions' local bytes, times their replication factors. Null: not every partition has been reported. */
  readonly usedBytes: number | null;
  /** From producers. */
  readonly bytesInPerSecond: number;
  /** From leaders to consumers. */
  readonly bytesOutPerSecond: number;
  /** "ok" for a tenant without a budget. */
  readonly verdict: StorageVerdict;
}
