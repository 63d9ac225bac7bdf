import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue } from "../json-text.ts";
import { reject } from "../limits.ts";

/** Null if `$schema` names no known draft: validators then differ, so the keywords of all drafts apply. */
export type Draft = 4 | 6 | 7 | 2019 | 2020 | null;

const META_SCHEMA = /^https?:\/\/json-schema\.org\/(?:draft-0([467])|draft\/(2019)-09|draft\/(2020)-12)\/schema#?$/;

export function draftOf(uri: JsonValue | undefined): Draft {
  const match = typeof uri === "string" ? META_SCHEMA.exec(uri) : null;
  return match === null ? null : (Number(match[1] ?? match[2] ?? match[3]) as Draft);
}

/** A set of types is a bit mask. */
export const TYPES = { null: 1, boolean: 2, integer: 4, number: 12, string: 16, array: 32, object: 64 } as const;
export const ANY_TYPE = 127;

export const isSchema = (value: JsonValue | undefined): value is JsonObject | boolean =>
  typeof value === "boolean" || isJsonObject(value);
export const asList = (value: JsonValue): readonly JsonValue[] => (isJsonArray(value) ? value : [value]);
export const pointerToken = (name: string): string => name.replaceAll("~", "~0").replaceAll("/", "~1");

/** What a keyword's value must be. */
interface Shape {
  readonly expected: string;
  readonly fits: (value: JsonValue, draft: Draft) => boolean;
  /** Where the value has subschemas: it is one or a list of them, or it maps names to them. */
  readonly schemas?: "direct" | "named";
}

const isText = (value: JsonValue): value is string => typeof value === "string";
const isNames = (value: JsonValue): boolean => isJsonArray(value) && value.every(isText);
const isSchemas = (value: JsonValue): boolean => isJsonArray(value) && value.every(isSchema);
const mapOf = (fits: (member: JsonValue) => boolean) => (value: JsonValue) =>
  isJsonObject(value) && [...value.values()].every(fits);

/** Checks the syntax, and runs nothing. Java's inline flags, atomic groups and possessive quantifiers are valid. */
function isPattern(value: JsonValue): boolean {
  if (!isText(value)) return false;
  const source = value.replace(/\(\?(?:>|[a-zA-Z-]{1,16}:|P<\w{1,64}>)/g, "(?:").replace(/\(\?[a-zA-Z-]{1,16}\)/g, "");
  return ["", "u"].some((flags) => {
    try {
      return Boolean(new RegExp(source.replace(/([*+?}])\+/g, "$1"), flags));
    } catch {
      return false;
    }
  });
}

const anything: Shape = { expected: "a value", fits: () => true };
const text: Shape = { expected: "a string", fits: isText };
const number: Shape = { expected: "a number", fits: (value) => value instanceof JsonNumber };
const count: Shape = {
  expected: "an integer that is not negative",
  fits: (value) => value instanceof JsonNumber && Number.isInteger(value.value) && value.value >= 0,
};
const exclusiveBound: Shape = {
  expected: "a number, or a boolean in draft 4",
  fits: (value, draft) => (typeof value === "boolean" ? (draft ?? 4) === 4 : draft !== 4 && number.fits(value, draft)),
};
const schema: Shape = { expected: "a schema (an object or a boolean)", fits: isSchema, schemas: "direct" };
const schemaList: Shape = {
  expected: "an array of at least one schema",
  fits: (value) => isSchemas(value) && asList(value).length > 0,
  schemas: "direct",
};
const schemaMap: Shape = { expected: "an object whose values are schemas", fits: mapOf(isSchema), schemas: "named" };

const each = (shape: Shape, names: string): [string, Shape][] => names.split(" ").map((name) => [name, shape]);

/** The keywords that decide whether a document is valid. The specification makes all others annotations. */
const ASSERTIONS = new Map<string, Shape>([
  ...each(text, "$ref $dynamicRef $recursiveRef format contentEncoding contentMediaType"),
  ...each(number, "minimum maximum"),
  ...each(exclusiveBound, "exclusiveMinimum exclusiveMaximum"),
  ...each(count, "minLength maxLength minItems maxItems minContains maxContains minProperties maxProperties"),
  ...each(schema, "not if then else contains additionalItems unevaluatedItems"),
  ...each(schema, "propertyNames additionalProperties unevaluatedProperties"),
  ...each(schemaList, "allOf anyOf oneOf prefixItems"),
  ...each(schemaMap, "properties dependentSchemas"),
  ...Object.entries<Shape>({
    const: anything,
    enum: { expected: "an array", fits: isJsonArray },
    type: {
      expected: `one or more of ${Object.keys(TYPES).join(", ")}`,
      fits: (value) => asList(value).length > 0 && asList(value).every((it) => isText(it) && Object.hasOwn(TYPES, it)),
    },
    multipleOf: { expected: "a number above 0", fits: (value) => value instanceof JsonNumber && value.value > 0 },
    pattern: { expected: "a regular expression", fits: isPattern },
    uniqueItems: { expected: "a boolean", fits: (value) => typeof value === "boolean" },
    required: { expected: "an array of property names", fits: isNames },
    dependentRequired: { expected: "an object whose values are arrays of property names", fits: mapOf(isNames) },
    items: {
      expected: "a schema, or an array of schemas before draft 2020-12, which has prefixItems for tuples",
      fits: (value, draft) => isSchema(value) || (draft !== 2020 && isSchemas(value)),
      schemas: "direct",
    },
    patternProperties: {
      expected: "an object that maps regular expressions to schemas",
      fits: (value) => mapOf(isSchema)(value) && [...(value as JsonObject).keys()].every(isPattern),
      schemas: "named",
    },
    dependencies: {
      expected: "an object whose values are schemas or arrays of property names",
      fits: mapOf((member) => isSchema(member) || isNames(member)),
      schemas: "named",
    },
  }),
]);

const SHAPES = new Map<string, Shape>([
  ...ASSERTIONS,
  ...each(text, "$schema $id $anchor $dynamicAnchor title description"),
  ...each(schemaMap, "$defs definitions"),
]);

/** Whether the keyword restricts documents in any draft. */
export const isAssertion = (keyword: string): boolean => ASSERTIONS.has(keyword);

const FIRST_DRAFTS = new Map(
  Object.entries({
    6: "const contains propertyNames",
    7: "if then else contentEncoding contentMediaType",
    2019: `$recursiveRef dependentRequired dependentSchemas minContains maxContains
      unevaluatedItems unevaluatedProperties`,
    2020: "$dynamicRef prefixItems",
  }).flatMap(([draft, names]) => names.split(/\s+/).map((name) => [name, Number(draft)] as const)),
);

const isInDraft = (keyword: string, draft: Draft): boolean => (draft ?? Infinity) >= (FIRST_DRAFTS.get(keyword) ?? 0);

/** Checks the values of one schema's keywords, but not those of its subschemas. Returns the subschemas by path. */
export function checkKeywords(json: JsonObject, draft: Draft, path: string): [string, JsonValue][] {
  return [...json].flatMap(([keyword, value]) => {
    const shape = SHAPES.get(keyword);
    if (shape === undefined || !isInDraft(keyword, draft)) return [];
    if (!shape.fits(value, draft)) reject(`${path}/${keyword} must be ${shape.expected}`);
    return subschemasOf(keyword, value);
  });
}

/** The subschemas in a keyword's value, with their relative paths. */
export function subschemasOf(keyword: string, value: JsonValue): [string, JsonValue][] {
  const { schemas } = SHAPES.get(keyword)!;
  if (schemas === undefined) return [];
  if (schemas === "direct")
    return isJsonArray(value) ? value.map((item, index) => [`${keyword}/${index}`, item]) : [[keyword, value]];
  const members = [...(value as JsonObject)].filter(([, member]) => isSchema(member));
  return members.map(([name, member]) => [`${keyword}/${pointerToken(name)}`, member]);
}

/** The keywords that a validator of this draft applies. Up to draft 7, it ignores the siblings of `$ref`. */
export function assertionsOf(json: JsonObject, draft: Draft): JsonObject {
  const hasOnlyRef = json.has("$ref") && draft !== null && draft <= 7;
  return new Map(
    [...json].filter(([name]) => (hasOnlyRef ? name === "$ref" : ASSERTIONS.has(name) && isInDraft(name, draft))),
  );
}
