import { isUtf8 } from "node:buffer";
import type { ReadRecord } from "./read-record.ts";

/** How bytes are shown; utf8 is the bytes themselves wherever the output is not JSON. */
export const encodings = ["utf8", "hex", "base64"] as const;
export type Encoding = (typeof encodings)[number];

export interface Encodings {
  readonly key: Encoding;
  readonly value: Encoding;
}

/**
 * A record as one JSON object, which `tidemark produce --format json` reads. Bytes that are not UTF-8, and headers in
 * an order that an object cannot keep, appear a second time as base64.
 */
export const jsonLine = (record: ReadRecord, how: Encodings): string => JSON.stringify(jsonFields(record, how));

export function jsonFields(record: ReadRecord, how: Encodings): Record<string, unknown> {
  const { topic, partition, offset, timestampMs, key, value } = record;
  const headers = headersOf(record);
  return {
    topic,
    partition,
    offset: Number(offset),
    timestampMs: Number(timestampMs),
    key: key?.toString(how.key) ?? null,
    value: value?.toString(how.value) ?? null,
    headers,
    ...(isText(key, how.key) ? {} : { keyBase64: key?.toString("base64") }),
    ...(isText(value, how.value) ? {} : { valueBase64: value?.toString("base64") }),
    ...(isWhole(headers, record) ? {} : { headersBase64: record.headers.map(base64Of) }),
  };
}

const isText = (bytes: Buffer | null, how: Encoding): boolean => how !== "utf8" || bytes === null || isUtf8(bytes);

const base64Of = ([name, value]: ReadRecord["headers"][number]): (string | null)[] => [
  name?.toString("base64") ?? "",
  value?.toString("base64") ?? null,
];

type HeaderValue = string | null;
export type Headers = Readonly<Record<string, HeaderValue | readonly HeaderValue[]>>;

/** By name; of those that stand there several times, all in their order. */
function headersOf({ headers }: ReadRecord): Headers {
  const byName = Map.groupBy(headers, ([name]) => name?.toString() ?? "");
  return Object.fromEntries(
    [...byName].map(([name, of]) => {
      const values = of.map(([, value]): HeaderValue => value?.toString() ?? null);
      return [name, values.length === 1 ? values[0]! : values];
    }),
  );
}

/** The same as a list. */
export const headersIn = (headers: Headers): [name: Buffer, value: Buffer | null][] =>
  Object.entries(headers).flatMap(([name, values]) =>
    [values]
      .flat()
      .map((value): [Buffer, Buffer | null] => [Buffer.from(name), value === null ? null : Buffer.from(value)]),
  );

/** Whether nothing of a record's headers is lost in those by name. */
function isWhole(headers: Headers, record: ReadRecord): boolean {
  const read = headersIn(headers);
  const isSame = (a: Buffer | null, b: Buffer | null | undefined): boolean =>
    a === null || b === null || b === undefined ? a === (b ?? null) : a.equals(b);
  return (
    read.length === record.headers.length &&
    record.headers.every(([name, value], at) => isSame(name, read[at]?.[0]) && isSame(value, read[at]?.[1]))
  );
}
