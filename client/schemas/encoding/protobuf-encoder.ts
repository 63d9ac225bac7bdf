import type { DescriptorProto } from "@bufbuild/protobuf/wkt";
import { excerpt } from "#schemas/avro/model.ts";
import { JsonNumber } from "#schemas/json-text.ts";
import { checkDepth, reject, VALUES_MAX } from "#schemas/limits.ts";
import type { SourceFile } from "#schemas/protobuf/source-file.ts";
import type { SchemaTexts } from "../compiled-schema.ts";
import { ANY, hasOwnJsonForm, VALUE } from "../protobuf/message-decoder.ts";
import { NULL_VALUE, SCALAR_TYPES } from "../protobuf/proto-scalars.ts";
import { type Field, fullName, type MessageType, type ProtoTypes } from "../protobuf/proto-types.ts";
import { parseProtobuf } from "../protobuf/protobuf-decoder.ts";
import { WRAPPERS } from "../protobuf/well-known-json.ts";
import { END_GROUP, LENGTH_DELIMITED, START_GROUP } from "../protobuf/wire-reader.ts";
import { ByteWriter } from "./byte-writer.ts";
import { type Encode, JsonInput, type Warn } from "./json-input.ts";
import { type Context, DECIMAL, scalarBytes, WELL_KNOWN_FIELDS, withBase64Id } from "./protobuf-values.ts";

/** A message takes one step for each field of its type, also if the field is absent. */
const STEPS_MAX = 16 * VALUES_MAX;
/** The default recursion limit of Protobuf's libraries for C++, Java and Python. */
const READER_NESTING_MAX = 100;

/** Built-in files that the decoder omits. A schema's own copy of a type takes precedence. */
const META_FILES = ["api", "descriptor", "type"].map((name) => `google/protobuf/${name}.proto`);

type Members = ReadonlyMap<string, JsonInput>;

/** @param names  The name under which each text is imported. */
export function protobufEncoder(texts: SchemaTexts, names: readonly string[]): Encode {
  const { types, root } = parseProtobuf(texts, names, META_FILES);
  const indexesByName = messageIndexes(root);
  const { messageType: topLevel, package: scope } = root.proto;
  const known = excerpt([...indexesByName.keys()].join(", "));
  return (input, { message, warn }) => {
    if (message === null && topLevel.length > 1) {
      reject(`the schema has several messages; select one (--${input.path}-message): ${known}`);
    }
    const given = message ?? topLevel[0]?.name ?? reject("the schema has no message");
    const name = indexesByName.has(given) ? given : fullName(scope, { name: given });
    const [type, indexes] = [types.get(name), indexesByName.get(name)];
    if (type?.kind !== "message" || indexes === undefined) {
      return reject(`the schema has no message ${excerpt(given)}; known: ${known}`);
    }
    const writer = new ByteWriter();
    const isFirstMessage = indexes.length === 1 && indexes[0] === 0;
    for (const number of isFirstMessage ? [0] : [indexes.length, ...indexes]) writer.zigzag(number);
    return writer.raw(new Encoder(types, warn).message(type, input, 1)).bytes;
  };
}

/** By full name. Like the decoder, it does not count the map entries that a text only implies. */
function messageIndexes({ proto, impliedEntries }: SourceFile): ReadonlyMap<string, readonly number[]> {
  const found = new Map<string, readonly number[]>();
  const visit = (messages: readonly DescriptorProto[], scope: string, parent: readonly number[]): void => {
    for (const [index, message] of messages.filter((one) => !impliedEntries.has(one)).entries()) {
      if (message.options?.mapEntry === true) continue;
      const [name, indexes] = [fullName(scope, message), [...parent, index]];
      found.set(name, indexes);
      visit(message.nestedType, name, indexes);
    }
  };
  visit(proto.messageType, proto.package, []);
  return found;
}

/**
 * Writes what Protobuf's own serializers write: fields by number, packed as declared, and without implicit defaults.
 * A key with other bytes would hash to another partition.
 */
class Encoder {
  readonly #types: ProtoTypes;
  readonly #warn: Warn;
  #steps = 0;
  /** The messages that enclose the current one. */
  #nesting = 0;

  constructor(types: ProtoTypes, warn: Warn) {
    this.#warn = warn;
    this.#types = types;
  }

  message(type: MessageType, input: JsonInput, depth: number): Buffer {
    checkDepth(depth);
    const context = { types: this.#types, warn: this.#warn };
    const members = type.name === ANY ? this.#anyMembers(input, depth) : membersOf(type, input, context);
    this.#steps += 1 + type.fields.size;
    if (this.#steps > STEPS_MAX) reject(`it takes more than ${STEPS_MAX} steps`);
    const given = this.#byField(type, members);
    const fields = [...new Set([...type.fields.values(), ...given.keys()])].sort((a, b) => a.number - b.number);
    const writer = new ByteWriter();
    const oneofs = new Map<number | null, string>();
    for (const field of fields) {
      const member = given.get(field);
      if (member === undefined || (member.json === null && !acceptsNull(field))) {
        if (field.isRequired) input.child(field.name).fail("is missing, and is required");
        continue;
      }
      if (oneofs.has(field.oneof)) member.fail(`is in the same oneof as ${oneofs.get(field.oneof)}; set only one`);
      if (field.oneof !== null) oneofs.set(field.oneof, field.name);
      this.#field(writer, field, withBase64Id(member, type, field, this.#warn), depth);
    }
    return writer.bytes;
  }

  /** A declared name takes precedence over another field's JSON name, because the decoder prints declared names. */
  #byField(type: MessageType, members: Members): ReadonlyMap<Field, JsonInput> {
    const fields = [...type.fields.values()];
    const byName = new Map<string, Field>();
    for (const field of fields) byName.set(field.jsonName, field);
    for (const field of fields) byName.set(field.name, field);
    const given = new Map<Field, JsonInput>();
    for (const [name, member] of members) {
      const field =
        byName.get(name) ??
        this.#types.extensionOf(type, name) ??
        member.fail(`is not a field of ${type.name}; known: ${excerpt(fields.map((one) => one.name).join(", "))}`);
      if (given.has(field)) member.fail(`is the same field as ${excerpt(given.get(field)!.path)}; set only one`);
      given.set(field, member);
    }
    return given;
  }

  #nested(input: JsonInput, encode: () => Buffer): Buffer {
    if (++this.#nesting > READER_NESTING_MAX) {
      this.#warn(input, `is nested in more than ${READER_NESTING_MAX} messages, which most consumers reject`);
    }
    const bytes = encode();
    this.#nesting--;
    return bytes;
  }

  #field(writer: ByteWriter, field: Field, input: JsonInput, depth: number): void {
    const { type } = field;
    if (field.label !== "repeated") {
      const bytes = this.#value(field, input, depth);
      if (!isImplicitDefault(field, bytes)) writeField(writer, field, bytes);
    } else if (type?.kind === "message" && type.isMapEntry) {
      for (const [key, value] of input.members()) {
        const entry = this.#nested(value, () => this.#mapEntry(type, key, value, depth + 1));
        writeDelimited(writer, field, entry);
      }
    } else if (field.isPacked && type?.kind === "scalar" && type.wireType !== LENGTH_DELIMITED) {
      const packed = new ByteWriter();
      for (const item of input.items()) packed.raw(scalarBytes(type, item, this.#warn));
      if (packed.bytes.length > 0) writeDelimited(writer, field, packed.bytes);
    } else {
      for (const item of input.items()) writeField(writer, field, this.#value(field, item, depth + 1));
    }
  }

  #value({ type }: Field, input: JsonInput, depth: number): Buffer {
    if (type === null) return input.fail("has a type that neither the schema nor its references define");
    if (type.kind === "scalar") return scalarBytes(type, input, this.#warn);
    return this.#nested(input, () => this.message(type, input, depth + 1));
  }

  #mapEntry({ fields }: MessageType, key: string, value: JsonInput, depth: number): Buffer {
    const [keyField, valueField] = [fields.get(1)!, fields.get(2)!];
    const isBoolean = keyField.type === SCALAR_TYPES.get("bool") && (key === "true" || key === "false");
    const keyInput = new JsonInput(isBoolean ? key === "true" : key, `the key of ${value.path}`);
    const writer = new ByteWriter();
    writeField(writer, keyField, this.#value(keyField, keyInput, depth));
    writeField(writer, valueField, this.#value(valueField, value, depth));
    return writer.bytes;
  }

  /** The type's URL is never requested. The content of an unknown type must be base64. */
  #anyMembers(input: JsonInput, depth: number): Members {
    const members = input.members();
    if (members.size === 0) return members;
    const url = members.get("@type") ?? input.child("@type").fail("is missing");
    members.delete("@type");
    const type = this.#types.get(url.string().split("/").at(-1)!);
    if (type?.kind !== "message") {
      if (members.keys().some((name) => name !== "value")) url.fail("names a type that the schema does not define");
      // Only the decoder's exact form is accepted: other text is more likely a field of the unknown type.
      if (typeof members.get("value")?.json === "string") members.get("value")!.bytes();
      return members.set("type_url", url);
    }
    const isWrapped = isWrappedInAny(type, members);
    const content = isWrapped
      ? (members.get("value") ?? input.child("value").fail("is missing"))
      : new JsonInput(new Map(Array.from(members, ([name, { json }]) => [name, json])), input.path);
    const value = input.child("value", this.message(type, content, depth + 1).toString("base64"));
    return new Map([...(isWrapped ? members : []), ["type_url", url], ["value", value]]);
  }
}

/** Whether the content of an Any is under the key `value`. For two types, both forms are in use. */
function isWrappedInAny(type: MessageType, members: Members): boolean {
  if (type.name === "google.protobuf.Empty") return members.has("value");
  return type.name === DECIMAL ? members.get("value")?.json instanceof JsonNumber : hasOwnJsonForm(type);
}

function membersOf(type: MessageType, input: JsonInput, context: Context): Members {
  if (WRAPPERS.has(type.name)) {
    return input.json === null ? input.expected(`a ${type.name}`) : new Map([[type.fields.get(1)!.name, input]]);
  }
  const fields = WELL_KNOWN_FIELDS.get(type.name)?.(input, context) ?? null;
  if (fields === null) return input.members();
  return new Map(Object.entries(fields).map(([name, json]) => [name, new JsonInput(json, input.path)]));
}

/** For every other field, null means that it is absent. */
const acceptsNull = ({ type, label }: Field): boolean =>
  label !== "repeated" && (type === NULL_VALUE || (type?.kind === "message" && type.name === VALUE));

function isImplicitDefault({ label, type }: Field, bytes: Buffer): boolean {
  if (label !== "implicit" || type?.kind !== "scalar") return false;
  // The registry accepts an enum whose first value, and therefore its default, is not 0.
  if ((type.symbols?.values().next().value ?? 0) !== 0) return false;
  return type.wireType === LENGTH_DELIMITED ? bytes.length === 0 : bytes.every((byte) => byte === 0);
}

const tagOf = ({ number }: Field, wireType: number): number => number * 8 + wireType;

function writeDelimited(writer: ByteWriter, field: Field, bytes: Buffer): void {
  writer.varint(tagOf(field, LENGTH_DELIMITED)).varint(bytes.length).raw(bytes);
}

function writeField(writer: ByteWriter, field: Field, bytes: Buffer): void {
  const wireType = field.type?.kind === "scalar" ? field.type.wireType : LENGTH_DELIMITED;
  if (field.isGroup) writer.varint(tagOf(field, START_GROUP)).raw(bytes).varint(tagOf(field, END_GROUP));
  else if (wireType === LENGTH_DELIMITED) writeDelimited(writer, field, bytes);
  else writer.varint(tagOf(field, wireType)).raw(bytes);
}
