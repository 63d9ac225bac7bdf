import { expect, test } from "@jest/globals";
import { startsIndentedJson } from "./indented-json.ts";

test.each(["{", "[", "[{", "  {\r", '{ "id": 1,', '{"items": ['])("%j starts indented JSON", (line) => {
  expect(startsIndentedJson(Buffer.from(line))).toBe(true);
});

test.each(["", "{}", '{"id":1}', "[1]", "[INFO] main() {", "a,b,"])("%j does not start indented JSON", (line) => {
  expect(startsIndentedJson(Buffer.from(line))).toBe(false);
});
