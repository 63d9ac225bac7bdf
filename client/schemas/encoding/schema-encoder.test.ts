import { describe, expect, test } from "@jest/globals";
import type { SchemaFormat } from "../decoding.ts";
import { SchemaDecoder } from "../schema-decoder.ts";
import { SchemaEncoder } from "./schema-encoder.ts";

/** The second text is a reference named `other`. */
async function codec(
  format: SchemaFormat,
  texts: [string, ...string[]],
  message: string | null = null,
  isAvroJson = false,
) {
  const warnings: string[] = [];
  const warn = (warning: string): void => void warnings.push(warning);
  const schema = { id: 7, format, texts, names: ["", "other"] };
  const encoder = await SchemaEncoder.of({ schema, part: "value", message, isAvroJson, warn });
  const decoder = new SchemaDecoder({ fetch: async () => schema });
  return {
    warnings,
    hex: (json: string) => encoder.encodeText(json).toString("hex", 5),
    decoded: (json: string) =>
      decoder.decode({ topic: "t", key: null, value: encoder.encodeText(json), headers: [] }, "value"),
  };
}

describe("Avro", () => {
  const avro = (type: unknown) => codec("Avro", [JSON.stringify(type)]);
  const record = (name: string, type: unknown, more = {}) => ({
    type: "record",
    name,
    fields: [{ name: "a", type, ...more }],
  });
  const logical = (type: string, logicalType: string, more = {}) => ({ type, logicalType, ...more });
  const money = logical("bytes", "decimal", { precision: 4, scale: 2 });
  const longOrMap = ["long", { type: "map", values: "long" }];

  test.each<[unknown, string]>([
    ["long", "-9223372036854775808"],
    ["double", '"NaN"'],
    [money, "-1.28"],
    [logical("bytes", "big-decimal"), "12.500"],
    [logical("long", "timestamp-nanos"), '"1969-12-31T23:59:59.999999999Z"'],
    [logical("fixed", "duration", { name: "D", size: 12 }), '{"months":1,"days":2,"milliseconds":3}'],
    [logical("fixed", "uuid", { name: "U", size: 16 }), '"00112233-4455-6677-8899-aabbccddeeff"'],
    [record("List", ["null", "List"]), '{"a":{"a":null}}'],
    [longOrMap, '{"__proto__":1}'],
  ])("%j accepts its decoded form %s", async (type, json) => {
    expect(await (await avro(type)).decoded(json)).toMatchObject({ json });
  });

  test.each<[unknown, string, string]>([
    [["int", "long"], '{"long":1}', "0202"],
    [["int", "long"], "2147483648", "028080808010"],
    [longOrMap, '{"@long":1}', "0002"],
    [record("R", ["int", "long"], { default: 1 }), "{}", "0002"],
    [record("R", money, { default: "ÿ" }), "{}", "02ff"],
    [logical("long", "timestamp-millis"), '"1970-01-01T01:00:00+01:00"', "00"],
  ])("%j encodes %s as %s", async (type, json, hex) => {
    expect((await avro(type)).hex(json)).toBe(hex);
  });

  test.each<[unknown, string, string]>([
    [["int", "long"], "1", 'write {"@int": …} or {"@long": …}'],
    [["float", "long"], "16777217", 'write {"@long": …}'],
    [longOrMap, '{"long":1}', "value matches several branches"],
    [[record("A", ["int", "long"]), record("B", "int")], '{"a":1}', 'write {"@A": …} or {"@B": …}'],
    [["null", record("R", { type: "array", items: "int" })], '{"a":[1,1.5]}', "value.a[1] must be an integer, not 1.5"],
    [record("R", "int"), "{}", "value.a is missing"],
    [record("R", "int", { default: 0 }), '{"b":1}', "value.b is not a field of R"],
    [record("R", "R", { default: {} }), "{}", "nested more than 200 levels"],
    [money, "1.005", "2 after it"],
    [money, "100", "at most 2 digits before the point"],
    ["long", "1e999999999", "must be an integer"],
    ["float", "1e39", "32-bit floating-point number"],
    ["bytes", '"hello"', "base64"],
    [logical("int", "date"), '"2026-02-30"', "a valid date"],
    [logical("long", "timestamp-millis"), '"2026-11-28T12:00:00"', "a valid date"],
  ])("%j rejects %s", async (type, json, problem) => {
    const { hex } = await avro(type);
    expect(() => hex(json)).toThrow(problem);
  });

  const avroJson = (type: unknown) => codec("Avro", [JSON.stringify(type)], null, true);

  test.each<[unknown, string, string]>([
    [record("R", "bytes"), '{"a":"abcd"}', "0861626364"],
    [["null", money], '{"bytes":"ÿ"}', "0202ff"],
    [["null", money], '{"bytes.decimal":"ÿ"}', "0202ff"],
    [["null", record("shop.R", "int")], '{"R":{"a":1}}', "0202"],
    [longOrMap, '{"long":1}', "0002"],
  ])("%j encodes %s in Avro's JSON encoding as %s", async (type, json, hex) => {
    expect((await avroJson(type)).hex(json)).toBe(hex);
  });

  test.each<[unknown, string, string]>([
    [["null", "int"], "1", "names a branch (null, int)"],
    ["bytes", '"€"', "up to U+00FF"],
    [money, '"12.50"', "at most 2 digits"],
    [logical("bytes", "big-decimal"), '"x"', "the bytes of a big-decimal"],
  ])("%j rejects %s in Avro's JSON encoding", async (type, json, problem) => {
    const { hex } = await avroJson(type);
    expect(() => hex(json)).toThrow(problem);
  });

  test("an error suggests --avro-json only if that option would help", async () => {
    const { hex } = await avro(money);
    expect(() => hex('"ÿ"')).toThrow("add --avro-json");
    expect(() => hex("true")).toThrow(/not true$/);
  });

  const amount = logical("bytes", "decimal", { precision: 20, scale: 2 });
  const fields = (...types: unknown[]) => ({
    type: "record",
    name: "P",
    fields: types.map((type, at) => ({ name: "abc"[at], type })),
  });

  test.each<[unknown, string, string]>([
    [amount, '"9.99"', "9.99"],
    [["null", amount], '"-123456789012345678"', "-123456789012345678.00"],
    [["string", amount], '{"@bytes":"1234"}', "1234.00"],
    [{ ...money, type: "fixed", name: "F", size: 4 }, '"9.9"', "9.90"],
    [logical("bytes", "big-decimal"), '"9.990"', "9.990"],
    [fields([amount, "string"], amount), '{"a":"9.99","b":"9.99"}', '{"a":"9.99","b":9.99}'],
    [[record("A", ["null", amount]), record("B", "string")], '{"a":"9.99"}', '{"a":"9.99"}'],
  ])("%j takes a quoted decimal as its amount, unless it accepts a string: %s", async (type, input, json) => {
    expect(await (await avro(type)).decoded(input)).toMatchObject({ json });
  });

  test.each<[unknown, string]>([
    ...["9,99", "9.999", "£9.99", "9.99\n", "N/A", " "].map((text): [unknown, string] => [
      amount,
      JSON.stringify(text),
    ]),
    [["null", amount], '{"bytes":"9,99"}'],
    [fields(amount, "bytes"), '{"a":"9.99","b":"ÿ"}'],
    [fields("bytes", "bytes"), '{"a":"abcd","b":"ÿ"}'],
    ["bytes", '"aGVsbG8"'],
    [logical("bytes", "decimal", { scale: 2 }), '"9.99"'],
    [
      { type: "bytes", "connect.name": "org.apache.kafka.connect.data.Decimal", "connect.parameters": { scale: "2" } },
      '"9.99"',
    ],
    [logical("fixed", "uuid", { name: "U", size: 16 }), '"0011223344556677"'],
    [logical("fixed", "duration", { name: "D", size: 12 }), '"P1Y2M3DT4H5M"'],
    [longOrMap, '{"long":1}'],
  ])("%j rejects %s without suggesting --avro-json, which would store another value", async (type, json) => {
    const { hex } = await avro(type);
    expect(() => hex(json)).toThrow(/^(?!.*--avro-json)/s);
  });

  test("bytes of a decimal that look like an amount get a warning", async () => {
    const [given, omitted] = [await avroJson(amount), await avro(record("R", amount, { default: "0.00" }))];
    expect([given.hex('"9.99"'), omitted.hex("{}")]).toEqual(["392e3939", "08302e3030"]);
    expect([...given.warnings, ...omitted.warnings]).toEqual(Array(2).fill(expect.stringContaining("another amount")));
  });

  test.each<[unknown, string, string]>([
    [["null", logical("int", "time-millis")], "86400000", "value is outside the day"],
    [logical("long", "timestamp-millis"), "1700000000000000", "outside the years 1 to 9999"],
    [record("R", logical("string", "uuid"), { default: "" }), "{}", "value.a is not a UUID"],
  ])("%j accepts %s with one warning", async (type, json, warning) => {
    const { hex, warnings } = await avro(type);
    expect(hex(json)).toBe(hex(json));
    expect(warnings).toEqual([expect.stringContaining(warning)]);
  });
});

describe("Protobuf", () => {
  const OTLP_SPAN = 'syntax = "proto3"; package opentelemetry.proto.trace.v1; message Span { bytes span_id = 1; }';
  const proto3 = (body: string): string => `syntax = "proto3"; package shop; message M { ${body} }`;

  test.each([
    [proto3("repeated int32 b = 2; int32 a = 1; string c = 3;"), '{"b":[1,2],"a":1,"c":""}', "00080112020102"],
    [proto3("optional int32 a = 1; repeated int32 b = 2 [packed = false];"), '{"a":0,"b":[1]}', "0008001001"],
    ["message M { optional group G = 1 { repeated int32 a = 2; } }", '{"g":{"a":[1]}}', "000b10010c"],
    ['edition = "2023"; message M { M m = 1 [features.message_encoding = DELIMITED]; }', '{"m":{}}', "000b0c"],
    [proto3('int32 a_b = 1; int32 c = 2 [json_name = "d"];'), '{"aB":"1e1","d":2}', "00080a1002"],
    [proto3("bytes a = 1; float b = 2;"), '{"a":"-_8","b":"1.5"}', "000a02fbff150000c03f"],
    [proto3("google.protobuf.FieldMask a = 1;"), '{"a":"aB"}', "000a050a03615f62"],
    [proto3("google.protobuf.FieldMask a = 1; int32 aB = 2;"), '{"a":"aB"}', "000a040a026142"],
    [proto3("google.protobuf.Any a = 1;"), '{"a":{}}', "000a00"],
    [OTLP_SPAN, '{"spanId":"0123456789ABCDEF"}', "000a080123456789abcdef"],
    [OTLP_SPAN, '{"spanId":"ASNFZ4mrze8="}', "000a080123456789abcdef"],
    [proto3("confluent.type.Decimal a = 1;"), '{"a":{"value":"AQ==","scale":2}}', "000a050a01011802"],
    [proto3("confluent.type.Decimal a = 1;"), '{"a":"0.01"}', "000a070a010110011802"],
    ["package p; message M { extensions 5; } extend M { optional int32 e = 5; }", '{"[p.e]":0}', "002800"],
  ])("%s has the bytes of other serializers", async (text, json, hex) => {
    expect((await codec("Protobuf", [text])).hex(json)).toBe(hex);
  });

  test.each([
    ["confluent.type.Decimal", "-12.50"],
    ["google.protobuf.Duration", '"-0.500s"'],
    ["google.protobuf.Struct", '{"x":[null,1,{}]}'],
    ["google.protobuf.Any", '{"@type":"x/shop.M","a":{"@type":"x/Unknown","value":"AA=="}}'],
    ["google.protobuf.FieldMask", '"a_b,c"'],
    ["google.protobuf.Timestamp", '{"seconds":253402300800,"nanos":0}'],
    ["map<bool, uint64>", '{"false":18446744073709551615}'],
  ])("%s accepts its decoded form", async (type, value) => {
    const json = `{"a":${value}}`;
    expect(await (await codec("Protobuf", [proto3(`${type} a = 1;`)])).decoded(json)).toMatchObject({ json });
  });

  test.each([
    [proto3("google.protobuf.Timestamp a = 1;"), '{"a":{"nanos":-1}}', "value.a is outside the range of a Timestamp"],
    ["message M { enum E { A = 0; } optional E a = 1; }", '{"a":1}', "value.a is not a value of its closed enum"],
    [proto3("M m = 1;"), `${'{"m":'.repeat(101)}{}${"}".repeat(101)}`, "nested in more than 100 messages"],
    [proto3("google.protobuf.FieldMask a = 1;"), '{"a":"aB"}', "value.a has a camelCase path"],
    [proto3("bytes span_id = 1;"), '{"spanId":"0123456789ABCDEF"}', "value.spanId seems to be hexadecimal"],
  ])("%s warns about a value that consumers may misread", async (text, json, warning) => {
    const { hex, warnings } = await codec("Protobuf", [text]);
    hex(json);
    expect(warnings).toEqual([expect.stringContaining(warning)]);
  });

  test("a camelCase FieldMask path is decoded as a string, as in older exports", async () => {
    const { decoded } = await codec("Protobuf", [proto3("google.protobuf.FieldMask a = 1;")]);
    expect(await decoded('{"a":{"paths":["aB"]}}')).toMatchObject({ json: '{"a":"aB"}' });
  });

  test("a nested message is selected by its name", async () => {
    const { decoded } = await codec("Protobuf", [proto3("map<int32, int32> a = 1; message A {} message B {}")], "M.A");
    expect(await decoded("{}")).toMatchObject({ schema: { name: "shop.M.A" } });
  });

  test.each([
    ["message A {} message B {}", "{}", "several messages"],
    ["message M { required int32 a = 1; }", "{}", "value.a is missing"],
    [proto3("oneof o { int32 a = 1; int32 b = 2; }"), '{"a":1,"b":1}', "value.b is in the same oneof as a"],
    [proto3("uint32 a = 1;"), '{"a":-1}', "value.a must be a 32-bit unsigned integer"],
    [proto3("int32 a_b = 1;"), '{"a_b":1,"aB":1}', "value.aB is the same field as value.a_b"],
    [proto3("google.protobuf.Timestamp a = 1;"), '{"a":"0001-01-01T00:00:00+01:00"}', "years 1 to 9999"],
    [proto3(""), '{"#17":[1]}', "value.#17 is not a field of shop.M"],
  ])("%s rejects %s", async (text, json, problem) => {
    const { hex } = await codec("Protobuf", [text]);
    expect(() => hex(json)).toThrow(problem);
  });
});

describe("JSON Schema", () => {
  const of = (schema: object) => codec("JSON Schema", [JSON.stringify(schema), '{"type":"integer"}']);
  const tree = {
    properties: { id: { $ref: "other" }, children: { items: { $ref: "#" } } },
    additionalProperties: false,
  };

  test("numbers keep their digits", async () => {
    const json = '{"children":[{"id":9223372036854775807}]}';
    expect(await (await of(tree)).decoded(json)).toMatchObject({ json });
  });

  const only = (properties: object) => ({ properties, required: Object.keys(properties), additionalProperties: false });
  const payment = { oneOf: [only({ card: { type: "string" } }), only({ iban: { type: "string" } })] };
  const tagged = { anyOf: [only({ kind: { const: "a" }, n: true }), only({ kind: { enum: ["b"] }, m: true })] };

  test.each<[object, string]>([
    [{ multipleOf: 0.01 }, "1234567.89"],
    [{ multipleOf: 0.25, type: "integer", minimum: 1 }, "1e999999999"],
    [{ exclusiveMinimum: 2 ** 53 }, "9007199254740993"],
    [{ uniqueItems: true }, "[9007199254740992,9007199254740993]"],
    [{ maxLength: 1 }, '"🌊"'],
    [{ patternProperties: { "^[\\w\\-\\_]+$": true }, additionalProperties: false }, '{"cost-centre":1}'],
    [{ pattern: "^[\\p{L}\\w-.\\_]+$" }, '"é-."'],
    [{ pattern: "(?i)\\A(?P<x>a)\\z" }, '"A"'],
    [{ pattern: "^{a}$" }, '"{a}"'],
  ])("%j accepts %s", async (schema, json) => {
    expect(await (await of(schema)).decoded(json)).toMatchObject({ json });
  });

  test.each<[object, string, string]>([
    [payment, '{"iban":5}', "value.iban must be string"],
    [payment, "{}", "value must have required properties card; value must have required properties iban"],
    [tagged, '{"kind":"b","n":1}', "value must have required properties m"],
    [{ anyOf: [{ type: "null" }, { type: "string" }] }, "1", "value must be null or string"],
    [{ anyOf: [{ type: "null" }, { maxLength: 1 }] }, '"ab"', "value must not have more than 1 characters"],
    [{ oneOf: [true, false, true] }, "1", "indexes 0, 2"],
    [{ multipleOf: 0.01 }, "0.01000000000001", "must be multiple of 0.01"],
    [{ maximum: 2 ** 53 }, "9007199254740993", "must be <= 9007199254740992"],
    [tree, '{"children":[{"id":"1"}]}', "value.children[0].id must be integer"],
    [tree, '{"di":1}', "value.di is not allowed"],
    [{ items: { unevaluatedProperties: false } }, '[[1],{"a":1}]', "value[1]"],
    [{ required: ["toString"] }, "{}", "toString"],
    [{ minimum: 1, exclusiveMinimum: true }, "1", "must be > 1"],
    [{ pattern: "^a\\-" }, '"b"', "must match pattern"],
    [{ pattern: "a++" }, '"a"', "unsupported pattern"],
    [{ $ref: "#" }, "1", "form a cycle"],
    [{ $ref: "urn:unregistered" }, "1", "URLs are not fetched"],
  ])("%j rejects %s", async (schema, json, problem) => {
    await expect(of(schema).then(({ hex }) => hex(json))).rejects.toThrow(problem);
  });
});
