import { listNames } from "../../ports/cluster-overview.ts";
import type { Tally } from "../../ports/tally.ts";
import type { KubernetesEvent } from "../../ports/kubernetes.ts";
import type { TenantProblems } from "../../ports/tenant-overview.ts";
import { type StorageState, storageText, type TenantReport } from "../../specs/tenant-report.ts";
import { deadLetterWarning } from "../cluster/status/dead-letter-warning.ts";

const REMEDY = "Lower the retention of a topic, delete a topic, or ask for a higher maxStorage.";

/** The Event for a change of the storage state; null without one. */
export function storageEvent(report: TenantReport, before: StorageState): KubernetesEvent | null {
  const state = report.usage.storageState;
  if (state === before) return null;
  const used = `Storage used by this namespace's topics: ${storageText(report)}.`;
  const warning = (reason: string, effect: string): KubernetesEvent => ({
    type: "Warning",
    reason,
    message: `${used} ${effect} ${REMEDY}`,
  });
  if (state === "Exceeded") return warning("StorageExceeded", "Writes to them are rejected.");
  if (state === "Throttled") return warning("StorageThrottled", "Writes to them are throttled.");
  if (state === "High" && before === "Normal") {
    return warning("StorageHigh", "Writes are throttled near the budget, and rejected above it.");
  }
  return { type: "Normal", reason: "StorageRecovered", message: `${used} The budget does not restrict writes.` };
}

/** A Warning for each problem. Its message does not change while the problem stays the same. */
export function problemEvents(problems: TenantProblems): KubernetesEvent[] {
  const named = (text: string, tally: Tally): string | null =>
    tally.count === 0 ? null : `${text}: ${listNames(tally)}.`;
  const messages = [
    ["PartitionsOffline", named("Partitions without a leader", problems.offline)],
    ["BelowMinIsr", named("Partitions below min ISR, which reject writes with acks=all", problems.underMinIsr)],
    ["NoIntactCopy", named("Partitions with offsets that no replica can read", problems.noIntactCopy)],
    ["PossibleDataLoss", named("Partitions that may have lost records in an unclean election", problems.possibleLoss)],
    ["DeadLettersWaiting", deadLetterWarning([problems])],
  ] as const;
  return messages.flatMap(([reason, message]) => (message === null ? [] : [{ type: "Warning", reason, message }]));
}
