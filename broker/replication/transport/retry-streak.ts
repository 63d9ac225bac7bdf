/** Elections and restarts cause retries for a few seconds, which are not worth a warning. */
const FIRST_WARNING_MS = 10_000;
const WARNING_INTERVAL_MS = 60_000;

/** Consecutive retries without progress, and when to warn about them. Times are monotonic. */
export class RetryStreak {
  #count = 0;
  #warnAtMs = 0;

  get count(): number {
    return this.#count;
  }

  /** Counts a retry. True if a warning is due. */
  add(nowMs: number): boolean {
    if (this.#count++ === 0) this.#warnAtMs = nowMs + FIRST_WARNING_MS;
    if (nowMs < this.#warnAtMs) return false;
    this.#warnAtMs = nowMs + WARNING_INTERVAL_MS;
    return true;
  }

  reset(): void {
    this.#count = 0;
  }
}
