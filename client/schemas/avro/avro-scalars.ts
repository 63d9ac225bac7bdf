import { whole } from "#base/shape.ts";
import type { EnumType, FixedType, PrimitiveType } from "#schemas/avro/model.ts";
import { JsonNumber, type JsonObject } from "#schemas/json-text.ts";
import { ByteReader } from "../byte-reader.ts";
import { bytesJson, dateTimeText, decimalJson, doubleJson, floatJson, uuidText } from "../json-values.ts";
import { reject } from "#schemas/limits.ts";

/** Reads one value, and returns its JSON. */
type Read = (reader: ByteReader) => string;

const SECONDS_PER_DAY = 86_400n;

function readInt(reader: ByteReader): number {
  const value = reader.zigzag();
  return typeof value === "number" && value === (value | 0) ? value : reject("it has an int of more than 32 bits");
}

function readBoolean(reader: ByteReader): string {
  const byte = reader.bytes[reader.skip(1)]!;
  return byte > 1 ? reject(`it has the byte ${byte} as a boolean`) : String(byte === 1);
}

export const readString: Read = (reader) => JSON.stringify(reader.text(reader.zigzag()));

const PRIMITIVES = new Map<string, Read>([
  ["null", () => "null"],
  ["boolean", readBoolean],
  ["int", (reader) => String(readInt(reader))],
  ["long", (reader) => String(reader.zigzag())],
  ["float", (reader) => floatJson(reader.float())],
  ["double", (reader) => doubleJson(reader.double())],
  ["string", readString],
]);

/** A value that `format` cannot express stays a number. */
const temporal =
  (format: (ticks: bigint) => string | undefined): Read =>
  (reader) => {
    const ticks = BigInt(reader.zigzag());
    const formatted = format(ticks);
    return formatted === undefined ? String(ticks) : `"${formatted}"`;
  };

const timestamp = (digits: number, zone: string): Read =>
  temporal((ticks) => dateTimeText(ticks, digits)?.concat(zone));

const timeOfDay = (digits: number): Read =>
  temporal((ticks) => dateTimeText(ticks, digits)?.match(/^1970-01-01T(.*)/)?.[1]);

export function bigDecimalJson(bytes: Buffer): string {
  const inner = new ByteReader(bytes);
  return decimalJson(inner.take(inner.zigzag()), readInt(inner));
}

/** By primitive type and logical type. As the specification requires, any other logical type is ignored. */
const LOGICAL_TYPES = new Map<string, Read>([
  ["int date", temporal((days) => dateTimeText(days * SECONDS_PER_DAY, 0)?.slice(0, 10))],
  ["int time-millis", timeOfDay(3)],
  ["long time-micros", timeOfDay(6)],
  ["long timestamp-millis", timestamp(3, "Z")],
  ["long timestamp-micros", timestamp(6, "Z")],
  ["long timestamp-nanos", timestamp(9, "Z")],
  ["long local-timestamp-millis", timestamp(3, "")],
  ["long local-timestamp-micros", timestamp(6, "")],
  ["long local-timestamp-nanos", timestamp(9, "")],
]);

/** Null unless the type is a valid decimal. */
export function decimalScale(properties: JsonObject): number | null {
  const [precision, scale = 0] = [properties.get("precision"), properties.get("scale")].map((value) =>
    value instanceof JsonNumber ? value.value : value,
  );
  const isValid =
    properties.get("logicalType") === "decimal" && whole(0)(scale) && whole(Math.max(1, Number(scale)))(precision);
  return isValid ? Number(scale) : null;
}

/** For the type `bytes`: converts a value, without its length, to JSON. */
export function bytesFormatter({ properties }: PrimitiveType): (bytes: Buffer) => string {
  const scale = decimalScale(properties);
  if (scale !== null) return (bytes) => decimalJson(bytes, scale);
  return properties.get("logicalType") === "big-decimal" ? bigDecimalJson : bytesJson;
}

/** For every primitive type except `bytes`. */
export function primitiveReader({ kind, properties }: PrimitiveType): Read {
  const logicalType = properties.get("logicalType");
  const logical = typeof logicalType === "string" ? LOGICAL_TYPES.get(`${kind} ${logicalType}`) : undefined;
  return logical ?? PRIMITIVES.get(kind)!;
}

export function enumReader({ name, symbols }: EnumType): Read {
  const quoted = symbols.map((symbol) => JSON.stringify(symbol));
  return (reader) => {
    const index = reader.zigzag();
    return quoted[Number(index)] ?? reject(`the enum ${name} has no symbol ${index}`);
  };
}

export function fixedReader({ size: sizeBytes, properties }: FixedType): Read {
  const logicalType = properties.get("logicalType");
  const scale = decimalScale(properties);
  if (scale !== null) return (reader) => decimalJson(reader.take(sizeBytes), scale);
  if (logicalType === "uuid" && sizeBytes === 16) return (reader) => `"${uuidText(reader.take(16))}"`;
  if (logicalType === "duration" && sizeBytes === 12) return readDuration;
  return (reader) => bytesJson(reader.take(sizeBytes));
}

function readDuration(reader: ByteReader): string {
  const next = (): number => reader.bytes.readUInt32LE(reader.skip(4));
  return `{"months":${next()},"days":${next()},"milliseconds":${next()}}`;
}
