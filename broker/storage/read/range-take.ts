import { type LeaderEpoch, type Offset, plusRecords } from "#base/ids.ts";
import type { CachedPart } from "#ports/disk.ts";
import {
  BATCH_HEADER_BYTES,
  isTransactional,
  lastOffsetOf,
  leaderEpochOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import type { Segment } from "../segment.ts";
import { sizeOfBatch } from "./batch-take.ts";

/** Each header takes a system call. For smaller batches it is cheaper to read the whole block. */
export const RANGE_BATCH_BYTES_MIN = 8 * 1024;
/** So many small batches are tolerated, for example the markers between large transactions. */
const SMALL_BATCHES_MAX = 8;

const header = new Uint8Array(BATCH_HEADER_BYTES);

export interface RangeLimits {
  readonly endOffset: Offset;
  readonly maxBytes: number;
  /** The reader needs the aborted transactions among the batches, which only an ordinary read looks up. */
  readonly excludesTransactions: boolean;
}

/** The batch after a range. `batchBytes` is 0 at the end of the segment. */
export interface RangeEnd {
  readonly position: number;
  readonly offset: Offset;
  readonly batchBytes: number;
}

interface Source {
  readonly segment: Segment;
  readonly epochs: { epochAt(offset: Offset): LeaderEpoch };
  /** Reaches from the first batch to `maxBytes` and one header further, or to the end of the segment. */
  readonly part: CachedPart;
}

/**
 * Finds the batches from `start` on that may be sent without being read. It makes the checks of `takeBatches` on their
 * headers alone. Null if a batch needs its CRC computed or looks damaged: an ordinary read then decides.
 */
export function takeRange(
  { segment, epochs, part }: Source,
  start: Omit<RangeEnd, "batchBytes">,
  { endOffset, maxBytes, excludesTransactions }: RangeLimits,
): RangeEnd | null {
  let { position, offset } = start;
  for (let count = 0; ; count++) {
    if (position === segment.sizeBytes && offset === segment.endOffset) return { position, offset, batchBytes: 0 };
    if (position + BATCH_HEADER_BYTES > segment.writtenBytes || !part.read(header, position)) return null;
    // A valid header also confirms the length and the last offset of the batch before it.
    const batchBytes = sizeOfBatch(header, 0, offset);
    if (batchBytes === 0) return null;
    const following = plusRecords(lastOffsetOf(header, 0), 1);
    const takenBytes = position - start.position;
    if (following > endOffset || takenBytes + batchBytes > maxBytes) return { position, offset, batchBytes };
    const epoch = epochs.epochAt(offset);
    if ((epoch >= 0 && epoch !== leaderEpochOf(header, 0)) || following > segment.endOffset) return null;
    if (recordsCountOf(header, 0) <= 0 || (excludesTransactions && isTransactional(header, 0))) return null;
    if (takenBytes < (count - SMALL_BATCHES_MAX) * RANGE_BATCH_BYTES_MIN) return null;
    position += batchBytes;
    offset = following;
  }
}
