import { type Clock, sleep } from "#base/clock.ts";

/** A waiting upload notices a new limit within this time. */
const WAIT_MS_MAX = 1000;

/**
 * `remote.log.manager.copy.max.bytes.per.second`. As in Kafka, it delays whole remote segments: a body that trickles
 * would run into the store's timeouts.
 */
export class UploadThrottle {
  readonly #clock: Clock;
  readonly #bytesPerSecond: () => number;
  /** Bytes that were admitted, and that the time since has not paid for. */
  #debtBytes = 0;
  #paidAtMs = 0;

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Resolves when an upload of `sizeBytes` may start. `check` throws to end the wait. */
  async admit(sizeBytes: number, check: () => void): Promise<void> {
    for (let waitMs = this.#waitMs(); waitMs >= 1; waitMs = this.#waitMs()) {
      await sleep(this.#clock, Math.min(waitMs, WAIT_MS_MAX));
      check();
    }
    this.#debtBytes += sizeBytes;
  }

  #waitMs(): number {
    const nowMs = this.#clock.monotonic();
    const bytesPerMs = this.#bytesPerSecond() / 1000;
    this.#debtBytes = Math.max(0, this.#debtBytes - (nowMs - this.#paidAtMs) * bytesPerMs);
    this.#paidAtMs = nowMs;
    return this.#debtBytes / bytesPerMs;
  }
}
