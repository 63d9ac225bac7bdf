import { list, text, whole } from "#base/shape.ts";
import { ByteReader } from "../byte-reader.ts";
import { bytesJson, dateTimeText, decimalJson, doubleJson, floatJson, uuidText } from "../json-values.ts";
import { reject } from "#schemas/limits.ts";

/** Reads one value, and returns its JSON. */
type Read = (reader: ByteReader) => string;
type Definition = Readonly<Record<string, unknown>>;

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

function bigDecimalJson(bytes: Buffer): string {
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
function decimalScale({ logicalType, precision, scale = 0 }: Definition): number | null {
  const isValid = logicalType === "decimal" && whole(0)(scale) && whole(Math.max(1, Number(scale)))(precision);
  return isValid ? Number(scale) : null;
}

/** For the type `bytes`: converts a value, without its length, to JSON. */
export function bytesFormatter(definition: Definition): (bytes: Buffer) => string {
  const scale = decimalScale(definition);
  if (scale !== null) return (bytes) => decimalJson(bytes, scale);
  return definition["logicalType"] === "big-decimal" ? bigDecimalJson : bytesJson;
}

/** Null if `type` is `bytes`, or is not a primitive type. */
export function primitiveReader(type: string, definition: Definition): Read | null {
  const { logicalType } = definition;
  const logical = typeof logicalType === "string" ? LOGICAL_TYPES.get(`${type} ${logicalType}`) : undefined;
  return logical ?? PRIMITIVES.get(type) ?? null;
}

export function enumReader(name: string, { symbols }: Definition): Read {
  if (!list(text)(symbols)) reject(`the enum ${name} has no list of symbols`);
  const quoted = (symbols as readonly string[]).map((symbol) => JSON.stringify(symbol));
  return (reader) => {
    const index = reader.zigzag();
    return quoted[Number(index)] ?? reject(`the enum ${name} has no symbol ${index}`);
  };
}

export function fixedReader(name: string, definition: Definition): Read {
  const { size, logicalType } = definition;
  if (!whole(0)(size)) reject(`the fixed type ${name} has no size`);
  const sizeBytes = Number(size);
  const scale = decimalScale(definition);
  if (scale !== null) return (reader) => decimalJson(reader.take(sizeBytes), scale);
  if (logicalType === "uuid" && sizeBytes === 16) return (reader) => `"${uuidText(reader.take(16))}"`;
  if (logicalType === "duration" && sizeBytes === 12) return readDuration;
  return (reader) => bytesJson(reader.take(sizeBytes));
}

function readDuration(reader: ByteReader): string {
  const next = (): number => reader.bytes.readUInt32LE(reader.skip(4));
  return `{"months":${next()},"days":${next()},"milliseconds":${next()}}`;
}
