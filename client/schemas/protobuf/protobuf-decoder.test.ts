import { create, type DescMessage, fromJson, type JsonValue, toBinary, toJson } from "@bufbuild/protobuf";
import * as wkt from "@bufbuild/protobuf/wkt";
import { describe, expect, test } from "@jest/globals";
import { isTidemarkError } from "#base/errors.ts";
import { protobuf } from "#schemas/protobuf/language.ts";
import { decoded, varint, zigzag } from "../testing/decoded.ts";
import { compileProtobuf } from "./protobuf-decoder.ts";

const FIRST_MESSAGE = [0];
const proto3 = (text: string, ...references: string[]) =>
  compileProtobuf([`syntax = "proto3"; ${text}`, ...references]);
const integer = (number: number, value: number | bigint): number[] => [...varint(number * 8), ...varint(value)];
const fixed = (number: number, hex: string): number[] => [
  ...varint(number * 8 + (hex.length === 8 ? 5 : 1)),
  ...Buffer.from(hex, "hex"),
];
function nested(number: number, ...parts: readonly (string | Uint8Array | readonly number[])[]): number[] {
  const bytes = parts.flatMap((part) => [...(typeof part === "string" ? Buffer.from(part) : part)]);
  return [...varint(number * 8 + 2), ...varint(bytes.length), ...bytes];
}
const descriptorText = (file: wkt.FileDescriptorProto): string =>
  Buffer.from(toBinary(wkt.FileDescriptorProtoSchema, file)).toString("base64");

describe("Protobuf records", () => {
  test.each([
    ["int32", integer(1, -1), "-1"],
    ["uint32", integer(1, 2 ** 32 - 1), "4294967295"],
    ["sint32", integer(1, 2 ** 32 - 1), "-2147483648"],
    ["int64", integer(1, 2n ** 63n - 1n), "9223372036854775807"],
    ["int64", integer(1, -(2n ** 63n)), "-9223372036854775808"],
    ["uint64", integer(1, 2n ** 64n - 1n), "18446744073709551615"],
    ["sint64", integer(1, 2n ** 64n - 1n), "-9223372036854775808"],
    ["fixed32", fixed(1, "ffffffff"), "4294967295"],
    ["sfixed32", fixed(1, "feffffff"), "-2"],
    ["fixed64", fixed(1, "ffffffffffffffff"), "18446744073709551615"],
    ["sfixed64", fixed(1, "feffffffffffffff"), "-2"],
    ["float", fixed(1, "cdcccc3d"), "0.1"],
    ["double", fixed(1, "000000000000f07f"), '"Infinity"'],
    ["bool", integer(1, 1), "true"],
    ["string", nested(1, 'Å"'), '"Å\\""'],
    ["bytes", nested(1, [0, 255]), '"AP8="'],
    ["repeated int32", [...nested(1, [1, 2]), ...integer(1, 3), ...nested(1, [4])], "[1,2,3,4]"],
    ["repeated string", [...nested(1, "a"), ...nested(1, "")], '["a",""]'],
    ["E", integer(1, -1), '"MINUS"'],
    ["E", integer(1, 7), "7"],
    ["map<int64, E>", [...nested(1, integer(1, 5)), ...nested(1, integer(1, 5), integer(2, -1))], '{"5":"MINUS"}'],
    ["map<string, M>", nested(1, nested(1, "__proto__")), '{"__proto__":{"a":{}}}'],
    ["confluent.type.Decimal", nested(1, nested(1, [4, 226]), integer(3, 2)), "12.50"],
    ["google.type.Money", nested(1, nested(1, "EUR"), integer(2, 3)), '{"currency_code":"EUR","units":3,"nanos":0}'],
    ["google.type.PhoneNumber", nested(1, nested(1, "+1")), '{"e164_number":"+1","extension":""}'],
    ["not.Referenced", nested(1, [8, 1]), '"CAE="'],
  ])("%s is decoded (%#)", (type, bytes, json) => {
    const schema = proto3(`message M { ${type} a = 1; } enum E { NONE = 0; MINUS = -1; ALIAS = -1; }`);
    expect(decoded(schema, FIRST_MESSAGE, bytes)).toBe(`{"a":${json}}`);
  });

  test("absent fields have their defaults, unless they have presence", () => {
    const fields = "int32 a = 1; optional int32 b = 2; M c = 3; repeated M d = 4; oneof o { string e = 5; } E f = 6;";
    const text = `message M { ${fields} enum E { NONE = 0; } }`;
    expect(decoded(proto3(text), FIRST_MESSAGE)).toBe('{"a":0,"d":[],"f":"NONE"}');
    expect(decoded(compileProtobuf([`edition = "2024"; export ${text}`]), FIRST_MESSAGE)).toBe('{"d":[]}');
  });

  test("the last value and the last member of a oneof count, and messages are merged", () => {
    const schema = proto3("message M { optional int32 a = 1; M m = 2; oneof o { int32 x = 3; int32 y = 4; } }");
    const bytes = [integer(3, 1), integer(1, 1), nested(2, integer(1, 7)), integer(4, 2), nested(2, integer(4, 8))];
    expect(decoded(schema, FIRST_MESSAGE, ...bytes, integer(1, 2), integer(3, 3))).toBe(
      '{"a":2,"m":{"a":7,"y":8},"x":3}',
    );
  });

  test("a field that the schema lacks is shown by its number", () => {
    expect(decoded(proto3("message M {}"), FIRST_MESSAGE, integer(7, 1), nested(9, "a"))).toBe(
      '{"#7":[1],"#9":["YQ=="]}',
    );
  });

  test("a proto2 group is a nested message", () => {
    const schema = compileProtobuf(["message M { repeated group Item = 1 { required int32 n = 2 [default = 5]; } }"]);
    expect(decoded(schema, FIRST_MESSAGE, [11, ...integer(2, 1), 12, 11, 12])).toBe('{"item":[{"n":1},{}]}');
  });

  test.each<[DescMessage, JsonValue]>([
    [wkt.TimestampSchema, "2026-11-28T12:00:00Z"],
    [wkt.TimestampSchema, "1969-12-31T23:59:59.500Z"],
    [wkt.TimestampSchema, "2026-11-28T12:00:00.000000001Z"],
    [wkt.DurationSchema, "1000s"],
    [wkt.DurationSchema, "-0.000001s"],
    [wkt.FieldMaskSchema, "a,b.c"],
    [wkt.StructSchema, { a: [1.5, null, "x", { b: true }], c: {} }],
    [wkt.ValueSchema, null],
    [wkt.Int32ValueSchema, 0],
    [wkt.StringValueSchema, "x"],
    [wkt.EmptySchema, {}],
  ])("well-known type %# has its usual JSON form without a reference", (type, json) => {
    const bytes = nested(1, toBinary(type, fromJson(type, json)));
    const text = decoded(proto3(`message M { ${type.typeName} a = 1; }`), FIRST_MESSAGE, bytes);
    expect(JSON.parse(text)).toEqual({ a: json });
  });

  test.each([
    ["x/p.N", '"n":1'],
    ["x/google.protobuf.Duration", '"value":"1s"'],
    ["x/Unknown", '"value":"CAE="'],
  ])("an Any of %s is decoded if its type is known", (url, json) => {
    const schema = proto3("package p; message M { google.protobuf.Any a = 1; } message N { int32 n = 1; }");
    expect(decoded(schema, FIRST_MESSAGE, nested(1, nested(1, url), nested(2, integer(1, 1))))).toBe(
      `{"a":{"@type":"${url}",${json}}}`,
    );
  });

  test("message indexes select a nested message, from the header too", () => {
    const schema = proto3("package p; message A {} message B { map<int32, int32> m = 1; message C { int32 n = 1; } }");
    const [indexes, payload] = [Buffer.from([2, 1, 0].flatMap(zigzag)), Buffer.from(integer(1, 5))];
    const expected = { json: '{"n":5}', name: "p.B.C" };
    expect(schema({ id: 1, afterId: Buffer.concat([indexes, payload]), payload: null })).toEqual(expected);
    expect(schema({ id: 1, afterId: indexes, payload })).toEqual(expected);
  });

  test.each([0, 1])("the index %i finds the only nested message after a map, in both forms", (index) => {
    const text = 'syntax = "proto3"; message M { map<int32, int32> m = 1; message C {} }';
    const afterId = Buffer.from([2, 0, index].flatMap(zigzag));
    for (const form of [text, protobuf.print(protobuf.parse({ text, references: [] }), "serialized")]) {
      expect(compileProtobuf([form])({ id: 1, afterId, payload: null }).name).toBe("M.C");
    }
  });

  const deep = Array.from({ length: 300 }).reduce<number[]>((inner) => nested(2, inner), []);
  test.each([
    ["missing indexes", [], "it ends in the middle of a value"],
    ["a wrong index", [2, 6], "the schema has no message at the indexes 3"],
    ["a billion indexes", zigzag(1e9), "nested more than 200 levels"],
    ["a wrong wire type", [0, ...nested(1, "a")], "the field a has the wire type 2 instead of 0"],
    ["a huge length", [0, 18, ...varint(2n ** 60n)], "it ends in the middle of a value"],
    ["field 0", [0, 0, 0], "invalid field number"],
    ["a stray end of a group", [0, 12], "field 1 has the invalid wire type 4"],
    ["deep messages", [0, ...deep], "nested more than 200 levels"],
    ["deep groups", [0, ...Array<number>(100_000).fill(27)], "nested more than 200 levels"],
  ])("a record with %s is rejected", (_, bytes, message) => {
    expect(() => decoded(proto3("message M { int32 a = 1; M m = 2; }"), bytes)).toThrow(message);
  });

  test.each(["", "optional"])("empty messages with thousands of %s fields cannot expand without limit", (label) => {
    const fields = Array.from({ length: 5000 }, (_, n) => `${label} int32 f${n} = ${n + 2};`);
    const schema = proto3(`message M { repeated M m = 1; ${fields.join("")} }`);
    expect(() => decoded(schema, FIRST_MESSAGE, Buffer.alloc(20_000, "0a00", "hex"))).toThrow("it expands to more");
  });
});

describe("Protobuf schemas", () => {
  test("options, comments, services and extensions are skipped, and names are resolved by scope", () => {
    const schema = compileProtobuf([
      `// message Wrong {}
      syntax = 'proto3'; /* message Wrong {} */
      package shop.v1;
      import public "common.proto";
      option (my.option) = { a: "};" b: [{ c: 1 }] };
      message Order {
        option (x).y = -1.5e3;
        reserved 9 to 11, 20; reserved "old";
        message Item { string inner = 1; }
        Item near = 1 [json_name = "]\\"", (rules) = { in: ["a"] }];
        .shop.v1.Item far = 0x2;
        common.
          Money price = 03;
        enum State { option allow_alias = true; NEW = 0 [deprecated = true]; reserved 5; };
        State __proto__ = 4;
      }
      message Item { string outer = 1; }
      service Shop { rpc Get (Order) returns (stream Order) { option (http) = { get: "/{id}" }; } }
      extend google.protobuf.FieldOptions { string rules = 5000; }`,
      'syntax = "proto3"; package shop.common; message Money { int64 cents = 1; }',
    ]);
    expect(decoded(schema, FIRST_MESSAGE, nested(1), nested(2), nested(3))).toBe(
      '{"near":{"inner":""},"far":{"outer":""},"price":{"cents":0},"__proto__":"NEW"}',
    );
  });

  test("errors in statements that decoding does not need are ignored", () => {
    const schema = compileProtobuf([
      `package p syntax = "proto4"; import x; option deprecated = maybe; option (a) = { b: "\\q" }
      service S { rpc ? { } } extend ? { }
      message M {
        reserved a to b; extensions ?;
        int32 a = 1 [default = , (b) = [1, {}], packed = 1 2, features.field_presence = IMPLICIT];
        oneof o { optional E e = 19000;; }
        enum E { A = 1 B = 1 }
      }`,
    ]);
    expect(decoded(schema, FIRST_MESSAGE, integer(19000, 1))).toBe('{"a":0,"e":"A"}');
  });

  test("a descriptor decodes a large message as another library does", () => {
    const file = wkt.file_google_protobuf_descriptor.proto;
    const index = file.messageType.findIndex(({ name }) => name === "FileDescriptorProto");
    const bytes = toBinary(wkt.FileDescriptorProtoSchema, file);
    const text = decoded(compileProtobuf([descriptorText(file)]), [1, index].flatMap(zigzag), bytes);
    const withoutEmptyLists = (_: string, value: unknown) =>
      Array.isArray(value) && value.length === 0 ? undefined : value;
    expect(JSON.parse(text, withoutEmptyLists)).toEqual(
      toJson(wkt.FileDescriptorProtoSchema, file, { useProtoFieldName: true }),
    );
  });

  test("a descriptor has maps and oneofs", () => {
    const file = wkt.file_google_protobuf_struct.proto;
    const renamed = JSON.stringify(toJson(wkt.FileDescriptorProtoSchema, file)).replaceAll("google.protobuf", "p");
    const schema = compileProtobuf([descriptorText(fromJson(wkt.FileDescriptorProtoSchema, JSON.parse(renamed)))]);
    const bytes = toBinary(wkt.StructSchema, fromJson(wkt.StructSchema, { a: false }));
    expect(decoded(schema, FIRST_MESSAGE, bytes)).toBe('{"fields":{"a":{"bool_value":false}}}');
  });

  test("a schema cannot redefine a well-known type", () => {
    const schema = proto3("package google.protobuf; message Int32Value { string other = 5; }");
    expect(decoded(schema, FIRST_MESSAGE, integer(1, 4))).toBe("4");
  });

  test.each([
    ["message M {\n int32 a 1; }", 'line 2, column 10: expected "="'],
    ["message M { int32 a = 1;", "expected a name"],
    ["message M { /* ", "a string or a comment does not end"],
    ["<html>", "expected a message or an enum"],
    ["message M { int32 a = 1; int32 b = 1; }", "M repeats the field b = 1"],
    ["message M { option map_entry = true; }", "the map entry M needs a scalar key and a value"],
    ["message M {".repeat(50_000), "nested more than 200 levels"],
    [`package ${"a.".repeat(40)}a; message M {}`, "a name has more than 32 parts"],
    [descriptorText(create(wkt.FileDescriptorProtoSchema, { messageType: [{}] })), "a message has no name"],
  ])("invalid schema %# is rejected", (text, message) => {
    expect(() => compileProtobuf([text])).toThrow(message);
  });

  test("any damaged byte of a descriptor gives JSON or a message", () => {
    const file = Buffer.from(toBinary(wkt.FileDescriptorProtoSchema, wkt.file_google_protobuf_struct.proto));
    const descriptor = Buffer.from(file.toString("latin1").replaceAll("protobuf", "protobug"), "latin1");
    const record = toBinary(wkt.StructSchema, fromJson(wkt.StructSchema, { a: [1, "x", { b: null }] }));
    const outcomes = new Set<string>();
    for (let at = 0; at < descriptor.length; at++) {
      for (const byte of [0, 3, 34, 255]) {
        try {
          const schema = compileProtobuf([Buffer.from(descriptor.with(at, byte)).toString("base64")]);
          outcomes.add(typeof JSON.parse(decoded(schema, FIRST_MESSAGE, record)));
        } catch (error) {
          outcomes.add(isTidemarkError(error) ? "message" : String(error));
        }
      }
    }
    expect([...outcomes].sort()).toEqual(["message", "object"]);
  });
});

describe("Protobuf files", () => {
  const file = (fields: object): string => descriptorText(create(wkt.FileDescriptorProtoSchema, fields));
  const field = (name: string, number: number, options?: object) => ({ name, number, label: 1, type: 5, options });
  const presence = (fieldPresence: number) => ({ features: { fieldPresence } });

  test.each([
    "option features.field_presence = IMPLICIT;" +
      "message M { int32 a = 1; int32 b = 2 [features.field_presence = EXPLICIT]; }",
    "message M { int32 a = 1; oneof o { int32 b = 2; } } option features = { field_presence: IMPLICIT };",
    "message M { int32 a = 1 [deprecated = true, features.field_presence = IMPLICIT]; int32 b = 2; }",
    file({ options: presence(2), messageType: [{ name: "M", field: [field("a", 1), field("b", 2, presence(1))] }] }),
  ])("in an edition, only an absent field with implicit presence has its default (%#)", (text) => {
    expect(decoded(compileProtobuf([text]), FIRST_MESSAGE)).toBe('{"a":0}');
  });

  test.each(['import "x"; import public "y";', file({ dependency: ["x", "y"], publicDependency: [1] })])(
    "a file without messages stands for its public import (%#)",
    (text) => {
      const schema = compileProtobuf(
        [text, "message X { int32 x = 1; }", "message Y { int32 y = 1; }"],
        ["", "x", "y"],
      );
      expect(decoded(schema, FIRST_MESSAGE, integer(1, 3))).toBe('{"y":3}');
    },
  );
});
