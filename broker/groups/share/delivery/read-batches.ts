import type { Offset } from "#base/ids.ts";
import type { AbortedTransaction } from "../../../replication/replica-answers.ts";
import { ReadableBatches } from "#protocol/records/readable-batches.ts";
import { baseOffsetOf, batchEnd, isControl, lastOffsetOf, recordsCountOf } from "#protocol/records/record-batch.ts";
import type { OfferedBatches } from "./acquisition-state.ts";
import type { AcquiredRecords } from "./share-partition-state.ts";

/**
 * What was read of a log from `end` on, as batches for a share group. Markers, batches that compaction has emptied and
 * those of aborted transactions are left out.
 */
export class ReadBatches implements OfferedBatches {
  first: Offset;
  last: Offset;
  end: Offset;
  readonly #chunks: readonly Uint8Array[];
  /** Null where the group reads transactions that may be aborted. */
  readonly #readable: ReadableBatches | null;
  #chunk = 0;
  #at = 0;

  constructor(from: Offset, read: { chunks: readonly Uint8Array[]; aborted: readonly AbortedTransaction[] }) {
    this.first = from;
    this.last = from;
    this.end = from;
    this.#chunks = read.chunks;
    this.#readable = read.aborted.length === 0 ? null : new ReadableBatches(read.aborted);
  }

  next(): boolean {
    while (this.#chunk < this.#chunks.length) {
      const chunk = this.#chunks[this.#chunk]!;
      const at = this.#at;
      const end = batchEnd(chunk, at, chunk.length);
      if (end < 0) {
        this.#chunk++;
        this.#at = 0;
        continue;
      }
      this.#at = end;
      this.first = baseOffsetOf(chunk, at);
      this.last = lastOffsetOf(chunk, at);
      this.end = (this.last + 1) as Offset;
      const isReadable = this.#readable?.has(chunk, at) ?? !isControl(chunk, at);
      if (isReadable && recordsCountOf(chunk, at) > 0) return true;
    }
    return false;
  }
}

/** The batches of `chunks` that hold records of `given`, which is not empty. Nothing is copied. */
export function batchesOf(given: readonly AcquiredRecords[], chunks: readonly Uint8Array[]): Uint8Array[] {
  const batches: Uint8Array[] = [];
  let next = 0;
  for (const chunk of chunks) {
    let from = -1;
    let at = 0;
    for (let end = batchEnd(chunk, 0, chunk.length); end > 0; end = batchEnd(chunk, end, chunk.length)) {
      const first = baseOffsetOf(chunk, at);
      while (next < given.length && given[next]!.lastOffset < first) next++;
      const isGiven = next < given.length && given[next]!.firstOffset <= lastOffsetOf(chunk, at);
      if (isGiven && from < 0) from = at;
      if (!isGiven && from >= 0) {
        batches.push(chunk.subarray(from, at));
        from = -1;
      }
      at = end;
      if (next === given.length) return batches;
    }
    if (from >= 0) batches.push(from === 0 && at === chunk.length ? chunk : chunk.subarray(from, at));
  }
  return batches;
}
