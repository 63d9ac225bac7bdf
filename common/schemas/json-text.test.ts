import { expect, test } from "@jest/globals";
import { normalizedJson, parseJsonText, printJson } from "./json-text.ts";

test("printing keeps the order of keys and the digits of numbers", () => {
  const text = '{"b":9223372036854775807,"1":[1.0,-0,1E+3,"\\n",null,true],"__proto__":{}}';
  expect(printJson(parseJsonText(`\uFEFF ${text.replaceAll(",", " ,\r\n")}\r\n`))).toBe(text);
});

test("normalizing ignores the order of keys and the spelling of numbers, but no digit", () => {
  const normalized = (text: string): string => normalizedJson(parseJsonText(text));
  expect(normalized('{"a":10,"b":0.50,"c":-0.0}')).toBe(normalized('{"c":0,"b":5e-1,"a":1.0E1}'));
  expect(normalized("9223372036854775807")).not.toBe(normalized("9223372036854775806"));
});

test("comments are accepted only on request", () => {
  const text = '// first\r\n[1, /* second */ "/*"] // last';
  expect(printJson(parseJsonText(text, { allowsComments: true }))).toBe('[1,"/*"]');
  expect(() => parseJsonText(text)).toThrow("expected a value at line 1, column 1");
});

test.each(["", "[1,]", '{"a" 1}', "{a:1}", '"\\x"', '"a\nb"', '"a', "01", "1.", "nul", "[1] 2", "[1"])(
  "%j is not valid JSON",
  (text) => expect(() => parseJsonText(text)).toThrow(/^it is not valid JSON: expected .* at line \d+, column \d+$/),
);

test("deep nesting and long numbers are rejected", () => {
  expect(() => parseJsonText("[".repeat(100_000))).toThrow("nested more than 200 levels");
  expect(() => parseJsonText("1".repeat(1001))).toThrow("longer than 1000");
});
