import { checkedName, reject } from "#schemas/limits.ts";
import { BUILT_IN_FILES } from "./built-in-types.ts";
import type { Definitions, FieldDefinition, MessageDefinition, ProtoFile } from "./proto-file.ts";
import { enumType, NULL_VALUE, SCALAR_TYPES, type ScalarType } from "./proto-scalars.ts";
import { parseProtoText } from "./proto-text.ts";

/** Resolving a name takes one lookup for each enclosing scope. These two limits bound the total. */
const NAME_PARTS_MAX = 32;
const DEFINITIONS_MAX = 50_000;

export interface Field extends Omit<FieldDefinition, "type"> {
  /** The quoted name and a colon. */
  readonly key: string;
  /** Null if none of the files defines the type. */
  readonly type: ScalarType | MessageType | null;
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

/** The messages and enums of some files, by their full names. */
export class ProtoTypes {
  readonly #parent: ProtoTypes | null;
  readonly #types = new Map<string, ScalarType | MessageType>();
  #definitionCount = 0;

  /** A file cannot redefine a built-in type, so the decoder can rely on the fields of those. */
  static of(files: readonly ProtoFile[]): ProtoTypes {
    builtIn ??= new ProtoTypes(BUILT_IN_FILES.map(parseProtoText), null);
    return new ProtoTypes(files, builtIn);
  }

  private constructor(files: readonly ProtoFile[], parent: ProtoTypes | null) {
    this.#parent = parent;
    if (parent === null) this.#types.set("google.protobuf.NullValue", NULL_VALUE);
    const declared = new Map<MessageType, MessageDefinition>();
    for (const file of files) this.#declare(file, file.packageName, declared);
    for (const [message, { fields }] of declared) this.#link(message, fields);
  }

  get(name: string): ScalarType | MessageType | undefined {
    return this.#parent?.get(name) ?? this.#types.get(name);
  }

  #declare({ messages, enums }: Definitions, scope: string, declared: Map<MessageType, MessageDefinition>): void {
    for (const definition of enums) {
      const name = this.#checked(fullName(scope, definition), 1);
      if (this.get(name) === undefined) this.#types.set(name, enumType(definition));
    }
    for (const definition of messages) {
      const name = this.#checked(fullName(scope, definition), 1 + definition.fields.length);
      if (this.get(name) !== undefined) continue;
      const message: MessageType = { kind: "message", name, isMapEntry: definition.isMapEntry, fields: new Map() };
      this.#types.set(name, message);
      declared.set(message, definition);
      this.#declare(definition, name, declared);
    }
  }

  #checked(name: string, definitions: number): string {
    this.#definitionCount += definitions;
    if (this.#definitionCount > DEFINITIONS_MAX) reject(`it has more than ${DEFINITIONS_MAX} types and fields`);
    if (checkedName(name).split(".").length > NAME_PARTS_MAX) reject(`a name has more than ${NAME_PARTS_MAX} parts`);
    return name;
  }

  #link(message: MessageType, definitions: readonly FieldDefinition[]): void {
    const names = new Set<string>();
    for (const definition of definitions) {
      const { name, number } = definition;
      if (names.has(name) || message.fields.has(number))
        reject(`${message.name} repeats the field ${name} = ${number}`);
      names.add(name);
      const type = SCALAR_TYPES.get(definition.type) ?? this.#resolve(definition.type, message);
      message.fields.set(number, { ...definition, key: `${JSON.stringify(name)}:`, type });
    }
    if (message.isMapEntry && (message.fields.get(1)?.type?.kind !== "scalar" || !message.fields.has(2))) {
      reject(`the map entry ${message.name} needs a scalar key and a value`);
    }
  }

  /** Searches from the innermost scope outward. */
  #resolve(name: string, user: MessageType): ScalarType | MessageType | null {
    if (name.startsWith(".")) return this.get(name.slice(1)) ?? null;
    for (let scope = user.name; ; scope = scope.slice(0, Math.max(0, scope.lastIndexOf(".")))) {
      const type = this.get(fullName(scope, { name }));
      if (type !== undefined || scope === "") return type ?? null;
    }
  }
}
