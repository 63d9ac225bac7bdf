import { expect, test } from "@jest/globals";
import type { SchemaSource } from "../schema-language.ts";
import { protobuf } from "./language.ts";

type Source = string | SchemaSource;

function compare(writer: Source, reader: Source, changed: "reader" | "writer" = "reader", comparesValues = false) {
  const parse = (source: Source) =>
    protobuf.parse(typeof source === "string" ? { text: source, references: [] } : source);
  return protobuf.incompatibilities({ reader: parse(reader), writer: parse(writer), changed, comparesValues });
}
const rules = (writer: Source, reader: Source): string =>
  compare(writer, reader)
    .map(({ rule }) => rule)
    .join(" ");

const file = (header: string) => (body: string) =>
  `${header}; package p; message M { ${body} } message A {} message B {} enum E { ZERO = 0; }`;
const [proto2, proto3, edition] = [file('syntax = "proto2"'), file('syntax = "proto3"'), file('edition = "2023"')];
const SCALAR = "FIELD_SCALAR_KIND_CHANGED";

/** The bodies of two versions, the rules that the second breaks as a reader, and those that the first breaks. */
test.each<[first: string, second: string, backward: string, forward: string, syntax?: typeof proto3]>([
  ["int32 a = 1;", "int32 renamed = 1; string b = 2;", "", ""],
  ["int32 a = 1; bool b = 2; sint32 c = 3;", "uint64 a = 1; E b = 2; sint64 c = 3;", "", ""],
  ["string a = 1; fixed32 b = 2; fixed64 c = 3;", "bytes a = 1; sfixed32 b = 2; sfixed64 c = 3;", "", ""],
  ["int32 a = 1;", "sint32 a = 1;", SCALAR, SCALAR],
  ["float a = 1;", "double a = 1;", SCALAR, SCALAR],
  ["fixed32 a = 1;", "fixed64 a = 1;", SCALAR, SCALAR],
  ["bytes a = 1;", "A a = 1;", "FIELD_KIND_CHANGED", "FIELD_KIND_CHANGED"],
  ["A a = 1;", "B a = 1;", "FIELD_NAMED_TYPE_CHANGED", "FIELD_NAMED_TYPE_CHANGED"],
  ["M next = 1; int32 a = 2;", ".p.M next = 1; string a = 2;", SCALAR, SCALAR],
  ["", "message N {}", "", "MESSAGE_REMOVED"],
  ["message N { int32 a = 1; } message O {}", "message O {} message N { bytes a = 1; }", SCALAR, SCALAR],
  ["enum F { X = 0; Y = 1; } enum G { V = 0; }", "enum F { Z = 0; }", "", ""],
  ["map<int32, A> a = 1; map<int32, A> b = 2;", "map<int64, A> renamed = 1;", "", ""],
  ["map<string, int32> a = 1;", "map<string, string> a = 1;", SCALAR, SCALAR],
  ["map<string, A> a = 1;", "repeated A a = 1;", "FIELD_KIND_CHANGED", "FIELD_KIND_CHANGED"],
  [
    "optional string a = 1; int32 b = 2; A c = 3;",
    "repeated string a = 1; optional int32 b = 2; repeated A c = 3;",
    "",
    "",
  ],
  ["optional int32 a = 1;", "repeated int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED", "FIELD_NUMERIC_LABEL_CHANGED"],
  ["optional int32 a = 1;", "", "", ""],
  ["int32 a = 1;", "oneof o { int32 a = 1; }", "", ""],
  ["", "oneof o { int32 a = 1; int32 b = 2; }", "", ""],
  ["oneof o { int32 a = 1; int32 b = 2; }", "oneof renamed { int32 a = 1; int32 b = 2; }", "", ""],
  ["oneof o { int32 a = 1; }", "oneof o { int32 a = 1; int32 b = 2; }", "", "ONEOF_FIELD_REMOVED"],
  ["int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF", ""],
  [
    "oneof o { int32 a = 1; } int32 b = 2;",
    "oneof o { int32 a = 1; int32 b = 2; }",
    "FIELD_MOVED_TO_EXISTING_ONEOF",
    "ONEOF_FIELD_REMOVED",
  ],
  ["", "required int32 a = 1;", "REQUIRED_FIELD_ADDED", "REQUIRED_FIELD_REMOVED", proto2],
  ["optional string a = 1;", "required string a = 1;", "REQUIRED_FIELD_ADDED", "", proto2],
  ["optional int32 a = 1;", "oneof o { int32 a = 1; }", "", "", proto2],
  ["optional group G = 1 {}", "message G {} optional G g = 1;", "FIELD_KIND_CHANGED", "FIELD_KIND_CHANGED", proto2],
  [
    "",
    "A a = 1 [features.field_presence = LEGACY_REQUIRED];",
    "REQUIRED_FIELD_ADDED",
    "REQUIRED_FIELD_REMOVED",
    edition,
  ],
  ["A a = 1;", "A a = 1 [features.message_encoding = DELIMITED];", "FIELD_KIND_CHANGED", "FIELD_KIND_CHANGED", edition],
])("{ %s } and { %s }", (...[first, second, backward, forward, syntax = proto3]) => {
  expect([rules(syntax(first), syntax(second)), rules(syntax(second), syntax(first))]).toEqual([backward, forward]);
});

const [NARROWED, SINGULAR] = ["FIELD_TYPE_NARROWED", "REPEATED_FIELD_READ_AS_SINGULAR"];

test.each<[first: string, second: string, backward: string, forward: string]>([
  ["int32 a = 1;", "int64 a = 1;", "", NARROWED],
  ["uint32 a = 1;", "int64 a = 1;", "", NARROWED],
  ["int32 a = 1;", "uint64 a = 1;", NARROWED, NARROWED],
  ["fixed64 a = 1;", "sfixed64 a = 1;", NARROWED, NARROWED],
  ["bool a = 1;", "int32 a = 1;", "", NARROWED],
  ["string a = 1;", "bytes a = 1;", "", NARROWED],
  ["map<sint32, A> a = 1;", "map<sint64, A> a = 1;", "", NARROWED],
  ["int32 a = 1;", "E a = 1;", "", ""],
  ["enum F { X = 0; Y = 2; } F a = 1;", "uint32 a = 1;", "", NARROWED],
  ["enum F { X = 0; Y = -1; } F a = 1;", "uint32 a = 1;", NARROWED, NARROWED],
  ["enum F { X = 0; Y = 2; } F a = 1;", "E a = 1;", "", ""],
  ["int32 a = 1;", "repeated int32 a = 1;", "", SINGULAR],
  ["optional string a = 1;", "repeated string a = 1;", "", SINGULAR],
  ["A a = 1;", "repeated A a = 1;", "", SINGULAR],
])("a reader must hold every value: { %s } and { %s }", (first, second, backward, forward) => {
  const found = (writer: string, reader: string): string =>
    compare(proto3(writer), proto3(reader), "reader", true)
      .map(({ rule }) => rule)
      .join(" ");
  expect([found(first, second), found(second, first)]).toEqual([backward, forward]);
});

test("another package is the only finding if the messages are the same", () => {
  const schema = proto3("A a = 1;");
  expect(rules(schema, schema.replace("package p", "package q.r"))).toBe("PACKAGE_CHANGED");
  expect(rules(schema.replace("package p;", ""), schema)).toBe("PACKAGE_CHANGED");
});

test("an imported message is compared if a field uses it", () => {
  const version = (imported: string): SchemaSource => ({
    text: 'syntax = "proto3"; import "a.proto"; message M { a.Used used = 1; }',
    references: [{ name: "a.proto", text: `syntax = "proto3"; package a; ${imported}` }],
  });
  const first = version("message Used { int32 id = 1; } message Unused {}");
  expect(compare(first, version("message Used { int64 id = 1; }"))).toEqual([]);
  expect(compare(first, version("message Used { string id = 1; }"))).toMatchObject([
    { rule: SCALAR, path: "a.Used.id" },
  ]);
});

test("a message describes the change from the old schema to the new one, in both directions", () => {
  const [old, now] = [proto3("sint32 count = 3;"), proto3("string total = 3;")];
  const expected = {
    rule: SCALAR,
    path: "p.M.total",
    problem: "the type of field 3 changed from sint32 to string",
    remedy: "keep the type sint32, or give the field a new number and reserve the old one",
  };
  expect(compare(old, now, "reader")).toEqual([expected]);
  expect(compare(now, old, "writer")).toEqual([expected]);
});

test("a file that only has a public import is compared by the messages of that import", () => {
  const wrapped = (body: string): SchemaSource => ({
    text: 'syntax = "proto3"; import public "m.proto";',
    references: [{ name: "m.proto", text: proto3(body) }],
  });
  expect(rules(wrapped("int32 a = 1;"), wrapped("string a = 1;"))).toBe(SCALAR);
  expect(rules(proto3("int32 a = 1;"), wrapped("int64 a = 1;"))).toBe("");
});
