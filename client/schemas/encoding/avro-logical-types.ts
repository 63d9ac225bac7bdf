/* Converts the JSON of Avro's logical types to their underlying types. */
import { isTidemarkError } from "#base/errors.ts";
import type { FixedType, PrimitiveType } from "#schemas/avro/model.ts";
import { unitOf } from "#schemas/avro/units.ts";
import { RECORD_BYTES_MAX } from "#schemas/limits.ts";
import { JsonNumber } from "#schemas/json-text.ts";
import { bigDecimalJson, decimalScale } from "../avro/avro-scalars.ts";
import { dateTimeText, decimalJson } from "../json-values.ts";
import { ByteWriter } from "./byte-writer.ts";
import { anyBase64, JsonInput, rescaled, ticksOf, twosComplement } from "./json-input.ts";

const SECONDS_PER_DAY = 86_400n;
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** fastavro converts a duration to Python's `timedelta`, with 30 days for a month. */
const DURATION_DAYS_LIMIT = 1e9;
const DURATION_FIELDS = ["months", "days", "milliseconds"];

interface Temporal {
  readonly example: string;
  readonly parse: (text: string) => bigint | null;
  readonly range: "the day" | "the years 1 to 9999";
  readonly isInRange: (ticks: bigint) => boolean;
}

function daysOf(text: string): bigint | null {
  const seconds = ticksOf(`${text}T00:00:00`, { digits: 0, hasZone: false });
  return seconds === null ? null : seconds / SECONDS_PER_DAY;
}

const timeOfDay = (digits: number): Temporal => ({
  example: `12:00:00.${"0".repeat(digits)}`,
  parse: (text) => ticksOf(`1970-01-01T${text}`, { digits, hasZone: false }),
  range: "the day",
  isInRange: (ticks) => ticks >= 0n && ticks < SECONDS_PER_DAY * 10n ** BigInt(digits),
});

const timestamp = (digits: number, zone: string): Temporal => ({
  example: `2026-11-28T12:00:00.${"0".repeat(digits)}${zone}`,
  parse: (text) => ticksOf(text, { digits, hasZone: zone !== "" }),
  range: "the years 1 to 9999",
  isInRange: (ticks) => dateTimeText(ticks, digits) !== null,
});

const DATE: Temporal = {
  example: "2026-11-28",
  parse: daysOf,
  range: "the years 1 to 9999",
  isInRange: (days) => dateTimeText(days * SECONDS_PER_DAY, 0) !== null,
};

const TEMPORALS = new Map<string, Temporal>([
  ["int date", DATE],
  ["int time-millis", timeOfDay(3)],
  ["long time-micros", timeOfDay(6)],
  ["long timestamp-millis", timestamp(3, "Z")],
  ["long timestamp-micros", timestamp(6, "Z")],
  ["long timestamp-nanos", timestamp(9, "Z")],
  ["long local-timestamp-millis", timestamp(3, "")],
  ["long local-timestamp-micros", timestamp(6, "")],
  ["long local-timestamp-nanos", timestamp(9, "")],
]);

function temporalOf({ kind, properties }: PrimitiveType | FixedType): Temporal | undefined {
  const logicalType = properties.get("logicalType");
  return typeof logicalType === "string" ? TEMPORALS.get(`${kind} ${logicalType}`) : undefined;
}

/** Why a reader that converts logical types may fail on a value of the underlying type. */
export function readingProblemOf(type: PrimitiveType | FixedType, value: bigint | string | Buffer): string | null {
  const consequence = "consumers that convert logical types may fail on the record";
  if (Buffer.isBuffer(value)) {
    if (type.properties.get("logicalType") !== "duration" || value.length !== 12) return null;
    const days = 30 * value.readUInt32LE(0) + value.readUInt32LE(4) + value.readUInt32LE(8) / 86_400_000;
    return days < DURATION_DAYS_LIMIT ? null : `is a billion days or more; ${consequence}`;
  }
  if (typeof value === "string") {
    const isInvalid = type.properties.get("logicalType") === "uuid" && !UUID.test(value);
    return isInvalid ? `is not a UUID; ${consequence}` : null;
  }
  const temporal = temporalOf(type);
  return temporal === undefined || temporal.isInRange(value) ? null : `is outside ${temporal.range}; ${consequence}`;
}

/** For `int` and `long`. A date or time may also be its underlying number. */
export function integerOf(type: PrimitiveType, input: JsonInput): bigint {
  const temporal = temporalOf(type);
  if (temporal === undefined || typeof input.json !== "string") return input.integer(type.kind === "int" ? 32 : 64);
  const ticks = temporal.parse(input.json) ?? input.expected(`a valid date or time like "${temporal.example}"`);
  return BigInt.asIntN(64, ticks) === ticks ? ticks : input.fail("is outside the range of its type");
}

const uuidOf = (input: JsonInput): string => (UUID.test(input.string()) ? input.string() : input.expected("a UUID"));

export const stringOf = ({ properties }: PrimitiveType, input: JsonInput): string =>
  properties.get("logicalType") === "uuid" ? uuidOf(input) : input.string();

/** For `bytes` and `fixed`, without a length. The caller checks the size of a `fixed`. */
export function bytesOf(type: PrimitiveType | FixedType, input: JsonInput): Buffer {
  const scale = decimalScale(type.properties);
  if (scale !== null) return decimalBytes(type, input, scale);
  const logicalType = type.properties.get("logicalType");
  if (type.kind !== "fixed") return logicalType === "big-decimal" ? bigDecimalBytes(input) : input.bytes();
  if (logicalType === "uuid" && type.size === 16) return Buffer.from(uuidOf(input).replaceAll("-", ""), "hex");
  return logicalType === "duration" && type.size === 12 ? durationBytes(input) : input.bytes();
}

/** Like `bytesOf`, for Avro's JSON encoding, which has one character for each byte. */
export function latin1BytesOf(type: PrimitiveType | FixedType, input: JsonInput): Buffer {
  const bytes = Buffer.from(input.string(), "latin1");
  if (bytes.toString("latin1") !== input.json) input.expected("a string of characters up to U+00FF");
  const scale = decimalScale(type.properties);
  if (scale !== null) {
    if (bytes.length === 0) input.expected("the bytes of a decimal");
    // This checks the precision.
    decimalBytes(type, new JsonInput(new JsonNumber(decimalJson(bytes, scale)), input.path), scale);
  } else if (type.kind === "bytes" && type.properties.get("logicalType") === "big-decimal") {
    try {
      bigDecimalJson(bytes);
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      input.expected("the bytes of a big-decimal");
    }
  }
  return bytes;
}

/** Whether the JSON of the type is an amount. */
export const isDecimal = ({ kind, properties }: PrimitiveType | FixedType): boolean =>
  decimalScale(properties) !== null || (kind === "bytes" && properties.get("logicalType") === "big-decimal");

/** For a string that has one character for each byte: why its author probably meant another value, or null. */
export function amountProblemOf(type: PrimitiveType | FixedType, text: string): string | null {
  if (!/^-?\d+[.,]\d+$/.test(text) || unitOf(type) === null) return null;
  return "looks like an amount, but in Avro's JSON encoding its characters are the bytes of another amount";
}

/** Whether a string can only be meant as one character for each byte, and not as base64, an amount or a UUID. */
export function isOnlyBytes(type: PrimitiveType | FixedType, text: string): boolean {
  if (text === "") return true;
  if (!type.properties.has("logicalType") && unitOf(type) === null)
    return anyBase64(text.replace(/[\r\n]/g, "")) === null;
  // A typed value, even a mistyped one, has no control character and is not only accented letters.
  return /[^\s -~\x80-\xff]|^[\xc0-\xff]+$/.test(text);
}

function decimalBytes(type: PrimitiveType | FixedType, input: JsonInput, scale: number): Buffer {
  const precision = (type.properties.get("precision") as JsonNumber).value;
  const unscaled = rescaled(input.decimal(), scale);
  if (unscaled === null || String(unscaled).replace("-", "").length > precision) {
    return input.expected(`a decimal with at most ${precision - scale} digits before the point and ${scale} after it`);
  }
  const bytes = twosComplement(unscaled);
  if (type.kind !== "fixed" || type.size <= bytes.length || type.size > RECORD_BYTES_MAX) return bytes;
  return Buffer.concat([Buffer.alloc(type.size - bytes.length, unscaled < 0n ? 0xff : 0), bytes]);
}

function bigDecimalBytes(input: JsonInput): Buffer {
  const { unscaled, scale } = input.decimal();
  const bytes = twosComplement(unscaled);
  return new ByteWriter().zigzag(bytes.length).raw(bytes).zigzag(scale).bytes;
}

function durationBytes(input: JsonInput): Buffer {
  const members = input.members();
  const isComplete = members.size === DURATION_FIELDS.length && DURATION_FIELDS.every((name) => members.has(name));
  if (!isComplete) input.fail(`must have exactly the fields ${DURATION_FIELDS.join(", ")}`);
  const writer = new ByteWriter();
  for (const name of DURATION_FIELDS) writer.fixed(members.get(name)!.integer(32, "unsigned"), 32);
  return writer.bytes;
}
