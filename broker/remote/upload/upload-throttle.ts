import { type Clock, sleep } from "#base/clock.ts";
import { RateLimiter } from "#base/rate-limiter.ts";

const POLL_MS = 100;

/**
 * `remote.log.manager.copy.max.bytes.per.second`. As in Kafka, it delays whole remote segments: a body that trickles
 * would run into the store's timeouts. Uploads may run one second ahead of the limit.
 */
export class UploadThrottle {
  readonly #clock: Clock;
  readonly #limiter: RateLimiter;

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock;
    this.#limiter = new RateLimiter(clock, bytesPerSecond);
  }

  /** No upload may start now. Leaders check this instead of waiting, which would delay retention too. */
  get isExhausted(): boolean {
    return this.#limiter.debtMs >= 1000;
  }

  /** A negative size returns what was charged in advance. */
  charge(sizeBytes: number): void {
    this.#limiter.charge(sizeBytes);
  }

  /** Waits until an upload may start, and charges it. `check` throws to end the wait. */
  async admit(sizeBytes: number, check: () => void): Promise<void> {
    while (this.isExhausted) {
      await sleep(this.#clock, POLL_MS);
      check();
    }
    this.charge(sizeBytes);
  }
}
