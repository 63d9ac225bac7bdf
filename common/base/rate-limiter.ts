import type { Clock } from "./clock.ts";

/** A caller that polls notices a raised rate this soon. */
const POLL_MS_MAX = 500;

/** A leaky bucket: each use adds to a debt, which time pays off at the rate. The caller chooses the unit, and waits. */
export class RateLimiter {
  /** A function follows a dynamic configuration. At a rate of 0, the debt stays. */
  perSecond: number | (() => number);
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #debtMin: number;
  #debt = 0;
  #paidAtMs: number;

  /** @param options.keepsCredit  Unused time is saved, so the rate limits the average since the start. */
  constructor(clock: Pick<Clock, "monotonic">, perSecond: number | (() => number), { keepsCredit = false } = {}) {
    this.perSecond = perSecond;
    this.#clock = clock;
    this.#debtMin = keepsCredit ? Number.NEGATIVE_INFINITY : 0;
    this.#paidAtMs = clock.monotonic();
  }

  get #rate(): number {
    return typeof this.perSecond === "number" ? this.perSecond : this.perSecond();
  }

  get debt(): number {
    const nowMs = this.#clock.monotonic();
    if (this.#debt > this.#debtMin && nowMs > this.#paidAtMs) {
      this.#debt = Math.max(this.#debtMin, this.#debt - ((nowMs - this.#paidAtMs) / 1000) * this.#rate);
    }
    this.#paidAtMs = nowMs;
    return this.#debt;
  }

  /** The time until the debt is paid off at the current rate. To allow a burst, wait only above some value. */
  get debtMs(): number {
    const { debt } = this;
    return debt > 0 ? (debt / this.#rate) * 1000 : 0;
  }

  /** When to check again, or 0 if the debt is paid off sooner than a timer can fire. */
  get pollMs(): number {
    const { debtMs } = this;
    return debtMs < 1 ? 0 : Math.min(POLL_MS_MAX, debtMs);
  }

  /** A negative amount returns what was charged in advance. */
  charge(amount: number): void {
    this.#debt = Math.max(this.#debtMin, this.debt + amount);
  }
}
