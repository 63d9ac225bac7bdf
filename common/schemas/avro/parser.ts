import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue, parseJsonText } from "../json-text.ts";
import { checkDepth, checkedName, reject } from "../limits.ts";
import {
  type AvroField,
  type AvroSchema,
  type AvroType,
  type CollectionType,
  fullNameOf,
  isNamed,
  isPrimitiveName,
  type NamedType,
  namespaceOf,
  type UnionType,
} from "./model.ts";

const TYPE_KEYS = ["type", "name", "namespace", "doc", "aliases", "fields", "symbols", "items", "values", "size"];
const ENUM_KEYS = [...TYPE_KEYS, "default"];
const FIELD_KEYS = ["type", "name", "doc", "aliases", "default", "order"];
const NO_PROPERTIES: JsonObject = new Map();
const NO_ALIASES: ReadonlySet<string> = new Set();
/** A record in a record takes three levels of JSON, and its default takes more. */
const JSON_LEVELS_PER_DEPTH = 4;

interface Scope {
  readonly namespace: string;
  readonly depth: number;
}

/** The use of a name. */
interface Use {
  readonly name: string;
  readonly namespace: string;
  /** Apache Avro finds a type without a namespace from inside a namespace only after the type's definition. */
  readonly mustMatchNamespace: boolean;
}

/**
 * Accepts every schema whose binary encoding is clear; validation.ts has Avro's other rules.
 * @param duplicates  If a name is defined twice, `merge` uses the first definition everywhere, counting from the
 *   references. `keep` uses each definition where it is written, and elsewhere the one closest to the root.
 */
export function parseAvro(text: string, references: readonly string[], duplicates: "merge" | "keep"): AvroSchema {
  const parser = new Parser();
  const early = duplicates === "keep" ? parser.document(text, "own") : null;
  const start = parser.definitions.length;
  for (const reference of references) parser.document(reference, "referenced");
  const referenced = new Set(parser.definitions.slice(start).map(({ name }) => name));
  const type = parser.link(early ?? parser.document(text, "own"), duplicates);
  const { named, definitions, flaw } = parser;
  return { type, named, definitions, referenced, flaw };
}

class Parser {
  readonly named = new Map<string, NamedType>();
  readonly definitions: NamedType[] = [];
  /** Each use of a name is a placeholder until `link`, so that the order of definitions does not matter. */
  readonly #placeholders = new Map<AvroType, Use>();
  readonly #parents: (AvroField | CollectionType | UnionType)[] = [];
  #isOwnText = false;
  flaw: string | null = null;

  document(text: string, role: "own" | "referenced"): AvroType {
    this.#isOwnText = role === "own";
    const json = parseJsonText(text, { allowsComments: true, levelsPerDepth: JSON_LEVELS_PER_DEPTH });
    return this.#type(json, { namespace: "", depth: 0 });
  }

  link(root: AvroType, duplicates: "merge" | "keep"): AvroType {
    const linked = (type: AvroType): AvroType => {
      const use = this.#placeholders.get(type);
      if (use === undefined) return duplicates === "merge" && isNamed(type) ? this.named.get(type.name)! : type;
      const name = checkedName(fullNameOf(use.name, use));
      const target = this.named.get(name) ?? this.named.get(use.name) ?? reject(`the type ${name} is not defined`);
      if (use.mustMatchNamespace && target.name !== name)
        this.flaw ??= `the type ${target.name} needs a namespace, because it is used inside one`;
      return target;
    };
    for (const parent of this.#parents) {
      if ("branches" in parent) parent.branches = parent.branches.map(linked);
      else if ("items" in parent) parent.items = linked(parent.items);
      else parent.type = linked(parent.type);
    }
    return linked(root);
  }

  #tolerate(flaw: string): void {
    if (this.#isOwnText) this.flaw ??= flaw;
  }

  #type(json: JsonValue | undefined, { namespace, depth }: Scope): AvroType {
    checkDepth(depth);
    const inner = { namespace, depth: depth + 1 };
    if (typeof json === "string") return this.#use(json, NO_PROPERTIES, inner);
    if (isJsonArray(json)) {
      const branches = json.map((branch) => this.#type(branch, inner));
      if (branches.some(({ kind }) => kind === "union")) reject("a union contains a union");
      return this.#parent({ kind: "union", branches });
    }
    if (!isJsonObject(json)) return reject("a type is missing");
    const kind = json.get("type");
    if (typeof kind !== "string") {
      this.#tolerate('the "type" of a schema object must be a string; remove the enclosing object');
      return this.#type(kind, inner);
    }
    if (kind === "array" || kind === "map") {
      const items = this.#type(json.get(kind === "map" ? "values" : "items"), inner);
      return this.#parent({ kind, items, properties: propertiesOf(json, TYPE_KEYS) });
    }
    if (!["record", "error", "enum", "fixed"].includes(kind)) return this.#use(kind, json, inner);
    const type = this.#definition(json, inner);
    this.definitions.push(type);
    if (!this.named.has(type.name)) this.named.set(type.name, type);
    return type;
  }

  #use(name: string, json: JsonObject, { namespace }: Scope): AvroType {
    if (isPrimitiveName(name)) return { kind: name, properties: propertiesOf(json, TYPE_KEYS) };
    const placeholder: AvroType = { kind: "null", properties: NO_PROPERTIES };
    if (name.startsWith(".")) this.#tolerate(`the type name ${checkedName(name)} must not start with a dot`);
    const mustMatchNamespace = this.#isOwnText && !this.named.has(name);
    this.#placeholders.set(placeholder, { name, namespace, mustMatchNamespace });
    return placeholder;
  }

  #parent<Parent extends AvroField | CollectionType | UnionType>(parent: Parent): Parent {
    this.#parents.push(parent);
    return parent;
  }

  #definition(json: JsonObject, scope: Scope): NamedType {
    const kind = json.get("type");
    const written = textOf(json, "name") ?? reject("a record, enum or fixed type has no name");
    const name = checkedName(fullNameOf(written, { namespace: textOf(json, "namespace") ?? scope.namespace }));
    const inner = { namespace: namespaceOf(name), depth: scope.depth };
    const named = {
      name,
      doc: textOf(json, "doc"),
      aliases: this.#aliases(json, name, (alias) => fullAliasOf(alias, inner)),
      properties: propertiesOf(json, kind === "enum" ? ENUM_KEYS : TYPE_KEYS),
    };
    if (kind === "fixed") return { kind, size: this.#size(json.get("size"), name), ...named };
    if (kind === "enum") {
      const symbols = json.get("symbols");
      if (!isTextList(symbols)) reject(`the enum ${name} has no list of symbols`);
      return { kind, symbols, default: textOf(json, "default"), ...named };
    }
    const list = json.get("fields");
    if (!isJsonArray(list)) reject(`the record ${name} has no fields`);
    const fields = new Map<string, AvroField>();
    for (const item of list) {
      const field = this.#field(isJsonObject(item) ? item : NO_PROPERTIES, name, inner);
      if (fields.has(field.name)) reject(`the record ${name} has two fields named ${field.name}`);
      fields.set(field.name, field);
    }
    return { kind: "record", isError: kind === "error", fields, ...named };
  }

  #size(size: JsonValue | undefined, name: string): number {
    if (!(size instanceof JsonNumber && Number.isSafeInteger(size.value) && size.value >= 0))
      reject(`the fixed type ${name} has no size`);
    if (!size.isIntegerLiteral) this.#tolerate(`the size of ${name} must be written as an integer`);
    return size.value;
  }

  #field(json: JsonObject, recordName: string, scope: Scope): AvroField {
    const name = checkedName(textOf(json, "name") ?? reject(`a field of ${recordName} has no name`));
    const path = `${recordName}.${name}`;
    if (!json.has("type")) reject(`the field ${path} has no type`);
    const type = this.#type(json.get("type"), scope);
    const order = json.has("order") ? (textOf(json, "order") ?? "").toLowerCase() : "ascending";
    const written = json.get("default");
    const isFloat = type.kind === "float" || type.kind === "double";
    return this.#parent({
      name,
      type,
      doc: textOf(json, "doc"),
      default: isFloat && typeof written === "string" ? floatDefaultOf(written) : written,
      order,
      aliases: this.#aliases(json, path, (alias) => alias),
      properties: propertiesOf(json, FIELD_KEYS),
    });
  }

  #aliases(json: JsonObject, owner: string, expand: (alias: string) => string): ReadonlySet<string> {
    const aliases = json.get("aliases");
    if (isTextList(aliases)) return new Set(aliases.map(expand));
    if (aliases !== undefined) this.#tolerate(`the aliases of ${owner} must be a list of strings`);
    return NO_ALIASES;
  }
}

const isTextList = (json: JsonValue | undefined): json is readonly string[] =>
  isJsonArray(json) && json.every((item) => typeof item === "string");

function textOf(json: JsonObject, key: string): string | null {
  const value = json.get(key);
  return typeof value === "string" ? value : null;
}

function propertiesOf(json: JsonObject, reserved: readonly string[]): JsonObject {
  let properties: Map<string, JsonValue> | undefined;
  for (const key of json.keys()) {
    if (reserved.includes(key)) continue;
    properties ??= new Map();
    properties.set(key, json.get(key)!);
  }
  return properties ?? NO_PROPERTIES;
}

function fullAliasOf(alias: string, scope: Scope): string {
  const keepsDot = alias.startsWith(".") && (scope.namespace !== "" || alias.lastIndexOf(".") > 0);
  return keepsDot ? alias : fullNameOf(alias, scope);
}

/** Apache Avro converts a quoted default of a float or double to a number. NaN and the infinities stay strings. */
function floatDefaultOf(written: string): JsonValue {
  const text = written.trim().replace(/^\+(?![+-])|^-(?=NaN$)/, "");
  if (/^(NaN|-?Infinity)$/.test(text)) return text;
  const digits = /^(-?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)[fd]?$/i.exec(text)?.[1];
  if (digits === undefined) return written;
  const value = Number(digits);
  if (!Number.isFinite(value)) return String(value);
  return new JsonNumber(Object.is(value, -0) ? "-0.0" : value.toExponential());
}
