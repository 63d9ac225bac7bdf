import { TidemarkError } from "#base/errors.ts";
import { NO_ITEMS } from "#base/empty.ts";
import type { Encoding } from "../../client/consumer/json-line.ts";
import { assignment } from "../terminal/key-values.ts";
import { recordOfJson } from "./json-record.ts";
import type { NewRecord } from "../../client/producer/new-record.ts";

export interface RecordOptions {
  readonly format: "lines" | "json";
  readonly keySeparator?: string;
  readonly partition?: number;
  readonly header: readonly string[];
  readonly keyEncoding?: Encoding;
  readonly valueEncoding?: Encoding;
}

/** Null for a line that holds none. */
export type LineReader = (line: Buffer) => NewRecord | null;
type Header = NewRecord["headers"][number];

const CARRIAGE_RETURN = 13;
const escapes: Readonly<Record<string, string>> = { "\\t": "\t", "\\0": "\0" };

/**
 * How a line becomes a record.
 * @throws TidemarkError BAD_INPUT when options do not go together; the reader itself, when a line is no record.
 */
export function lineReader(options: RecordOptions): LineReader {
  const { format, partition = null, keyEncoding, valueEncoding } = options;
  const isJson = format === "json";
  const refused = (what: string): TidemarkError => new TidemarkError("BAD_INPUT", what);
  if (isJson && options.keySeparator !== undefined) throw refused("--key-separator cannot be used with --format json");
  if (!isJson && (keyEncoding ?? valueEncoding) !== undefined)
    throw refused("--key-encoding and --value-encoding require --format json");
  const headers = options.header
    .map(assignment)
    .map(([name, value]): Header => [Buffer.from(name), Buffer.from(value)]);
  const separator = (options.keySeparator ?? "").replaceAll(/\\[t0]/g, (typed) => escapes[typed] ?? typed);
  const separatorBytes = Buffer.from(separator);
  const read = isJson
    ? (line: Buffer) => recordOfJson(line, { key: keyEncoding ?? "utf8", value: valueEncoding ?? "utf8" })
    : (line: Buffer) => recordOfLine(withoutReturn(line), separatorBytes);
  // Files of JSON often end with an empty line, or have some between their parts.
  return (line) => (isJson && isBlank(line) ? null : withDefaults(read(line), headers, partition));
}

/** Lines of Windows end in two bytes; the first of them belongs to the end, too. */
const withoutReturn = (line: Buffer): Buffer =>
  line[line.length - 1] === CARRIAGE_RETURN ? line.subarray(0, -1) : line;

const BLANKS: readonly number[] = [...Buffer.from(" \t\r")];
const isBlank = (line: Buffer): boolean => line.every((byte) => BLANKS.includes(byte));

function recordOfLine(line: Buffer, separator: Buffer): NewRecord {
  if (separator.length === 0) return { key: null, value: line, headers: NO_ITEMS, partition: null, timestampMs: null };
  const at = line.indexOf(separator);
  if (at < 0) {
    const says = `the line has no key separator ${JSON.stringify(String(separator))}; every line needs one`;
    throw new TidemarkError("BAD_INPUT", says);
  }
  return {
    key: line.subarray(0, at),
    value: line.subarray(at + separator.length),
    headers: NO_ITEMS,
    partition: null,
    timestampMs: null,
  };
}

/** What a record says itself goes before what was said for all. */
function withDefaults(record: NewRecord, headers: readonly Header[], partition: number | null): NewRecord {
  const place = record.partition ?? partition;
  if (headers.length === 0) return place === record.partition ? record : { ...record, partition: place };
  const own = new Set(record.headers.map(([name]) => name.toString()));
  const added = headers.filter(([name]) => !own.has(name.toString()));
  return { ...record, partition: place, headers: [...added, ...record.headers] };
}
