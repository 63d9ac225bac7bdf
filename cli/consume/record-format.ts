import { isUtf8 } from "node:buffer";
import { TidemarkError } from "#base/errors.ts";
import { printable, printableLines } from "#base/printable.ts";
import type { ReadRecord } from "../../client/consumer/read-record.ts";

export type Formatter = (record: ReadRecord) => Buffer;

/** How bytes are shown; utf8 is the bytes themselves wherever the output is not JSON. */
export const encodings = ["utf8", "hex", "base64"] as const;
export type Encoding = (typeof encodings)[number];

export interface Encodings {
  readonly key: Encoding;
  readonly value: Encoding;
}

const PLAIN: Encodings = { key: "utf8", value: "utf8" };
const LINE_FEED = Buffer.from("\n");
const NOTHING = Buffer.alloc(0);

/** Formats that have a name. */
const templates: Readonly<Record<string, string>> = { value: "%v\\n", "key-value": "%k\\t%v\\n" };

type Field = (record: ReadRecord, encodings: Encodings) => Buffer;

const fields: Readonly<Record<string, Field>> = {
  v: ({ value }, { value: encoding }) => shown(value, encoding),
  k: ({ key }, { key: encoding }) => shown(key, encoding),
  h: ({ headers }) => Buffer.from(headers.map(([name, value]) => `${textOf(name)}=${textOf(value)}`).join(",")),
  t: (record) => Buffer.from(record.topic),
  p: (record) => Buffer.from(String(record.partition)),
  o: (record) => Buffer.from(String(record.offset)),
  T: (record) => Buffer.from(String(record.timestampMs)),
  "%": () => Buffer.from("%"),
};
const escapes: Readonly<Record<string, string>> = { n: "\n", t: "\t", r: "\r", "0": "\0", "\\": "\\" };

const textOf = (bytes: Buffer | null): string => bytes?.toString() ?? "";

function shown(bytes: Buffer | null, encoding: Encoding): Buffer {
  if (bytes === null) return NOTHING;
  return encoding === "utf8" ? bytes : Buffer.from(bytes.toString(encoding));
}

/**
 * Compiles `value`, `key-value`, `json`, or a format such as `%k\t%v\n`. Unless they are encoded, keys and values are
 * printed byte for byte; nothing stands for null. For a terminal their control characters are escaped.
 * @throws TidemarkError BAD_INPUT naming an unknown `%x` or `\x`.
 */
export function formatter(format: string, how: Encodings = PLAIN, { isTerminal = false } = {}): Formatter {
  if (format === "json") return (record) => json(record, how, isTerminal);
  const template = Object.hasOwn(templates, format) ? templates[format]! : format;
  const parts: Field[] = [];
  for (const [token] of template.matchAll(/%.?|\\.?|[^%\\]+/gs)) {
    parts.push(isTerminal && token.startsWith("%") ? escaping(part(token)) : part(token));
  }
  return (record) => Buffer.concat(parts.map((one) => one(record, how)));
}

const escaping =
  (field: Field): Field =>
  (record, how) =>
    Buffer.from(printableLines(field(record, how).toString()));

function part(token: string): Field {
  const letter = token.slice(1);
  if (token.startsWith("%")) {
    const field = Object.hasOwn(fields, letter) ? fields[letter] : undefined;
    if (field !== undefined) return field;
    throw new TidemarkError("BAD_INPUT", `--format: unknown ${token}; known: %v %k %h %t %p %o %T %%`);
  }
  let bytes = Buffer.from(token);
  if (token.startsWith("\\")) {
    const escaped = Object.hasOwn(escapes, letter) ? escapes[letter] : undefined;
    if (escaped === undefined)
      throw new TidemarkError("BAD_INPUT", `--format: unknown ${token}; known: \\n \\t \\r \\0 \\\\`);
    bytes = Buffer.from(escaped);
  }
  return () => bytes;
}

/**
 * One object a line, which `tidemark produce --format json` reads. What its text cannot say, bytes that are no UTF-8 or
 * headers in an order that no object keeps, stands there a second time as base64.
 */
function json(record: ReadRecord, how: Encodings, isTerminal: boolean): Buffer {
  const { topic, partition, offset, timestampMs, key, value } = record;
  const headers = headersOf(record);
  const text = JSON.stringify({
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
  });
  return Buffer.concat([Buffer.from(isTerminal ? printable(text) : text), LINE_FEED]);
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
