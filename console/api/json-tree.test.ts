import { expect, test } from "@jest/globals";
import { jsonTree, nodeAt, plainText } from "./json-tree.ts";

test("a tree keeps every digit, the order of fields, and duplicates", () => {
  const tree = jsonTree(' { "b" : 9223372036854775807, "1": 1.10, "b": -1E400, "__proto__": [ ], "": null }\n');
  expect(tree?.children.map(({ name, node }) => [name, node.kind, node.source])).toEqual([
    ["b", "number", "9223372036854775807"],
    ["1", "number", "1.10"],
    ["b", "number", "-1E400"],
    ["__proto__", "array", "[ ]"],
    ["", "literal", "null"],
  ]);
});

test("a path leads to a field, whatever its strings contain", () => {
  const tree = jsonTree(String.raw`{"a:,":[{"x":"}"},{"x":"\"]\\\u00e9"}]}`);
  expect(plainText(nodeAt(tree, ["a:,", 1, "x"])!)).toBe('"]\\é');
  expect(nodeAt(tree, ["a:,", "1"])).toBeNull();
});

test.each(["", "{", "[1 2]", '{"a" 1}', `${"[".repeat(65)}${"]".repeat(65)}`])("%j has no tree", (text) => {
  expect(jsonTree(text)).toBeNull();
});
