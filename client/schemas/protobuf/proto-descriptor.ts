import { checkedName, reject } from "#schemas/limits.ts";
import type { EnumDefinition, FieldDefinition, MessageDefinition, ProtoFile } from "./proto-file.ts";
import { type WireFields, WireReader } from "./wire-reader.ts";

/* Field numbers and values of google/protobuf/descriptor.proto. */
const FILE = { packageName: 2, imports: 3, messages: 4, enums: 5, publicImports: 10, syntax: 12 } as const;
const MESSAGE = { name: 1, fields: 2, messages: 3, enums: 4, options: 7 } as const;
const FIELD = { name: 1, number: 3, label: 4, type: 5, typeName: 6, oneofIndex: 9 } as const;
const ENUM = { name: 1, values: 2 } as const;
const ENUM_VALUE = { name: 1, number: 2 } as const;
const OPTION_MAP_ENTRY = 7;
/** Of a file or a field. */
const OPTIONS = 8;
const OPTION_FEATURES = { file: 50, field: 21 } as const;
const FEATURE_PRESENCE = 1;
const PRESENCE_IMPLICIT = 2;
const LABEL_REPEATED = 3;
/** Groups, messages and enums are missing here: they have a type name. */
const SCALAR_NAMES = new Map([
  [1, "double"],
  [2, "float"],
  [3, "int64"],
  [4, "uint64"],
  [5, "int32"],
  [6, "fixed64"],
  [7, "fixed32"],
  [8, "bool"],
  [9, "string"],
  [12, "bytes"],
  [13, "uint32"],
  [15, "sfixed32"],
  [16, "sfixed64"],
  [17, "sint32"],
  [18, "sint64"],
]);

/** One message of a descriptor. */
class Node {
  readonly #wire: WireReader;
  readonly #fields: WireFields;
  readonly #depth: number;

  constructor(wire: WireReader, fields: WireFields, depth: number) {
    this.#wire = wire;
    this.#fields = fields;
    this.#depth = depth;
  }

  has(number: number): boolean {
    return this.#fields.has(number);
  }

  name(number: number, index = -1): string {
    return checkedName(this.#wire.bytesOf(this.#fields.get(number)?.at(index)).toString());
  }

  integer(number: number): number {
    return Number(this.#wire.integerOf(this.#fields.get(number)?.at(-1)));
  }

  integers(number: number): number[] {
    return (this.#fields.get(number) ?? []).map((span) => Number(this.#wire.integerOf(span)));
  }

  children<Child>(number: number, convert: (node: Node) => Child): Child[] {
    const [wire, depth] = [this.#wire, this.#depth + 1];
    return (this.#fields.get(number) ?? []).map((span) => convert(new Node(wire, wire.fieldsOf([span], depth), depth)));
  }
}

/** Parses a serialized FileDescriptorProto, which is what Confluent's Python and .NET clients register. */
export function parseProtoDescriptor(bytes: Buffer): ProtoFile {
  const wire = new WireReader(bytes);
  const file = new Node(wire, wire.fieldsOf([wire.whole], 0), 0);
  const isImplicit = isImplicitIn(file, "file") ?? file.name(FILE.syntax) === "proto3";
  return {
    packageName: file.name(FILE.packageName),
    publicImports: file.integers(FILE.publicImports).map((index) => file.name(FILE.imports, index)),
    messages: file.children(FILE.messages, (node) => messageOf(node, isImplicit)),
    enums: file.children(FILE.enums, enumOf),
  };
}

/** Whether the options select implicit presence; undefined if they do not set the feature. */
function isImplicitIn(node: Node, kind: keyof typeof OPTION_FEATURES): boolean | undefined {
  const presencesIn = (options: Node): number[][] =>
    options.children(OPTION_FEATURES[kind], (features) => features.integers(FEATURE_PRESENCE));
  const presence = node.children(OPTIONS, presencesIn).flat(2).at(-1);
  return presence === undefined ? undefined : presence === PRESENCE_IMPLICIT;
}

const messageOf = (node: Node, isImplicit: boolean): MessageDefinition => ({
  name: node.name(MESSAGE.name) || reject("a message has no name"),
  fields: node.children(MESSAGE.fields, (field) => fieldOf(field, isImplicit)),
  messages: node.children(MESSAGE.messages, (nested) => messageOf(nested, isImplicit)),
  enums: node.children(MESSAGE.enums, enumOf),
  isMapEntry: node.children(MESSAGE.options, (options) => options.integer(OPTION_MAP_ENTRY)).includes(1),
});

function fieldOf(node: Node, isImplicit: boolean): FieldDefinition {
  const name = node.name(FIELD.name);
  // A proto3 field with the label `optional` is the only member of a oneof.
  const oneof = node.has(FIELD.oneofIndex) ? String(node.integer(FIELD.oneofIndex)) : null;
  const singular = (isImplicitIn(node, "field") ?? isImplicit) && oneof === null ? "implicit" : "optional";
  return {
    name,
    number: node.integer(FIELD.number),
    type: node.name(FIELD.typeName) || (SCALAR_NAMES.get(node.integer(FIELD.type)) ?? reject("a field has no type")),
    label: node.integer(FIELD.label) === LABEL_REPEATED ? "repeated" : singular,
    oneof,
  };
}

const enumOf = (node: Node): EnumDefinition => ({
  name: node.name(ENUM.name) || reject("an enum has no name"),
  values: node.children(
    ENUM.values,
    (value) => [value.integer(ENUM_VALUE.number), value.name(ENUM_VALUE.name)] as const,
  ),
});
