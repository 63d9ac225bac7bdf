/* The keywords of JSON Schema that have no subschemas. `Documents` has checked the types of their values. */
import { excerpt } from "#schemas/avro/model.ts";
import { asList, type Draft } from "#schemas/json/keywords.ts";
import {
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  normalizedJson,
  printJson,
} from "#schemas/json-text.ts";
import { compareNumbers, isInteger, isMultiple } from "./exact-numbers.ts";
import { compilePattern } from "./patterns.ts";

/** Returns what is wrong with a value, or null. */
export type Assertion = (json: JsonValue) => string | null;
type Compile = (value: JsonValue, keywords: JsonObject) => Assertion;

export function hasType(json: JsonValue, names: JsonValue, draft: Draft): boolean {
  const types = asList(names);
  if (json instanceof JsonNumber) {
    if (types.includes("number")) return true;
    // Since draft 6, 1.0 is an integer.
    return types.includes("integer") && (draft === 4 ? json.isIntegerLiteral : isInteger(json));
  }
  return types.includes(json === null ? "null" : isJsonArray(json) ? "array" : typeof json);
}

function oneOfValues(values: readonly JsonValue[]): Assertion {
  const allowed = new Set(values.map(normalizedJson));
  const problem = `must be ${values.length === 1 ? "" : "one of "}${excerpt(values.map(printJson).join(", "))}`;
  return (json) => (allowed.has(normalizedJson(json)) ? null : problem);
}

function bounded(bound: JsonValue, operator: "<" | ">", isExclusive: boolean): Assertion {
  // In draft 4, an exclusive bound is a boolean that modifies the inclusive bound.
  if (!(bound instanceof JsonNumber)) return () => null;
  return (json) => {
    if (!(json instanceof JsonNumber)) return null;
    const order = compareNumbers(json, { bound });
    const isWithin = order === 0 ? !isExclusive : order < 0 === (operator === "<");
    return isWithin ? null : `must be ${operator}${isExclusive ? "" : "="} ${bound.source}`;
  };
}

/** @param sizeOf  Null for a value of another type. */
function sizeLimits(suffix: string, unit: string, sizeOf: (json: JsonValue) => number | null): [string, Compile][] {
  const limit = (isMinimum: boolean): Compile => {
    return (value) => (json) => {
      const [size, bound] = [sizeOf(json), (value as JsonNumber).value];
      if (size === null || (isMinimum ? size >= bound : size <= bound)) return null;
      return `must not have ${isMinimum ? "fewer" : "more"} than ${bound} ${unit}`;
    };
  };
  return [
    [`min${suffix}`, limit(true)],
    [`max${suffix}`, limit(false)],
  ];
}

function codePointCount(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at += text.codePointAt(at)! > 0xffff ? 2 : 1) count++;
  return count;
}

function matching(pattern: string): Assertion {
  // An unsupported pattern rejects only the records that need it.
  let compiled: RegExp | undefined;
  return (json) => {
    if (typeof json !== "string") return null;
    compiled ??= compilePattern(pattern);
    return compiled.test(json) ? null : `must match pattern "${excerpt(pattern)}"`;
  };
}

function missingProperties(json: JsonValue, names: JsonValue): string | null {
  if (!isJsonObject(json) || !isJsonArray(names)) return null;
  const missing = (names as readonly string[]).filter((name) => !json.has(name));
  return missing.length === 0 ? null : `must have required properties ${excerpt(missing.join(", "))}`;
}

const dependentProperties: Compile = (dependencies) => (json) => {
  if (!isJsonObject(json)) return null;
  for (const [name, names] of dependencies as JsonObject) {
    const problem = json.has(name) ? missingProperties(json, names) : null;
    if (problem !== null) return `${problem}, because it has ${excerpt(name)}`;
  }
  return null;
};

const hasDuplicates = (json: JsonValue): boolean =>
  isJsonArray(json) && new Set(json.map(normalizedJson)).size < json.length;

const ASSERTIONS = new Map<string, Compile>([
  ...sizeLimits("Length", "characters", (json) => (typeof json === "string" ? codePointCount(json) : null)),
  ...sizeLimits("Items", "items", (json) => (isJsonArray(json) ? json.length : null)),
  ...sizeLimits("Properties", "properties", (json) => (isJsonObject(json) ? json.size : null)),
  ...Object.entries<Compile>({
    const: (value) => oneOfValues([value]),
    enum: (values) => oneOfValues(asList(values)),
    minimum: (bound, keywords) => bounded(bound, ">", keywords.get("exclusiveMinimum") === true),
    maximum: (bound, keywords) => bounded(bound, "<", keywords.get("exclusiveMaximum") === true),
    exclusiveMinimum: (bound) => bounded(bound, ">", true),
    exclusiveMaximum: (bound) => bounded(bound, "<", true),
    multipleOf: (divisor) => (json) => {
      const isValid = !(json instanceof JsonNumber) || isMultiple(json, { of: divisor as JsonNumber });
      return isValid ? null : `must be multiple of ${printJson(divisor)}`;
    },
    pattern: (pattern) => matching(pattern as string),
    uniqueItems: (isSet) => (json) => (isSet === true && hasDuplicates(json) ? "must not have duplicate items" : null),
    required: (names) => (json) => missingProperties(json, names),
    dependentRequired: dependentProperties,
    dependencies: dependentProperties,
  }),
]);

export const compileAssertions = (keywords: JsonObject): Assertion[] =>
  [...keywords].flatMap(([keyword, value]) => ASSERTIONS.get(keyword)?.(value, keywords) ?? []);
