import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicRow } from "#contract/rows.ts";
import { countingNamespaceOf } from "#contract/tenancy.ts";
import { isOverBudget } from "#contract/tenant-storage.ts";
import type { ClientQuotas } from "./client-quotas.ts";
import type { Rate } from "./usages.ts";

/* Enforces the verdict of a tenant's storage budget, which the controller stores in the rows of its topics. */

/** On each broker, for all topics of the tenant together. Above the budget, only tombstones are written. */
const RATES: { readonly [Verdict in "throttled" | "exceeded"]: Rate } = {
  throttled: { perSecond: 1024 * 1024, burstSeconds: 1 },
  exceeded: { perSecond: 128 * 1024, burstSeconds: 1 },
};
/** Clients keep a connection that is throttled for this long. */
const THROTTLE_MS_MAX = 10_000;

/** The error of a full disk, which clients retry. */
export const BUDGET_FAULT = {
  code: kafkaErrors.KAFKA_STORAGE_ERROR,
  message:
    "the topic's namespace exceeds its storage budget; lower the retention of its topics, delete topics, or ask an " +
    "administrator to raise maxStorage",
} as const;

/** For tombstones that could overtake a rejected batch of their producer. */
export const UNKNOWN_PRODUCER_FAULT = {
  code: kafkaErrors.KAFKA_STORAGE_ERROR,
  message:
    "the topic's namespace exceeds its storage budget, and the partition does not have this producer's earlier " +
    "batches; write the tombstones with a new producer",
} as const;

function usageOf(topic: TopicRow): [name: string, rate: Rate] {
  const verdict = isOverBudget(topic) ? "exceeded" : "throttled";
  return [`storage_budget ${verdict} ${countingNamespaceOf(topic)}`, RATES[verdict]];
}

/** How long writers to a limited topic must wait, in milliseconds. */
export const budgetWaitMs = ({ budgetUsages }: ClientQuotas, topic: TopicRow): number =>
  Math.min(THROTTLE_MS_MAX, budgetUsages.waitMs(...usageOf(topic)));

/** Counts a write to a limited topic. Returns how long the writer must wait, in milliseconds. */
export function chargeBudget(quotas: ClientQuotas, topic: TopicRow, sizeBytes: number): number {
  const { budgetUsages } = quotas;
  const [name, rate] = usageOf(topic);
  // Debt that no writer waits for would pile up. Above the budget, `acceptsTombstones` bounds it, and needs every byte.
  const bytesToCap = budgetUsages.left(name, rate) + (rate.perSecond * THROTTLE_MS_MAX) / 1000;
  budgetUsages.add(name, rate, isOverBudget(topic) ? sizeBytes : Math.min(sizeBytes, bytesToCap));
  const waitMs = budgetWaitMs(quotas, topic);
  if (waitMs > 0) quotas.note("storage_budget", waitMs);
  return waitMs;
}

/** False once throttling no longer holds the rate: with many connections, tombstones could otherwise fill a disk. */
export const acceptsTombstones = (quotas: ClientQuotas, topic: TopicRow): boolean =>
  budgetWaitMs(quotas, topic) < THROTTLE_MS_MAX;
