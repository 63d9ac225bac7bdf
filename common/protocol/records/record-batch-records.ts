import { isUtf8 } from "node:buffer";
import type { Offset, TimestampMs } from "../../base/ids.ts";
import { decompress } from "./compression.ts";
import { MalformedError } from "../malformed.ts";
import { Reader } from "../reader.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  baseTimestampOf,
  compressionOf,
  hasLogAppendTime,
  maxTimestampOf,
  recordsCountOf,
  sizeBytesOf,
} from "./record-batch.ts";

/** A header takes two bytes in a batch, and two hundred as objects. */
export const HEADERS_MAX = 50_000;

export interface RecordHeader {
  readonly key: string;
  /** Present only if the stored key is not valid UTF-8, so that `key` has lost bytes. */
  readonly keyBytes?: Uint8Array;
  readonly value: Uint8Array | null;
}

/** One record. Produce and fetch never create such objects: they are for coordinators and the HTTP API. */
export interface OpenedRecord {
  readonly offset: Offset;
  readonly timestamp: TimestampMs;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/**
 * The records of the batch at `at`, one by one. Keys and values are views.
 * @throws MalformedError when the bytes are no records, or decompress to more than `maxBytes`.
 */
export function* recordsOf(bytes: Uint8Array, at = 0, maxBytes?: number): Generator<OpenedRecord> {
  const end = at + sizeBytesOf(bytes, at);
  if (end > bytes.length)
    throw new MalformedError(`batch ends at byte ${end}, but only ${bytes.length} bytes are present`);
  const body = decompress(compressionOf(bytes, at), bytes.subarray(at + BATCH_HEADER_BYTES, end), maxBytes);
  yield* recordsIn(body, { bytes, at });
}

/**
 * The records in `body`, which holds the decompressed records of the batch at `at` in `bytes`.
 * @throws MalformedError
 */
export function* recordsIn(
  body: Uint8Array,
  { bytes, at }: { bytes: Uint8Array; at: number },
): Generator<OpenedRecord> {
  const reader = new Reader(body);
  const count = recordsCountOf(bytes, at);
  for (let index = 0; index < count; index++) yield readRecord(reader, bytes, at);
  if (reader.remaining > 0) throw new MalformedError(`${reader.remaining} bytes after the last record`);
}

function readRecord(reader: Reader, batch: Uint8Array, at: number): OpenedRecord {
  const length = reader.varint();
  const end = reader.at + length;
  if (length < 0 || end > reader.end) throw new MalformedError(`invalid record length ${length}`);
  reader.int8();
  const timestampDelta = reader.varlong();
  const offset = baseOffsetOf(batch, at) + reader.varint();
  const timestamp = hasLogAppendTime(batch, at)
    ? maxTimestampOf(batch, at)
    : baseTimestampOf(batch, at) + timestampDelta;
  const key = readBytes(reader);
  const value = readBytes(reader);
  const headers = readHeaders(reader);
  if (reader.at !== end) throw new MalformedError(`record ends at byte ${reader.at}, expected ${end}`);
  return { offset: offset as Offset, timestamp: timestamp as TimestampMs, key, value, headers };
}

function readHeaders(reader: Reader): readonly RecordHeader[] {
  const count = reader.varint();
  if (count < 0 || count > Math.min(HEADERS_MAX, reader.remaining))
    throw new MalformedError(`invalid record header count ${count}`);
  const headers: RecordHeader[] = [];
  for (let index = 0; index < count; index++) {
    const key = readBytes(reader);
    if (key === null) throw new MalformedError("record header without a key");
    const header = { key: Buffer.from(key).toString("utf8"), value: readBytes(reader) };
    headers.push(header.key.includes("\uFFFD") && !isUtf8(key) ? { ...header, keyBytes: key } : header);
  }
  return headers;
}

function readBytes(reader: Reader): Uint8Array | null {
  const length = reader.varint();
  if (length === -1) return null;
  if (length < 0 || length > reader.remaining) throw new MalformedError(`invalid field length ${length} in a record`);
  const from = reader.at;
  reader.at += length;
  return reader.bytes.subarray(from, reader.at);
}
