import type { WaitingDeadLetters } from "#contract/dead-letters.ts";
import type { TenantLimits } from "#contract/tenancy.ts";
import type { StorageVerdict } from "#contract/tenant-storage.ts";
import type { Tally } from "./tally.ts";

/** The limits of a tenant's total usage. */
export type UsageLimits = Pick<TenantLimits, "maxPartitions" | "maxStorageBytes" | "totalQuotas">;

export const usageLimitsOf = ({ maxPartitions, maxStorageBytes, totalQuotas }: TenantLimits): UsageLimits => ({
  ...(maxPartitions !== undefined && { maxPartitions }),
  ...(maxStorageBytes !== undefined && { maxStorageBytes }),
  ...(totalQuotas !== undefined && { totalQuotas }),
});

/** Null stands for a value that brokers have not reported. */
export interface TenantUsage {
  readonly partitionCount: number;
  readonly storageBytes: number | null;
  /** The traffic of the tenant's topics on all brokers. */
  readonly bytesInPerSecond: number | null;
  readonly bytesOutPerSecond: number | null;
  readonly verdict: StorageVerdict;
  /** Milliseconds per second for which brokers delay the tenant's clients, summed over its connections. */
  readonly throttleMsPerSecond: number | null;
}

/** Of a tenant without topics or users. */
export const NO_USAGE: TenantUsage = {
  partitionCount: 0,
  storageBytes: 0,
  bytesInPerSecond: 0,
  bytesOutPerSecond: 0,
  verdict: "ok",
  throttleMsPerSecond: 0,
};

/** A namespace that has topics or users in the cluster. */
export interface TenantOverview {
  readonly namespace: string;
  readonly limits: UsageLimits;
  readonly usage: TenantUsage;
}

/** What a tenant cannot see in the conditions of its Topics. It names only the tenant's own topics and groups. */
export interface TenantProblems {
  /** The first three tallies count the partitions of topics without a Topic resource. */
  readonly offline: Tally;
  readonly underMinIsr: Tally;
  readonly noIntactCopy: Tally;
  /** Partitions whose recent unclean election may have lost records. */
  readonly possibleLoss: Tally;
  /** Of the share groups whose dead-letter topic a user of the tenant has set. */
  readonly waitingDeadLetters: readonly WaitingDeadLetters[];
}
