import { expect, test } from "@jest/globals";
import { addCount, getOrCreate } from "./maps.ts";

test("a value is created once, even if it is falsy", () => {
  const map = new Map<string, number>();
  expect([getOrCreate(map, "a", () => 0), getOrCreate(map, "a", () => 1)]).toEqual([0, 0]);
});

test("a key whose count returns to 0 is removed", () => {
  const counts = new Map<string, number>();
  for (const key of ["a", "b", "a"]) addCount(counts, key, 1);
  addCount(counts, "b", -1);
  expect([...counts]).toEqual([["a", 2]]);
});
