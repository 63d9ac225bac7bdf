import { TidemarkError } from "#base/errors.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import { readEndMarker } from "#protocol/records/end-marker.ts";
import {
  baseOffsetOf,
  batchPositions,
  isControl,
  isTransactional,
  lastOffsetOf,
  producerIdOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import type { AbortedTransaction } from "../producers/producer-state.ts";

/**
 * The aborted transactions with a record from `from` up to `to`, found without `.txnindex` by reading on to their
 * markers. `firstOffset` is that of the first batch in the range. `read` returns no batches at the log end, and throws
 * at a damaged range: only the transactions that are open there stay undecided.
 */
export async function scanAborted(
  read: (from: Offset) => Promise<Uint8Array[]>,
  { from, to }: { from: Offset; to: Offset },
): Promise<AbortedTransaction[]> {
  const found: AbortedTransaction[] = [];
  const open = new Map<number, Offset>();
  const note = (bytes: Uint8Array, at: number): void => {
    const producerId = producerIdOf(bytes, at);
    const firstOffset = open.get(producerId);
    const offset = baseOffsetOf(bytes, at);
    if (!isControl(bytes, at)) {
      if (firstOffset === undefined && offset < to && recordsCountOf(bytes, at) > 0) open.set(producerId, offset);
      return;
    }
    const marker = readEndMarker(bytes, at);
    if (marker === null || firstOffset === undefined) return;
    open.delete(producerId);
    if (!marker.isCommit) found.push({ producerId, firstOffset, lastOffset: offset, stableEnd: firstOffset });
  };
  for (let next = from; next < to || open.size > 0;) {
    const views = await read(next);
    if (views.length === 0 && open.size === 0) break;
    // The last stable offset has overlooked a transaction that began in a damaged range.
    if (views.length === 0) throw new TidemarkError("LOG_CORRUPT", `a transaction before offset ${to} is still open`);
    for (const view of views) {
      for (const at of batchPositions(view)) {
        if (isTransactional(view, at)) note(view, at);
        next = plusRecords(lastOffsetOf(view, at), 1);
      }
    }
  }
  return found;
}
