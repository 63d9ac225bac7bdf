/** The first delay of an exponential backoff, and its upper limit. */
export interface BackoffLimits {
  readonly minMs: number;
  readonly maxMs: number;
}

/** The delay after `failures` consecutive failures: `minMs` after the first, and twice as long after each other. */
export function backoffMs(failures: number, { minMs, maxMs }: BackoffLimits): number {
  // The exponent is bounded, because 0 * Infinity is NaN.
  return Math.min(maxMs, minMs * 2 ** Math.min(Math.max(failures - 1, 0), 64));
}

/** Counts the consecutive failures of one operation. */
export class Backoff {
  readonly #limits: BackoffLimits;
  #failures = 0;

  constructor(limits: BackoffLimits) {
    this.#limits = limits;
  }

  /** Counts a failure, and returns the delay before the retry. */
  nextMs(): number {
    return backoffMs(++this.#failures, this.#limits);
  }

  reset(): void {
    this.#failures = 0;
  }
}
