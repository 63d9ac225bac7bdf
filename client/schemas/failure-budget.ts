import type { Clock } from "#base/clock.ts";

const BUDGET_MS = 2000;
/** The share of the elapsed time that failing requests may take in the long run. */
const REFILL_SHARE = 0.1;
/** A fast failure counts as this long, which limits the rate of requests too. An unknown id takes two requests. */
const COST_MIN_MS = 100;
/** Requests that time out together must not add up to an hour without any request. */
const DEBT_MS_MAX = 5000;

/**
 * Limits the time that is spent on schemas that cannot be loaded. Without it, a registry that hangs or binary records
 * that look like a million different ids would stall a search.
 */
export class FailureBudget {
  readonly #clock: Pick<Clock, "monotonic">;
  #leftMs = BUDGET_MS;
  #updatedAtMs: number;
  #lastError = "";

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
    this.#updatedAtMs = clock.monotonic();
  }

  /** The last failure while the budget is exhausted; otherwise null. */
  get exhaustedBy(): string | null {
    this.#refill();
    return this.#leftMs > 0 ? null : this.#lastError;
  }

  spend(elapsedMs: number, error: string): void {
    this.#refill();
    this.#leftMs = Math.max(-DEBT_MS_MAX, this.#leftMs - Math.max(COST_MIN_MS, elapsedMs));
    this.#lastError = error;
  }

  #refill(): void {
    const nowMs = this.#clock.monotonic();
    this.#leftMs = Math.min(BUDGET_MS, this.#leftMs + (nowMs - this.#updatedAtMs) * REFILL_SHARE);
    this.#updatedAtMs = nowMs;
  }
}
