import { crc32c } from "../../base/crc32c.ts";
import type { LeaderEpoch, Offset, TimestampMs } from "../../base/ids.ts";

/*
 * Reads and changes record batches of format v2 in place. The batch begins at `at` in `bytes`. These functions check no
 * bounds: bytes of clients go through `validateBatch` (record-batch-validation.ts) first. The CRC does not cover base
 * offset, length, leader epoch and magic, so the leader sets its own without computing the CRC again.
 *
 *   0 baseOffset int64 | 8 batchLength int32 | 12 partitionLeaderEpoch int32 | 16 magic int8 | 17 crc uint32
 *   21 attributes int16 | 23 lastOffsetDelta int32 | 27 baseTimestamp int64 | 35 maxTimestamp int64
 *   43 producerId int64 | 51 producerEpoch int16 | 53 baseSequence int32 | 57 recordsCount int32 | 61 records
 *
 * Source: Kafka documentation, "Message Format: Record Batch"; KIP-98.
 */

/** Bytes before a batch's first record. */
export const BATCH_HEADER_BYTES = 61;
/** `batchLength` counts the bytes behind itself: these bytes come before. */
const BATCH_PREFIX_BYTES = 12;
/** So many bytes from a batch's start hold its size and magic. */
export const BATCH_MAGIC_END = 17;
export const MAGIC_V2 = 2;

const LEADER_EPOCH_AT = 12;
const MAGIC_AT = 16;
const CRC_AT = 17;
/** The CRC covers the batch from here to its end. */
/** The CRC covers a batch from here to its end. */
export const ATTRIBUTES_AT = 21;
const LAST_OFFSET_DELTA_AT = 23;
const BASE_TIMESTAMP_AT = 27;
const MAX_TIMESTAMP_AT = 35;
const PRODUCER_ID_AT = 43;
const PRODUCER_EPOCH_AT = 51;
const BASE_SEQUENCE_AT = 53;
const RECORDS_COUNT_AT = 57;

const TWO_32 = 4_294_967_296;

/** Attribute bits. */
export const attributeBits = {
  compression: 0x07,
  logAppendTime: 0x08,
  transactional: 0x10,
  control: 0x20,
  deleteHorizon: 0x40,
} as const;

/** Compression codecs by the number that the attributes hold. */
export const compressionCodecs = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const;
export type CompressionName = keyof typeof compressionCodecs;

const readInt32 = (bytes: Uint8Array, at: number): number =>
  (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;

function writeInt32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >> 24;
  bytes[at + 1] = value >> 16;
  bytes[at + 2] = value >> 8;
  bytes[at + 3] = value;
}

const readInt16 = (bytes: Uint8Array, at: number): number => ((bytes[at]! << 24) >> 16) | bytes[at + 1]!;

/** Limits values to ±(2^53−1), like `Reader.int64`. */
function readInt64(bytes: Uint8Array, at: number): number {
  const value = readInt32(bytes, at) * TWO_32 + (readInt32(bytes, at + 4) >>> 0);
  if (value > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER;
  return value < Number.MIN_SAFE_INTEGER ? Number.MIN_SAFE_INTEGER : value;
}

function writeInt64(bytes: Uint8Array, at: number, value: number): void {
  writeInt32(bytes, at, Math.floor(value / TWO_32));
  writeInt32(bytes, at + 4, value | 0);
}

/** Size of the whole batch in bytes, by its length field. In bytes that were not validated it may be any number. */
export const sizeBytesOf = (bytes: Uint8Array, at: number): number => readInt32(bytes, at + 8) + BATCH_PREFIX_BYTES;

export const baseOffsetOf = (bytes: Uint8Array, at: number): Offset => readInt64(bytes, at) as Offset;
export const leaderEpochOf = (bytes: Uint8Array, at: number): LeaderEpoch =>
  readInt32(bytes, at + LEADER_EPOCH_AT) as LeaderEpoch;
export const magicOf = (bytes: Uint8Array, at: number): number => (bytes[at + MAGIC_AT]! << 24) >> 24;
export const crcOf = (bytes: Uint8Array, at: number): number => readInt32(bytes, at + CRC_AT) >>> 0;
export const attributesOf = (bytes: Uint8Array, at: number): number => readInt16(bytes, at + ATTRIBUTES_AT);
export const lastOffsetDeltaOf = (bytes: Uint8Array, at: number): number => readInt32(bytes, at + LAST_OFFSET_DELTA_AT);
export const baseTimestampOf = (bytes: Uint8Array, at: number): TimestampMs =>
  readInt64(bytes, at + BASE_TIMESTAMP_AT) as TimestampMs;
export const maxTimestampOf = (bytes: Uint8Array, at: number): TimestampMs =>
  readInt64(bytes, at + MAX_TIMESTAMP_AT) as TimestampMs;
/** -1 = the producer is not idempotent. */
export const producerIdOf = (bytes: Uint8Array, at: number): number => readInt64(bytes, at + PRODUCER_ID_AT);
export const producerEpochOf = (bytes: Uint8Array, at: number): number => readInt16(bytes, at + PRODUCER_EPOCH_AT);
export const baseSequenceOf = (bytes: Uint8Array, at: number): number => readInt32(bytes, at + BASE_SEQUENCE_AT);
export const recordsCountOf = (bytes: Uint8Array, at: number): number => readInt32(bytes, at + RECORDS_COUNT_AT);

/** Offset of the batch's last record, inclusive. */
export const lastOffsetOf = (bytes: Uint8Array, at: number): Offset =>
  (baseOffsetOf(bytes, at) + lastOffsetDeltaOf(bytes, at)) as Offset;

/** Sequence of the batch's last record; −1 without a sequence. Behind 2^31−1 comes 0. */
export function lastSequenceOf(bytes: Uint8Array, at: number): number {
  const base = baseSequenceOf(bytes, at);
  return base < 0 ? -1 : (base + lastOffsetDeltaOf(bytes, at)) % 0x8000_0000;
}

/** Number of the batch's compression codec; see compressionCodecs. */
export const compressionOf = (bytes: Uint8Array, at: number): number =>
  attributesOf(bytes, at) & attributeBits.compression;
export const isTransactional = (bytes: Uint8Array, at: number): boolean =>
  (attributesOf(bytes, at) & attributeBits.transactional) !== 0;
export const isControl = (bytes: Uint8Array, at: number): boolean =>
  (attributesOf(bytes, at) & attributeBits.control) !== 0;
export const hasLogAppendTime = (bytes: Uint8Array, at: number): boolean =>
  (attributesOf(bytes, at) & attributeBits.logAppendTime) !== 0;

/**
 * Whether the greatest timestamp in the header is wrong: clients of sarama up to 1.43 send −1, and logs may have such
 * batches. With a delete horizon, or with the broker's time, the base timestamp cannot show that.
 */
export const isMaxTimestampWrong = (bytes: Uint8Array, at: number): boolean =>
  maxTimestampOf(bytes, at) < baseTimestampOf(bytes, at) &&
  (attributesOf(bytes, at) & (attributeBits.logAppendTime | attributeBits.deleteHorizon)) === 0;

/** The greatest timestamp in the header, or, when that is wrong, the timestamp of the first record. */
export const newestTimestampOf = (bytes: Uint8Array, at: number): TimestampMs =>
  isMaxTimestampWrong(bytes, at) ? baseTimestampOf(bytes, at) : maxTimestampOf(bytes, at);

/**
 * When the batch's tombstones may be deleted; null while that is open. Stands in place of the base timestamp (KIP-534).
 */
export const deleteHorizonOf = (bytes: Uint8Array, at: number): TimestampMs | null =>
  (attributesOf(bytes, at) & attributeBits.deleteHorizon) === 0 ? null : baseTimestampOf(bytes, at);

/** Computes the CRC of the batch's bytes. */
export const computeCrc = (bytes: Uint8Array, at: number): number =>
  crc32c(bytes.subarray(at + ATTRIBUTES_AT, at + sizeBytesOf(bytes, at)));

/** Whether the CRC in the header is right. */
export const hasValidCrc = (bytes: Uint8Array, at: number): boolean => crcOf(bytes, at) === computeCrc(bytes, at);

/** Sets the base offset and the leader epoch. The CRC does not cover them. */
export function stampPosition(
  bytes: Uint8Array,
  at: number,
  position: { readonly baseOffset: Offset; readonly leaderEpoch: LeaderEpoch },
): void {
  writeInt64(bytes, at, position.baseOffset);
  writeInt32(bytes, at + LEADER_EPOCH_AT, position.leaderEpoch);
}

/** Gives all records of the batch the broker's time (LogAppendTime), and corrects the CRC. */
export function stampLogAppendTime(bytes: Uint8Array, at: number, now: TimestampMs): void {
  bytes[at + ATTRIBUTES_AT + 1] = bytes[at + ATTRIBUTES_AT + 1]! | attributeBits.logAppendTime;
  stampMaxTimestamp(bytes, at, now);
}

/** Sets the greatest timestamp, and corrects the CRC. */
export function stampMaxTimestamp(bytes: Uint8Array, at: number, timestamp: TimestampMs): void {
  writeInt64(bytes, at + MAX_TIMESTAMP_AT, timestamp);
  writeInt32(bytes, at + CRC_AT, computeCrc(bytes, at));
}

/** The fields of a batch's header that describe its records. */
export interface RecordsHeader {
  readonly attributes: number;
  readonly baseTimestamp: number;
  readonly maxTimestamp: number;
  readonly recordsCount: number;
}

/** A copy of the batch at `at` with another body. Header fields that are not given stay the same. */
export function withBody(
  bytes: Uint8Array,
  at: number,
  { body, ...header }: { readonly body: Uint8Array } & Partial<RecordsHeader>,
): Uint8Array {
  const next = new Uint8Array(BATCH_HEADER_BYTES + body.length);
  next.set(bytes.subarray(at, at + BATCH_HEADER_BYTES));
  next.set(body, BATCH_HEADER_BYTES);
  writeInt32(next, 8, next.length - BATCH_PREFIX_BYTES);
  writeRecordsHeader(next, header);
  writeInt32(next, CRC_AT, computeCrc(next, 0));
  return next;
}

function writeRecordsHeader(bytes: Uint8Array, header: Partial<RecordsHeader>): void {
  const { attributes, baseTimestamp, maxTimestamp, recordsCount } = header;
  if (attributes !== undefined) {
    bytes[ATTRIBUTES_AT] = attributes >> 8;
    bytes[ATTRIBUTES_AT + 1] = attributes;
  }
  if (baseTimestamp !== undefined) writeInt64(bytes, BASE_TIMESTAMP_AT, baseTimestamp);
  if (maxTimestamp !== undefined) writeInt64(bytes, MAX_TIMESTAMP_AT, maxTimestamp);
  if (recordsCount !== undefined) writeInt32(bytes, RECORDS_COUNT_AT, recordsCount);
}

/** All fields of a batch's header but those that {@link stampPosition} sets. */
export interface BatchHeader extends RecordsHeader {
  readonly lastOffsetDelta: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
}

/**
 * Writes the header of a batch that fills `bytes`, with base offset 0 and leader epoch −1. The records have to stand
 * behind BATCH_HEADER_BYTES already: the CRC covers them.
 */
export function writeBatchHeader(bytes: Uint8Array, header: BatchHeader): void {
  writeInt64(bytes, 0, 0);
  writeInt32(bytes, 8, bytes.length - BATCH_PREFIX_BYTES);
  writeInt32(bytes, LEADER_EPOCH_AT, -1);
  bytes[MAGIC_AT] = MAGIC_V2;
  writeRecordsHeader(bytes, header);
  writeInt32(bytes, LAST_OFFSET_DELTA_AT, header.lastOffsetDelta);
  writeInt64(bytes, PRODUCER_ID_AT, header.producerId);
  bytes[PRODUCER_EPOCH_AT] = header.producerEpoch >> 8;
  bytes[PRODUCER_EPOCH_AT + 1] = header.producerEpoch;
  writeInt32(bytes, BASE_SEQUENCE_AT, header.baseSequence);
  writeInt32(bytes, CRC_AT, computeCrc(bytes, 0));
}

/** A batch without records. It takes the place of offsets whose records compaction has removed. */
export function emptyBatch(place: {
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  readonly leaderEpoch: LeaderEpoch;
  /** See {@link isSkipped}. */
  readonly isSkipped?: boolean;
  /** See {@link isSourceGap}. */
  readonly isSourceGap?: boolean;
}): Uint8Array {
  const skipped = place.isSkipped === true ? attributeBits.deleteHorizon : 0;
  const bytes = new Uint8Array(BATCH_HEADER_BYTES);
  writeBatchHeader(bytes, {
    attributes: place.isSourceGap === true ? attributeBits.logAppendTime : skipped,
    lastOffsetDelta: place.lastOffset - place.baseOffset,
    baseTimestamp: -1,
    maxTimestamp: -1,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: -1,
    recordsCount: 0,
  });
  stampPosition(bytes, 0, place);
  return bytes;
}

/** Whether the batch has neither records nor a producer, and only takes the place of offsets. It may be cut in two. */
export const isPlaceholder = (bytes: Uint8Array, at: number): boolean =>
  recordsCountOf(bytes, at) === 0 && producerIdOf(bytes, at) < 0;

/**
 * Whether the batch is a placeholder for damaged records that were skipped, not for records that compaction removed.
 * The delete horizon flag marks it: it means nothing to Kafka in a batch without records.
 */
export const isSkipped = (bytes: Uint8Array, at: number): boolean =>
  isPlaceholder(bytes, at) && (attributesOf(bytes, at) & attributeBits.deleteHorizon) !== 0;

/**
 * Whether the batch is a placeholder for offsets that the source of a mirrored topic lacked, so that no replica ever
 * had records there. The timestamp type marks it. A placeholder that the log cleaner writes never has that mark.
 */
export const isSourceGap = (bytes: Uint8Array, at: number): boolean =>
  isPlaceholder(bytes, at) && hasLogAppendTime(bytes, at);

/**
 * The end of the batch at `at`. −1 when there is no whole batch in `bytes[at, end)`: its length is impossible, or
 * reaches beyond `end`.
 */
export function batchEnd(bytes: Uint8Array, at: number, end: number): number {
  if (end - at < BATCH_HEADER_BYTES) return -1;
  const size = sizeBytesOf(bytes, at);
  return size < BATCH_HEADER_BYTES || size > end - at ? -1 : at + size;
}

/** The positions of the batches in `bytes[from, to)`. Ends before the first one that is not whole. */
export function* batchPositions(bytes: Uint8Array, from = 0, to = bytes.length): Generator<number> {
  let at = from;
  for (let end = batchEnd(bytes, at, to); end > 0; end = batchEnd(bytes, at, to)) {
    yield at;
    at = end;
  }
}
