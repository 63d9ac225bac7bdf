import { isJsonArray, isJsonObject, JsonNumber, type JsonValue, normalizedJson, printJson } from "../json-text.ts";
import { checkDepth } from "../limits.ts";
import {
  type AvroField,
  type AvroSchema,
  type AvroType,
  fullNameOf,
  isNamed,
  isPrimitiveName,
  type NamedType,
  namespaceOf,
  simpleNameOf,
} from "./model.ts";

/** An attribute without a value is omitted. */
type Attribute = readonly [key: string, value: JsonValue | undefined];

/** As Apache Avro's `Schema.toString()`. A type that a referenced schema defines appears only as its name. */
export function printAvro(schema: AvroSchema): string {
  const text = printJson(new Printer(schema, "stored").document());
  // Java writes the escapes of control characters in upper case.
  return text.replace(/\\(?:u00([01].)|.)/g, (all, hex?: string) => (hex ? `\\u00${hex.toUpperCase()}` : all));
}

/** Defines the referenced types too, and sorts attributes and aliases. Documentation and defaults remain. */
export function normalizeAvro(schema: AvroSchema): string {
  return normalizedJson(new Printer(schema, "normalized").document());
}

/** Defines each named type where it is first used. */
class Printer {
  readonly #schema: AvroSchema;
  readonly #sortsAliases: boolean;
  readonly #defined: Set<string>;

  constructor(schema: AvroSchema, purpose: "stored" | "normalized") {
    this.#schema = schema;
    this.#sortsAliases = purpose === "normalized";
    this.#defined = new Set(purpose === "stored" ? schema.referenced : []);
  }

  document(): JsonValue {
    return this.#type(this.#schema.type, "", 0);
  }

  #type(type: AvroType, namespace: string, depth: number): JsonValue {
    checkDepth(depth);
    if (type.kind === "union") return type.branches.map((branch) => this.#type(branch, namespace, depth + 1));
    if (isNamed(type))
      return this.#defined.has(type.name) ? this.#use(type, namespace) : this.#definition(type, namespace, depth);
    if (!("items" in type))
      return type.properties.size === 0 ? type.kind : objectOf([["type", type.kind], ...propertiesOf(type)]);
    const items = this.#type(type.items, namespace, depth + 1);
    return objectOf([["type", type.kind], [type.kind === "map" ? "values" : "items", items], ...propertiesOf(type)]);
  }

  #use({ name }: NamedType, namespace: string): string {
    if (name.includes(".")) return shortened(name, { namespace });
    // Without the dot, the name of a type without a namespace would stand for another type.
    const isHidden = namespace !== "" && this.#schema.named.has(fullNameOf(name, { namespace }));
    return isHidden || isPrimitiveName(name) ? `.${name}` : name;
  }

  #definition(type: NamedType, enclosing: string, depth: number): JsonValue {
    this.#defined.add(type.name);
    const namespace = namespaceOf(type.name);
    return objectOf([
      ["type", type.kind === "record" && type.isError ? "error" : type.kind],
      ["name", simpleNameOf(type.name)],
      ["namespace", namespace === enclosing ? undefined : namespace],
      ["doc", type.doc ?? undefined],
      ...this.#body(type, depth),
      ...propertiesOf(type),
      this.#aliases(Array.from(type.aliases, (alias) => shortened(alias, { namespace }))),
    ]);
  }

  #body(type: NamedType, depth: number): Attribute[] {
    if (type.kind === "fixed") return [["size", new JsonNumber(String(type.size))]];
    if (type.kind === "enum")
      return [
        ["symbols", type.symbols],
        ["default", type.default ?? undefined],
      ];
    const namespace = namespaceOf(type.name);
    return [["fields", Array.from(type.fields.values(), (field) => this.#field(field, namespace, depth))]];
  }

  #field(field: AvroField, namespace: string, depth: number): JsonValue {
    return objectOf([
      ["name", field.name],
      ["type", this.#type(field.type, namespace, depth + 1)],
      ["doc", field.doc ?? undefined],
      ["default", field.default === undefined ? undefined : withJavaNumbers(field.default)],
      ["order", field.order === "ascending" ? undefined : field.order],
      this.#aliases([...field.aliases]),
      ...propertiesOf(field),
    ]);
  }

  #aliases(aliases: string[]): Attribute {
    if (this.#sortsAliases) aliases.sort();
    return ["aliases", aliases.length === 0 ? undefined : aliases];
  }
}

const objectOf = (attributes: readonly Attribute[]): JsonValue =>
  new Map(attributes.filter((attribute): attribute is [string, JsonValue] => attribute[1] !== undefined));

const propertiesOf = ({ properties }: Pick<AvroField, "properties">): Attribute[] =>
  Array.from(properties, ([key, value]) => [key, withJavaNumbers(value)]);

function shortened(fullName: string, { namespace }: { readonly namespace: string }): string {
  const name = simpleNameOf(fullName);
  const isKeyword = isPrimitiveName(name) || ["record", "enum", "fixed", "array", "map", "union"].includes(name);
  return namespace !== "" && namespaceOf(fullName) === namespace && !isKeyword ? name : fullName;
}

/** Integers keep all their digits. Other numbers become doubles, in the form of Java's `Double.toString()`. */
function withJavaNumbers(json: JsonValue): JsonValue {
  if (isJsonArray(json)) return json.map(withJavaNumbers);
  if (isJsonObject(json)) return new Map(propertiesOf({ properties: json }) as [string, JsonValue][]);
  if (!(json instanceof JsonNumber) || !Number.isFinite(json.value)) return json;
  if (json.isIntegerLiteral) return json.source === "-0" ? new JsonNumber("0") : json;
  const magnitude = Math.abs(json.value);
  const isPlain = magnitude === 0 || (magnitude >= 1e-3 && magnitude < 1e7);
  const [digits = "", exponent] = (isPlain ? String(magnitude) : magnitude.toExponential()).split(/e\+?/);
  const sign = json.source.startsWith("-") ? "-" : "";
  return new JsonNumber(`${sign}${digits}${digits.includes(".") ? "" : ".0"}${isPlain ? "" : `E${exponent}`}`);
}
