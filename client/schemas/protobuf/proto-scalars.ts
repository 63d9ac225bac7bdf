import type { EnumDescriptorProto } from "@bufbuild/protobuf/wkt";
import type { ByteReader } from "../byte-reader.ts";
import { bytesJson, doubleJson, floatJson } from "../json-values.ts";
import { FIXED_32, FIXED_64, LENGTH_DELIMITED, VARINT } from "./wire-reader.ts";

export interface ScalarType {
  readonly kind: "scalar";
  readonly wireType: number;
  /** Returns the JSON of one value. A string or bytes extend to the reader's end. */
  readonly read: (reader: ByteReader) => string;
  /** The JSON of the default value. */
  readonly zero: string;
  /** The numbers of an enum, by name. */
  readonly symbols?: ReadonlyMap<string, number>;
  /** For an enum: readers treat a number without a name as an unknown field. */
  readonly isClosed?: boolean;
}

const scalar = (wireType: number, read: ScalarType["read"], zero = "0"): ScalarType => ({
  kind: "scalar",
  wireType,
  read,
  zero,
});

const integer = (wireType: number, read: (reader: ByteReader) => number | bigint): ScalarType =>
  scalar(wireType, (reader) => String(read(reader)));

const int32Of = (value: number | bigint): number =>
  typeof value === "number" ? value | 0 : Number(BigInt.asIntN(32, value));

const int64Of = (value: number | bigint): number | bigint =>
  typeof value === "number" ? value : BigInt.asIntN(64, value);

export const SCALAR_TYPES: ReadonlyMap<string, ScalarType> = new Map([
  ["int32", integer(VARINT, (reader) => int32Of(reader.varint()))],
  ["uint32", integer(VARINT, (reader) => int32Of(reader.varint()) >>> 0)],
  ["sint32", integer(VARINT, (reader) => int32Of(reader.zigzag()))],
  ["int64", integer(VARINT, (reader) => int64Of(reader.varint()))],
  ["uint64", integer(VARINT, (reader) => reader.varint())],
  ["sint64", integer(VARINT, (reader) => reader.zigzag())],
  ["fixed32", integer(FIXED_32, (reader) => reader.bytes.readUInt32LE(reader.skip(4)))],
  ["sfixed32", integer(FIXED_32, (reader) => reader.bytes.readInt32LE(reader.skip(4)))],
  ["fixed64", integer(FIXED_64, (reader) => reader.bytes.readBigUInt64LE(reader.skip(8)))],
  ["sfixed64", integer(FIXED_64, (reader) => reader.bytes.readBigInt64LE(reader.skip(8)))],
  ["float", scalar(FIXED_32, (reader) => floatJson(reader.float()))],
  ["double", scalar(FIXED_64, (reader) => doubleJson(reader.double()))],
  ["bool", scalar(VARINT, (reader) => String(reader.varint() !== 0), "false")],
  ["string", scalar(LENGTH_DELIMITED, (reader) => JSON.stringify(reader.text(reader.end - reader.at)), '""')],
  ["bytes", scalar(LENGTH_DELIMITED, (reader) => bytesJson(reader.take(reader.end - reader.at)), '""')],
]);

export const NULL_VALUE: ScalarType = scalar(VARINT, readNull, "null");

function readNull(reader: ByteReader): string {
  reader.varint();
  return "null";
}

/** A value is written as its first name, or as a number if it has no name. */
export function enumType({ value: values }: EnumDescriptorProto): ScalarType {
  const names = new Map(values.toReversed().map(({ number, name }) => [number, JSON.stringify(name)]));
  const jsonOf = (number: number): string => names.get(number) ?? String(number);
  const symbols = new Map(values.map(({ name, number }) => [name, number]));
  return { ...scalar(VARINT, (reader) => jsonOf(int32Of(reader.varint())), jsonOf(values[0]?.number ?? 0)), symbols };
}

/** The type for a field that the schema does not describe: an unsigned integer, or bytes. */
export function rawType(wireType: number): ScalarType {
  const name = { [VARINT]: "uint64", [FIXED_64]: "fixed64", [FIXED_32]: "fixed32" }[wireType] ?? "bytes";
  return SCALAR_TYPES.get(name)!;
}
