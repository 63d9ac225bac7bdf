import { readEndMarker } from "./end-marker.ts";
import { isControl, isTransactional, lastOffsetOf, producerIdOf } from "./record-batch.ts";

/** As the answer to a fetch lists it, by rising first offset. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

/**
 * Tells which batches of a fetch are for readers, as Kafka's clients do. A producer's transactional batches are not,
 * from the first offset of its aborted transaction on, until a marker ends that. Nor are the markers.
 */
export class ReadableBatches {
  readonly #transactions: readonly AbortedTransaction[];
  #next = 0;
  /** The producers whose transactions are aborted at this place of the log. */
  readonly #aborted = new Set<number>();

  constructor(transactions: readonly AbortedTransaction[]) {
    this.#transactions = transactions;
  }

  /** To be asked for every batch of the fetch, in their order. */
  has(bytes: Uint8Array, at: number): boolean {
    this.#begin(lastOffsetOf(bytes, at));
    const producerId = producerIdOf(bytes, at);
    if (!isControl(bytes, at)) return !(isTransactional(bytes, at) && this.#aborted.has(producerId));
    if (readEndMarker(bytes, at)?.isCommit === false) this.#aborted.delete(producerId);
    return false;
  }

  #begin(upTo: number): void {
    for (; this.#next < this.#transactions.length; this.#next++) {
      const { producerId, firstOffset } = this.#transactions[this.#next]!;
      if (firstOffset > upTo) return;
      this.#aborted.add(producerId);
    }
  }
}
