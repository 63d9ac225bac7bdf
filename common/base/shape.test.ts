import { expect, test } from "@jest/globals";
import {
  flag,
  list,
  nullable,
  object,
  oneOf,
  optional,
  parseJson,
  parseJsonAs,
  tagged,
  text,
  textMap,
  whole,
} from "./shape.ts";

const shape = object({
  name: text,
  size: whole(1),
  kind: oneOf("a", "b"),
  tags: list(text),
  note: nullable(text),
  isNew: optional(flag),
  labels: textMap,
});
const good = { name: "n", size: 1, kind: "a", tags: ["t"], note: null, labels: { k: "v" } };

test("a value with every field, and fields that nobody asked for, fits", () => {
  expect(shape(good)).toBe(true);
  expect(shape({ ...good, isNew: true, ofLater: 1 })).toBe(true);
});

test.each([
  { name: 1 },
  { size: 0 },
  { size: 1.5 },
  { kind: "c" },
  { tags: ["t", 1] },
  { note: undefined },
  { isNew: null },
  { labels: { k: 1 } },
])("%j does not", (different) => {
  expect(shape({ ...good, ...different })).toBe(false);
});

test.each([null, [], "text", undefined])("%j is no object", (value) => {
  expect(shape(value)).toBe(false);
});

test("text that is not valid JSON is distinguished from null", () => {
  expect(["null", "0", "", "{"].map(parseJson)).toEqual([null, 0, undefined, undefined]);
});

test("parsed JSON is returned only if it has the shape", () => {
  expect(['"a"', "1", "{"].map((json) => parseJsonAs(json, optional(text)))).toEqual(["a", null, null]);
});

test("a tag selects the shape, and an unknown or inherited name selects none", () => {
  const check = tagged("kind", { topic: object({ name: text }) });
  expect(check({ kind: "topic", name: "orders" })).toBe(true);
  expect([{ kind: "topic" }, { kind: "group" }, { kind: "toString" }, {}, null].filter(check)).toEqual([]);
});
