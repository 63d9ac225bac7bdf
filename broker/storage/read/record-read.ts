import type { Offset } from "#base/ids.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  batchPositions,
  emptyBatch,
  isPlaceholder,
  isTransactional,
  isSkipped,
  lastOffsetOf,
  leaderEpochOf,
  recordsCountOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";

interface Bounds {
  readonly endOffset: Offset;
  readonly maxBytes: number;
  readonly verify?: boolean | undefined;
}

/**
 * `views` with a first batch that begins at `from`, where it is a placeholder: one that reaches further back is cut.
 * Replicas put together as placeholders what suits each of them, and a copy of a log goes on exactly where it ends.
 */
export function beginningAt(views: Uint8Array[], from: Offset): Uint8Array[] {
  const first = views[0];
  if (first === undefined || baseOffsetOf(first, 0) >= from || !isPlaceholder(first, 0)) return views;
  const leaderEpoch = leaderEpochOf(first, 0);
  const head = emptyBatch({
    baseOffset: from,
    lastOffset: lastOffsetOf(first, 0),
    leaderEpoch,
    isSkipped: isSkipped(first, 0),
  });
  const rest = first.subarray(BATCH_HEADER_BYTES);
  const others = views.slice(1);
  return rest.length === 0 ? [head, ...others] : [head, rest, ...others];
}

/** Whether a batch of `views` belongs to a transaction. */
export function hasTransactional(views: readonly Uint8Array[]): boolean {
  for (const view of views) {
    for (let at = 0; at < view.length; at += sizeBytesOf(view, at)) if (isTransactional(view, at)) return true;
  }
  return false;
}

/** Whether the first batch of `views` has no record. */
export const beginsEmpty = (views: readonly Uint8Array[]): boolean =>
  views[0] !== undefined && recordsCountOf(views[0], 0) === 0;

/**
 * Batches for a consumer, starting at `from`. Leading batches that compaction has emptied are omitted, because some
 * clients do not advance after a response without records. If no record follows below `endOffset`, the last read.
 */
export async function readRecords(
  log: { read(from: Offset, bounds: Bounds): Promise<Uint8Array[]> },
  from: Offset,
  bounds: Bounds,
): Promise<Uint8Array[]> {
  for (let at = from; ;) {
    const views = await log.read(at, bounds);
    if (!beginsEmpty(views)) return views;
    const records = withoutEmptyHead(views);
    if (records.length > 0) return records;
    const end = endOf(views);
    if (end >= bounds.endOffset) return views;
    at = end;
  }
}

/** The batches from the first one that has a record. */
export function withoutEmptyHead(views: readonly Uint8Array[]): Uint8Array[] {
  for (const [index, view] of views.entries()) {
    for (const at of batchPositions(view)) {
      if (recordsCountOf(view, at) > 0) return [view.subarray(at), ...views.slice(index + 1)];
    }
  }
  return [];
}

function endOf(views: readonly Uint8Array[]): Offset {
  const last = views.at(-1)!;
  let end = 0;
  for (const at of batchPositions(last)) end = lastOffsetOf(last, at) + 1;
  return end as Offset;
}
