import { isUtf8 } from "node:buffer";
import { isObject } from "#base/shape.ts";
import type { Format } from "../media-types.ts";
import { isSyntaxError, LargeJson } from "../large-json.ts";
import { compactJsonOf } from "../line-json.ts";
import { bytesIn, fromBase64, type IncomingRecord, isFault, partitionIn, RecordFault } from "./incoming-record.ts";
import { isSameJson } from "./same-json.ts";

/** Kafka's timestamp of a record that has none. */
const NO_TIMESTAMP = -1;
/** A header takes ten times more memory as objects than in its line. */
const HEADERS_MAX = 100_000;
const FIELDS: readonly string[] = [
  "key",
  "key_text",
  "key_base64",
  "value",
  "value_text",
  "value_base64",
  "partition",
  "timestamp",
  "headers",
  // A line that was read from one topic can be sent to another. Its offset there is ignored.
  "offset",
];

/**
 * Reads a record from one line of JSON, in the form in which readers get records. Only the value is required. Steps
 * for `TimeSlices.run`.
 */
export function* recordOfLine(line: Buffer, format: Format): Generator<void, IncomingRecord | RecordFault> {
  if (!isUtf8(line)) return new RecordFault("is not UTF-8");
  try {
    const parsed = LargeJson.parse(line.toString("utf8"));
    if (!(parsed instanceof LargeJson)) return yield* recordOf(parsed, format);
    const given = yield* parsed.fields("headers");
    const { headers: list } = given as Given;
    if (!(list instanceof LargeJson)) return yield* recordOf(given, format);
    const record = yield* recordOf({ ...given, headers: null }, format);
    if (isFault(record)) return record;
    const headers: IncomingRecord["headers"][number][] = [];
    for (const some of list.elements()) {
      const read = headersIn(some);
      if (isFault(read)) return read;
      if (headers.push(...read) > HEADERS_MAX) return new RecordFault(`must have at most ${HEADERS_MAX} headers`);
      yield;
    }
    return { ...record, headers };
  } catch (error) {
    if (!isSyntaxError(error)) throw error;
    return new RecordFault("is not valid JSON");
  }
}

function* recordOf(given: unknown, format: Format): Generator<void, IncomingRecord | RecordFault> {
  if (!isObject(given)) return new RecordFault("must be an object");
  for (const name in given) if (!FIELDS.includes(name)) return new RecordFault(`Unrecognized field: ${name}`);
  const key = hasTwoForms(given, "key") ? yield* agreedBytesOf(given, "key", format) : bytesOf(given, "key", format);
  if (isFault(key)) return key;
  if (!hasField(given, "value")) return new RecordFault("must have a value; use null for a tombstone");
  const value = hasTwoForms(given, "value")
    ? yield* agreedBytesOf(given, "value", format)
    : bytesOf(given, "value", format);
  if (isFault(value)) return value;
  const partition = partitionIn(given["partition"]);
  if (isFault(partition)) return partition;
  const timestamp = timestampIn(given["timestamp"]);
  if (isFault(timestamp)) return timestamp;
  const headers = headersIn(given["headers"]);
  return isFault(headers) ? headers : { key, value, partition, timestamp, headers };
}

type Given = Readonly<Record<string, unknown>>;

type Field = "key" | "value";

const NAMES = {
  key: { text: "key_text", base64: "key_base64" },
  value: { text: "value_text", base64: "value_base64" },
} as const;

const hasReadableForm = (given: Given, field: Field): boolean => field in given || NAMES[field].text in given;
const hasField = (given: Given, field: Field): boolean => hasReadableForm(given, field) || NAMES[field].base64 in given;
const hasTwoForms = (given: Given, field: Field): boolean =>
  NAMES[field].base64 in given && hasReadableForm(given, field);

/** A key may be given as `key`, `key_text` or `key_base64`, and a value likewise. The first two take precedence. */
function bytesOf(given: Given, field: Field, format: Format): Buffer | null | RecordFault {
  const { text, base64 } = NAMES[field];
  if (field in given && text in given) return new RecordFault(`has ${field} and ${text}: specify only one of them`);
  if (text in given) {
    const string = given[text];
    return typeof string === "string" ? Buffer.from(string, "utf8") : new RecordFault(`${text} must be a string`);
  }
  return field in given || !(base64 in given) ? bytesIn(format, field, given[field]) : base64In(given, base64);
}

function base64In(given: Given, name: string): Buffer | RecordFault {
  const text = given[name];
  return typeof text === "string" ? fromBase64(name, text) : new RecordFault(`${name} must be a string`);
}

/** The bytes of the base64 form, if a read of them gives the other form. Otherwise either may be the edited one. */
function* agreedBytesOf(given: Given, field: Field, format: Format): Generator<void, Buffer | RecordFault> {
  const { text, base64 } = NAMES[field];
  const readable = bytesOf(given, field, format);
  if (isFault(readable)) return readable;
  const exact = base64In(given, base64);
  if (isFault(exact) || readable?.equals(exact) === true) return exact;
  if (format === "json" && field in given && isUtf8(exact)) {
    const stored = yield* compactJsonOf(exact.toString("utf8"));
    if (stored !== null && (yield* isSameJson({ given: readable?.toString("utf8") ?? "null", stored }))) return exact;
  }
  return differs(field in given ? field : text, base64);
}

const differs = (name: string, base64: string): RecordFault =>
  new RecordFault(`${name} differs from ${base64}; remove the field that you did not edit`);

function timestampIn(given: unknown): number | null | RecordFault {
  if (given === undefined || given === null) return null;
  const isValid = typeof given === "number" && Number.isSafeInteger(given) && given >= NO_TIMESTAMP;
  return isValid ? given : new RecordFault("timestamp must be milliseconds since 1970, or -1 for none");
}

const NO_HEADERS: IncomingRecord["headers"] = [];

function headersIn(given: unknown): IncomingRecord["headers"] | RecordFault {
  if (given === undefined || given === null) return NO_HEADERS;
  if (!Array.isArray(given)) return new RecordFault("headers must be a list");
  const headers: { key: Buffer; value: Buffer | null }[] = [];
  for (const one of given as unknown[]) {
    const header = headerIn(one);
    if (isFault(header)) return header;
    headers.push(header);
  }
  return headers;
}

const INVALID_HEADER = "each header must be an object with the strings key and either value or value_base64";

function headerIn(given: unknown): { key: Buffer; value: Buffer | null } | RecordFault {
  if (!isObject(given)) return new RecordFault(INVALID_HEADER);
  const { key: text, key_base64: encodedKey, value: _value, value_base64: _encoded, ...others } = given;
  if (typeof text !== "string" || Object.keys(others).length > 0) return new RecordFault(INVALID_HEADER);
  const key = encodedKey === undefined ? Buffer.from(text, "utf8") : base64In(given, "key_base64");
  if (isFault(key)) return key;
  if (encodedKey !== undefined && key.toString("utf8") !== text) {
    return new RecordFault("a header's key differs from its key_base64; remove key_base64 to change the key");
  }
  const value = headerValueIn(given);
  return isFault(value) ? value : { key, value };
}

function headerValueIn(given: Given): Buffer | null | RecordFault {
  const { value, value_base64: encoded } = given;
  if (encoded === undefined) {
    if (value === null) return null;
    return typeof value === "string" ? Buffer.from(value, "utf8") : new RecordFault(INVALID_HEADER);
  }
  const exact = base64In(given, "value_base64");
  if (isFault(exact) || value === undefined || value === exact.toString("utf8")) return exact;
  return differs("a header's value", "its value_base64");
}
