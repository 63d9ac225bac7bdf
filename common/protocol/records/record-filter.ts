import { compress, decompress } from "./compression.ts";
import { MalformedError } from "../malformed.ts";
import { Reader } from "../reader.ts";
import {
  attributeBits,
  attributesOf,
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  baseTimestampOf,
  compressionOf,
  deleteHorizonOf,
  hasLogAppendTime,
  maxTimestampOf,
  recordsCountOf,
  sizeBytesOf,
  withBody,
} from "./record-batch.ts";
import { Writer } from "../writer.ts";

/*
 * Removes records from a batch, for compaction. The other records do not change, nor do the batch's base offset, last
 * offset, leader epoch, producer and codec. Source: Kafka's MemoryRecords.filterTo, KIP-534.
 */

/** Goes through the records of one batch. Its fields describe the current record, so there is no object for each. */
export class RecordCursor {
  /** The bytes of all records, decompressed. */
  readonly body: Uint8Array;
  /** The current record is `body[start, end)`, with its length. */
  start = 0;
  end = 0;
  offset = 0;
  timestampDelta = 0;
  /** The key is `body[keyStart, keyEnd)`. `keyStart` is −1 when there is none. */
  keyStart = -1;
  keyEnd = -1;
  /** A record without a value is a tombstone. */
  hasValue = false;
  readonly count: number;
  readonly #baseOffset: number;
  readonly #reader: Reader;
  #index = 0;
  /** Where the fields behind the current record's timestamp begin. */
  #restStart = 0;

  /** @throws MalformedError when the body of the batch at `at` cannot be decompressed. The batch has to be whole. */
  constructor(bytes: Uint8Array, at: number) {
    this.body = decompress(
      compressionOf(bytes, at),
      bytes.subarray(at + BATCH_HEADER_BYTES, at + sizeBytesOf(bytes, at)),
    );
    this.count = recordsCountOf(bytes, at);
    this.#baseOffset = baseOffsetOf(bytes, at);
    this.#reader = new Reader(this.body);
  }

  /** Moves to the next record. False behind the last one. Throws MalformedError when the bytes are no record. */
  next(): boolean {
    const reader = this.#reader;
    reader.at = this.end;
    if (this.#index === this.count) {
      if (reader.remaining > 0) throw new MalformedError(`${reader.remaining} bytes after the last record`);
      return false;
    }
    this.#index++;
    this.start = this.end;
    const length = reader.varint();
    this.end = reader.at + length;
    if (length < 0 || this.end > this.body.length) throw new MalformedError(`invalid record length ${length}`);
    reader.int8();
    this.timestampDelta = reader.varlong();
    this.#restStart = reader.at;
    this.offset = this.#baseOffset + reader.varint();
    const keyBytes = reader.varint();
    this.keyStart = keyBytes < 0 ? -1 : reader.at;
    this.keyEnd = keyBytes < 0 ? -1 : reader.at + keyBytes;
    if (keyBytes > 0) reader.at += keyBytes;
    this.hasValue = reader.varint() >= 0;
    if (reader.at > this.end) throw new MalformedError("truncated record");
    return true;
  }

  /** Writes the current record with another timestamp delta. */
  writeTo(writer: Writer, timestampDelta: number): void {
    const head = new Writer();
    head.raw(ATTRIBUTES);
    head.varlong(timestampDelta);
    writer.varint(head.sizeBytes + this.end - this.#restStart);
    for (const chunk of head.chunks()) writer.raw(chunk);
    writer.raw(this.body.subarray(this.#restStart, this.end));
  }
}

/** The attributes of a record. None of them is in use. */
const ATTRIBUTES = Uint8Array.of(0);

export interface FilterRules {
  /** Whether the current record stays. */
  keeps(record: RecordCursor): boolean;
  /** Whether the current record, which stays, is a tombstone that may be deleted after the horizon. */
  expires(record: RecordCursor): boolean;
  /** The delete horizon for batches with such a tombstone that have none yet. Milliseconds since 1970. */
  readonly deleteHorizonMs: number;
}

export type FilteredBatch =
  { readonly kind: "same" } | { readonly kind: "rewritten"; readonly bytes: Uint8Array } | { readonly kind: "empty" };

/**
 * What is left of the batch at `at`, whose CRC has to be right.
 * @throws MalformedError when it cannot be decompressed.
 */
export function filterBatch(bytes: Uint8Array, at: number, rules: FilterRules): FilteredBatch {
  const cursor = new RecordCursor(bytes, at);
  const kept = keptRecords(cursor, rules);
  if (kept.count === 0) return { kind: "empty" };
  const base = baseTimestampOf(bytes, at);
  const horizon = horizonFor(bytes, at, { kept, rules });
  if (kept.count === cursor.count && horizon === null) return { kind: "same" };
  const body = horizon === null ? joined(cursor, kept) : moved(bytes, at, { kept, shift: base - horizon });
  const maxTimestamp = hasLogAppendTime(bytes, at) ? maxTimestampOf(bytes, at) : base + kept.timestampDeltaMax;
  return {
    kind: "rewritten",
    bytes: withBody(bytes, at, {
      body: compress(compressionOf(bytes, at), body),
      recordsCount: kept.count,
      baseTimestamp: horizon ?? base,
      maxTimestamp,
      attributes: attributesOf(bytes, at) | (horizon === null ? 0 : attributeBits.deleteHorizon),
    }),
  };
}

const LOST_WITH_RECORDS = attributeBits.compression | attributeBits.transactional | attributeBits.deleteHorizon;

/**
 * The batch without its records. Its header still names the producer's last sequence. It is no longer transactional:
 * its marker may be deleted, and a replay of the log would then treat the transaction as open.
 */
export const withoutRecords = (bytes: Uint8Array, at: number): Uint8Array =>
  withBody(bytes, at, {
    body: new Uint8Array(0),
    recordsCount: 0,
    baseTimestamp: -1,
    maxTimestamp: -1,
    attributes: attributesOf(bytes, at) & ~LOST_WITH_RECORDS,
  });

interface Kept {
  count: number;
  expires: boolean;
  timestampDeltaMin: number;
  timestampDeltaMax: number;
  /** Start and end of each range of records that stay. */
  readonly ranges: number[];
}

function keptRecords(cursor: RecordCursor, rules: FilterRules): Kept {
  const none = { timestampDeltaMin: Number.POSITIVE_INFINITY, timestampDeltaMax: Number.NEGATIVE_INFINITY };
  const kept: Kept = { count: 0, expires: false, ...none, ranges: [] };
  while (cursor.next()) {
    if (!rules.keeps(cursor)) continue;
    kept.count++;
    kept.expires ||= rules.expires(cursor);
    if (cursor.timestampDelta < kept.timestampDeltaMin) kept.timestampDeltaMin = cursor.timestampDelta;
    if (cursor.timestampDelta > kept.timestampDeltaMax) kept.timestampDeltaMax = cursor.timestampDelta;
    if (kept.ranges.at(-1) === cursor.start) kept.ranges[kept.ranges.length - 1] = cursor.end;
    else kept.ranges.push(cursor.start, cursor.end);
  }
  return kept;
}

/**
 * The delete horizon for the batch, or null. It takes the place of the base timestamp, so there is none when a record's
 * timestamp is too far away to be written relative to it.
 */
function horizonFor(
  bytes: Uint8Array,
  at: number,
  { kept, rules: { deleteHorizonMs } }: { kept: Kept; rules: FilterRules },
): number | null {
  if (!kept.expires || deleteHorizonOf(bytes, at) !== null) return null;
  const shift = baseTimestampOf(bytes, at) - deleteHorizonMs;
  const deltas = [kept.timestampDeltaMin + shift, kept.timestampDeltaMax + shift];
  return deltas.every(Number.isSafeInteger) ? deleteHorizonMs : null;
}

function joined({ body }: RecordCursor, { ranges }: Kept): Uint8Array {
  const parts: Uint8Array[] = [];
  for (let index = 0; index < ranges.length; index += 2) parts.push(body.subarray(ranges[index], ranges[index + 1]));
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
}

/** The records that stay, with timestamps relative to another base. */
function moved(bytes: Uint8Array, at: number, { kept, shift }: { kept: Kept; shift: number }): Uint8Array {
  const cursor = new RecordCursor(bytes, at);
  const writer = new Writer();
  let range = 0;
  while (cursor.next()) {
    while (range < kept.ranges.length && kept.ranges[range + 1]! <= cursor.start) range += 2;
    if (range < kept.ranges.length && kept.ranges[range]! <= cursor.start) {
      cursor.writeTo(writer, cursor.timestampDelta + shift);
    }
  }
  return Buffer.concat(writer.chunks());
}
