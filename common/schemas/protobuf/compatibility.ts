import {
  type DescriptorProto,
  type EnumDescriptorProto,
  FeatureSet_FieldPresence as Presence,
  FeatureSet_MessageEncoding as Encoding,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";
import type { Incompatibility } from "../schema-language.ts";
import { has, scalarName } from "./descriptors.ts";
import type { ProtobufSchema, ProtobufType } from "./model.ts";

type Message = Extract<ProtobufType, { kind: "message" }>;
interface Pair<Each> {
  readonly reader: Each;
  readonly writer: Each;
}
type Schemas = Pair<ProtobufSchema> & { readonly changed: "reader" | "writer"; readonly comparesValues: boolean };

interface Field {
  readonly name: string;
  readonly number: number;
  /** Null if the field is declared without a label. */
  readonly label: "optional" | "required" | "repeated" | null;
  readonly oneof: string | null;
  readonly kind: "scalar" | "message" | "group" | "map";
  readonly typeName: string;
  /** The type of a message, of a group, or of a map's entries. */
  readonly message: Message | null;
  /** For a scalar: the types that have the same encoding. */
  readonly encoding: readonly string[];
  readonly enum: EnumDescriptorProto | null;
}

/** For a scalar type: the other types whose values it holds. An enum keeps an unknown number as an `int32`. */
const WIDENINGS: Readonly<Record<string, readonly string[]>> = {
  int32: ["bool"],
  enum: ["bool", "int32"],
  int64: ["bool", "int32", "uint32"],
  uint32: ["bool"],
  uint64: ["bool", "uint32"],
  sint64: ["sint32"],
  bytes: ["string"],
};
const VARINTS = ["int32", "int64", "uint32", "uint64", "bool", "enum"];
const ENCODINGS = [
  VARINTS,
  ["sint32", "sint64"],
  ["string", "bytes"],
  ["fixed32", "sfixed32"],
  ["fixed64", "sfixed64"],
];

/**
 * Confluent's rules, with Confluent's names, which describe the step from the writer's schema to the reader's. Fields
 * are matched by number. Enums, services, extensions and options may change freely. With `comparesValues`, the reader's
 * field must also hold every value of the writer's field, which Confluent does not require.
 */
export const protobufIncompatibilities = (schemas: Schemas): Incompatibility[] => new Comparison(schemas).run();

class Comparison {
  readonly #schemas: Schemas;
  readonly #found: Incompatibility[] = [];
  /** The pairs of messages to compare, by their names. Each pair is compared once, so recursive types end. */
  readonly #pairs = new Map<string, Pair<Message>>();

  constructor(schemas: Schemas) {
    this.#schemas = schemas;
  }

  run(): Incompatibility[] {
    const { reader, writer } = this.#schemas;
    if (reader.file.package !== writer.file.package) {
      const { old, now } = this.#versions({ reader: reader.file.package, writer: writer.file.package });
      const problem = `the package changed from "${old}" to "${now}"`;
      this.#report("PACKAGE_CHANGED", "", { problem, remedy: "keep the package, or use a new subject" });
    }
    const scopeOf = ({ file }: ProtobufSchema): Scope => ({
      name: file.package === "" ? "" : `.${file.package}`,
      messages: file.messageType,
    });
    this.#matchMessages({ reader: scopeOf(reader), writer: scopeOf(writer) });
    // The iteration includes the pairs that it adds.
    for (const pair of this.#pairs.values()) this.#compareMessages(pair);
    return this.#found;
  }

  #matchMessages({ reader, writer }: Pair<Scope>): void {
    const readable = new Set(reader.messages.map(({ name }) => name));
    for (const { name, options } of writer.messages) {
      if (options?.mapEntry) continue;
      const written = this.#schemas.writer.types.get(`${writer.name}.${name}`) as Message;
      if (readable.has(name)) {
        this.#queue({ reader: this.#schemas.reader.types.get(`${reader.name}.${name}`) as Message, writer: written });
        continue;
      }
      const problem = `the message was ${this.#either("removed", "added, and old readers do not know it")}`;
      const remedy = this.#either("keep the message", "define the message in an imported file");
      this.#report("MESSAGE_REMOVED", written.name.slice(1), { problem, remedy });
    }
  }

  #queue(pair: Pair<Message>): void {
    this.#pairs.set(`${pair.reader.name} ${pair.writer.name}`, pair);
  }

  #compareMessages({ reader, writer }: Pair<Message>): void {
    const fields = { reader: fieldsOf(reader, this.#schemas.reader), writer: fieldsOf(writer, this.#schemas.writer) };
    const path = this.#versions({ reader, writer }).now.name.slice(1);
    for (const number of new Set([...fields.writer.keys(), ...fields.reader.keys()])) {
      const [read, written] = [fields.reader.get(number), fields.writer.get(number)];
      if (read !== undefined && written !== undefined) {
        this.#compareFields(path, { reader: read, writer: written });
        continue;
      }
      const field = (read ?? written)!;
      if (field.label !== "required") continue;
      const isAdded = (read !== undefined) === (this.#schemas.changed === "reader");
      this.#report(read === undefined ? "REQUIRED_FIELD_REMOVED" : "REQUIRED_FIELD_ADDED", `${path}.${field.name}`, {
        problem: `the required field ${number} was ${isAdded ? "added" : "removed"}`,
        remedy: isAdded ? "make the field optional" : "keep the field",
      });
    }
    this.#compareOneofs(path, fields);
    this.#matchMessages({
      reader: { name: reader.name, messages: reader.message.nestedType },
      writer: { name: writer.name, messages: writer.message.nestedType },
    });
  }

  #compareFields(messagePath: string, fields: Pair<Field>): void {
    const { reader, writer } = fields;
    const { old, now } = this.#versions(fields);
    const path = `${messagePath}.${now.name}`;
    const { comparesValues } = this.#schemas;
    const rule = typeChange(fields);
    if (rule !== null || (comparesValues && !holdsValues(fields))) {
      const loss = rule === null ? `, and ${reader.typeName} does not hold every ${writer.typeName} value` : "";
      return this.#report(rule ?? "FIELD_TYPE_NARROWED", path, {
        problem: `the type of field ${now.number} changed from ${old.typeName} to ${now.typeName}${loss}`,
        remedy: `keep the type ${old.typeName}, or give the field a new number and reserve the old one`,
      });
    }
    if (reader.message !== null) this.#queue({ reader: reader.message, writer: writer.message! });
    if (reader.label === writer.label) return;
    // A singular field keeps at most the last of several values, or merges several messages.
    const dropsValues = comparesValues && writer.label === "repeated";
    const labelRule = labelChange(fields) ?? (dropsValues ? "REPEATED_FIELD_READ_AS_SINGULAR" : null);
    if (labelRule === null) return;
    this.#report(labelRule, path, {
      problem: `the label of field ${now.number} changed from ${old.label ?? "none"} to ${now.label ?? "none"}`,
      remedy: "keep the label",
    });
  }

  #compareOneofs(path: string, { reader, writer }: Pair<ReadonlyMap<number, Field>>): void {
    const readOneofs = oneofsOf(reader);
    for (const [oneof, members] of oneofsOf(writer)) {
      const isKept = readOneofs.has(oneof);
      const missing = members.filter(({ number }) =>
        isKept ? reader.get(number)?.oneof !== oneof : !reader.has(number),
      );
      // A whole oneof may be removed, like a field.
      if (missing.length === members.length && !isKept) continue;
      for (const { name, number } of missing)
        this.#report("ONEOF_FIELD_REMOVED", `${path}.${name}`, {
          problem: `field ${number} was ${this.#either("removed from", "added to")} the oneof ${oneof}`,
          remedy: this.#either("keep the field in the oneof", "add the field outside the oneof"),
        });
    }
    // The reader keeps only one member of a oneof, so the writer must never have set two of them.
    for (const [oneof, members] of readOneofs) {
      const written = members.flatMap(({ number }) => writer.get(number) ?? []);
      if (new Set(written.map((field) => field.oneof ?? field.number)).size <= 1) continue;
      const outside = written.filter((field) => field.oneof === null);
      const names = (outside.length > 0 ? outside : written).slice(0, 10).map(({ name }) => name);
      const rule = outside.length > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF";
      const move = this.#either("into", "out of");
      this.#report(rule, `${path}.${oneof}`, {
        problem: `${names.join(", ")} moved ${move} the oneof, so a record can have several of its fields`,
        remedy: this.#either("move at most one existing field, into a new oneof", "keep the fields in the oneof"),
      });
    }
  }

  #versions<Each>({ reader, writer }: Pair<Each>): { old: Each; now: Each } {
    return this.#schemas.changed === "reader" ? { old: writer, now: reader } : { old: reader, now: writer };
  }

  #either(ifReaderIsNew: string, ifWriterIsNew: string): string {
    return this.#schemas.changed === "reader" ? ifReaderIsNew : ifWriterIsNew;
  }

  #report(rule: string, path: string, text: { problem: string; remedy: string }): void {
    this.#found.push({ rule, path, ...text });
  }
}

/** A file or a message, with the messages that it declares. */
interface Scope {
  readonly name: string;
  readonly messages: readonly DescriptorProto[];
}

/** The rule that forbids the change of the field's type, if there is one. */
function typeChange({ reader, writer }: Pair<Field>): string | null {
  if (reader.kind !== writer.kind) return "FIELD_KIND_CHANGED";
  if (reader.kind === "scalar") return reader.encoding[0] === writer.encoding[0] ? null : "FIELD_SCALAR_KIND_CHANGED";
  // A map's entry is named after the field, which may be renamed. An imported message may move to another package.
  const localName = ({ name, file }: Message): string => name.slice(file.package === "" ? 0 : file.package.length + 1);
  const isSame = reader.kind === "map" || localName(reader.message!) === localName(writer.message!);
  return isSame ? null : "FIELD_NAMED_TYPE_CHANGED";
}

/** Whether a reader of the same encoding gets each value unchanged. It silently truncates an integer to its type. */
function holdsValues({ reader, writer }: Pair<Field>): boolean {
  if (reader.kind !== "scalar" || (reader.enum !== null && writer.enum !== null)) return true;
  const read = reader.enum === null ? reader.typeName : "enum";
  const written = writer.enum === null ? [writer.typeName] : scalarsHolding(writer.enum);
  return written.some((type) => type === read || WIDENINGS[read]?.includes(type));
}

/** The narrowest types that hold an enum's numbers. */
function scalarsHolding({ value: values }: EnumDescriptorProto): string[] {
  if (values.some(({ number }) => number < 0)) return ["int32"];
  return values.some(({ number }) => number > 1) ? ["int32", "uint32"] : ["bool"];
}

/** The rule that forbids the change to another label, if there is one. */
function labelChange({ reader, writer }: Pair<Field>): string | null {
  const isNumeric = reader.kind === "scalar" && !reader.encoding.includes("string");
  if (isNumeric && reader.label !== null && writer.label !== null) return "FIELD_NUMERIC_LABEL_CHANGED";
  // Confluent lets other fields become required, although the reader then fails on records that lack them.
  return reader.label === "required" ? "REQUIRED_FIELD_ADDED" : null;
}

function fieldsOf(owner: Message, { types }: ProtobufSchema): Map<number, Field> {
  const { file, message: descriptor } = owner;
  const describe = (field: FieldDescriptorProto): Field => {
    const type = types.get(field.typeName);
    const message = type?.kind === "message" ? type : null;
    const isInOneof = has(field, "oneofIndex") && !field.proto3Optional;
    const [own, inherited] = [field.options?.features, file.options?.features];
    const isDelimited = (own?.messageEncoding || inherited?.messageEncoding) === Encoding.DELIMITED;
    const isGroup = field.type === Type.GROUP || (isDelimited && !descriptor.options?.mapEntry);
    const kind =
      message === null ? "scalar" : message.message.options?.mapEntry ? "map" : isGroup ? "group" : "message";
    const scalar = scalarName(field.type);
    const name = type?.name.slice(1) ?? scalar;
    let label: Field["label"] = null;
    if (field.label === Label.REPEATED) label = "repeated";
    else if (field.label === Label.REQUIRED || own?.fieldPresence === Presence.LEGACY_REQUIRED) label = "required";
    else if (field.proto3Optional || (["", "proto2"].includes(file.syntax) && !isInOneof)) label = "optional";
    return {
      name: field.name,
      number: field.number,
      label,
      oneof: isInOneof ? descriptor.oneofDecl[field.oneofIndex]!.name : null,
      kind,
      typeName: kind === "map" ? "map" : kind === "group" ? `group ${name}` : name,
      message,
      encoding: message === null ? (ENCODINGS.find((names) => names.includes(scalar)) ?? [scalar]) : [],
      enum: type?.kind === "enum" ? type.enum : null,
    };
  };
  return new Map(descriptor.field.map((field) => [field.number, describe(field)]));
}

function oneofsOf(fields: ReadonlyMap<number, Field>): Map<string, Field[]> {
  const oneofs = new Map<string, Field[]>();
  for (const field of fields.values())
    if (field.oneof !== null) oneofs.getOrInsertComputed(field.oneof, () => []).push(field);
  return oneofs;
}
