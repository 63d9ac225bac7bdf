import { SCHEMA_ID_HEADERS } from "#contract/schema-id-headers.ts";
import type { ReadRecord } from "../consumer/read-record.ts";
import { uuidText } from "./json-values.ts";

export const RECORD_PARTS = ["key", "value"] as const;
export type RecordPart = (typeof RECORD_PARTS)[number];
export type RecordBytes = Pick<ReadRecord, "topic" | "key" | "value" | "headers">;

/** A key or value in one of Confluent's two wire formats. */
export interface Framed {
  /** A number is a schema id, and a string is a GUID. */
  readonly id: number | string;
  /** What follows the id. With Protobuf it starts with the message indexes. */
  readonly afterId: Buffer;
  /** The whole key or value if a header has the id; null if the payload is the rest of `afterId`. */
  readonly payload: Buffer | null;
}

const HEADER_NAMES = { key: Buffer.from(SCHEMA_ID_HEADERS.key), value: Buffer.from(SCHEMA_ID_HEADERS.value) } as const;

/**
 * Finds the schema id of a key or value: in the last header `__key_schema_id` or `__value_schema_id`, or else in the
 * first five bytes. Null if there is none. Any bytes that start with a zero look like an id.
 */
export function framingOf(record: Omit<RecordBytes, "topic">, part: RecordPart): Framed | null {
  const bytes = record[part];
  if (bytes === null) return null;
  const header = record.headers.findLast(([name]) => name?.equals(HEADER_NAMES[part]))?.[1] ?? null;
  return (header === null ? null : framed(header, bytes)) ?? (bytes[0] === 0 ? framed(bytes, null) : null);
}

/** For a part that is encoded with an id in its first bytes: deserializers would prefer the id in the header. */
export const withoutIdHeader = <Header extends readonly [Buffer, unknown]>(
  headers: readonly Header[],
  part: RecordPart,
): Header[] => headers.filter(([name]) => !name.equals(HEADER_NAMES[part]));

export const mayNameSchema = (record: RecordBytes): boolean =>
  framingOf(record, "value") !== null || framingOf(record, "key") !== null;

function framed(bytes: Buffer, payload: Buffer | null): Framed | null {
  if (bytes[0] === 0 && bytes.length >= 5) {
    const id = bytes.readInt32BE(1);
    // No registry assigns such an id. A small big-endian integer, which is a common key, starts like this.
    return id > 0 ? { id, afterId: bytes.subarray(5), payload } : null;
  }
  if (bytes[0] !== 1 || bytes.length < 17) return null;
  return { id: uuidText(bytes.subarray(1, 17)), afterId: bytes.subarray(17), payload };
}
