import { expect, test } from "@jest/globals";
import { matchesAny, matchesPattern, TOPIC_PATTERN, unmatchedPatterns } from "./name-patterns.ts";

test.each([
  ["orders", "orders", true],
  ["orders", "orders-eu", false],
  ["orders*", "orders", true],
  ["*-eu", "orders-eu", true],
  ["a*b*c", "a-c-b-c", true],
  ["ab*ba", "aba", false],
  ["a.c", "abc", false],
])("the pattern %s and the name %s match: %s", (pattern, name, isMatch) => {
  expect(matchesPattern(pattern, name)).toBe(isMatch);
});

test("an exclusion takes precedence in any position, and selects nothing alone", () => {
  expect(["a", "b"].filter((name) => matchesAny(["!a", "*"], name))).toEqual(["b"]);
  expect(matchesAny(["!a"], "b")).toBe(false);
  expect(unmatchedPatterns(["a*", "c*", "!d"], ["ab"])).toEqual(["c*"]);
});

test("a regular expression is not a topic pattern", () => {
  const patterns = [".*", "a|b", "^a", "", "!", "*", "!a.*", ".a"];
  expect(patterns.filter((pattern) => TOPIC_PATTERN.test(pattern))).toEqual(["*", "!a.*", ".a"]);
});
