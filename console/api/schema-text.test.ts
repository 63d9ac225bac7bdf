import { expect, test } from "@jest/globals";
import { prettySchema } from "./schema-text.ts";

test("JSON is indented with one line for a simple field, and keeps its digits", () => {
  const field = '{"name":"id","type":["long","null"],"default":9007199254740993}';
  expect(prettySchema(`{"name":"A","fields":[${field}],"aliases":[]}`).split("\n")).toEqual([
    "{",
    '  "name": "A",',
    '  "fields": [',
    '    {"name": "id", "type": ["long", "null"], "default": 9007199254740993}',
    "  ],",
    '  "aliases": []',
    "}",
  ]);
});

test("other text, and JSON that indentation would make huge, keep their layout", () => {
  expect(prettySchema("message A {\r\n}\r\n")).toBe("message A {\n}");
  const deep = `${"[".repeat(60)}${"1,".repeat(50_000)}1${"]".repeat(60)}`;
  expect(prettySchema(deep)).toBe(deep);
});
