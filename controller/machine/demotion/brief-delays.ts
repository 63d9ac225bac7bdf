/* Waits that are too short to be evidence, but show which end of a slow link is faulty. */
import type { BrokerId } from "#base/ids.ts";
import type { WaitReport } from "#contract/wait-report.ts";
import { involves, type SlowWait } from "./slow-waits.ts";

interface Waiter {
  readonly id: BrokerId;
  readonly reports: readonly (WaitReport & { readonly atMs: number })[];
}

/** The peers for which most of the reports have a wait that the reporter's own traffic did not cause. */
function usuallyAwaited(reports: readonly WaitReport[]): BrokerId[] {
  const waits = reports.flatMap(({ peers }) => peers.filter(({ isSaturated }) => isSaturated !== true));
  const byPeer = [...Map.groupBy(waits, ({ broker }) => broker)];
  return byPeer.filter(([, { length }]) => 2 * length > reports.length).map(([peer]) => peer);
}

/** By broker: the peers that usually wait for it alone. A peer that waits for several may itself be slow. */
export function soleWaitersOf(brokers: readonly Waiter[], sinceMs: number): Map<BrokerId, Waiter[]> {
  const waiters = new Map<BrokerId, Waiter[]>();
  for (const waiter of brokers) {
    const awaited = usuallyAwaited(waiter.reports.filter(({ atMs }) => atMs > sinceMs));
    if (awaited.length === 1) waiters.getOrInsertComputed(awaited[0]!, () => []).push(waiter);
  }
  return waiters;
}

/**
 * Whether the waiter has no part in the broker's slow waits, and did not wait for the broker before they began. An
 * older delay, such as that of a distant zone, says nothing about their cause.
 */
export function isNewDelay({ id, reports }: Waiter, broker: BrokerId, slowWaits: readonly SlowWait[]): boolean {
  if (slowWaits.some((wait) => involves(wait, [id]))) return false;
  const startMs = slowWaits.reduce((firstMs, { fromMs }) => Math.min(firstMs, fromMs), Number.POSITIVE_INFINITY);
  const before = reports.filter(({ atMs }) => atMs <= startMs);
  return before.length > 0 && !usuallyAwaited(before).includes(broker);
}
