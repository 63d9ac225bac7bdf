import { type Clock, sleep } from "#base/clock.ts";

const POLL_MS = 100;

/**
 * `remote.log.manager.copy.max.bytes.per.second`. As in Kafka, it delays whole remote segments: a body that trickles
 * would run into the store's timeouts. Uploads may run one second ahead of the limit.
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

  /** No upload may start now. Leaders check this instead of waiting, which would delay retention too. */
  get isExhausted(): boolean {
    this.charge(0);
    return this.#debtBytes >= this.#bytesPerSecond();
  }

  /** A negative size returns what was charged in advance. */
  charge(sizeBytes: number): void {
    const nowMs = this.#clock.monotonic();
    const paidBytes = ((nowMs - this.#paidAtMs) / 1000) * this.#bytesPerSecond();
    this.#debtBytes = Math.max(0, Math.max(0, this.#debtBytes - paidBytes) + sizeBytes);
    this.#paidAtMs = nowMs;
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
