import type { MirrorFailure } from "#contract/mirror.ts";
import {
  BATCH_MAGIC_END,
  baseOffsetOf,
  baseSequenceOf,
  batchEnd,
  crcOf,
  deleteHorizonOf,
  isPlaceholder,
  lastOffsetDeltaOf,
  lastOffsetOf,
  MAGIC_V2,
  magicOf,
  producerEpochOf,
  producerIdOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import { failures } from "./failures.ts";

/* Decides which fetched batches continue the copied log. It reads only batch headers. */

/** What identifies a batch in both clusters. Leader epochs differ between them. */
export interface BatchIdentity {
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  /** Null if compaction has rewritten the batch, which each cluster does on its own. */
  readonly crc: number | null;
}

const lacksRecords = (bytes: Uint8Array, at: number): boolean =>
  recordsCountOf(bytes, at) <= lastOffsetDeltaOf(bytes, at);

export const identityOf = (bytes: Uint8Array, at: number): BatchIdentity => ({
  baseOffset: baseOffsetOf(bytes, at),
  lastOffset: lastOffsetOf(bytes, at),
  producerId: producerIdOf(bytes, at),
  producerEpoch: producerEpochOf(bytes, at),
  baseSequence: baseSequenceOf(bytes, at),
  crc: lacksRecords(bytes, at) || deleteHorizonOf(bytes, at) !== null ? null : crcOf(bytes, at),
});

const isSameBatch = (a: BatchIdentity, b: BatchIdentity): boolean =>
  a.baseOffset === b.baseOffset &&
  a.lastOffset === b.lastOffset &&
  a.producerId === b.producerId &&
  a.producerEpoch === b.producerEpoch &&
  a.baseSequence === b.baseSequence &&
  (a.crc === null || b.crc === null || a.crc === b.crc);

export interface CopyPosition {
  /** The end of the target's log. */
  readonly end: number;
  /** A copied batch that the source must still have, unless compaction has removed it. The fetch started in it. */
  readonly expected: BatchIdentity | null;
  /** Set if offsets that compaction has removed may have been tombstones or markers of copied records. */
  readonly rejectsGaps: boolean;
}

export interface Continuation {
  /** A view of whole batches at or above the position's end. It may be empty. */
  readonly records: Uint8Array;
  /** The end of the target's log after the append. */
  readonly end: number;
  /** The last batch in `records` that is not a placeholder. */
  readonly last: BatchIdentity | null;
}

function failureAt(bytes: Uint8Array, at: number, position: CopyPosition): MirrorFailure | null {
  const { end, expected, rejectsGaps } = position;
  const baseOffset = baseOffsetOf(bytes, at);
  const isNew = lastOffsetOf(bytes, at) >= end;
  // The replicas of a Tidemark source merge placeholders independently, so their bounds mean nothing.
  if (baseOffset < end && !isPlaceholder(bytes, at)) {
    const isCompared = expected !== null && baseOffset <= expected.lastOffset;
    if (isNew || (isCompared && !isSameBatch(expected, identityOf(bytes, at)))) return failures.diverged(baseOffset);
  }
  return rejectsGaps && isNew && (baseOffset > end || lacksRecords(bytes, at)) ? failures.compactedAhead(end) : null;
}

/**
 * Null if `bytes` has no whole batch. A failure is returned only once the batches before it are copied, so that the
 * failed topic has all that it can have.
 */
export function continuationOf(bytes: Uint8Array, from: CopyPosition): Continuation | MirrorFailure | null {
  const position = { ...from };
  let [at, firstAt, lastAt] = [0, 0, -1];
  while (bytes.length - at >= BATCH_MAGIC_END) {
    // A message of an old format may be shorter than a batch header.
    const isOld = magicOf(bytes, at) < MAGIC_V2;
    const nextAt = batchEnd(bytes, at, bytes.length);
    if (nextAt < 0 && !isOld) break;
    const failure = isOld ? failures.oldFormat(magicOf(bytes, at)) : failureAt(bytes, at, position);
    if (failure !== null && position.end === from.end) return failure;
    if (failure !== null) break;
    if (baseOffsetOf(bytes, at) < from.end) firstAt = nextAt;
    else if (!isPlaceholder(bytes, at)) lastAt = at;
    position.end = Math.max(position.end, lastOffsetOf(bytes, at) + 1);
    at = nextAt;
  }
  if (at === 0) return null;
  return {
    records: bytes.subarray(firstAt, at),
    end: position.end,
    last: lastAt < 0 ? null : identityOf(bytes, lastAt),
  };
}
