import { describe, expect, test } from "@jest/globals";
import type { ReadRecord } from "../consumer/read-record.ts";
import { celFilter } from "./cel-filter.ts";
import { type Decoded, PLAIN } from "./filter.ts";
import { TextFilter } from "./text-filter.ts";

const recordOf = (value: string | Buffer | null, more: Partial<ReadRecord> = {}): ReadRecord => ({
  topic: "t",
  partition: 3,
  offset: 17n,
  timestampMs: 1_700_000_000_000n,
  key: null,
  value: value === null ? null : Buffer.from(value),
  headers: [],
  ...more,
});

const decodedAs = (json: string): Decoded => ({
  ...PLAIN,
  value: { kind: "decoded", json, schema: { id: "1", format: "Avro", name: null } },
});

describe("a text filter", () => {
  /** The test of a whole batch must agree with that of its record. */
  const finds = (text: string, value: string): boolean => {
    const filter = new TextFilter(text);
    return filter.mayMatch(Buffer.from(value)) && filter.test(recordOf(value), PLAIN);
  };

  test.each([
    ["müller", '{"name":"MÜLLER"}'],
    ["Müller", String.raw`{"name":"m\u00FCller"}`],
    ["müller", String.raw`{"name":"M\u00dcLLER"}`],
    ["a😀b", String.raw`"a\ud83d\ude00b"`],
    ["<b>", String.raw`"\u003cb\u003e"`],
    ["order", String.raw`"\u006frder"`],
    ["http://a/b", String.raw`"http:\/\/a\/b"`],
    ['say "hi"', String.raw`"say \"hi\""`],
    [String.raw`C:\temp`, String.raw`"C:\\temp"`],
    ["a\tb\nc", String.raw`"a\tb\nc"`],
    ['"é"', JSON.stringify(String.raw`{"a":"\u00e9"}`)],
    ['"status": "paid"', '{"status":"paid"}'],
    ['"status":"paid"', '{"status": "paid"}'],
    ["(a.*)[$", "x(a.*)[$"],
    ["é".repeat(2000), `\\u0041${"É".repeat(2000)}`],
  ])("finds %.30j in %.40s", (text, value) => expect(finds(text, value)).toBe(true));

  test.each([
    ["a.c", "abc"],
    ["müller", "muller"],
    ["é", "㩀"],
    ["ab", String.raw`a\u0063`],
  ])("does not find %j in %s", (text, value) => expect(finds(text, value)).toBe(false));

  test("looks at keys, headers and decoded values", () => {
    const [filter, needle] = [new TextFilter("4711"), Buffer.from("#4711")];
    expect(filter.test(recordOf(null, { key: needle }), PLAIN)).toBe(true);
    expect(filter.test(recordOf(null, { headers: [[needle, null]] }), PLAIN)).toBe(true);
    expect(filter.test(recordOf(null, { headers: [[Buffer.from("id"), needle]] }), PLAIN)).toBe(true);
    expect(filter.test(recordOf("\0"), decodedAs('{"id":4711}'))).toBe(true);
    expect(filter.test(recordOf("\0"), decodedAs('{"id":4712}'))).toBe(false);
  });
});

describe("a CEL filter", () => {
  const verdict = (source: string, value: string | Buffer | null): boolean | string =>
    celFilter(source).test(recordOf(value), PLAIN);

  test.each([
    ["value.id == 9223372036854775807 && value.id != 9223372036854775806", '{"id":9223372036854775807}'],
    ["value.id == 18446744073709551615u", '{"id":18446744073709551615}'],
    ["value.a * 1.5 == 15.0 && value.b + 1 > 3 && value.a % 3 == 1", '{"a":10,"b":2.5}'],
    ['value.items.exists(i, i.sku.matches("^A-\\\\d+$"))', '{"items":[{"sku":"B"},{"sku":"A-12"}]}'],
    ['value.constructor == 1 && value["__proto__"] == 2', '{"constructor":1,"__proto__":2}'],
    ['value == "42" && key == null', "42"],
    ['value.lowerAscii().split(" ")[1] + "!" == "json!"', "{not JSON"],
    ['value == b"\\xff"', Buffer.of(255)],
    ["value == null", null],
    ['partition == 3 && offset == 17 && timestamp > timestamp("2023-11-14T22:13:19Z")', ""],
  ])("%s is true", (source, value) => expect(verdict(source, value)).toBe(true));

  test.each([
    ["value.a / 100 > 4.97 && value.a / 100 == 4.99 && int(value.a / 100) == 4", '{"a":499}'],
    ["value.a / 100 == 4.99 && 1 / value.b == 0.25 && -value.a / value.b == -124.75", '{"a":499.0,"b":4}'],
    ["(value[0] + 1) / 2 == 1.5 && value.all(n, n / 4 == 0.5) && value[0] / 4 / 2 == 0.25", "[2]"],
    ["value.exists(offset, offset / 2 == 0.5)", "[1]"],
    ["value.a / offset == 0.5 && (true ? value.b : 1) / 2 == 0.5", '{"a":8.5,"b":1}'],
    ["offset / 2 == 8 && partition / 2 == 1 && 7 / 2 == 3 && size(value) / 2 == 0 && int(value.a) / 2 == 1", '{"a":3}'],
    ["value.a / 1 == 9007199254740993 && value.a / 1 > 9007199254740992 && value.a % 2 == 1", '{"a":9007199254740993}'],
    ["int(value.a / 1000000000) == 1700000000 && value.a / 1000000000 < 1700000001", '{"a":1700000000999999999}'],
    ["value.a / 1000000000 > 1700000000 && -value.a / 1000000000 < -1700000000", '{"a":1700000000000000001}'],
    ["value.a / 1 == 18446744073709551615u && value.a % 10 == 5 && value.a / 1e19 > 1.8", '{"a":18446744073709551615}'],
  ])("divides so that %s", (source, value) => expect(verdict(source, value)).toBe(true));

  test("has no result for a division by zero", () => {
    expect(verdict("value.a / value.b > 1", '{"a":1,"b":0}')).toBe("int divide by zero");
  });

  test("sees the last header of a name, and the decoded value", () => {
    const headers = ["a", "b"].map((value) => [Buffer.from("via"), Buffer.from(value)] as const);
    const filter = celFilter('headers.via == "b" && value.total > 5');
    expect(filter.test(recordOf("\0", { headers }), decodedAs('{"total":6}'))).toBe(true);
    expect(filter.test(recordOf("\0", { headers }), decodedAs('{"total":5}'))).toBe(false);
  });

  test("sees every value of a repeated header in headerValues", () => {
    const headers = [Buffer.from("a"), null, Buffer.of(255)].map((value) => [Buffer.from("via"), value] as const);
    const verdictOf = (source: string): boolean | string => celFilter(source).test(recordOf("", { headers }), PLAIN);
    expect(verdictOf('"a" in headerValues["via"] && headerValues.via == ["a", null, b"\\xff"]')).toBe(true);
    expect(verdictOf('"b" in headerValues["via"] || "other" in headerValues')).toBe(false);
  });

  test("says why it has no result for a record", () => {
    expect(verdict("value.statsu == 1", '{"status":1}')).toBe("field not found: statsu");
    expect(verdict("value.a", '{"a":1}')).toMatch("the result must be true or false, but has the type int; ");
    expect(verdict("value.a == 1", `{"a":1,"b":"${"x".repeat(5_000_000)}"}`)).toMatch(/up to 4 MiB/);
    expect(verdict("size(value) > 0", `${"[".repeat(100_000)}${"]".repeat(100_000)}`)).toMatch(/nested too deeply/);
  });

  test.each([
    ["timestamp > 1700000000000", 'cannot apply > to timestamp and int; write a time as in `timestamp > timestamp("'],
    ['timestamp > "2023-01-01"', "write a time"],
    ['timestamp > timestamp("2023-01-01")', "write a time"],
    ['timestamp > duration("1h")', "write a time"],
    ["timestamp - 5 > timestamp", "write a duration"],
    ["timestamp - timestamp > 5", "write a duration"],
    ['timestamp - duration("1d") > timestamp', "write a duration"],
    ["value.s > 5", "cannot apply > to string and int; write numbers without quotes"],
    ['offset > "3"', "write numbers without quotes"],
    ["value.z > 3", "exclude null"],
    ['value.n.contains("5")', "cannot apply contains() to int and string; convert"],
    ['value.contains("5")', "select a field"],
    ["value.l.contains(1)", "test a list"],
    ["value.n.exists(x, x)", "cannot iterate over int; test a list"],
    ['"a" in value.s', "cannot apply in to string and string; search a string"],
    ["value.d % 2 == 1", "convert numbers"],
    ["value.n / 1 % 2 == 1", "cannot apply % to double and int; to drop a fraction"],
    ["timestamp(value.n / 1000) < timestamp", "drop the fraction, as in `timestamp(int("],
    ["value.s / 2 == 1", "cannot apply / to string and int"],
    ["value.d * 2u == 1", "convert numbers as in `double("],
    ['value.s > b"a"', "write bytes"],
    ["value.n && true", "write a condition"],
    ["!value.n", "write a condition"],
    ["value.n ? true : false", "write a condition"],
    ["value.n", "write a condition"],
  ])("explains the type error of %s with a valid example", (source, expected) => {
    const value = '{"n":5,"d":1.5,"s":"7","z":null,"l":[1],"id":1,"total":2,"name":"a","tags":["a"]}';
    const error = String(verdict(source, value));
    expect(error).toContain(expected);
    const example = error.split("`")[1]!;
    expect(typeof celFilter(example).test(recordOf(value, { key: Buffer.from("1") }), PLAIN)).toBe("boolean");
  });

  test.each([
    ['"aaaaaaaa"', /more than 16 MiB/],
    ['b"aaaaaaaa"', /more than 16 MiB/],
    ["[1, 2]", /more than 100000 elements/],
  ])("cannot fill the memory by doubling %s", (start, error) => {
    expect(verdict(`[${start}]${".map(a, a + a)".repeat(40)}.exists(a, size(a) == 1)`, null)).toMatch(error);
  });

  test.each([
    ["value.a == ", /not valid CEL: column \d+/],
    ['status == "paid"', /status is not a variable; use value\.status/],
    ['value.includes("a")', /includes is not a function/],
  ])("%s is rejected before any record is read", (source, error) => expect(() => celFilter(source)).toThrow(error));
});

test("CEL reads the stored bytes of a poison record", () => {
  const stored = recordOf("\0\0\0\0\u0001broken");
  const poison = { kind: "failed", error: "mismatch", schemaId: "1", isPoison: true } as const;
  expect(celFilter('value.contains("broken")').test(stored, { ...PLAIN, value: poison })).toBe(true);
});
