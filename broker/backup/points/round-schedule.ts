import { backoffMs } from "#base/backoff.ts";
import type { Problem } from "#contract/backup.ts";
import { PAUSE_EXPIRED } from "./problems.ts";
import { PAUSE_MS_MAX } from "./transaction-pause.ts";

/** Three round trips between brokers take a few milliseconds. */
const PAUSE_MS = 50;
const RETRY_MS = 100;

/** When the backup coordinator starts its next round, and what that round may do. */
export class RoundSchedule {
  /** The time after which brokers resume appends to `__transaction_state` by themselves. */
  pauseMs = PAUSE_MS;
  /** No round has succeeded for a whole interval. Rounds may then write partial restore points. */
  isFailing = false;
  readonly #intervalMs: () => number;
  #failures = 0;
  #failingSinceMs = 0;

  constructor(intervalMs: () => number) {
    this.#intervalMs = intervalMs;
  }

  /** Returns the delay until the next round. Times are monotonic. */
  onRound({ problem, startedAtMs, nowMs }: { problem: Problem | null; startedAtMs: number; nowMs: number }): number {
    const intervalMs = this.#intervalMs();
    const hasExpired = problem === PAUSE_EXPIRED;
    this.pauseMs = hasExpired ? Math.min(2 * this.pauseMs, PAUSE_MS_MAX) : Math.max(PAUSE_MS, 0.75 * this.pauseMs);
    this.#failures = problem === null ? 0 : this.#failures + 1;
    if (this.#failures === 1) this.#failingSinceMs = startedAtMs;
    this.isFailing = problem !== null && nowMs - this.#failingSinceMs >= intervalMs;
    if (problem === null) return Math.max(0, startedAtMs + intervalMs - nowMs);
    // The first retries come soon, because an election takes less than a second.
    const untilFailingMs = this.isFailing ? intervalMs : this.#failingSinceMs + intervalMs - nowMs;
    return backoffMs(this.#failures, { minMs: RETRY_MS, maxMs: untilFailingMs });
  }
}
