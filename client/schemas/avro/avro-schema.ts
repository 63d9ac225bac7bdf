import { isObject } from "#base/shape.ts";
import type { ByteReader } from "../byte-reader.ts";
import type { SchemaTexts } from "../compiled-schema.ts";
import { parsedJson } from "../json-schema.ts";
import { checkDepth, checkedName, reject } from "#schemas/limits.ts";
import { bytesFormatter, enumReader, fixedReader, primitiveReader } from "./avro-scalars.ts";

interface AvroField {
  /** The JSON that precedes the value: a comma unless the field is the first, the quoted name and a colon. */
  readonly prefix: string;
  readonly type: AvroType;
}

/** The use of a named type. `target` is set when all schemas are parsed. */
interface Reference {
  readonly kind: "reference";
  readonly name: string;
  readonly namespace: string;
  target: AvroType | null;
}

export type AvroType =
  | { readonly kind: "scalar"; readonly read: (reader: ByteReader) => string }
  | { readonly kind: "bytes"; readonly format: (bytes: Buffer) => string }
  | { readonly kind: "record"; readonly fields: readonly AvroField[] }
  | { readonly kind: "array" | "map"; readonly items: AvroType }
  | { readonly kind: "union"; readonly branches: readonly AvroType[] }
  | Reference;

interface Scope {
  readonly namespace: string;
  readonly depth: number;
}

type Definition = Readonly<Record<string, unknown>>;

/** Parses a schema of the Avro 1.12 specification. `name` is null if its type is not a named one. */
export function parseAvro(texts: SchemaTexts): { readonly type: AvroType; readonly name: string | null } {
  const parser = new Parser();
  const types = texts.map((text) => parser.type(parsedJson(text), { namespace: "", depth: 0 }));
  parser.resolve();
  return { type: types[0]!, name: parser.nameOf(types[0]!) };
}

const qualified = (name: string, { namespace }: { readonly namespace: string }): string =>
  checkedName(name.includes(".") || namespace === "" ? name.replace(/^\./, "") : `${namespace}.${name}`);

class Parser {
  readonly #named = new Map<string, AvroType>();
  readonly #references: Reference[] = [];

  type(schema: unknown, { namespace, depth }: Scope): AvroType {
    checkDepth(depth);
    const inner = { namespace, depth: depth + 1 };
    if (Array.isArray(schema)) {
      const branches = schema.map((branch) => this.type(branch, inner));
      return branches.some(({ kind }) => kind === "union")
        ? reject("a union contains a union")
        : { kind: "union", branches };
    }
    const definition: Definition = isObject(schema) ? schema : { type: schema };
    const { type } = definition;
    if (typeof type === "object" && type !== null) return this.type(type, inner);
    if (typeof type !== "string") return reject("a type is missing");
    if (type === "array") return { kind: "array", items: this.type(definition["items"], inner) };
    if (type === "map") return { kind: "map", items: this.type(definition["values"], inner) };
    if (["record", "error", "enum", "fixed"].includes(type)) return this.#define(definition, inner);
    if (type === "bytes") return { kind: "bytes", format: bytesFormatter(definition) };
    const read = primitiveReader(type, definition);
    if (read !== null) return { kind: "scalar", read };
    const reference: Reference = { kind: "reference", name: type, namespace, target: null };
    this.#references.push(reference);
    return reference;
  }

  /** Names are resolved last, so neither the order of the referenced schemas nor a cycle among them matters. */
  resolve(): void {
    for (const reference of this.#references) {
      const name = qualified(reference.name, reference);
      reference.target =
        this.#named.get(name) ?? this.#named.get(reference.name) ?? reject(`the type ${name} is not defined`);
    }
  }

  nameOf(type: AvroType): string | null {
    const target = type.kind === "reference" ? type.target : type;
    return this.#named.entries().find(([, named]) => named === target)?.[0] ?? null;
  }

  #define(definition: Definition, scope: Scope): AvroType {
    const { name, namespace } = definition;
    if (typeof name !== "string") return reject("a record, enum or fixed type has no name");
    const fullName = qualified(name, typeof namespace === "string" ? { namespace } : scope);
    const inner = { namespace: fullName.slice(0, Math.max(0, fullName.lastIndexOf("."))), depth: scope.depth };
    const type = this.#body(definition, fullName, inner);
    // Two references may define the same type, for example in two versions. The one that is closer to the root counts.
    if (!this.#named.has(fullName)) this.#named.set(fullName, type);
    return type;
  }

  #body(definition: Definition, fullName: string, scope: Scope): AvroType {
    if (definition["type"] === "enum") return { kind: "scalar", read: enumReader(fullName, definition) };
    if (definition["type"] === "fixed") return { kind: "scalar", read: fixedReader(fullName, definition) };
    const { fields } = definition;
    if (!Array.isArray(fields)) return reject(`the record ${fullName} has no fields`);
    const names = new Set<string>();
    const fieldOf = (field: unknown, index: number): AvroField => {
      const { name, type }: Definition = isObject(field) ? field : {};
      if (typeof name !== "string") return reject(`a field of ${fullName} has no name`);
      if (names.has(checkedName(name))) reject(`the record ${fullName} has two fields named ${name}`);
      names.add(name);
      return { prefix: `${index === 0 ? "" : ","}${JSON.stringify(name)}:`, type: this.type(type, scope) };
    };
    return { kind: "record", fields: fields.map(fieldOf) };
  }
}
