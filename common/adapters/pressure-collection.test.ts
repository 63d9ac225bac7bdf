import { expect, test } from "@jest/globals";
import { collectUnderPressure } from "./pressure-collection.ts";

const MEBIBYTE = 1024 * 1024;

test("a process collects above its heap limit, but not again until it has grown", () => {
  const collectedAt: number[] = [];
  let mebibytes = 0;
  const relieve = collectUnderPressure({
    heapLimitBytes: 256 * MEBIBYTE,
    residentBytes: () => mebibytes * MEBIBYTE,
    collect: () => void collectedAt.push(mebibytes),
  });
  for (mebibytes of [200, 300, 310, 400]) {
    relieve();
  }
  expect(collectedAt).toEqual([300, 400]);
});
