import { type DescEnum, type DescField, type DescMessage, fromBinary, ScalarType } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { type FileDescriptorProto, FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { isTidemarkError } from "../../base/errors.ts";
import { checkDepth, reject } from "../limits.ts";
import type { CanonicalSchema } from "../schema-language.ts";
import { DESCRIPTORS_MAX } from "./descriptors.ts";
import { type ParsedText, Parser } from "./parser.ts";

export interface SourceFile extends ParsedText {
  readonly form: CanonicalSchema["form"];
  /** As it was submitted, but without a BOM and with LF line endings. */
  readonly text: string;
}

/** Parses .proto text, or a FileDescriptorProto in base64. It neither resolves names nor validates definitions. */
export function parseSourceFile(submitted: string, options: { isLenient: boolean }): SourceFile {
  const text = submitted.replace(/^\uFEFF/, "").replace(/\r\n?/g, "\n");
  if (/[^A-Za-z0-9+/=\n]/.test(text.trim())) {
    return { ...new Parser(text, options), form: "text", text };
  }
  const bytes = Buffer.from(text, "base64");
  if (bytes.length === 0) reject("it is neither .proto text nor a FileDescriptorProto in base64");
  return descriptorFile(decodeDescriptor(bytes), bytes.toString("base64"));
}

export const descriptorFile = (proto: FileDescriptorProto, text: string): SourceFile => ({
  form: "serialized",
  text,
  proto,
  offsets: new Map(),
  customOptions: new Map(),
  impliedEntries: new Set(),
  spans: new Map(),
  hasIrregularLiteral: false,
});

function decodeDescriptor(bytes: Buffer): FileDescriptorProto {
  try {
    checkEncoding(FileDescriptorProtoSchema, bytes, { depth: 0, messages: 0 });
    return fromBinary(FileDescriptorProtoSchema, bytes, { recursionLimit: 1000 });
  } catch (error) {
    if (isTidemarkError(error)) throw error;
    return reject(`it is neither .proto text nor a FileDescriptorProto in base64 (${(error as Error).message})`);
  }
}

/** The library checks no wire types, and allocates hundreds of bytes for a message that is encoded in two. */
function checkEncoding(type: DescMessage, bytes: Uint8Array, counts: { depth: number; messages: number }): void {
  checkDepth(counts.depth++);
  if (++counts.messages > DESCRIPTORS_MAX) reject(`it has more than ${DESCRIPTORS_MAX} definitions`);
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
    const [number, wireType] = reader.tag();
    const field = type.fields.find((each) => each.number === number);
    const isPacked = field?.fieldKind === "list" && wireType === WireType.LengthDelimited;
    if (field !== undefined && wireType !== wireTypeOf(field) && !isPacked) {
      throw new RangeError(`${field.name} has the wire type ${wireType}`);
    }
    if (field?.message !== undefined) checkEncoding(field.message, reader.bytes(), counts);
    else if (field?.fieldKind === "list" && field.enum !== undefined) {
      checkEnumValues(field.enum, isPacked ? reader.bytes() : reader.skip(wireType));
    } else reader.skip(wireType, number);
  }
  counts.depth--;
}

/** The library reads unknown values into a list, but cannot copy them. */
function checkEnumValues(type: DescEnum, bytes: Uint8Array): void {
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
    if (type.value[reader.int32()] === undefined) throw new RangeError(`${type.name} has an unknown value`);
  }
}

function wireTypeOf({ message, scalar }: DescField): WireType {
  if (message !== undefined || scalar === ScalarType.STRING || scalar === ScalarType.BYTES) {
    return WireType.LengthDelimited;
  }
  return scalar === ScalarType.DOUBLE ? WireType.Bit64 : WireType.Varint;
}
