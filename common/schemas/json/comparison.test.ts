import { describe, expect, test } from "@jest/globals";
import type { Incompatibility } from "../schema-language.ts";
import { jsonSchema } from "./language.ts";

function compare(
  pair: { writer: unknown; reader: unknown },
  changed: "reader" | "writer" = "reader",
): Incompatibility[] {
  const parse = (schema: unknown) => jsonSchema.parse({ text: JSON.stringify(schema), references: [] });
  return jsonSchema.incompatibilities({ reader: parse(pair.reader), writer: parse(pair.writer), changed });
}
const rules = (writer: unknown, reader: unknown): string =>
  compare({ writer, reader })
    .map(({ rule }) => rule)
    .join(" ");

const [text, integer, number, nothing] = ["string", "integer", "number", "null"].map((type) => ({ type }));
const open = (properties: object, more: object = {}) => ({ type: "object", properties, ...more });
const closed = (properties: object, more: object = {}) => open(properties, { additionalProperties: false, ...more });
const ref = (name: string) => ({ $ref: `#/$defs/${name}` });
const kind = (name: string) => closed({ kind: { const: name } }, { required: ["kind"] });
const draft7 = { $schema: "http://json-schema.org/draft-07/schema#" };

/** Two versions, the rules that the second one breaks as a reader, and those that the first one breaks. */
type Case = [first: unknown, second: unknown, backward: string, forward: string];

const cases: Record<string, Case[]> = {
  "content models": [
    [open({}), open({ a: text }), "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", ""],
    [open({}), open({ a: { title: "A" } }), "", ""],
    [closed({}), closed({ a: text }), "", "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"],
    [closed({}), closed({ a: false }), "", ""],
    [closed({}), open({ a: text }), "", "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL ADDITIONAL_PROPERTIES_REMOVED"],
    [open({}), open({}, { additionalProperties: text }), "ADDITIONAL_PROPERTIES_NARROWED", ""],
    [{ additionalProperties: integer }, { additionalProperties: number }, "", "TYPE_NARROWED"],
    [
      open({}, { additionalProperties: integer }),
      open({ a: number }, { additionalProperties: integer }),
      "",
      "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    ],
    [
      closed({}, { patternProperties: { _id$: number } }),
      closed({ a_id: integer, b: text }, { patternProperties: { _id$: number } }),
      "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
      "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
    ],
    [
      closed({}, { patternProperties: { "^a": text } }),
      closed({}, { patternProperties: { "^a": text, "^b": number } }),
      "",
      "ADDITIONAL_PROPERTIES_REMOVED",
    ],
    [{}, { patternProperties: { "^a": text } }, "PATTERN_PROPERTY_ADDED", ""],
    [
      { allOf: [open({ a: text })], unevaluatedProperties: false },
      { allOf: [open({ a: text, b: text })], unevaluatedProperties: false },
      "",
      "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
    ],
  ],
  "required properties and dependencies": [
    [open({ a: text }), open({ a: text }, { required: ["a"] }), "REQUIRED_ATTRIBUTE_ADDED", ""],
    [
      closed({}),
      closed({ a: {} }, { required: ["a"] }),
      "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL",
      "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
    ],
    [{}, { required: ["a"] }, "REQUIRED_ATTRIBUTE_ADDED", ""],
    [{}, { dependencies: { a: ["b"] } }, "DEPENDENCY_ARRAY_ADDED", ""],
    [{ dependencies: { a: ["b"] } }, { dependentRequired: { a: ["b", "c"] } }, "DEPENDENCY_ARRAY_EXTENDED", ""],
    [{}, { dependentSchemas: { a: { required: ["b"] } } }, "DEPENDENCY_SCHEMA_ADDED", ""],
    [{ dependencies: { a: { maxProperties: 2 } } }, { dependencies: { a: {} } }, "", "MAX_PROPERTIES_ADDED"],
  ],
  "types and values": [
    [text, number, "TYPE_CHANGED", "TYPE_CHANGED"],
    [integer, number, "", "TYPE_NARROWED"],
    [false, text, "", "TYPE_CHANGED"],
    [text, true, "", "TYPE_NARROWED"],
    [{ maximum: 5 }, { maximum: 6 }, "", "MAXIMUM_DECREASED"],
    [{ minimum: 5 }, { exclusiveMinimum: 5 }, "EXCLUSIVE_MINIMUM_ADDED", ""],
    [{ maximum: 5, exclusiveMaximum: true }, { exclusiveMaximum: 5 }, "", ""],
    [{ multipleOf: 0.3 }, { multipleOf: 0.1 }, "", "MULTIPLE_OF_EXPANDED"],
    [{ multipleOf: 20 }, { multipleOf: 8 }, "MULTIPLE_OF_CHANGED", "MULTIPLE_OF_CHANGED"],
    [{ minLength: 2 }, { minLength: 1, maxLength: 9 }, "MAX_LENGTH_ADDED", "MIN_LENGTH_INCREASED"],
    [{ enum: ["a"] }, { enum: ["b", "a"] }, "", "ENUM_ARRAY_NARROWED"],
    [{ const: "a" }, { const: "b" }, "ENUM_ARRAY_CHANGED", "ENUM_ARRAY_CHANGED"],
    [{ enum: ["a"] }, text, "", "ENUM_ADDED"],
    [{ title: "A", default: 1, "connect.index": 1 }, { title: "B", examples: [], "connect.index": 2 }, "", ""],
  ],
  "arrays and tuples": [
    [{ items: integer }, { items: number }, "", "TYPE_NARROWED"],
    [{}, { items: text, uniqueItems: true }, "ADDITIONAL_ITEMS_NARROWED UNIQUE_ITEMS_ADDED", ""],
    [{ items: [text] }, { prefixItems: [text, text] }, "ITEM_ADDED_TO_OPEN_CONTENT_MODEL", ""],
    [
      { items: [text], additionalItems: false },
      { prefixItems: [text, text], unevaluatedItems: false },
      "",
      "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
    ],
    [
      { items: integer },
      { prefixItems: [number], items: integer },
      "",
      "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    ],
    [{ contains: text, minContains: 2 }, { contains: text }, "", "MIN_CONTAINS_INCREASED"],
  ],
  combinators: [
    [text, { oneOf: [nothing, text] }, "", "TYPE_CHANGED"],
    [{ type: ["string", "null"], format: "date" }, { anyOf: [nothing, { ...text, format: "date" }] }, "", ""],
    [{ anyOf: [text, nothing] }, { oneOf: [nothing, number, text] }, "", "SUM_TYPE_NARROWED"],
    [{ oneOf: [integer, number] }, { anyOf: [integer, number] }, "", "COMBINED_TYPE_CHANGED"],
    [
      { oneOf: [kind("a"), kind("b")] },
      { oneOf: [kind("c"), kind("b"), kind("a")] },
      "",
      "COMBINED_TYPE_SUBSCHEMAS_CHANGED ENUM_ARRAY_CHANGED",
    ],
    [{ allOf: [text, { maxLength: 3 }] }, { allOf: [text] }, "", "MAX_LENGTH_ADDED"],
    [{ not: number }, { not: integer }, "", "NOT_TYPE_EXTENDED"],
  ],
  "keywords that are compared as text": [
    [{ pattern: "a" }, { pattern: "a|b" }, "PATTERN_CHANGED", "PATTERN_CHANGED"],
    [text, { ...text, format: "email" }, "FORMAT_ADDED", ""],
    [{ if: text, else: integer }, { if: text, else: number }, "IF_CHANGED", "IF_CHANGED"],
    [{ if: text, else: integer }, { if: { ...text, title: "A" }, else: integer }, "", ""],
    [
      { contains: ref("a"), $defs: { a: text } },
      { contains: ref("a"), $defs: { a: number } },
      "CONTAINS_CHANGED",
      "CONTAINS_CHANGED",
    ],
    [
      { anyOf: [open({ a: {} }), {}], unevaluatedProperties: false },
      { anyOf: [open({ b: {} }), {}], unevaluatedProperties: false },
      "UNEVALUATED_PROPERTIES_CHANGED",
      "UNEVALUATED_PROPERTIES_CHANGED",
    ],
  ],
  drafts: [
    [{ ...draft7, dependentRequired: { a: ["b"] } }, { dependentRequired: { a: ["b"] } }, "DEPENDENCY_ARRAY_ADDED", ""],
    [
      { ...draft7, ...ref("a"), ...text, $defs: { a: {} } },
      { ...ref("a"), ...text, $defs: { a: {} } },
      "TYPE_NARROWED",
      "",
    ],
  ],
  "Confluent's exceptions": [
    [open({ a: text }), open({ a: { ...text, default: "" } }, { required: ["a"] }), "", ""],
    [integer, { oneOf: [integer, number] }, "", "TYPE_NARROWED"],
    [{ properties: { a: text } }, open({ a: text }), "", ""],
    [{ ...text, "connect.type": "bytes" }, { ...number, "connect.type": "bytes" }, "", ""],
  ],
  recursion: [
    [open({ next: { $ref: "#" }, a: integer }), open({ next: { $ref: "#" }, a: number }), "", "TYPE_NARROWED"],
    [{ items: { $ref: "#" } }, { items: { items: ref("a") }, $defs: { a: { items: ref("a") } } }, "", ""],
  ],
};

describe.each(Object.entries(cases))("%s", (_, table) => {
  test.each(table)("%j and %j", (first, second, backward, forward) => {
    expect([rules(first, second), rules(second, first)]).toEqual([backward, forward]);
    expect([rules(first, first), rules(second, second)]).toEqual(["", ""]);
  });
});

test("a message names the path and the remedy, for a new reader and for a new writer", () => {
  const nullable = (schema: object) => open({ address: { oneOf: [nothing, schema] } });
  const pair = { writer: nullable(open({})), reader: nullable(open({ zip: text })) };
  expect(compare(pair)).toEqual([
    {
      rule: "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
      path: "#/properties/address/oneOf/1/properties/zip",
      problem: expect.stringMatching(/^the new schema restricts the property "zip", but the old schema allows it/),
      remedy: expect.stringContaining('"additionalProperties": false'),
    },
  ]);
  expect(compare(pair, "writer")).toMatchObject([
    { problem: expect.stringMatching(/^the old schema restricts/), remedy: "keep the property" },
  ]);
});

test("a pair that was accepted on the assumption of an incompatible pair is compared again", () => {
  const definitions = (type: unknown) => ({ a: open({ b: ref("b"), value: type }), b: open({ a: ref("a") }) });
  const writer = { ...open({ first: ref("a"), second: ref("b") }), $defs: definitions(text) };
  const reader = { ...open({ first: { anyOf: [ref("a"), {}] }, second: ref("b") }), $defs: definitions(number) };
  expect(rules(writer, reader)).toBe("TYPE_CHANGED");
});

test("a pattern that backtracks exponentially is evaluated in linear time", () => {
  const name = `${"a".repeat(200)}!`;
  const patterns = { patternProperties: { "^(a+)+$": text } };
  expect(rules(closed({}, patterns), closed({ [name]: number }, patterns))).toBe("");
});

test("a pattern that RE2 does not support may match any name", () => {
  const patterns = { patternProperties: { "^(?=(a+)+$)": text } };
  expect(rules(closed({ b: number }, patterns), closed({ b: number }, patterns))).toBe("");
  expect(rules(closed({}, patterns), closed({ b: number }, patterns))).toMatch(/^PROPERTY_ADDED_NOT_COVERED/);
  const both = { allOf: [open({ b: text }), closed({}, patterns)] };
  expect(rules(both, both)).toBe("");
});

const chain = (length: number, link: (next: object) => object, last: unknown) => ({
  ...ref("0"),
  $defs: { ...Array.from({ length }, (_, index) => link(ref(`${index + 1}`))), [length]: last },
});

test("definitions that are used many times are compared once", () => {
  const version = (last: unknown) => chain(100, (next) => open({ a: next, b: next }), last);
  expect(rules(version(integer), version(number))).toBe("");
  expect(rules(version(number), version(integer))).toBe("TYPE_NARROWED");
});

test("a union of many event types may gain a branch at its start", () => {
  const oneOf = Array.from({ length: 500 }, (_, index) => kind(`event${index}`));
  expect(rules({ oneOf }, { oneOf: [kind("new"), ...oneOf.toReversed()] })).toBe("");
});

test("a chain of references is rejected before it overflows the stack", () => {
  const schema = chain(2000, (next) => open({ a: next }), text);
  expect(() => rules(schema, schema)).toThrow("nested more than 400 levels deep");
});

test("a comparison that takes exponential time is rejected", () => {
  const either = (name: string) => ({ anyOf: [{ required: [name] }, { required: [name, "z"] }] });
  const writer = { allOf: Array.from({ length: 40 }, (_, index) => either(`p${index}`)) };
  expect(rules(writer, writer)).toBe("");
  expect(() => rules(writer, { required: ["p38", "p39"] })).toThrow("too complex to compare");
});

test("limits are compared with all digits of an integer", () => {
  const parse = (maximum: bigint) => jsonSchema.parse({ text: `{"maximum":${maximum}}`, references: [] });
  const [higher, lower] = [parse(2n ** 63n), parse(2n ** 63n - 1n)];
  expect(jsonSchema.incompatibilities({ reader: higher, writer: lower, changed: "reader" })).toEqual([]);
  expect(jsonSchema.incompatibilities({ reader: lower, writer: higher, changed: "reader" })).toMatchObject([
    { rule: "MAXIMUM_DECREASED" },
  ]);
});
