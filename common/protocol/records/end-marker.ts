import {
  attributeBits,
  BATCH_HEADER_BYTES,
  isControl,
  recordsCountOf,
  sizeBytesOf,
  writeBatchHeader,
} from "./record-batch.ts";

/** How a transaction has ended, as its coordinator tells each partition. */
export interface TransactionEnd {
  readonly producerId: number;
  /** With version 2 of transactions, one more than that of the transaction. */
  readonly producerEpoch: number;
  /** Leader epoch of the partition that the coordinator keeps its state in. */
  readonly coordinatorEpoch: number;
  readonly isCommit: boolean;
}

/**
 * No coordinator has this epoch. A marker with it makes every replica forget all producers without an open
 * transaction; it ends the log of a topic that was restored into a live cluster. Clients skip it like any marker.
 */
export const FORGET_PRODUCERS_EPOCH = -0x8000_0000;

/*
 * The marker's record, as it stands behind the header. Its key is a version (int16 0) and a type (int16), its value a
 * version (int16 0) and the coordinator's epoch (int32). Lengths are zigzag varints, so each byte shows twice the
 * length.
 *
 *   0 length 16 | 1 attributes | 2 timestamp delta | 3 offset delta | 4 key length 4 | 5 version int16 | 7 type int16
 *   9 value length 6 | 10 version int16 | 12 coordinator epoch int32 | 16 headers
 *
 * Source: Kafka documentation, "Control Batches"; EndTxnMarker.json.
 */
const RECORD_BYTES = 17;
const KEY_BYTES = 4;
const VALUE_BYTES = 6;
const TYPE_ABORT = 0;
const TYPE_COMMIT = 1;

/** The control batch that ends a transaction in a partition: 78 bytes, to be appended as any other batch. */
export function endMarker(end: TransactionEnd, nowMs: number): Uint8Array {
  // The log may keep the memory of what it appends.
  const bytes = Buffer.allocUnsafeSlow(BATCH_HEADER_BYTES + RECORD_BYTES);
  const record = bytes.subarray(BATCH_HEADER_BYTES).fill(0);
  record[0] = 2 * (RECORD_BYTES - 1);
  record[4] = 2 * KEY_BYTES;
  record.writeInt16BE(end.isCommit ? TYPE_COMMIT : TYPE_ABORT, 7);
  record[9] = 2 * VALUE_BYTES;
  record.writeInt32BE(end.coordinatorEpoch, 12);
  writeBatchHeader(bytes, {
    attributes: attributeBits.transactional | attributeBits.control,
    lastOffsetDelta: 0,
    baseTimestamp: nowMs,
    maxTimestamp: nowMs,
    producerId: end.producerId,
    producerEpoch: end.producerEpoch,
    baseSequence: -1,
    recordsCount: 1,
  });
  return bytes;
}

/**
 * What the control batch at `at` says of its producer's transaction. Null for any other batch, for other control
 * records, and for a marker that compaction has emptied.
 */
export function readEndMarker(
  bytes: Uint8Array,
  at: number,
): { readonly isCommit: boolean; readonly coordinatorEpoch: number } | null {
  if (!isControl(bytes, at) || recordsCountOf(bytes, at) === 0) return null;
  // The timestamp delta is long where compaction has put a horizon in place of the base timestamp.
  const lengthEnd = afterVarint(bytes, at + BATCH_HEADER_BYTES);
  const key = afterVarint(bytes, afterVarint(bytes, lengthEnd + 1));
  const value = key + 1 + KEY_BYTES;
  if (value + 1 + VALUE_BYTES >= at + sizeBytesOf(bytes, at)) return null;
  if (bytes[key] !== 2 * KEY_BYTES || bytes[value]! < 2 * VALUE_BYTES) return null;
  const type = (bytes[key + 3]! << 8) | bytes[key + 4]!;
  if (type !== TYPE_ABORT && type !== TYPE_COMMIT) return null;
  const epochAt = value + 3;
  const coordinatorEpoch =
    (bytes[epochAt]! << 24) | (bytes[epochAt + 1]! << 16) | (bytes[epochAt + 2]! << 8) | bytes[epochAt + 3]!;
  return { isCommit: type === TYPE_COMMIT, coordinatorEpoch };
}

function afterVarint(bytes: Uint8Array, at: number): number {
  let end = at;
  while (bytes[end]! >= 128) end++;
  return end + 1;
}
