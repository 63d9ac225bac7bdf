import { encodeRecord } from "#base/checked-record.ts";
import { crc32c } from "#base/crc32c.ts";
import type { Offset } from "#base/ids.ts";
import type { AbortedTransaction } from "../../storage/producers/producer-state.ts";
import type { RemoteSegment } from "./manifest.ts";
import { isIntegerList, readVersioned, recordBytesOf } from "./versioned-record.ts";

/*
 * A footer is a checksummed JSON record, the index, followed by the producer state in the format of a `.snapshot` file.
 * Consumers need only the index, so it comes first. Its first field is `baseOffset`: a leader that has lost its
 * manifests finds the footer by that text.
 */

const VERSION = 1;
export const ABORTED_FIELDS = 4;

/** A block is a run of whole batches. The lists have one entry for each block. */
export interface Blocks {
  /** The offset after the block's last batch. */
  readonly endOffsets: readonly number[];
  /** The position after the block's last batch. */
  readonly endPositions: readonly number[];
  /** −1 if no record has a timestamp. */
  readonly maxTimestamps: readonly number[];
  /** CRC-32C of the whole block. The CRC of a batch does not cover its offset, length and leader epoch. */
  readonly checksums: readonly number[];
}

export interface SegmentIndex extends Blocks {
  readonly baseOffset: Offset;
  /** For each aborted transaction, by first offset: producer id, first offset, offset of the marker, stable end. */
  readonly aborted: readonly number[];
}

export interface Footer {
  readonly index: SegmentIndex;
  readonly producerSnapshot: Uint8Array;
}

interface StoredIndex extends SegmentIndex {
  readonly snapshotChecksum: number;
}

type SegmentBounds = Pick<RemoteSegment, "baseOffset" | "endOffset" | "sizeBytes">;

export function encodeFooter({ index, producerSnapshot }: Footer): Uint8Array {
  const stored: StoredIndex = { ...index, snapshotChecksum: crc32c(producerSnapshot) };
  return Buffer.concat([encodeRecord(VERSION, stored), producerSnapshot]);
}

/**
 * Decodes the start of a footer. Null if it is damaged, or describes another remote segment. Throws ObjectStoreError if
 * a newer release wrote it.
 */
export function decodeIndex(bytes: Uint8Array, segment: SegmentBounds): StoredIndex | null {
  const record = readVersioned(bytes, { what: "remote segment", version: VERSION });
  const index = (record?.value ?? {}) as StoredIndex;
  const lists = [index.endOffsets, index.endPositions, index.maxTimestamps, index.checksums];
  const isValid =
    lists.every((list) => isIntegerList(list) && list.length === index.endOffsets.length) &&
    isIntegerList(index.aborted, ABORTED_FIELDS) &&
    index.baseOffset === segment.baseOffset &&
    index.endOffsets.at(-1) === segment.endOffset &&
    index.endPositions.at(-1) === segment.sizeBytes;
  return isValid ? index : null;
}

/** Like `decodeIndex`, for a whole footer. */
export function decodeFooter(bytes: Uint8Array, segment: SegmentBounds): Footer | null {
  const index = decodeIndex(bytes, segment);
  const producerSnapshot = bytes.subarray(recordBytesOf(bytes));
  return index?.snapshotChecksum === crc32c(producerSnapshot) ? { index, producerSnapshot } : null;
}

/** The aborted transactions that start below `to` and have their marker at or above `from`, by first offset. */
export function abortedBetween(
  { aborted }: SegmentIndex,
  { from, to }: { readonly from: Offset; readonly to: Offset },
): AbortedTransaction[] {
  const found: AbortedTransaction[] = [];
  for (let at = 0; at < aborted.length && aborted[at + 1]! < to; at += ABORTED_FIELDS) {
    if (aborted[at + 2]! < from) continue;
    found.push({
      producerId: aborted[at]!,
      firstOffset: aborted[at + 1] as Offset,
      lastOffset: aborted[at + 2] as Offset,
      stableEnd: aborted[at + 3] as Offset,
    });
  }
  return found;
}
