import { expect, test } from "@jest/globals";
import { addCount } from "./maps.ts";

test("a key whose count returns to 0 is removed", () => {
  const counts = new Map<string, number>();
  for (const key of ["a", "b", "a"]) addCount(counts, key, 1);
  addCount(counts, "b", -1);
  expect([...counts]).toEqual([["a", 2]]);
});
