import type { Offset } from "#base/ids.ts";
import { baseOffsetOf, isTransactional, producerIdOf } from "#protocol/records/record-batch.ts";
import type { AbortedTransaction } from "../producers/producer-state.ts";

/** Of each aborted transaction three numbers follow each other: producer id, first offset, offset of its marker. */
const FIELDS = 3;

/** Packs transactions for the thread that compacts: by producer, and those of one producer by offset. */
export function packAborted(transactions: readonly AbortedTransaction[]): Float64Array {
  const sorted = transactions.toSorted(
    (one, other) => one.producerId - other.producerId || one.firstOffset - other.firstOffset,
  );
  const packed = new Float64Array(sorted.length * FIELDS);
  sorted.forEach(({ producerId, firstOffset, lastOffset }, index) =>
    packed.set([producerId, firstOffset, lastOffset], index * FIELDS),
  );
  return packed;
}

/**
 * What one run of compaction knows of transactions. The log's index says which were aborted. The first pass notes the
 * newest marker of each producer, the second one which transactions still have records when their marker comes.
 */
export class RunTransactions {
  #aborted: Float64Array;
  readonly #newestMarkers = new Map<number, Offset>();
  /** Producers that have a batch with records since their last marker. */
  readonly #withRecords = new Set<number>();

  /** `aborted` is packed by {@link packAborted}. */
  constructor(aborted: Float64Array) {
    this.#aborted = aborted;
  }

  /** For a run that gets its segments one at a time: the transactions of the next ones replace the earlier ones. */
  setAborted(aborted: Float64Array): void {
    this.#aborted = aborted;
  }

  /** Whether the batch at `at`, which is no marker, belongs to an aborted transaction. */
  isAborted(bytes: Uint8Array, at: number): boolean {
    if (this.#aborted.length === 0 || !isTransactional(bytes, at)) return false;
    const [producerId, offset] = [producerIdOf(bytes, at), baseOffsetOf(bytes, at)];
    const next = this.#countUpTo(producerId, offset) * FIELDS;
    return next > 0 && this.#aborted[next - FIELDS] === producerId && offset < this.#aborted[next - 1]!;
  }

  /** How many transactions come before that of `producerId` which would begin behind `offset`. */
  #countUpTo(producerId: number, offset: Offset): number {
    let low = 0;
    let high = this.#aborted.length / FIELDS;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const [producer, first] = [this.#aborted[middle * FIELDS]!, this.#aborted[middle * FIELDS + 1]!];
      if (producer < producerId || (producer === producerId && first <= offset)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Notes the marker at `at` in the first pass, which sees markers in the order of the log. */
  noteMarker(bytes: Uint8Array, at: number): void {
    this.#newestMarkers.set(producerIdOf(bytes, at), baseOffsetOf(bytes, at));
  }

  /** Whether the first pass has seen a later marker of the same producer. */
  hasNewerMarker(bytes: Uint8Array, at: number): boolean {
    const newest = this.#newestMarkers.get(producerIdOf(bytes, at));
    return newest !== undefined && newest > baseOffsetOf(bytes, at);
  }

  /** Notes in the second pass that the batch at `at` stays, with records. */
  noteRecords(bytes: Uint8Array, at: number): void {
    if (isTransactional(bytes, at)) this.#withRecords.add(producerIdOf(bytes, at));
  }

  /** Ends a transaction in the second pass, by the marker at `at`. Whether any of its records stays. */
  end(bytes: Uint8Array, at: number): boolean {
    return this.#withRecords.delete(producerIdOf(bytes, at));
  }
}
