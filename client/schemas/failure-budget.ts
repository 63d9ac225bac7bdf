import type { Clock } from "#base/clock.ts";
import { RateLimiter } from "#base/rate-limiter.ts";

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
export class FailureBudget<Failure> {
  readonly #limiter: RateLimiter;
  #lastFailure: Failure | null = null;

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#limiter = new RateLimiter(clock, 1000 * REFILL_SHARE);
  }

  /** The last failure while the budget is exhausted; otherwise null. */
  get exhaustedBy(): Failure | null {
    return this.#limiter.debt < BUDGET_MS ? null : this.#lastFailure;
  }

  spend(elapsedMs: number, failure: Failure): void {
    this.#limiter.charge(Math.min(Math.max(COST_MIN_MS, elapsedMs), BUDGET_MS + DEBT_MS_MAX - this.#limiter.debt));
    this.#lastFailure = failure;
  }
}
