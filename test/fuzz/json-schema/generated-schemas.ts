import { isObject } from "#base/shape.ts";
import type { SeededRandom } from "../../harness/random.ts";

export type Schema = boolean | Keywords;
export type Keywords = Record<string, unknown>;

/* Schemas and documents draw from few names and values, so that they often meet each other's boundaries. */
export const NAMES = ["a", "b", "ab", "c"];
export const NUMBERS = [-1, 0, 0.5, 1, 1.5, 2, 3, 4, 6];
export const STRINGS = ["", "a", "b", "ab", "abc"];
export const TYPES = ["null", "boolean", "integer", "number", "string", "array", "object"];
const PATTERNS = ["^a", "^b", "b$", "^a?b", "^(?!a)"];
const VALUES = [null, true, 0, 1, 1.5, "a", "ab", [], [1], {}, { a: 1 }];
const DEFINITIONS = ["first", "second"];

export const pick = <Item>(random: SeededRandom, items: readonly Item[]): Item => items[random.below(items.length)]!;

/** In Jest, `structuredClone` returns objects of another realm, which Ajv does not find equal to ours. */
export const copyOf = (schema: Keywords): Keywords => JSON.parse(JSON.stringify(schema)) as Keywords;

/** The keywords that a change may replace by each other. */
const RELATED = [
  ["allOf", "anyOf", "oneOf"],
  ["minimum", "exclusiveMinimum"],
  ["maximum", "exclusiveMaximum"],
];

/** The keywords under which a looser subschema can make the schema stricter. */
export const NEGATING = ["not", "if", "contains"];

/** Generates schemas of draft 2020-12 or draft 7, and small changes to them. */
export class SchemaGenerator {
  readonly #random: SeededRandom;
  readonly #isDraft7: boolean;

  constructor(random: SeededRandom, draft: 7 | 2020) {
    this.#random = random;
    this.#isDraft7 = draft === 7;
  }

  root(): Keywords {
    const definitions = Object.fromEntries(DEFINITIONS.map((name) => [name, this.#keywords(1)]));
    return { ...this.#keywords(2), definitions };
  }

  /** Returns a copy in which one subschema has changed. */
  changed(root: Keywords): Keywords {
    const random = this.#random;
    const copy = copyOf(root);
    const places = [copy, ...subschemasOf(copy, (keyword) => !NEGATING.includes(keyword))];
    const schema = pick(random, places);
    const keywords = Object.keys(schema).filter((keyword) => keyword !== "definitions");
    if (keywords.length === 0 || "$ref" in schema || random.chance(0.25)) {
      // Ajv applies the siblings of $ref even in draft 7.
      if (this.#isDraft7) delete schema["$ref"];
      Object.assign(schema, this.#keyword(pick(random, Object.keys(this.#values(0))), 1));
      return copy;
    }
    const keyword = pick(random, keywords);
    const [old, fresh] = [schema[keyword], this.#keyword(keyword, 1)[keyword]];
    const choice = random.below(5);
    if (choice === 0) delete schema[keyword];
    else if (choice === 1 && RELATED.flat().includes(keyword)) this.#rename(schema, keyword);
    else if (choice === 1) this.#wrapInUnion(schema, keywords);
    else if (choice === 2 || NEGATING.includes(keyword)) schema[keyword] = fresh;
    else if (Array.isArray(old) && Array.isArray(fresh))
      schema[keyword] = choice === 3 && old.length > 1 ? old.slice(0, -1) : [...new Set([...old, ...fresh])];
    else if (isObject(old) && isObject(fresh) && NAMING.includes(keyword))
      schema[keyword] = choice === 3 ? Object.fromEntries(Object.entries(old).slice(1)) : { ...fresh, ...old };
    else schema[keyword] = fresh;
    return copy;
  }

  #rename(schema: Keywords, keyword: string): void {
    const value = schema[keyword];
    delete schema[keyword];
    schema[pick(this.#random, RELATED.find((keywords) => keywords.includes(keyword))!)] = value;
  }

  #wrapInUnion(schema: Keywords, keywords: readonly string[]): void {
    const branch = Object.fromEntries(keywords.map((keyword) => [keyword, schema[keyword]]));
    for (const keyword of keywords) delete schema[keyword];
    schema[pick(this.#random, ["anyOf", "oneOf"])] = [this.#keywords(0), branch];
  }

  /** For a property or an item. Only there are references generated, so that every recursion descends. */
  #member(depth: number): Schema {
    const random = this.#random;
    if (random.chance(0.15)) return random.chance(0.5);
    if (random.chance(0.2)) return { $ref: pick(random, ["#", ...DEFINITIONS.map((name) => `#/definitions/${name}`)]) };
    return { ...this.#keywords(depth), ...(random.chance(0.1) ? { default: null } : {}) };
  }

  #keywords(depth: number): Keywords {
    const random = this.#random;
    const type = pick(random, depth > 0 ? [...TYPES, "object", "object", "object", "array", "any", "any"] : TYPES);
    const schema: Keywords = type === "any" || random.chance(0.15) ? {} : { type };
    const candidates = [...(KEYWORDS[type] ?? []), ...(random.chance(0.3) ? KEYWORDS["any"]! : [])];
    if (type === "object" && depth > 0) Object.assign(schema, this.#keyword("properties", depth));
    for (let count = random.below(4); count > 0 && depth >= 0 && candidates.length > 0; count--)
      Object.assign(schema, this.#keyword(pick(random, candidates), depth));
    return schema;
  }

  #keyword(name: string, depth: number): Keywords {
    const value = this.#values(depth - 1)[name];
    return value === undefined ? {} : { [name]: value() };
  }

  #values(depth: number): Record<string, () => unknown> {
    const random = this.#random;
    const some = <Item>(items: readonly Item[]): Item[] => [...new Set([0, 1].map(() => pick(random, items)))];
    const named = (names: string[], make: () => unknown) => () =>
      Object.fromEntries(some(names).map((it) => [it, make()]));
    const listed = (make: () => unknown) => () => Array.from({ length: random.between(1, 3) }, make);
    const each = (names: string, make: () => unknown) => Object.fromEntries(names.split(" ").map((it) => [it, make]));
    const [member, inPlace] = [() => this.#member(depth), () => this.#keywords(depth)];
    const rest = () => (random.chance(0.6) ? false : member());
    // These use none of Confluent's exceptions, which a negation would reverse.
    const plain = () =>
      pick(random, [
        { type: some(TYPES) },
        { enum: some(VALUES) },
        { required: some(NAMES) },
        { minimum: random.below(3) },
      ]);
    const common = {
      ...each("minimum maximum exclusiveMinimum exclusiveMaximum", () => pick(random, NUMBERS)),
      ...each("minLength maxLength minItems maxItems minProperties maxProperties", () => random.below(4)),
      ...each("allOf anyOf oneOf", listed(inPlace)),
      ...each("then else", inPlace),
      ...each(NEGATING.join(" "), plain),
      type: () => some(TYPES),
      enum: () => some(VALUES),
      const: () => pick(random, VALUES),
      multipleOf: () => pick(random, [0.5, 1, 2, 3, 6]),
      pattern: () => pick(random, PATTERNS),
      uniqueItems: () => random.chance(0.8),
      required: () => some(NAMES),
      properties: named(NAMES, member),
      patternProperties: named(PATTERNS, member),
      additionalProperties: rest,
      propertyNames: () => ({ maxLength: random.below(3) }),
    };
    if (this.#isDraft7) {
      const dependencies = named(NAMES, () => (random.chance(0.5) ? some(NAMES) : inPlace()));
      return { ...common, dependencies, additionalItems: rest, items: random.chance(0.5) ? member : listed(member) };
    }
    return {
      ...common,
      ...each("items unevaluatedItems unevaluatedProperties", rest),
      ...each("minContains maxContains", () => random.below(3)),
      prefixItems: listed(member),
      dependentRequired: named(NAMES, () => some(NAMES)),
      dependentSchemas: named(NAMES, inPlace),
    };
  }
}

const NUMERIC = "minimum maximum exclusiveMinimum exclusiveMaximum multipleOf";
const KEYWORDS: Record<string, string[]> = Object.fromEntries(
  Object.entries({
    integer: NUMERIC,
    number: NUMERIC,
    string: "minLength maxLength pattern",
    array: `items items prefixItems additionalItems unevaluatedItems minItems maxItems uniqueItems
      contains minContains maxContains`,
    object: `required required additionalProperties additionalProperties patternProperties unevaluatedProperties
      minProperties maxProperties propertyNames dependencies dependentRequired dependentSchemas`,
    any: "type enum const allOf anyOf anyOf oneOf oneOf not if then else",
  }).map(([type, keywords]) => [type, keywords.split(/\s+/)]),
);

const NAMING = [
  "properties",
  "patternProperties",
  "dependencies",
  "dependentRequired",
  "dependentSchemas",
  "definitions",
];
const LITERAL = ["enum", "const", "default"];

/** All schema objects below `schema` that are reached through the given keywords. */
export function subschemasOf(schema: Keywords, follows: (keyword: string) => boolean): Keywords[] {
  return Object.entries(schema)
    .filter(([keyword]) => follows(keyword) && !LITERAL.includes(keyword))
    .flatMap(([keyword, value]) => (NAMING.includes(keyword) ? Object.values(value as Keywords) : [value].flat()))
    .filter(isObject)
    .flatMap((child) => [child, ...subschemasOf(child, follows)]);
}
