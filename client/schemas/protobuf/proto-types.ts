import * as wkt from "@bufbuild/protobuf/wkt";
import { checkedName, reject } from "#schemas/limits.ts";
import { builtInFile, builtInNames } from "#schemas/protobuf/built-in-files.ts";
import { defaultJsonName, has, scalarName } from "#schemas/protobuf/descriptors.ts";
import { enumType, NULL_VALUE, SCALAR_TYPES, type ScalarType } from "./proto-scalars.ts";

/** Resolving a name takes one lookup for each enclosing scope. These two limits bound the total. */
const NAME_PARTS_MAX = 32;
const DEFINITIONS_MAX = 50_000;
/** These built-in files describe schemas, not data, and change between releases of Protobuf. */
const META_FILES = /\/(?:api|descriptor|meta|plugin|type|\w+_features)\.proto$/;

export interface Field {
  readonly name: string;
  /** The name in Protobuf's JSON mapping. */
  readonly jsonName: string;
  readonly number: number;
  /** The quoted name and a colon. */
  readonly key: string;
  /** Null if none of the files defines the type. */
  readonly type: ScalarType | MessageType | null;
  /** `implicit` is a field without presence: if it is absent, it has its type's default value. */
  readonly label: "implicit" | "optional" | "repeated";
  /** The index of the field's oneof in its message. */
  readonly oneof: number | null;
  readonly isRequired: boolean;
  /** Applies only to a repeated field of a numeric type. */
  readonly isPacked: boolean;
  readonly isGroup: boolean;
}

export interface MessageType {
  readonly kind: "message";
  /** The full name. */
  readonly name: string;
  readonly isMapEntry: boolean;
  /** By number, in their declared order. */
  readonly fields: Map<number, Field>;
}

export const fullName = (scope: string, { name }: { readonly name: string }): string =>
  scope === "" ? name : `${scope}.${name}`;

let builtIn: ProtoTypes | undefined;

/** A message whose fields are linked once all types are known. */
interface Declared {
  readonly message: MessageType;
  readonly fields: readonly wkt.FieldDescriptorProto[];
  readonly file: wkt.FileDescriptorProto;
}

interface Declaration {
  readonly field: wkt.FieldDescriptorProto;
  /** The full name of the enclosing message or package. */
  readonly scope: string;
  readonly file: wkt.FileDescriptorProto;
}

/**
 * The messages and enums of some files, by their full names. Other registries accept files that protoc rejects, so
 * the files are not validated, and each may use the types of all others.
 */
export class ProtoTypes {
  readonly #parent: ProtoTypes | null;
  readonly #types = new Map<string, ScalarType | MessageType>();
  /** By full name. Only the encoder links them, so that an invalid extension does not prevent decoding. */
  readonly #extensions = new Map<string, Declaration>();
  readonly #fieldNames = new Set<string>();
  #definitionCount = 0;

  /** A file cannot redefine a built-in type, so the decoder can rely on the fields of those. */
  static of(files: readonly wkt.FileDescriptorProto[]): ProtoTypes {
    builtIn ??= new ProtoTypes(
      builtInNames().flatMap((name) => (META_FILES.test(name) ? [] : builtInFile(name)!.proto)),
      null,
    );
    return new ProtoTypes(files, builtIn);
  }

  private constructor(files: readonly wkt.FileDescriptorProto[], parent: ProtoTypes | null) {
    this.#parent = parent;
    if (parent === null) this.#types.set("google.protobuf.NullValue", NULL_VALUE);
    const declared = files.flatMap((file) => [...this.#declare(file, { scope: file.package, file })]);
    for (const message of declared) this.#link(message);
  }

  get(name: string): ScalarType | MessageType | undefined {
    return this.#parent?.get(name) ?? this.#types.get(name);
  }

  /** Whether any message of the files has a field with this name. */
  declaresField(name: string): boolean {
    return this.#fieldNames.has(name);
  }

  /** @param key  The extension's name in Protobuf's JSON mapping, such as `[shop.note]`. */
  extensionOf(message: MessageType, key: string): Field | undefined {
    const declaration = /^\[.*\]$/.test(key) ? this.#extensions.get(key.slice(1, -1)) : undefined;
    if (declaration === undefined) return undefined;
    const { field, scope } = declaration;
    if (this.#resolve(checkedName(field.extendee), scope) !== message) return undefined;
    const linked = this.#linked(declaration, message);
    return { ...linked, name: key, jsonName: key, label: linked.label === "repeated" ? "repeated" : "optional" };
  }

  *#declare(
    parent: wkt.FileDescriptorProto | wkt.DescriptorProto,
    { scope, file }: { scope: string; file: wkt.FileDescriptorProto },
  ): Generator<Declared> {
    for (const field of parent.extension) this.#extensions.set(fullName(scope, field), { field, scope, file });
    for (const proto of parent.enumType) {
      if (proto.name === "") reject("an enum has no name");
      const name = this.#checked(fullName(scope, proto), 1);
      if (this.get(name) === undefined) this.#types.set(name, { ...enumType(proto), isClosed: isClosed(proto, file) });
    }
    for (const proto of "nestedType" in parent ? parent.nestedType : parent.messageType) {
      if (proto.name === "") reject("a message has no name");
      const name = this.#checked(fullName(scope, proto), 1 + proto.field.length);
      if (this.get(name) !== undefined) continue;
      const isMapEntry = proto.options?.mapEntry === true;
      const message: MessageType = { kind: "message", name, isMapEntry, fields: new Map() };
      this.#types.set(name, message);
      yield { message, fields: proto.field, file };
      yield* this.#declare(proto, { scope: name, file });
    }
  }

  #checked(name: string, definitions: number): string {
    this.#definitionCount += definitions;
    if (this.#definitionCount > DEFINITIONS_MAX) reject(`it has more than ${DEFINITIONS_MAX} types and fields`);
    if (checkedName(name).split(".").length > NAME_PARTS_MAX) reject(`a name has more than ${NAME_PARTS_MAX} parts`);
    return name;
  }

  #link({ message, fields, file }: Declared): void {
    const names = new Set<string>();
    for (const field of fields) {
      const { name, number } = field;
      if (names.has(checkedName(name)) || message.fields.has(number))
        reject(`${message.name} repeats the field ${name} = ${number}`);
      names.add(name);
      this.#fieldNames.add(name);
      message.fields.set(number, this.#linked({ field, scope: message.name, file }, message));
    }
    if (message.isMapEntry && (message.fields.get(1)?.type?.kind !== "scalar" || !message.fields.has(2))) {
      reject(`the map entry ${message.name} needs a scalar key and a value`);
    }
  }

  #linked({ field, scope, file }: Declaration, message: MessageType): Field {
    const { name, number, typeName } = field;
    const scalar = has(field, "type") ? SCALAR_TYPES.get(scalarName(field.type)) : undefined;
    const type =
      typeName === "" ? (scalar ?? reject("a field has no type")) : this.#resolve(checkedName(typeName), scope);
    return {
      name,
      jsonName: field.jsonName || defaultJsonName(name),
      number,
      key: `${JSON.stringify(name)}:`,
      type,
      label: labelOf(field, file),
      oneof: has(field, "oneofIndex") ? field.oneofIndex : null,
      isRequired: isRequired(field),
      isPacked: isPacked(field, file),
      isGroup: type?.kind === "message" && !message.isMapEntry && isDelimited(field, file),
    };
  }

  /** Searches from the innermost scope outward. */
  #resolve(name: string, innermost: string): ScalarType | MessageType | null {
    if (name.startsWith(".")) return this.get(name.slice(1)) ?? null;
    for (let scope = innermost; ; scope = scope.slice(0, Math.max(0, scope.lastIndexOf(".")))) {
      const type = this.get(fullName(scope, { name }));
      if (type !== undefined || scope === "") return type ?? null;
    }
  }
}

const isRequired = ({ label, options }: wkt.FieldDescriptorProto): boolean =>
  label === wkt.FieldDescriptorProto_Label.REQUIRED ||
  options?.features?.fieldPresence === wkt.FeatureSet_FieldPresence.LEGACY_REQUIRED;

function isClosed({ options }: wkt.EnumDescriptorProto, file: wkt.FileDescriptorProto): boolean {
  const kind = options?.features?.enumType || file.options?.features?.enumType;
  return kind ? kind === wkt.FeatureSet_EnumType.CLOSED : file.syntax !== "proto3" && file.syntax !== "editions";
}

function isPacked({ options }: wkt.FieldDescriptorProto, file: wkt.FileDescriptorProto): boolean {
  if (options !== undefined && has(options, "packed")) return options.packed;
  const encoding = options?.features?.repeatedFieldEncoding || file.options?.features?.repeatedFieldEncoding;
  if (encoding) return encoding === wkt.FeatureSet_RepeatedFieldEncoding.PACKED;
  return file.syntax === "proto3" || file.syntax === "editions";
}

function isDelimited({ type, options }: wkt.FieldDescriptorProto, file: wkt.FileDescriptorProto): boolean {
  const encoding = options?.features?.messageEncoding || file.options?.features?.messageEncoding;
  return type === wkt.FieldDescriptorProto_Type.GROUP || encoding === wkt.FeatureSet_MessageEncoding.DELIMITED;
}

function labelOf(field: wkt.FieldDescriptorProto, file: wkt.FileDescriptorProto): Field["label"] {
  if (field.label === wkt.FieldDescriptorProto_Label.REPEATED) return "repeated";
  if (field.label === wkt.FieldDescriptorProto_Label.REQUIRED || has(field, "oneofIndex")) return "optional";
  const presence = field.options?.features?.fieldPresence || file.options?.features?.fieldPresence;
  const isImplicit = presence ? presence === wkt.FeatureSet_FieldPresence.IMPLICIT : file.syntax === "proto3";
  return isImplicit ? "implicit" : "optional";
}
