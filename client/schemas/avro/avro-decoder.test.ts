import { describe, expect, test } from "@jest/globals";
import avro, { type Schema } from "avsc";
import { isTidemarkError } from "#base/errors.ts";
import { decoded, zigzag } from "../testing/decoded.ts";
import { compileAvro } from "./avro-decoder.ts";

const compiled = (schema: unknown, ...references: unknown[]) =>
  compileAvro([JSON.stringify(schema), ...references.map((one) => JSON.stringify(one))]);
const written = (schema: unknown, value: unknown): Buffer => avro.Type.forSchema(schema as Schema).toBuffer(value);
const recordOf = (name: string, fields: Record<string, unknown>) => ({
  type: "record",
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});
const arrayOf = (items: unknown) => ({ type: "array", items });
const LIST = recordOf("List", { next: ["null", "List"] });

const ORDER = recordOf("shop.Order", {
  nothing: "null",
  isPaid: "boolean",
  count: "int",
  total: "long",
  weight: "float",
  price: "double",
  note: "string",
  photo: "bytes",
  state: { type: "enum", name: "State", symbols: ["NEW", "SENT"] },
  previous: ["null", "State"],
  hash: { type: "fixed", name: "Hash", namespace: "other", size: 2 },
  hashes: arrayOf("other.Hash"),
  lines: { type: "map", values: recordOf("Line", { coupon: ["null", "string"] }) },
});
const order = written(ORDER, {
  nothing: null,
  isPaid: true,
  count: -2_147_483_648,
  total: 1234567890123,
  weight: 0.1,
  price: 1e-7,
  note: 'Å "😀"\n',
  photo: Buffer.from([0, 255]),
  state: "SENT",
  previous: "NEW",
  hash: Buffer.from("ab"),
  hashes: [Buffer.from("cd"), Buffer.from("ef")],
  lines: { a: { coupon: null }, b: { coupon: "x" } },
});

describe("Avro", () => {
  test("every type is decoded as another library wrote it", () => {
    expect(JSON.parse(decoded(compiled(ORDER), order))).toEqual({
      nothing: null,
      isPaid: true,
      count: -2_147_483_648,
      total: 1234567890123,
      weight: 0.1,
      price: 1e-7,
      note: 'Å "😀"\n',
      photo: "AP8=",
      state: "SENT",
      previous: "NEW",
      hash: "YWI=",
      hashes: ["Y2Q=", "ZWY="],
      lines: { a: { coupon: null }, b: { coupon: "x" } },
    });
    expect(compiled(ORDER)({ id: 1, afterId: Buffer.alloc(0), payload: order }).name).toBe("shop.Order");
  });

  test.each([2n ** 63n - 1n, -(2n ** 63n), 2n ** 53n + 1n, 2n ** 52n, -(2n ** 52n), 2n ** 48n, -1n, 0n])(
    "the long %s is exact",
    (value) => expect(decoded(compiled("long"), zigzag(value))).toBe(String(value)),
  );

  test("numbers that JSON lacks are strings", () => {
    const schema = arrayOf("double");
    const bytes = written(schema, [Number.NaN, Number.NEGATIVE_INFINITY, -0]);
    expect(decoded(compiled(schema), bytes)).toBe('["NaN","-Infinity",-0.0]');
  });

  test.each([
    ["int", "date", 20_785n, '"2026-11-28"'],
    ["int", "date", -1n, '"1969-12-31"'],
    ["int", "time-millis", 43_200_001n, '"12:00:00.001"'],
    ["int", "time-millis", 86_400_000n, "86400000"],
    ["long", "time-micros", 1n, '"00:00:00.000001"'],
    ["long", "timestamp-millis", -1n, '"1969-12-31T23:59:59.999Z"'],
    ["long", "timestamp-millis", 2n ** 63n - 1n, "9223372036854775807"],
    ["long", "timestamp-micros", 1_795_867_200_000_001n, '"2026-11-28T12:00:00.000001Z"'],
    ["long", "timestamp-nanos", 1_795_867_200_000_000_001n, '"2026-11-28T12:00:00.000000001Z"'],
    ["long", "local-timestamp-millis", 1_795_867_200_000n, '"2026-11-28T12:00:00.000"'],
    ["long", "date", 5n, "5"],
    ["long", "constructor", 5n, "5"],
  ])("%s as %s shows %s", (type, logicalType, value, json) => {
    expect(decoded(compiled({ type, logicalType }), zigzag(value))).toBe(json);
  });

  test.each([
    [{ type: "bytes", logicalType: "decimal", precision: 4, scale: 2 }, "0404e2", "12.50"],
    [{ type: "bytes", logicalType: "decimal", precision: 4, scale: 3 }, "02ff", "-0.001"],
    [{ type: "bytes", logicalType: "decimal", precision: 1e9, scale: 1e9 }, "0201", "1e-1000000000"],
    [{ type: "bytes", logicalType: "decimal", precision: 1, scale: 2 }, "0201", '"AQ=="'],
    [{ type: "bytes", logicalType: "big-decimal" }, "080404e204", "12.50"],
    [
      { type: "fixed", name: "F", size: 9, logicalType: "decimal", precision: 21 },
      `01${"00".repeat(8)}`,
      `${2n ** 64n}`,
    ],
    [
      { type: "fixed", name: "F", size: 16, logicalType: "uuid" },
      "0123456789abcdef0123456789abcdef",
      '"01234567-89ab-cdef-0123-456789abcdef"',
    ],
    [
      { type: "fixed", name: "F", size: 12, logicalType: "duration" },
      "010000000200000003000000",
      '{"months":1,"days":2,"milliseconds":3}',
    ],
  ])("%j shows its value", (schema, hex, json) => {
    expect(decoded(compiled(recordOf("R", { f: schema })), Buffer.from(hex, "hex"))).toBe(`{"f":${json}}`);
  });

  test("a value of the schema bytes has no length, as Confluent's serializers write it", () => {
    expect(decoded(compiled("bytes"), [0, 255])).toBe('"AP8="');
    expect(decoded(compiled({ type: "bytes" }), [0, 255])).toBe('"AP8="');
  });

  test("an array may have several blocks, with their sizes", () => {
    expect(decoded(compiled(arrayOf("int")), [-2, 2, 7, 8, 1, 9, 0].flatMap(zigzag))).toBe("[7,8,9]");
  });

  test("referenced schemas may come in any order, and refer to each other", () => {
    const [a, b] = [recordOf("x.A", { b: ["null", "y.B"] }), recordOf("y.B", { a: ["null", "x.A"] })];
    expect(decoded(compiled(["x.A", "y.B"], b, a), [2, 2, 2, 0])).toBe('{"a":{"b":{"a":null}}}');
  });

  test("names are only text", () => {
    const schema = { type: "record", name: "R", fields: ["__proto__", '"});'].map((name) => ({ name, type: "int" })) };
    expect(decoded(compiled(schema), [2, 4])).toBe('{"__proto__":1,"\\"});":2}');
  });

  test.each([
    ["a billion nulls", arrayOf("null"), zigzag(1e9), "it expands to more than"],
    ["2^62 empty records", arrayOf(recordOf("E", {})), zigzag(2n ** 62n), "it expands to more than"],
    ["a record that contains itself", recordOf("R", { r: "R" }), [], "nested more than 200 levels"],
    ["a long linked list", LIST, Array<number>(100_000).fill(2), "nested more than 200 levels"],
    ["a huge string", "string", zigzag(2n ** 60n), "it ends in the middle of a value"],
    ["a negative length", "string", zigzag(-1), "negative length"],
    ["an endless integer", "long", Array<number>(20).fill(255), "more than 64 bits"],
    ["a long as an int", "int", zigzag(2 ** 31), "more than 32 bits"],
    ["a missing branch", ["null", "int"], zigzag(-1), "a union has no branch -1"],
    ["a missing symbol", { type: "enum", name: "E", symbols: [] }, [0], "the enum E has no symbol 0"],
    ["bytes that are left", "int", [2, 2, 2], "2 bytes follow its last field"],
    [
      "a huge decimal",
      { type: "fixed", name: "F", size: 2000, logicalType: "decimal", precision: 9 },
      Array<number>(2000).fill(1),
      "a decimal of more than 1024 bytes",
    ],
  ])("a record with %s is rejected", (_, schema, bytes, message) => {
    expect(() => decoded(compiled(schema), bytes)).toThrow(message);
  });

  test("a schema that doubles at each level cannot expand an empty record without limit", () => {
    const levels = Array.from({ length: 60 }, (_, n) => recordOf(`R${n}`, { a: `R${n + 1}`, b: `R${n + 1}` }));
    expect(() => decoded(compiled("R0", ...levels, recordOf("R60", {})))).toThrow("it expands to more than");
  });

  test.each([
    ["{", "it is not valid JSON"],
    ['"Missing"', "the type Missing is not defined"],
    ['"toString"', "the type toString is not defined"],
    ['{"type":"array"}', "a type is missing"],
    ['{"type":"record","name":"R"}', "the record R has no fields"],
    ['{"type":"fixed","name":"F","size":-1}', "the fixed type F has no size"],
    ['[["int"]]', "a union contains a union"],
    [`${'{"type":'.repeat(50_000)}"int"${"}".repeat(50_000)}`, "nested more than 200 levels"],
  ])("invalid schema %# is rejected", (text, message) => {
    expect(() => compileAvro([text])).toThrow(message);
  });

  test("any damaged byte gives JSON or a message", () => {
    const schema = compiled(ORDER);
    const outcomes = new Set<string>();
    for (let at = 0; at < order.length; at++) {
      for (const byte of [0, 1, 2, 127, 128, 255]) {
        try {
          outcomes.add(typeof JSON.parse(decoded(schema, order.with(at, byte))));
        } catch (error) {
          outcomes.add(isTidemarkError(error) ? "message" : String(error));
        }
      }
    }
    expect([...outcomes].sort()).toEqual(["message", "object"]);
  });
});
