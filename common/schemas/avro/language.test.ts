import { describe, expect, test } from "@jest/globals";
import type { CanonicalSchema } from "../schema-language.ts";
import { avro } from "./language.ts";
import type { AvroSchema } from "./model.ts";

const parsed = (schema: unknown, ...references: unknown[]): AvroSchema =>
  avro.parse({
    text: JSON.stringify(schema),
    references: references.map((one, at) => ({ name: `r${at}`, text: JSON.stringify(one) })),
  });
const canonical = (text: string): CanonicalSchema => avro.canonical(avro.parse({ text, references: [] }));
const record = (name: string, ...fields: object[]): object => ({ type: "record", name, fields });
const field = (name: string, type: unknown, more: object = {}): object => ({ name, type, ...more });
const withField = (type: unknown, more: object = {}): object => record("R", field("f", type, more));
const enumOf = (symbols: string[], more: object = {}): object => ({ type: "enum", name: "E", symbols, ...more });
const fixed = (size: number, name = "F"): object => ({ type: "fixed", name, size });

describe("printing", () => {
  test("a file with a BOM, CRLF and comments is printed as Apache Avro prints it", () => {
    const lines = [
      '\uFEFF{"aliases": ["a.Old"], "x": 1e3, "name": "a.R", "type": "record", "fields": [ // the fields',
      '{"default": 9223372036854775807, "type": {"type": "long"}, "name": "n", "order": "ascending"},',
      '{"name": "d", "type": "double", "default": "1e-4"}, {"name": "r", "type": ["null", "a.R"]}]}',
    ];
    const { text, normalized } = canonical(lines.join("\r\n"));
    expect(text).toBe(
      '{"type":"record","name":"R","namespace":"a","fields":[' +
        '{"name":"n","type":"long","default":9223372036854775807},' +
        '{"name":"d","type":"double","default":1.0E-4},{"name":"r","type":["null","R"]}],"x":1000.0,"aliases":["Old"]}',
    );
    expect(canonical(text)).toMatchObject({ text, normalized });
  });

  test("a referenced type is printed as its name, and normalized as its definition", () => {
    const { text, normalized } = avro.canonical(parsed(withField("a.F"), fixed(4, "a.F")));
    expect(text).toBe(JSON.stringify(withField("a.F")));
    expect(normalized).toBe(avro.canonical(parsed(withField(fixed(4, "a.F")))).normalized);
  });

  test("documentation, defaults and properties distinguish schemas, but the order of properties does not", () => {
    const variants = [{}, { doc: "d" }, { default: 1 }, { default: 2 }, { a: 1, b: 2 }, { b: 2, a: 1 }];
    expect(new Set(variants.map((more) => avro.canonical(parsed(withField("int", more))).normalized)).size).toBe(5);
  });

  test("a name without a namespace keeps its meaning inside a namespace", () => {
    const schema = [fixed(1), record("a.R", field("x", fixed(2)), field("y", ".F"))];
    expect(avro.print(parsed(schema), "text")).toContain('{"name":"y","type":".F"}');
  });
});

describe("validation", () => {
  test.each([
    [record("my-app.R"), '"my-app", in the name my-app.R, must start with a letter'],
    [record("R", field("1st", "int")), '"1st", a field of R, must start'],
    [record("int"), "must not have the name of a primitive type"],
    [enumOf(["A", "A"]), "has the symbol A twice"],
    [enumOf(["A"], { default: "B" }), "must be one of its symbols"],
    [withField(["int", { type: "int", logicalType: "date" }]), "in R.f, a union contains the type int twice"],
    [withField("string", { default: null }), "the default of R.f, null, is not a value of its type string; to allow"],
    [withField("int", { default: 2 ** 31 }), "is not a value of its type int"],
    [withField("R", { default: {} }), "is not a value of its type R"],
    [withField("int", { aliases: "g" }), "the aliases of R.f must be a list of strings"],
    [withField("int", { order: "up" }), "the order of R.f must be"],
    [withField(record("a.Inner", field("outer", "R"))), "the type R needs a namespace"],
    [{ type: { type: "int" } }, "must be a string"],
  ])("%j can be parsed, but is not valid", (schema, message) => {
    expect(avro.violation!(parsed(schema))).toContain(message);
  });

  test("a default may belong to any branch of a union", () => {
    expect(avro.violation!(parsed(withField(["null", "int"], { default: 1 })))).toBeNull();
  });

  test("a violation in a referenced schema does not affect a new schema", () => {
    expect(avro.violation!(parsed(["null", "R"], withField("int", { default: null, aliases: 1 })))).toBeNull();
  });

  test("a type may be defined twice only in the same way", () => {
    expect(() => parsed(withField(fixed(1)), fixed(1))).not.toThrow();
    expect(() => parsed(withField(fixed(1)), fixed(2))).toThrow("the type F has two different definitions");
  });

  test("a long chain of names is rejected as too deep", () => {
    const chain = Array.from({ length: 5000 }, (_, n) => record(`R${n}`, field("next", `R${(n + 1) % 5000}`)));
    expect(() => avro.canonical(parsed(chain))).toThrow("nested more than 200 levels");
    const pair = { reader: parsed(chain), writer: parsed(chain), changed: "reader" } as const;
    expect(() => avro.incompatibilities(pair)).toThrow("nested more than 200 levels");
  });
});

describe("compatibility", () => {
  const findings = (reader: unknown, writer: unknown): string[] =>
    avro
      .incompatibilities({ reader: parsed(reader), writer: parsed(writer), changed: "reader" })
      .map(({ rule, path }) => `${rule} ${path}`.trim());
  const ambiguous = record("R", field("f", "int", { aliases: ["g"] }), field("g", "int"));

  test.each([
    ["a new field with a default", withField("int", { default: 0 }), record("R")],
    ["a removed field", record("R"), withField("int")],
    ["a renamed field with an alias", record("R", field("g", "long", { aliases: ["f"] })), withField("int")],
    ["a renamed record with an alias", { ...record("a.New"), aliases: ["Old"] }, record("a.Old")],
    ["another namespace", record("a.R"), record("b.R")],
    ["a wider branch", ["null", "double"], ["int", "float"]],
    ["a removed symbol with a default", enumOf(["A"], { default: "A" }), enumOf(["A", "B"])],
    ["a recursive record", withField(["null", "R", "int"]), withField(["null", "R"])],
    ["the same ambiguous alias", ambiguous, ambiguous],
  ])("a reader with %s is compatible", (_, reader, writer) => expect(findings(reader, writer)).toEqual([]));

  test.each([
    ["READER_FIELD_MISSING_DEFAULT_VALUE R.f", ["null", withField("int")], record("R")],
    ["TYPE_MISMATCH R.f[]", withField({ type: "array", items: "int" }), withField({ type: "array", items: "long" })],
    ["MISSING_UNION_BRANCH R.f", withField(["null", "int"]), withField(["null", "string"])],
    ["MISSING_ENUM_SYMBOLS R.f", withField(enumOf(["A"])), withField(enumOf(["A", "B"]))],
    ["FIXED_SIZE_MISMATCH", fixed(1), fixed(2)],
    ["NAME_MISMATCH", record("A"), record("B")],
    ["AMBIGUOUS_FIELD_ALIAS R.f", ambiguous, record("R", field("f", "int"), field("g", "int"))],
  ])("%s is reported", (expected, reader, writer) => expect(findings(reader, writer)).toEqual([expected]));

  test("a recursive type that fails in one branch of a union does not pass elsewhere", () => {
    const node = (type: string): object =>
      record("a.N", field("link", record("a.L", field("node", ["null", "a.N"]))), field("value", type));
    const reader = record("R", field("x", [node("int"), record("b.N")]), field("y", "a.L"));
    const writer = record("R", field("x", node("string")), field("y", "a.L"));
    expect(findings(reader, writer)).toEqual(["TYPE_MISMATCH N.value"]);
  });

  test("a schema that doubles at each level is compared once per type", () => {
    const doubling = (leaf: string): object => {
      let type = record("R0", field("f", leaf));
      for (let n = 1; n < 90; n++) type = record(`R${n}`, field("a", type), field("b", `R${n - 1}`));
      return type;
    };
    expect(findings(doubling("int"), doubling("long"))).toEqual(["TYPE_MISMATCH R0.f"]);
  });
});
