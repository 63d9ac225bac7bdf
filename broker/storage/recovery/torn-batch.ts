import type { Offset } from "#base/ids.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import {
  ATTRIBUTES_AT,
  BATCH_HEADER_BYTES,
  computeCrc,
  crcOf,
  MAGIC_V2,
  magicOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { type Place, readAt, type ReadableFile } from "../damage/segment-survey.ts";
import { BATCH_BYTES_MAX } from "../read/batch-scan.ts";
import { SECTOR_BYTES } from "./lost-write.ts";

const BASE_OFFSET_BYTES = 8;
const LENGTH_END = 12;
const CRC_BYTES = 4;
/** Of CRC-32C, with the lowest bit first. */
const POLYNOMIAL = 0x82f63b78;
/** How far the true end of a batch with a damaged length is searched, unless the length says more. */
const SEARCH_BYTES = 1024 * 1024;
/** One changed byte explains the CRC of a torn batch by chance: in 1 of 1,000 at this size, and more often above it. */
const BYTE_SEARCH_BYTES_MAX = 16 * 1024;

/**
 * Whether the invalid batch at `place` is explained by a write that reached the disk in part: the file ends within the
 * batch, or one of its sectors is zeroed. Later bytes do not matter, because a log acknowledges its batches in order.
 */
export async function isTornBatch(file: ReadableFile & { readonly sizeBytes: number }, place: Place): Promise<boolean> {
  const read = (sizeBytes: number): Promise<Uint8Array | null> =>
    orUnreadable(readAt(file, place.position, Math.min(sizeBytes, file.sizeBytes - place.position)), null);
  const header = await read(BATCH_HEADER_BYTES);
  if (header === null) return false;
  const lostInHeader = firstLostByte(header, place);
  if (!startsWithOffset(header.subarray(0, lostInHeader), place.offset)) return false;
  if (lostInHeader < ATTRIBUTES_AT) return true;
  const sizeBytes = sizeBytesOf(header, 0);
  if (magicOf(header, 0) !== MAGIC_V2 || sizeBytes < BATCH_HEADER_BYTES || sizeBytes > BATCH_BYTES_MAX) return false;
  const bytes = await read(Math.max(sizeBytes, SEARCH_BYTES));
  if (bytes === null) return false;
  const batch = bytes.subarray(0, sizeBytes);
  const lostBytes = sizeBytes - firstLostByte(batch, place);
  if (lostBytes === 0 || hasCompleteBatch(bytes)) return false;
  return batch.length < sizeBytes || mayLackBytes(batch, lostBytes);
}

/** Where the first zeroed sector of a batch begins, or else its length. A sector may be shared with other batches. */
function firstLostByte(batch: Uint8Array, { position, offset }: Place): number {
  for (let from = 0, to = SECTOR_BYTES - (position % SECTOR_BYTES); from < batch.length; to += SECTOR_BYTES) {
    const part = batch.subarray(from, to);
    // The first bytes of a header are often zeros as they were written.
    const isAsWritten = to < LENGTH_END && startsWithOffset(part, offset);
    if (!isAsWritten && part.every((byte) => byte === 0)) return from;
    from = to;
  }
  return batch.length;
}

/** Compares as many bytes of a base offset as there are. */
function startsWithOffset(bytes: Uint8Array, baseOffset: Offset): boolean {
  const expected = Buffer.alloc(BASE_OFFSET_BYTES);
  expected.writeBigInt64BE(BigInt(baseOffset));
  return expected.subarray(0, bytes.length).equals(bytes.subarray(0, BASE_OFFSET_BYTES));
}

/** Whether the CRC is valid for any length. The damage is then in a field that the CRC does not cover. */
function hasCompleteBatch(bytes: Uint8Array): boolean {
  const finalRegister = ~crcOf(bytes, 0);
  for (let at = ATTRIBUTES_AT, register = -1; at < bytes.length; at++) {
    register ^= bytes[at]!;
    for (let bit = 0; bit < 8; bit++) register = (register >>> 1) ^ (POLYNOMIAL & -(register & 1));
    if (register === finalRegister) return true;
  }
  return false;
}

/**
 * Records can contain zeros, so the CRC must not contradict a loss among the last `lostBytes`. A CRC is linear: running
 * the difference of two CRCs backwards yields the changed bits, if they lie within 32 bits.
 */
function mayLackBytes(batch: Uint8Array, lostBytes: number): boolean {
  let difference = crcOf(batch, 0) ^ computeCrc(batch, 0);
  const isCrcChanged = [0, 8, 16, 24].some((shift) => (difference & ~(0xff << shift)) === 0);
  if (isCrcChanged) return false;
  const mayBeLost = (at: number): boolean => at >= batch.length - lostBytes && batch[at] === 0;
  for (let bits = 1; bits <= 8 * (batch.length - ATTRIBUTES_AT); bits++) {
    difference = difference < 0 ? ((difference ^ POLYNOMIAL) << 1) | 1 : difference << 1;
    if (lostBytes < CRC_BYTES && bits === 8 * lostBytes) return difference >>> bits === 0;
    const isOneBitFlipped = difference === 1;
    if (isOneBitFlipped) return false;
    const isOneByteChanged = bits % 8 === 0 && difference >>> 8 === 0 && batch.length <= BYTE_SEARCH_BYTES_MAX;
    if (isOneByteChanged && !mayBeLost(batch.length - bits / 8)) return false;
  }
  return true;
}
