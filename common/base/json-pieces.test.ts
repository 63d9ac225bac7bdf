import { expect, test } from "@jest/globals";
import { jsonPieces } from "./json-pieces.ts";

test("the pieces are the value's JSON, and none is long", () => {
  const rows = Array.from({ length: 20_001 }, (_, at) => ({ at }));
  const value = { absent: undefined, none: null, inner: { empty: {}, rows }, last: [] };
  const pieces = [...jsonPieces(value)];
  expect(pieces.join("")).toBe(JSON.stringify(value));
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(50_000);
});
