import { TidemarkError } from "#base/errors.ts";
import { decompress } from "#protocol/records/compression.ts";
import { isMalformed, MalformedError } from "#protocol/malformed.ts";
import { Reader } from "#protocol/reader.ts";
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC_END,
  baseOffsetOf,
  baseTimestampOf,
  compressionOf,
  hasLogAppendTime,
  isControl,
  isTransactional,
  lastOffsetOf,
  leaderEpochOf,
  MAGIC_V2,
  magicOf,
  maxTimestampOf,
  producerIdOf,
  recordsCountOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { AbortedTransactions } from "./aborted-batches.ts";
import type { FetchedPartition } from "./fetch-request.ts";
import type { ReadRecord } from "./read-record.ts";

/** Consecutive records of one partition, and the offset at which reading continues after them. */
export interface Chunk {
  readonly records: readonly ReadRecord[];
  readonly next: bigint;
  /** Of all batches in the chunk; −1 if it has none. */
  readonly leaderEpoch: number;
}

/** Each header takes two bytes in a batch, and a hundred times that as objects. */
const HEADERS_MAX = 500_000;
/** A chunk ends when its records have as many bytes, so that memory does not depend on the compression ratio. */
const CHUNK_BYTES = 1024 * 1024;
/** What a record counts for besides its bytes. */
const RECORD_OVERHEAD_BYTES = 32;
const ABORT = 0;

type Place = Pick<ReadRecord, "topic" | "partition">;

function bytesIn(reader: Reader): Buffer | null {
  const length = reader.varint();
  if (length === -1) return null;
  if (length < 0 || length > reader.remaining) throw new MalformedError(`a record has a field of ${length} bytes`);
  reader.at += length;
  return reader.bytes.subarray(reader.at - length, reader.at);
}

/**
 * Returns a function that reads the record at a reader's position in the decompressed records of `batch`. Header names
 * stay bytes, so that `produce` can write them back. The function throws MalformedError.
 */
export function recordReader(batch: Uint8Array, { topic, partition }: Place): (reader: Reader) => ReadRecord {
  const [baseOffset, baseMs] = [baseOffsetOf(batch, 0), baseTimestampOf(batch, 0)];
  const appendedMs = hasLogAppendTime(batch, 0) ? maxTimestampOf(batch, 0) : null;
  return (reader) => {
    reader.varint();
    reader.int8();
    const createdMs = baseMs + reader.varlong();
    const offset = BigInt(baseOffset + reader.varint());
    const [key, value] = [bytesIn(reader), bytesIn(reader)];
    const count = reader.varint();
    if (count > HEADERS_MAX) throw new MalformedError(`a record has ${count} headers, the limit is ${HEADERS_MAX}`);
    const headers: [Buffer | null, Buffer | null][] = [];
    while (headers.length < count) headers.push([bytesIn(reader), bytesIn(reader)]);
    return { topic, partition, offset, timestampMs: BigInt(appendedMs ?? createdMs), key, value, headers };
  };
}

/** Each record of one batch with its size. */
export function* recordsIn(batch: Uint8Array, place: Place): Generator<[ReadRecord, sizeBytes: number]> {
  const reader = new Reader(decompress(compressionOf(batch, 0), batch.subarray(BATCH_HEADER_BYTES)));
  const read = recordReader(batch, place);
  for (let left = recordsCountOf(batch, 0); left > 0; left--) {
    const from = reader.at;
    yield [read(reader), reader.at - from];
  }
  // Records are views: one small record would keep all these bytes in memory.
  if (reader.remaining > 0) throw new MalformedError(`${reader.remaining} bytes follow its last record`);
}

/** The offset that follows a batch. Message formats before v2 start with the offset of their last record. */
export const offsetAfter = (batch: Uint8Array): number =>
  (batch.length < BATCH_HEADER_BYTES || magicOf(batch, 0) !== MAGIC_V2 ? baseOffsetOf : lastOffsetOf)(batch, 0) + 1;

/** The complete batches in the bytes of a fetch response. */
export function* batchesIn(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at + BATCH_MAGIC_END <= bytes.length;) {
    const end = at + Math.max(BATCH_MAGIC_END, sizeBytesOf(bytes, at));
    if (end > bytes.length) return;
    yield bytes.subarray(at, end);
    at = end;
  }
}

/** Whether a consumer sees the records of this batch. Call it for each batch in order. @throws MalformedError */
export function isVisible(batch: Uint8Array, aborted: AbortedTransactions, place: Place): boolean {
  if (batch.length < BATCH_HEADER_BYTES || magicOf(batch, 0) !== MAGIC_V2) {
    throw new MalformedError("it is not in message format v2");
  }
  const producerId = producerIdOf(batch, 0);
  const isAborted = isTransactional(batch, 0) && aborted.has({ producerId, lastOffset: lastOffsetOf(batch, 0) });
  if (!isControl(batch, 0)) return !isAborted;
  if (isAbortMarker(batch, place)) aborted.end(producerId);
  return false;
}

/** Whether a control batch aborts its producer's transaction. @throws MalformedError */
export function isAbortMarker(batch: Uint8Array, place: Place): boolean {
  const [[marker] = []] = recordsIn(batch, place);
  return marker?.key?.length === 4 && marker.key.readInt16BE(2) === ABORT;
}

/**
 * The records from `range.next` up to `range.end`, decompressed one batch at a time as the chunks are taken.
 * @throws TidemarkError REFUSED for a batch that cannot be read, after the records before it.
 */
export function* chunksOf(
  topic: string,
  fetched: Pick<FetchedPartition, "partition" | "batches" | "aborted">,
  { next, end }: { readonly next: bigint; readonly end: bigint | null },
): Generator<Chunk> {
  const place = { topic, partition: fetched.partition };
  const aborted = new AbortedTransactions(fetched.aborted);
  let records: ReadRecord[] = [];
  let chunkBytes = 0;
  let leaderEpoch = -1;
  for (const batch of batchesIn(fetched.batches)) {
    if (end !== null && next >= end) break;
    const after = BigInt(offsetAfter(batch));
    const batchEpoch = magicOf(batch, 0) === MAGIC_V2 ? leaderEpochOf(batch, 0) : leaderEpoch;
    if (leaderEpoch >= 0 && batchEpoch !== leaderEpoch) {
      yield { records, next, leaderEpoch };
      [records, chunkBytes] = [[], 0];
    }
    leaderEpoch = batchEpoch;
    try {
      for (const [record, sizeBytes] of isVisible(batch, aborted, place) ? recordsIn(batch, place) : []) {
        // Skipped records count too: they stay in memory with the others of their batch.
        chunkBytes += sizeBytes + RECORD_OVERHEAD_BYTES;
        if (record.offset < next || record.offset >= after || (end !== null && record.offset >= end)) continue;
        records.push(record);
        next = record.offset + 1n;
        if (chunkBytes < CHUNK_BYTES) continue;
        yield { records, next, leaderEpoch };
        [records, chunkBytes] = [[], 0];
      }
    } catch (cause) {
      if (!isMalformed(cause)) throw cause;
      yield { records, next, leaderEpoch };
      const says = `the batch at offset ${baseOffsetOf(batch, 0)} cannot be read: ${(cause as Error).message}`;
      const remedy = `--partition ${place.partition} --offset ${after} continues after it`;
      throw new TidemarkError("REFUSED", `${topic}-${place.partition}: ${says}; ${remedy}`, { cause });
    }
    // A group commits this position, so it must not pass an end within the batch.
    if (after > next) next = end !== null && end < after ? end : after;
    if (chunkBytes < CHUNK_BYTES) continue;
    yield { records, next, leaderEpoch };
    [records, chunkBytes] = [[], 0];
  }
  yield { records, next, leaderEpoch };
}
