import type { Clock } from "#base/clock.ts";
import { RateLimiter } from "#base/rate-limiter.ts";

/** After a quiet time, the bytes of this much time may be fetched at once. */
const BURST_MS = 100;
/** Up to this debt a new reader need not wait, so that a page opens at once beside a search. */
const DEBT_MS_MAX = 1000;

/**
 * Keeps all fetches of a console below a rate, because old segments push new ones out of the brokers' page cache. It
 * also bounds how fast very large batches can fill the console's memory.
 */
export class FetchPacer {
  readonly bytesPerSecond: number;
  readonly #limiter: RateLimiter;

  constructor(clock: Pick<Clock, "monotonic">, bytesPerSecond: number) {
    this.bytesPerSecond = bytesPerSecond;
    this.#limiter = new RateLimiter(clock, bytesPerSecond);
  }

  /** No reader may fetch for this time. */
  get waitMs(): number {
    return Math.max(0, this.#limiter.debtMs - BURST_MS - DEBT_MS_MAX);
  }

  /** Counts a response, and returns the delay before its reader's next fetch. */
  charge(sizeBytes: number): number {
    this.#limiter.charge(sizeBytes);
    return sizeBytes === 0 ? 0 : Math.max(0, this.#limiter.debtMs - BURST_MS);
  }
}
