/* Protobuf's scalars, and the messages whose JSON is not an object of their fields. */
import { excerpt } from "#schemas/avro/model.ts";
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue } from "#schemas/json-text.ts";
import { dateTimeText } from "../json-values.ts";
import { NULL_VALUE, SCALAR_TYPES, type ScalarType } from "../protobuf/proto-scalars.ts";
import type { Field, MessageType, ProtoTypes } from "../protobuf/proto-types.ts";
import { ByteWriter } from "./byte-writer.ts";
import { anyBase64, JsonInput, ticksOf, twosComplement, unquoted, type Warn } from "./json-input.ts";

const NANOS_PER_SECOND = 1_000_000_000n;
const DURATION_SECONDS_MAX = 315_576_000_000;

const OTLP_PACKAGE = "opentelemetry.proto.";
const HEXADECIMAL_IDS = new Map([
  ["trace_id", /^[\da-f]{32}$/i],
  ["span_id", /^[\da-f]{16}$/i],
  ["parent_span_id", /^[\da-f]{16}$/i],
]);

export const DECIMAL = "confluent.type.Decimal";

type Write = (writer: ByteWriter, input: JsonInput) => ByteWriter;

/** Protobuf's JSON mapping allows the standard and the URL-safe alphabet, with or without padding. */
function bytesOf(input: JsonInput): Buffer {
  return (typeof input.json === "string" ? anyBase64(input.json) : null) ?? input.expected("a base64 string");
}

/**
 * OTLP's JSON has trace and span ids in hexadecimal, which is also valid base64. The base64 of a valid id is shorter,
 * so the length identifies the form. Returns `input`, with such an id in base64.
 */
export function withBase64Id(input: JsonInput, message: MessageType, field: Field, warn: Warn): JsonInput {
  const { json, path } = input;
  const isHexadecimalId =
    field.type === SCALAR_TYPES.get("bytes") && typeof json === "string" && HEXADECIMAL_IDS.get(field.name)?.test(json);
  if (isHexadecimalId !== true) return input;
  if (message.name.startsWith(OTLP_PACKAGE)) return new JsonInput(Buffer.from(json, "hex").toString("base64"), path);
  warn(input, "seems to be hexadecimal, but is read as base64; convert it to base64");
  return input;
}

/** Map keys are strings, and Protobuf's JSON mapping allows quotes around every number. */
const integerWriters = (bits: number): Record<string, Write> => ({
  [`int${bits}`]: (writer, input) => writer.varint(unquoted(input).integer(bits)),
  [`uint${bits}`]: (writer, input) => writer.varint(unquoted(input).integer(bits, "unsigned")),
  [`sint${bits}`]: (writer, input) => writer.zigzag(unquoted(input).integer(bits)),
  [`fixed${bits}`]: (writer, input) => writer.fixed(unquoted(input).integer(bits, "unsigned"), bits),
  [`sfixed${bits}`]: (writer, input) => writer.fixed(unquoted(input).integer(bits), bits),
});

const WRITERS: ReadonlyMap<ScalarType, Write> = new Map(
  Object.entries<Write>({
    ...integerWriters(32),
    ...integerWriters(64),
    float: (writer, input) => writer.float(unquoted(input).float(32)),
    double: (writer, input) => writer.double(unquoted(input).float(64)),
    bool: (writer, input) => writer.varint(Number(input.boolean())),
    string: (writer, input) => writer.raw(Buffer.from(input.string())),
    bytes: (writer, input) => writer.raw(bytesOf(input)),
  }).map(([name, write]) => [SCALAR_TYPES.get(name)!, write]),
);

/** Without a tag or a length. */
export function scalarBytes(type: ScalarType, input: JsonInput, warn: Warn): Buffer {
  const writer = new ByteWriter();
  if (type === NULL_VALUE) {
    const { json } = input;
    const isNull = json === null || json === "NULL_VALUE" || (json instanceof JsonNumber && json.value === 0);
    return isNull ? writer.varint(0).bytes : input.expected("null");
  }
  if (type.symbols === undefined) return WRITERS.get(type)!(writer, input).bytes;
  const named = typeof input.json === "string" ? type.symbols.get(input.json) : undefined;
  if (named !== undefined) return writer.varint(named).bytes;
  const numeric = unquoted(input);
  if (!(numeric.json instanceof JsonNumber)) input.expected(`one of ${excerpt([...type.symbols.keys()].join(", "))}`);
  const number = Number(numeric.integer(32));
  if (type.isClosed === true && !type.symbols.values().some((one) => one === number)) {
    warn(input, "is not a value of its closed enum; consumers read it as an unknown field");
  }
  return writer.varint(number).bytes;
}

export interface Context {
  readonly types: ProtoTypes;
  readonly warn: Warn;
}

/** Null if the JSON is an ordinary object of the message's fields. */
type Fields = Readonly<Record<string, JsonValue>> | null;

function timestampFields(input: JsonInput, { warn }: Context): Fields {
  // The decoder prints the fields of a time outside the years 1 to 9999.
  if (isJsonObject(input.json)) {
    const members = input.members();
    const [seconds, nanos] = ["seconds", "nanos"].map((name) => {
      const member = members.get(name);
      return member === undefined || member.json === null ? 0n : unquoted(member).integer(64);
    });
    const isValid = dateTimeText(seconds!, 0) !== null && nanos! >= 0n && nanos! < NANOS_PER_SECOND;
    if (!isValid) warn(input, "is outside the range of a Timestamp; consumers that convert it may fail on the record");
    return null;
  }
  const ticks = typeof input.json === "string" ? ticksOf(input.json, { digits: 9, hasZone: true }) : null;
  if (ticks === null) return input.expected('a valid time like "2026-11-28T12:00:00Z"');
  if (dateTimeText(ticks, 9) === null) input.expected("a time in the years 1 to 9999 in UTC");
  const nanos = ((ticks % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND;
  return { seconds: String((ticks - nanos) / NANOS_PER_SECOND), nanos: String(nanos) };
}

function durationFields(input: JsonInput): Fields {
  const [, sign, seconds, fraction = ""] = /^(-?)(\d{1,12})(?:\.(\d{1,9}))?s$/.exec(input.string()) ?? [];
  if (seconds === undefined || Number(seconds) > DURATION_SECONDS_MAX) input.expected('a duration like "1.5s"');
  return { seconds: `${sign}${seconds}`, nanos: `${sign}${fraction.padEnd(9, "0")}` };
}

/** In Protobuf's JSON mapping, `displayName` means `display_name`. The decoder prints paths as they are stored. */
function fieldMaskFields(input: JsonInput, { types, warn }: Context): Fields {
  if (isJsonObject(input.json)) return null;
  const paths = input.string().replace(/\w+/g, (name) => {
    const snakeCase = name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    if (snakeCase === name || types.declaresField(snakeCase)) return snakeCase;
    if (types.declaresField(name)) return name;
    warn(input, 'has a camelCase path, which is stored in snake_case; to keep the path, write {"paths":[…]}');
    return snakeCase;
  });
  return { paths: paths === "" ? [] : paths.split(",") };
}

function decimalFields(input: JsonInput): Fields {
  // Protobuf's libraries print it like any other message.
  if (isJsonObject(input.json)) return null;
  const { unscaled, scale } = input.decimal();
  const precision = String(unscaled).replace("-", "").length;
  return { value: twosComplement(unscaled).toString("base64"), precision: String(precision), scale: String(scale) };
}

function valueFields({ json }: JsonInput): Fields {
  if (json === null) return { null_value: json };
  if (json instanceof JsonNumber) return { number_value: json };
  if (isJsonObject(json)) return { struct_value: json };
  if (isJsonArray(json)) return { list_value: json };
  return typeof json === "string" ? { string_value: json } : { bool_value: json };
}

/** By message name: converts the message's JSON to its fields. */
export const WELL_KNOWN_FIELDS = new Map<string, (input: JsonInput, context: Context) => Fields>([
  ["google.protobuf.Timestamp", timestampFields],
  ["google.protobuf.Duration", durationFields],
  ["google.protobuf.FieldMask", fieldMaskFields],
  ["google.protobuf.Value", valueFields],
  [DECIMAL, decimalFields],
]);
