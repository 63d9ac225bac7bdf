import { kafkaErrors } from "#base/error-codes.ts";
import { higherOffset, type LeaderEpoch, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import {
  BATCH_MAGIC_END,
  baseOffsetOf,
  batchEnd,
  compressionCodecs,
  compressionOf,
  emptyBatch,
  hasValidCrc,
  isControl,
  isPlaceholder,
  isTransactional,
  lastOffsetDeltaOf,
  lastOffsetOf,
  MAGIC_V2,
  magicOf,
  producerIdOf,
  recordsCountOf,
  stampPosition,
} from "#protocol/records/record-batch.ts";
import { OFFSET_DELTA_MAX } from "../../storage/offset-delta.ts";
import type { Rejection } from "../replica-answers.ts";

/** Each 2^31 offsets of a gap take a segment, and no CRC covers the base offset that causes the gap. */
const ADVANCE_MAX = 2 ** 42;
/** Leaves room for local records below the largest exact number. */
const OFFSET_MAX = 2 ** 52;

/** What the source has from the log end on. */
export interface SourceBatches {
  readonly records: Uint8Array;
  /** The source has no further batch below this offset. */
  readonly gapEnd: Offset;
}

/**
 * Turns the source's batches into contiguous batches of this log: fills the gaps with placeholders, and stamps the
 * leader epoch in place. Without gaps, nothing is copied. The append checks the CRCs.
 */
export function contiguousBatches(
  { records, gapEnd }: SourceBatches,
  { logEnd, leaderEpoch }: { readonly logEnd: Offset; readonly leaderEpoch: LeaderEpoch },
): Uint8Array | Rejection {
  const offsetMax = Math.min(logEnd + ADVANCE_MAX, OFFSET_MAX) as Offset;
  if (gapEnd > offsetMax) return invalid(`the gap up to offset ${gapEnd} is too large`);
  const parts: Uint8Array[] = [];
  /** The bytes of `records` from here on are not in `parts` yet. */
  let from = 0;
  let next = logEnd;
  let coveredEnd = gapEnd;
  for (let at = 0; at < records.length;) {
    const end = batchEnd(records, at, records.length);
    const rejection = frameRejection(records, at, end) ?? headerRejection(records, at, { next, offsetMax });
    if (rejection !== null) return rejection;
    const baseOffset = baseOffsetOf(records, at);
    const endOffset = plusRecords(lastOffsetOf(records, at), 1);
    if (isGap(records, at, next)) {
      if (!hasValidCrc(records, at)) return corrupt("the checksum is wrong");
      parts.push(records.subarray(from, at));
      from = end;
      coveredEnd = higherOffset(coveredEnd, endOffset);
    } else {
      if (baseOffset > next) {
        parts.push(records.subarray(from, at), ...placeholders({ from: next, to: baseOffset, leaderEpoch }));
        from = at;
      }
      stampPosition(records, at, { baseOffset, leaderEpoch });
      next = endOffset;
    }
    at = end;
  }
  if (parts.length === 0 && coveredEnd <= next) return records;
  parts.push(records.subarray(from), ...placeholders({ from: next, to: coveredEnd, leaderEpoch }));
  return joined(parts);
}

/** The source's own placeholders are replaced: they may start below the log end, and lack the mark of a source gap. */
const isGap = (bytes: Uint8Array, at: number, next: Offset): boolean =>
  isPlaceholder(bytes, at) || (recordsCountOf(bytes, at) === 0 && baseOffsetOf(bytes, at) < next);

function* placeholders(gap: { from: Offset; to: Offset; leaderEpoch: LeaderEpoch }): Generator<Uint8Array> {
  for (let baseOffset = gap.from; baseOffset < gap.to;) {
    const end = lowerOffset(gap.to, plusRecords(baseOffset, OFFSET_DELTA_MAX));
    yield emptyBatch({ baseOffset, lastOffset: plusRecords(end, -1), leaderEpoch: gap.leaderEpoch, isSourceGap: true });
    baseOffset = end;
  }
}

/** Not `Buffer.concat`: the log may keep the result, and with it all of Node's shared pool. */
function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

function frameRejection(bytes: Uint8Array, at: number, end: number): Rejection | null {
  const magic = bytes.length - at >= BATCH_MAGIC_END ? magicOf(bytes, at) : MAGIC_V2;
  if (magic === 0 || magic === 1) {
    const errorMessage = `offset ${baseOffsetOf(bytes, at)} has message format ${magic}; only 2 is supported`;
    return { kind: "refused", errorCode: kafkaErrors.UNSUPPORTED_FOR_MESSAGE_FORMAT, errorMessage };
  }
  if (magic !== MAGIC_V2) return corrupt(`unsupported magic ${magic}`);
  return end < 0 ? corrupt("the batch is truncated") : null;
}

function headerRejection(bytes: Uint8Array, at: number, log: { next: Offset; offsetMax: Offset }): Rejection | null {
  const defect = defectOf(bytes, at, log);
  if (defect === null) return null;
  // A batch that was damaged in transit can be fetched again.
  if (!hasValidCrc(bytes, at)) return corrupt("the checksum is wrong");
  return invalid(`the batch at offset ${baseOffsetOf(bytes, at)} ${defect}`);
}

/** The source has applied its own limits of size and time, and may have compacted the batch. */
function defectOf(bytes: Uint8Array, at: number, log: { next: Offset; offsetMax: Offset }): string | null {
  const [count, delta] = [recordsCountOf(bytes, at), lastOffsetDeltaOf(bytes, at)];
  if (delta < 0 || count < 0 || count > delta + 1) return `has ${count} records and the last offset delta ${delta}`;
  if (compressionOf(bytes, at) > compressionCodecs.zstd) return "has an unknown compression codec";
  if (isTransactional(bytes, at) && producerIdOf(bytes, at) < 0) return "is transactional without a producer id";
  if (isControl(bytes, at) && count > 0 && compressionOf(bytes, at) !== 0) return "is a compressed control batch";
  if (lastOffsetOf(bytes, at) >= log.offsetMax) return "is too far above the log end";
  return count > 0 && baseOffsetOf(bytes, at) < log.next ? `overlaps the offsets below ${log.next}` : null;
}

export const corrupt = (reason: string): Rejection => ({
  kind: "refused",
  errorCode: kafkaErrors.CORRUPT_MESSAGE,
  errorMessage: `corrupt record batch: ${reason}`,
});

const invalid = (errorMessage: string): Rejection => ({
  kind: "refused",
  errorCode: kafkaErrors.INVALID_RECORD,
  errorMessage,
});
