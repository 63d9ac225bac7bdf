import { expect, test } from "@jest/globals";
import { IndexCache } from "./index-cache.ts";

test.each([true, false])("indexes of the other kind do not push out one with isGrowing %s", (isGrowing) => {
  const cache = new IndexCache(105_000);
  const kept = { isGrowing };
  const others = Array.from({ length: 100 }, () => ({ isGrowing: !isGrowing }));
  for (const index of [kept, ...others]) cache.put(index, new Uint8Array(10_000));
  expect(cache.get(kept)).toBeDefined();
  expect(others.findIndex((index) => cache.get(index) !== undefined)).toBe(91);
});
