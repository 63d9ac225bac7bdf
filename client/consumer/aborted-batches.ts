/** A transaction that was aborted, by its first record in a partition. */
export interface Aborted {
  readonly producerId: number;
  readonly firstOffset: number;
}

/**
 * Tells which batches of one fetch response belong to aborted transactions. The response names those of which it has
 * records: each lasts from its first offset to the producer's next abort marker, or beyond the response's end.
 */
export class AbortedTransactions {
  /** Sorted by first offset, descending. */
  readonly #waiting: Aborted[];
  readonly #open = new Set<number>();

  constructor(aborted: readonly Aborted[]) {
    this.#waiting = aborted.toSorted((a, b) => b.firstOffset - a.firstOffset);
  }

  /** Call it for each transactional batch, markers included, in the order of the log. */
  has(batch: { readonly producerId: number; readonly lastOffset: number }): boolean {
    while ((this.#waiting.at(-1)?.firstOffset ?? Number.POSITIVE_INFINITY) <= batch.lastOffset) {
      this.#open.add(this.#waiting.pop()!.producerId);
    }
    return this.#open.has(batch.producerId);
  }

  /** The producer's abort marker has been read. */
  end(producerId: number): void {
    this.#open.delete(producerId);
  }
}
