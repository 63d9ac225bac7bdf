export const FETCH_BYTES_MAX = 4 * 1024 * 1024;
const FETCH_BYTES_MIN = 256 * 1024;
/** The weight of the newest response time. It is low, so that one delayed response causes no large fetch. */
const WEIGHT = 1 / 8;

/**
 * Sizes one search's fetches from one leader. The leader's other clients wait while it copies a response, so a fetch is
 * only as large as the rate requires: a distant leader, or one that reads an object store, gets larger fetches.
 */
export class FetchSizer {
  readonly #bytesPerMs: number;
  #responseMs = 0;
  #hasBatches = false;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  /** Without batches there is nothing to copy, and a large fetch starts or retries many partitions together. */
  get maxBytes(): number {
    if (!this.#hasBatches) return FETCH_BYTES_MAX;
    return Math.min(FETCH_BYTES_MAX, Math.max(FETCH_BYTES_MIN, Math.floor(this.#bytesPerMs * this.#responseMs)));
  }

  onResponse({ sizeBytes, durationMs }: { sizeBytes: number; durationMs: number }): void {
    this.#hasBatches = sizeBytes > 0;
    this.#responseMs += WEIGHT * (durationMs - this.#responseMs);
  }

  onFailure(): void {
    this.#hasBatches = false;
  }
}
