import { expect, test } from "@jest/globals";
import { jsonSchema, type JsonSchema } from "./language.ts";

const parse = (schema: unknown, references: Record<string, unknown> = {}): JsonSchema =>
  jsonSchema.parse({
    text: JSON.stringify(schema),
    references: Object.entries(references).map(([name, json]) => ({ name, text: JSON.stringify(json) })),
  });
const canonical = (text: string) => jsonSchema.canonical(jsonSchema.parse({ text, references: [] }));
const draft4 = { $schema: "http://json-schema.org/draft-04/schema#" };
const draft7 = { $schema: "http://json-schema.org/draft-07/schema#" };
const draft2020 = { $schema: "https://json-schema.org/draft/2020-12/schema" };

test("the stored text loses only white space and the BOM", () => {
  const { text } = canonical('\uFEFF{ "type": "integer",\r\n "maximum": 9223372036854775807, "x-b": 1.0 }\r\n');
  expect(text).toBe('{"type":"integer","maximum":9223372036854775807,"x-b":1.0}');
});

test("the order of keys does not change a schema's identity, but a description does", () => {
  const { normalized } = canonical('{"type":"string","title":"A"}');
  expect(canonical('{ "title": "A", "type": "string" }').normalized).toBe(normalized);
  expect(canonical('{"type":"string","title":"A","description":""}').normalized).not.toBe(normalized);
});

test.each<[unknown, string]>([
  [[], "it must be an object or a boolean"],
  [{ type: "record" }, "#/type must be one or more of null, boolean"],
  [{ properties: { "a/b": { required: true } } }, "#/properties/a~1b/required must be an array of property names"],
  [{ properties: { a: "string" } }, "#/properties must be an object whose values are schemas"],
  [{ $defs: { unused: { minLength: -1 } } }, "#/$defs/unused/minLength must be an integer"],
  [{ multipleOf: 0 }, "must be a number above 0"],
  [{ anyOf: [] }, "at least one schema"],
  [{ pattern: "(" }, "#/pattern must be a regular expression"],
  [{ patternProperties: { "[": {} } }, "maps regular expressions"],
  [{ ...draft7, exclusiveMinimum: true }, "a boolean in draft 4"],
  [{ ...draft4, exclusiveMinimum: 1 }, "a boolean in draft 4"],
  [{ ...draft2020, items: [{}] }, "prefixItems"],
  [{ $ref: "#/$defs/missing" }, '"#/$defs/missing" at # does not point to a schema'],
  [{ $ref: "#missing" }, "does not point to a schema"],
  [{ $ref: "#/title", title: "A" }, "does not point to a schema"],
  [{ $ref: "#/components/a", components: { a: { type: 1 } } }, "#/components/a/type must be"],
  [{ items: { $ref: "https://example.com/a.json" } }, "at #/items names no known schema, and URLs are not fetched"],
  [{ $ref: "#" }, "# references itself"],
  [{ items: { anyOf: [{}, { not: { $ref: "#/items" } }] } }, "#/items references itself"],
])("%j is rejected: %s", (schema, message) => {
  expect(() => parse(schema)).toThrow(expect.objectContaining({ code: "BAD_INPUT" }));
  expect(() => parse(schema)).toThrow(message);
});

test.each<unknown>([
  true,
  { pattern: "(?i)^\\p{Alpha}++(?>x)$" },
  { pattern: "^(?=.*\\d)[\\u{1F600}-\\u{1F64F}]$" },
  { properties: { $ref: {}, type: {}, $id: {} }, default: { $ref: "nowhere" }, enum: [{ type: 1 }] },
  { properties: { schema: { $ref: draft7.$schema } } },
  { definitions: { unused: { $ref: "nowhere" } } },
  { ...draft4, const: 1, contains: 1, "connect.index": 0 },
])("%j is valid", (schema) => {
  expect(() => parse(schema)).not.toThrow();
});

const text = { type: "string" };

test.each<[string, unknown, Record<string, unknown>?]>([
  ["an escaped pointer", { $ref: "#/$defs/a~1b%20~0", $defs: { "a/b ~": text } }],
  ["a pointer into an unknown keyword", { $ref: "#/components/0", components: [text] }],
  ["$defs in place of definitions", { $ref: "#/$defs/a", definitions: { a: text } }],
  ["an anchor", { $ref: "#a", $defs: { b: { ...text, $anchor: "a" } } }],
  ["an anchor of draft 7", { ...draft7, $ref: "#a", definitions: { b: { ...text, $id: "#a" } } }],
  ["an anchor of draft 4", { ...draft4, $ref: "#a", definitions: { b: { ...text, id: "#a" } } }],
  ["a single dynamic anchor", { $dynamicRef: "#a", $defs: { b: { ...text, $dynamicAnchor: "a" } } }],
  ["an embedded $id", { $id: "https://example.com/a/b", $ref: "c", $defs: { c: { ...text, $id: "/a/c" } } }],
  [
    "a pointer within an embedded $id",
    { $ref: "urn:a", $defs: { a: { $id: "urn:a", $ref: "#/$defs/b", $defs: { b: text } }, b: false } },
  ],
  ["a reference's name", { $id: "https://example.com/a", $ref: "./b.json" }, { "b.json": text }],
  ["a reference's URL", { $id: "https://example.com/a", $ref: "b" }, { "https://example.com/b": text }],
  ["a reference's $id", { $ref: "urn:b" }, { other: { ...text, $id: "urn:b" } }],
  [
    "a path relative to a reference",
    { $ref: "x/a.json#/$defs/a" },
    { "x/b.json": text, "x/a.json": { $defs: { a: { $ref: "b.json" } } } },
  ],
])("$ref resolves %s", (...[, schema, references]) => {
  const [first, second] = [parse(schema, references), parse(text)];
  expect(jsonSchema.incompatibilities({ reader: first, writer: second, changed: "reader" })).toEqual([]);
  expect(jsonSchema.incompatibilities({ reader: second, writer: first, changed: "reader" })).toEqual([]);
});

test("a change in a referenced schema is reported with the reference's name", () => {
  const version = (type: string) => parse({ items: { $ref: "a.json" } }, { "a.json": { properties: { b: { type } } } });
  const pair = { reader: version("null"), writer: version("string"), changed: "reader" } as const;
  expect(jsonSchema.incompatibilities(pair)).toMatchObject([{ rule: "TYPE_CHANGED", path: "a.json#/properties/b" }]);
});

test("the content of a used reference is part of a schema's identity", () => {
  const normalized = (used: string, unused: string): string => {
    const references = [
      { name: "used.json", text: used },
      { name: "unused.json", text: unused },
    ];
    return jsonSchema.canonical(jsonSchema.parse({ text: '{"$ref":"used.json"}', references })).normalized;
  };
  expect(normalized('{"type":"string"}', "{}")).toBe(normalized('{ "type": "string" }', "false"));
  expect(normalized('{"type":"string"}', "{}")).not.toBe(normalized('{"type":"number"}', "{}"));
});
