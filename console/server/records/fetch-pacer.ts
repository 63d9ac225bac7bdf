/** After a quiet time, the bytes of this much time may be fetched at once. */
const BURST_MS = 100;

/** Keeps all fetches of a console below a rate, because old segments push new ones out of the brokers' page cache. */
export class FetchPacer {
  readonly #bytesPerMs: number;
  #paidUntilMs = Number.NEGATIVE_INFINITY;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  /** Counts a response, and returns the time of its reader's next fetch. A new reader therefore never waits. */
  charge({ sizeBytes, nowMs }: { sizeBytes: number; nowMs: number }): number {
    if (sizeBytes === 0) return nowMs;
    this.#paidUntilMs = Math.max(this.#paidUntilMs, nowMs - BURST_MS) + sizeBytes / this.#bytesPerMs;
    return this.#paidUntilMs;
  }
}
