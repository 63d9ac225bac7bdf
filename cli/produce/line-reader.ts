import { TidemarkError } from "#base/errors.ts";
import { NO_ITEMS } from "#base/empty.ts";
import type { Encoding } from "../../client/consumer/json-line.ts";
import { assignment } from "../terminal/key-values.ts";
import { RECORD_PARTS } from "../../client/schemas/wire-format.ts";
import { fieldsOf, recordOfFields } from "./json-record.ts";
import type { Placement, PlacementOptions } from "./placement.ts";
import type { RecordEncoding } from "./record-encoding.ts";
import type { SchemaOptions } from "./topic-schemas.ts";
import type { NewRecord } from "../../client/producer/new-record.ts";

export interface RecordOptions extends SchemaOptions, PlacementOptions {
  readonly format: "lines" | "json";
  readonly keySeparator?: string;
  readonly header: readonly string[];
  readonly keyEncoding?: Encoding;
  readonly valueEncoding?: Encoding;
}

/** Null for a line without a record. Only a line that involves a schema returns a promise. */
export type LineReader = (line: Buffer) => NewRecord | Promise<NewRecord> | null;
type Header = NewRecord["headers"][number];

const CARRIAGE_RETURN = 13;
const escapes: Readonly<Record<string, string>> = { "\\t": "\t", "\\0": "\0" };

/**
 * How a line becomes a record.
 * @throws TidemarkError BAD_INPUT when options do not go together; the reader itself, when a line is no record.
 */
export function lineReader(
  options: RecordOptions,
  { encoding, placement }: { encoding: RecordEncoding; placement: Placement },
): LineReader {
  const conflict = conflictIn(options);
  if (conflict !== null) throw new TidemarkError("BAD_INPUT", conflict);
  const headers = options.header
    .map(assignment)
    .map(([name, value]): Header => [Buffer.from(name), Buffer.from(value)]);
  const separator = (options.keySeparator ?? "").replaceAll(/\\[t0]/g, (typed) => escapes[typed] ?? typed);
  const separatorBytes = Buffer.from(separator);
  const complete = (record: NewRecord): NewRecord => withDefaults(record, headers, options.partition ?? null);
  const encodes = (options.keySchema ?? options.valueSchema) !== undefined;
  if (options.format === "lines") {
    const read = (line: Buffer): NewRecord => complete(recordOfLine(withoutReturn(line), separatorBytes));
    return encodes ? (line) => (isBlank(line) ? null : encoding.ofTexts(read(line))) : read;
  }
  const encodings = { key: options.keyEncoding ?? "utf8", value: options.valueEncoding ?? "utf8" };
  return (line) => {
    // Files of JSON often end with an empty line, or have some between their parts.
    if (isBlank(line)) return null;
    const fields = fieldsOf(line);
    const place = (record: NewRecord): NewRecord => complete(placement.place(record, fields));
    const hasSchema = encodes || (fields["keySchema"] ?? fields["valueSchema"]) !== undefined;
    return hasSchema
      ? encoding.ofJson({ bytes: line, fields }, encodings).then(place)
      : place(recordOfFields(fields, encodings));
  };
}

function conflictIn(options: RecordOptions): string | null {
  const { format, keySeparator, keyEncoding, valueEncoding, keySchema, partitioner } = options;
  const lone = RECORD_PARTS.find((part) => options[`${part}Message`] !== undefined && !options[`${part}Schema`]);
  if (lone !== undefined) return `--${lone}-message requires --${lone}-schema`;
  if (options.avroJson === true && !keySchema && !options.valueSchema) {
    return "--avro-json requires --key-schema or --value-schema";
  }
  if (format === "json") return keySeparator === undefined ? null : "--key-separator cannot be used with --format json";
  if ((keyEncoding ?? valueEncoding) !== undefined) return "--key-encoding and --value-encoding require --format json";
  if (keySchema !== undefined && !keySeparator) return "--key-schema requires --key-separator or --format json";
  return partitioner === "same" ? "--partitioner same requires --format json" : null;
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
