import { type LeaderEpoch, type Offset, plusRecords } from "#base/ids.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  hasValidCrc,
  lastOffsetDeltaOf,
  lastOffsetOf,
  leaderEpochOf,
  MAGIC_V2,
  magicOf,
  recordsCountOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { BATCH_BYTES_MAX } from "./batch-scan.ts";
import type { Segment } from "../segment.ts";
import { VerifiedRange } from "./verified-range.ts";

export const READ_BYTES_MIN = 64 * 1024;

export interface TakeLimits {
  readonly wanted: {
    readonly segment: Segment;
    readonly from: Offset;
    readonly endOffset: Offset;
    /** No batch that starts at or above it is taken: the segment ends there, or a damaged range starts. */
    readonly stopOffset: Offset;
    readonly maxBytes: number;
    readonly verify?: boolean | undefined;
  };
  readonly epochs: { epochAt(offset: Offset): LeaderEpoch };
  readonly nowMs: number;
  /** Where the block was read from. */
  readonly position: number;
  /** The base offset that the block's first batch must have; with `isLastOffset`, its last offset. */
  readonly offset: Offset;
  readonly isLastOffset: boolean;
}

export type Taken =
  | {
      readonly kind: "batches";
      readonly start: number;
      readonly end: number;
      readonly nextOffset: Offset;
      /** Size of the batch at `end`; 0 when its header is not in the block, or is invalid. */
      readonly nextBytes: number;
      /** The batch at `end` is damaged. */
      readonly isNextBad: boolean;
    }
  /** The block ends before the first wanted batch does. `offset` is what the batch at `at` must have. */
  | { readonly kind: "none"; readonly at: number; readonly offset: Offset; readonly needBytes: number }
  | { readonly kind: "bad" };

const BAD: Taken = { kind: "bad" };

/** The batches of `block` that a read may return. Their offsets, epochs and CRCs are verified. */
export function takeBatches(block: Uint8Array, limits: TakeLimits): Taken {
  const { from } = limits.wanted;
  let at = 0;
  let next = limits.offset;
  if (limits.isLastOffset && block.length >= BATCH_HEADER_BYTES) next = plusRecords(next, -lastOffsetDeltaOf(block, 0));
  for (;;) {
    const offset = at === 0 ? limits.offset : next;
    if (block.length - at < BATCH_HEADER_BYTES) return { kind: "none", at, offset, needBytes: READ_BYTES_MIN };
    const sizeBytes = sizeOfBatch(block, at, next);
    if (sizeBytes === 0 || next > from) return BAD;
    if (sizeBytes > block.length - at) return { kind: "none", at, offset, needBytes: sizeBytes + BATCH_HEADER_BYTES };
    if (lastOffsetOf(block, at) >= from) return takeFrom(block, at, limits);
    next = plusRecords(lastOffsetOf(block, at), 1);
    at += sizeBytes;
  }
}

/** The batch at `start` is whole, and has the expected base offset. */
function takeFrom(block: Uint8Array, start: number, limits: TakeLimits): Taken {
  const { wanted, epochs } = limits;
  let at = start;
  let nextOffset = baseOffsetOf(block, at);
  let sizeBytes = sizeBytesOf(block, at);
  // Epochs only rise, so most reads need no lookup for each batch.
  const firstEpoch = epochs.epochAt(nextOffset);
  const hasOneEpoch = firstEpoch === epochs.epochAt(plusRecords(wanted.stopOffset, -1));
  const { segment, maxBytes, endOffset, stopOffset } = wanted;
  const skipsCrc = wanted.verify !== true && isRecent(limits, { at: start, end: block.length });
  let isNextBad = false;
  while (sizeBytes <= block.length - at && (at === start || at + sizeBytes - start <= maxBytes)) {
    const end = at + sizeBytes;
    const following = (nextOffset + lastOffsetDeltaOf(block, at) + 1) as Offset;
    const hasHeader = block.length - end >= BATCH_HEADER_BYTES;
    const followingBytes = hasHeader ? sizeOfBatch(block, end, following) : 0;
    const epoch = hasOneEpoch ? firstEpoch : epochs.epochAt(nextOffset);
    isNextBad =
      (epoch >= 0 && epoch !== leaderEpochOf(block, at)) ||
      following > segment.endOffset ||
      (!(skipsCrc && followingBytes > 0 && recordsCountOf(block, at) > 0) &&
        !hasRightCrc(block, { at, end, following, isContinued: followingBytes > 0 }, limits));
    if (isNextBad || following > endOffset) break;
    at = end;
    nextOffset = following;
    sizeBytes = followingBytes;
    if (nextOffset >= stopOffset) break;
    isNextBad = hasHeader && followingBytes === 0;
    if (followingBytes === 0 || nextOffset >= endOffset) break;
  }
  if (at === start && isNextBad) return BAD;
  return { kind: "batches", start, end: at, nextOffset, nextBytes: sizeBytes, isNextBad };
}

/** 0 unless the header at `at` can be that of the batch with `baseOffset`. */
export function sizeOfBatch(block: Uint8Array, at: number, baseOffset: Offset): number {
  const sizeBytes = sizeBytesOf(block, at);
  const isPlausible =
    sizeBytes >= BATCH_HEADER_BYTES &&
    sizeBytes <= BATCH_BYTES_MAX &&
    magicOf(block, at) === MAGIC_V2 &&
    lastOffsetDeltaOf(block, at) >= 0;
  return isPlausible && baseOffsetOf(block, at) === baseOffset ? sizeBytes : 0;
}

/**
 * The CRC is skipped for a batch that was verified recently, but only if what follows confirms its length and its last
 * offset. It is never skipped for a batch without records: a fetch leaves those out, so no client would check them.
 */
function hasRightCrc(
  block: Uint8Array,
  { at, end, following, isContinued }: { at: number; end: number; following: Offset; isContinued: boolean },
  limits: TakeLimits,
): boolean {
  const { wanted, position, nowMs } = limits;
  const { segment } = wanted;
  const [from, to] = [position + at, position + end];
  const wasVerified = isRecent(limits, { at, end });
  const isConfirmed = isContinued || (to === segment.sizeBytes && following === segment.endOffset);
  if (wasVerified && isConfirmed && wanted.verify !== true && recordsCountOf(block, at) > 0) return true;
  if (!hasValidCrc(block, at)) return false;
  if (wasVerified) return true;
  segment.verifiedAtRead ??= new VerifiedRange();
  segment.verifiedAtRead.extend(from, to, nowMs);
  return true;
}

/** Whether a part of the block was verified within the last ten minutes. */
function isRecent({ wanted: { segment }, position, nowMs }: TakeLimits, part: { at: number; end: number }): boolean {
  return segment.isRecentlyVerified(position + part.at, position + part.end, nowMs);
}
