import type { BrokerId } from "#base/ids.ts";
import type { DegradationReason, Evidence } from "#contract/demotion.ts";

/** A wait of at least `SLOW_WAIT_MS`. Times are on the controller's monotonic clock. */
export interface SlowWait {
  readonly reason: DegradationReason;
  readonly reporter: BrokerId;
  /** A peer for `SlowReplication`, otherwise the reporter itself. */
  readonly awaited: BrokerId;
  readonly waitMs: number;
  /** See `PeerWait.isSaturated`. */
  readonly isSaturated: boolean;
  /** The part of the wait that counts as evidence. */
  readonly fromMs: number;
  readonly toMs: number;
}

/** A fault at either end of a link explains a wait on that link. */
export const involves = (wait: SlowWait, brokers: readonly BrokerId[]): boolean =>
  brokers.includes(wait.reporter) || brokers.includes(wait.awaited);

/** The broker itself for a wait that concerns no link. */
export const otherEnd = (wait: SlowWait, broker: BrokerId): BrokerId =>
  wait.reporter === broker ? wait.awaited : wait.reporter;

export interface Period {
  fromMs: number;
  toMs: number;
}

/** The disjoint periods since `sinceMs` in which at least one of the waits was in progress. */
export function slowPeriods(waits: readonly SlowWait[], sinceMs: number): Period[] {
  const periods: Period[] = [];
  for (const { fromMs, toMs } of waits.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = periods.at(-1);
    if (last !== undefined && fromMs <= last.toMs) last.toMs = Math.max(last.toMs, toMs);
    else if (toMs > sinceMs) periods.push({ fromMs: Math.max(fromMs, sinceMs), toMs });
  }
  return periods;
}

export const slowTimeMs = (waits: readonly SlowWait[], sinceMs: number): number =>
  slowPeriods(waits, sinceMs).reduce((sumMs, { fromMs, toMs }) => sumMs + (toMs - fromMs), 0);

/** The waits that involve `broker`, except those on a link whose other end was itself slow for half as long. */
export function waitsAgainst(broker: BrokerId, waits: readonly SlowWait[]): SlowWait[] {
  const faults = waits.filter(({ reporter, awaited }) => reporter === awaited && reporter !== broker);
  const faultsByBroker = Map.groupBy(faults, ({ reporter }) => reporter);
  return waits.filter((wait) => {
    if (!involves(wait, [broker])) return false;
    const peerFaults = faultsByBroker.get(otherEnd(wait, broker)) ?? [];
    const peerFaultMs = slowTimeMs(peerFaults, wait.fromMs);
    return peerFaultMs < (wait.toMs - wait.fromMs) / 2;
  });
}

export const longestWaitMs = (waits: readonly { readonly waitMs: number }[]): number =>
  waits.reduce((longestMs, { waitMs }) => Math.max(longestMs, waitMs), 0);

/** Waits vary, so two brokers with the same fault must not seem to differ. */
const SLOWER_FACTOR = 1.5;

export const isSlower = (waitMs: number, { thanMs }: { thanMs: number }): boolean => waitMs >= SLOWER_FACTOR * thanMs;

/** Each fault can cause the symptoms that follow it: a slow disk blocks the event loop, and a pause delays acks. */
const ROOT_CAUSES: readonly DegradationReason[] = ["SessionExpired", "SlowDisk", "Pauses"];
/** A single unrelated pause must not be named as the cause of slow links. */
const ROOT_CAUSE_SHARE_MIN = 0.25;

/** Summarizes the waits that involve `broker`. */
export function evidenceOf(broker: BrokerId, waits: readonly SlowWait[], sinceMs: number): Evidence {
  const significantMs = ROOT_CAUSE_SHARE_MIN * slowTimeMs(waits, sinceMs);
  const byReason = Map.groupBy(waits, ({ reason }) => reason);
  const isSignificant = (cause: DegradationReason): boolean =>
    slowTimeMs(byReason.get(cause) ?? [], sinceMs) >= significantMs;
  const reason = ROOT_CAUSES.find(isSignificant) ?? "SlowReplication";
  const peers = new Set(byReason.get("SlowReplication")?.map((wait) => otherEnd(wait, broker)));
  return { reason, waitMs: longestWaitMs(byReason.get(reason) ?? []), peers: [...peers].sort((a, b) => a - b) };
}
