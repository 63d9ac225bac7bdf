import { TidemarkError } from "#base/errors.ts";
import { printable, printableLines } from "#base/printable.ts";
import { type Encoding, type Encodings, jsonLine } from "../../client/consumer/json-line.ts";
import type { ReadRecord } from "../../client/consumer/read-record.ts";

export type Formatter = (record: ReadRecord) => Buffer;

const PLAIN: Encodings = { key: "utf8", value: "utf8" };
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

function json(record: ReadRecord, how: Encodings, isTerminal: boolean): Buffer {
  const text = jsonLine(record, how);
  return Buffer.from(`${isTerminal ? printable(text) : text}\n`);
}
