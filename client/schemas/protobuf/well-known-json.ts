import { dateTimeText, decimalJson } from "../json-values.ts";
import type { WireFields, WireReader } from "./wire-reader.ts";

const NANOS_PER_SECOND = 1_000_000_000n;

/** Protobuf's JSON mapping writes 0, 3, 6 or 9 fractional digits. */
const trimmed = (text: string): string => text.replace(/\.0{9}$|0{6}$|0{3}$/, "");

function nanosOf(wire: WireReader, fields: WireFields): bigint {
  const [seconds, nanos] = [wire.integerOf(fields.get(1)?.at(-1)), wire.integerOf(fields.get(2)?.at(-1))];
  return seconds * NANOS_PER_SECOND + nanos;
}

function timestampJson(wire: WireReader, fields: WireFields): string | null {
  const text = dateTimeText(nanosOf(wire, fields), 9);
  return text === null ? null : `"${trimmed(text)}Z"`;
}

function durationJson(wire: WireReader, fields: WireFields): string {
  const nanos = nanosOf(wire, fields);
  const digits = String(nanos < 0n ? -nanos : nanos).padStart(10, "0");
  return `"${nanos < 0n ? "-" : ""}${trimmed(`${digits.slice(0, -9)}.${digits.slice(-9)}`)}s"`;
}

const fieldMaskJson = (wire: WireReader, fields: WireFields): string =>
  JSON.stringify((fields.get(1) ?? []).map((span) => wire.bytesOf(span).toString()).join(","));

const confluentDecimalJson = (wire: WireReader, fields: WireFields): string =>
  decimalJson(wire.bytesOf(fields.get(1)?.at(-1)), Number(BigInt.asIntN(32, wire.integerOf(fields.get(3)?.at(-1)))));

/** Messages that are written as one string or number. If the function returns null, they are written as objects. */
export const SINGLE_VALUE_JSON: ReadonlyMap<string, (wire: WireReader, fields: WireFields) => string | null> = new Map([
  ["google.protobuf.Timestamp", timestampJson],
  ["google.protobuf.Duration", durationJson],
  ["google.protobuf.FieldMask", fieldMaskJson],
  ["confluent.type.Decimal", confluentDecimalJson],
]);

/** Messages that are written as the value of their only field. */
export const WRAPPERS: ReadonlySet<string> = new Set(
  ["Double", "Float", "Int64", "UInt64", "Int32", "UInt32", "Bool", "String", "Bytes", "List"]
    .map((name) => `google.protobuf.${name}Value`)
    .concat("google.protobuf.Struct"),
);
