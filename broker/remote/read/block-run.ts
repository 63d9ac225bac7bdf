import type { Offset } from "#base/ids.ts";
import { crc32c } from "#base/crc32c.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { lastOffsetOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import { BadObjectError } from "../format/bad-object.ts";
import type { SegmentIndex } from "../format/footer-codec.ts";
import { readRange } from "./read-footer.ts";

/** The size of one request in the download of a whole remote segment. */
export const RANGE_BYTES = 4 * 1024 * 1024;
/** Smaller buffers are left to the garbage collector. They may be part of Node's shared pool. */
const FREED_BYTES_MIN = 128 * 1024;

/** Consecutive blocks of one remote segment, from index `first` to below `end`. */
export interface BlockSpan {
  readonly first: number;
  readonly end: number;
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly position: number;
  readonly sizeBytes: number;
}

/** Downloaded and verified blocks. */
export interface BlockRun {
  readonly bytes: Uint8Array;
  readonly endOffset: Offset;
  /** Of each block; positions are relative to `bytes`. */
  readonly endOffsets: readonly number[];
  readonly endPositions: readonly number[];
}

/** The index of the block that contains `offset`. */
export const blockAt = ({ endOffsets }: Pick<SegmentIndex, "endOffsets">, offset: Offset): number =>
  endOffsets.findIndex((endOffset) => endOffset > offset);

/** The block `first`, and as many further blocks that start below `belowOffset` as fit into `maxBytes`. */
export function spanFrom(
  { baseOffset, endOffsets, endPositions }: SegmentIndex,
  { first, maxBytes = 0, belowOffset = 0 }: { first: number; maxBytes?: number; belowOffset?: number },
): BlockSpan {
  const position = endPositions[first - 1] ?? 0;
  let end = first + 1;
  while (end < endOffsets.length && endOffsets[end - 1]! < belowOffset && endPositions[end]! - position <= maxBytes) {
    end++;
  }
  return {
    ...{ first, end, position, sizeBytes: endPositions[end - 1]! - position },
    baseOffset: (endOffsets[first - 1] ?? baseOffset) as Offset,
    endOffset: endOffsets[end - 1] as Offset,
  };
}

/** Downloads the blocks of `span` up to the first damaged one. Rejects with BadObjectError if that is the first. */
export async function readBlocks(
  store: ObjectStore,
  { key, index }: { readonly key: string; readonly index: SegmentIndex },
  span: BlockSpan,
): Promise<BlockRun> {
  const bytes = await readRange(store, key, { position: span.position, sizeBytes: span.sizeBytes });
  const endPositions: number[] = [];
  for (let block = span.first; block < span.end; block++) {
    const end = index.endPositions[block]! - span.position;
    if (crc32c(bytes.subarray(endPositions.at(-1) ?? 0, end)) !== index.checksums[block]) break;
    endPositions.push(end);
  }
  if (endPositions.length === 0) throw new BadObjectError(key, `has a damaged block at offset ${span.baseOffset}`);
  const endOffsets = index.endOffsets.slice(span.first, span.first + endPositions.length);
  const endOffset = endOffsets.at(-1) as Offset;
  return { bytes: bytes.subarray(0, endPositions.at(-1)), endOffset, endOffsets, endPositions };
}

/**
 * Frees the memory of a run now; nothing may refer to it. V8 would collect it only after the process had grown by
 * several times the reader's budget.
 */
export function freeRun({ bytes }: BlockRun): void {
  if (bytes.buffer.byteLength >= FREED_BYTES_MIN) (bytes.buffer as ArrayBuffer).transfer(0);
}

/**
 * The positions of the batches below `endOffset`, from the one that contains `from`. They fit into `maxBytes`, unless
 * the first batch is larger. `nextOffset` follows the last one.
 */
export function batchesFrom(
  run: BlockRun,
  { from, endOffset, maxBytes }: { readonly from: Offset; readonly endOffset: Offset; readonly maxBytes: number },
): { readonly start: number; readonly end: number; readonly nextOffset: Offset } {
  const { bytes } = run;
  let start = run.endPositions[blockAt(run, from) - 1] ?? 0;
  while (lastOffsetOf(bytes, start) < from) start += sizeBytesOf(bytes, start);
  let end = start;
  let nextOffset: number = from;
  while (end < bytes.length) {
    const lastOffset = lastOffsetOf(bytes, end);
    const next = end + sizeBytesOf(bytes, end);
    if (lastOffset >= endOffset || (end > start && next - start > maxBytes)) break;
    end = next;
    nextOffset = lastOffset + 1;
  }
  return { start, end, nextOffset: nextOffset as Offset };
}
