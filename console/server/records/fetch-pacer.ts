/** After a quiet time, the bytes of this much time may be fetched at once. */
const BURST_MS = 100;
/** Up to this debt a new reader need not wait, so that a page opens at once beside a search. */
const DEBT_MS_MAX = 1000;

/**
 * Keeps all fetches of a console below a rate, because old segments push new ones out of the brokers' page cache. It
 * also bounds how fast very large batches can fill the console's memory.
 */
export class FetchPacer {
  readonly #bytesPerMs: number;
  #paidUntilMs = Number.NEGATIVE_INFINITY;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  /** No reader may fetch before this time. */
  get opensAtMs(): number {
    return this.#paidUntilMs - DEBT_MS_MAX;
  }

  /** Counts a response, and returns the time of its reader's next fetch. */
  charge({ sizeBytes, nowMs }: { sizeBytes: number; nowMs: number }): number {
    if (sizeBytes === 0) return nowMs;
    this.#paidUntilMs = Math.max(this.#paidUntilMs, nowMs - BURST_MS) + sizeBytes / this.#bytesPerMs;
    return this.#paidUntilMs;
  }
}
