import { isJsonArray, isJsonObject, JsonNumber, type JsonValue, normalizedJson, printJson } from "../json-text.ts";
import { checkDepth, reject } from "../limits.ts";
import {
  type AvroField,
  type AvroSchema,
  type AvroType,
  branchNameOf,
  describeType,
  excerpt,
  isNamed,
  isPrimitiveName,
  type NamedType,
  type RecordType,
  simpleNameOf,
} from "./model.ts";

/** Apache Avro's Java library accepts the letters and digits of Unicode's basic plane. */
const NAME = /^(?!.*[\u{10000}-\u{10FFFF}])[\p{L}_][\p{L}\p{Nd}_]*$/u;
/** The longest array in Java. */
const FIXED_BYTES_MAX = 2 ** 31 - 9;

/** Rejects a schema that would change its meaning when it is printed. */
export function checkDefinitions({ definitions, named }: AvroSchema): void {
  for (const type of definitions) {
    const first = named.get(type.name)!;
    if (type.name.startsWith(".")) reject(`the namespace of ${type.name} must not start with a dot`);
    if (first !== type && normalizedJson(outline(first)) !== normalizedJson(outline(type)))
      reject(`the type ${type.name} has two different definitions; define it once, and use its name elsewhere`);
  }
}

/** What two definitions of a name must agree on. As in Apache Avro, documentation and aliases may differ. */
function outline(type: NamedType): JsonValue {
  const use = (used: AvroType): JsonValue => {
    if (isNamed(used)) return used.name;
    if (used.kind === "union") return ["union", ...used.branches.map(use)];
    return [used.kind, used.properties, "items" in used ? use(used.items) : null];
  };
  if (type.kind !== "record") return [type.properties, type.kind === "enum" ? type.symbols : String(type.size)];
  const fields = Array.from(type.fields.values(), (field): JsonValue => {
    return [field.name, use(field.type), field.order, field.properties, field.default === undefined || [field.default]];
  });
  return [type.properties, type.kind, fields];
}

/** The first of Apache Avro's rules that the schema's own text violates; otherwise null. */
export function violationOf(schema: AvroSchema): string | null {
  const defaults = new Defaults();
  const own = schema.definitions.values().filter(({ name }) => !schema.referenced.has(name));
  const [first = null] = unionViolations(schema.type);
  return schema.flaw ?? first ?? own.flatMap((type) => definitionViolations(type, defaults)).next().value ?? null;
}

function* nameViolations(name: string, role: string): Generator<string> {
  if (NAME.test(name)) return;
  const rule = "must start with a letter or _, and contain only letters, digits and _";
  yield `${excerpt(JSON.stringify(name))}, ${role}, ${rule}`;
}

function* definitionViolations(type: NamedType, defaults: Defaults): Generator<string> {
  const { name } = type;
  for (const part of name.split(".")) yield* nameViolations(part, `in the name ${name}`);
  if (isPrimitiveName(name)) yield `the ${type.kind} ${name} must not have the name of a primitive type`;
  for (const alias of type.aliases) yield* nameViolations(simpleNameOf(alias), `an alias of ${name}`);
  if (type.kind === "record") {
    for (const field of type.fields.values()) yield* fieldViolations(field, type, defaults);
  } else if (type.kind === "enum") {
    for (const symbol of type.symbols) yield* nameViolations(symbol, `a symbol of ${name}`);
    for (const symbol of repeated(type.symbols)) yield `the enum ${name} has the symbol ${excerpt(symbol)} twice`;
    if (type.default !== null && !type.symbols.includes(type.default))
      yield `the default of the enum ${name} must be one of its symbols`;
  } else if (type.size > FIXED_BYTES_MAX) {
    yield `the size of ${name} must be at most ${FIXED_BYTES_MAX}`;
  }
}

function* fieldViolations(field: AvroField, record: RecordType, defaults: Defaults): Generator<string> {
  const path = `${record.name}.${field.name}`;
  yield* nameViolations(field.name, `a field of ${record.name}`);
  if (!["ascending", "descending", "ignore"].includes(field.order))
    yield `the order of ${path} must be ascending, descending or ignore`;
  for (const violation of unionViolations(field.type)) yield `in ${path}, ${violation}`;
  if (field.default === undefined || defaults.isValidFor(field, 0)) return;
  const problem = `the default of ${path}, ${excerpt(printJson(field.default))}, is not a value of its type`;
  const remedy = field.default === null ? '; to allow null, use a union with "null"' : "";
  yield `${problem} ${describeType(field.type)}${remedy}`;
}

function* unionViolations(type: AvroType): Generator<string> {
  if ("items" in type) yield* unionViolations(type.items);
  if (type.kind !== "union") return;
  for (const name of repeated(type.branches.map(branchNameOf))) yield `a union contains the type ${name} twice`;
  for (const branch of type.branches) yield* unionViolations(branch);
}

function* repeated(names: readonly string[]): Generator<string> {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) yield name;
    seen.add(name);
  }
}

function isInteger(value: JsonValue, bits: number): boolean {
  if (!(value instanceof JsonNumber && value.isIntegerLiteral)) return false;
  return BigInt.asIntN(bits, BigInt(value.source)) === BigInt(value.source);
}

class Defaults {
  /** Without these results, nested unions of records would take exponential time. */
  readonly #results = new Map<RecordType, Map<JsonValue, boolean>>();

  isValidFor({ type, default: value }: AvroField, depth: number): boolean {
    const isFloat = type.kind === "float" || type.kind === "double";
    if (isFloat && (value === "NaN" || value === "Infinity" || value === "-Infinity")) return true;
    return value !== undefined && this.#isValid(value, type, depth);
  }

  #isValid(value: JsonValue, type: AvroType, depth: number): boolean {
    // A default of a recursive type can be deeper than the type is written.
    checkDepth(depth / 2);
    switch (type.kind) {
      case "null":
        return value === null;
      case "boolean":
        return typeof value === "boolean";
      case "int":
      case "long":
        return isInteger(value, type.kind === "int" ? 32 : 64);
      case "float":
      case "double":
        return value instanceof JsonNumber;
      case "string":
      case "bytes":
      case "enum":
      case "fixed":
        // Apache Avro checks neither the symbol nor the length.
        return typeof value === "string";
      case "array":
        return isJsonArray(value) && value.every((item) => this.#isValid(item, type.items, depth + 1));
      case "map":
        return isJsonObject(value) && value.values().every((item) => this.#isValid(item, type.items, depth + 1));
      case "union":
        return type.branches.some((branch) => this.#isValid(value, branch, depth + 1));
      case "record":
        return this.#isValidRecord(value, type, depth + 1);
    }
  }

  #isValidRecord(value: JsonValue, type: RecordType, depth: number): boolean {
    if (!isJsonObject(value)) return false;
    const results = this.#results.get(type) ?? new Map<JsonValue, boolean>();
    const known = results.get(value);
    if (known !== undefined) return known;
    // A default that needs itself is infinite.
    this.#results.set(type, results.set(value, false));
    const isValid = type.fields.values().every((field) => {
      const member = value.get(field.name);
      return member === undefined ? this.isValidFor(field, depth) : this.#isValid(member, field.type, depth);
    });
    results.set(value, isValid);
    return isValid;
  }
}
