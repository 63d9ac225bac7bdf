/** With the default probation, the longest penalty is 30 minutes. */
const GROWTH_MAX = 30;
const RESET_AFTER_MS = 60 * 60_000;

/** A broker's probation, or the time for which the controller demotes no broker. */
export interface Penalty {
  readonly durationMs: number;
  readonly endMs: number;
}

/** Twice the previous penalty, unless that ended over an hour ago. */
export function nextPenaltyMs(previous: Penalty | undefined, at: { firstMs: number; nowMs: number }): number {
  if (previous === undefined || at.nowMs - previous.endMs >= RESET_AFTER_MS) return at.firstMs;
  return Math.max(at.firstMs, Math.min(2 * previous.durationMs, GROWTH_MAX * at.firstMs));
}
