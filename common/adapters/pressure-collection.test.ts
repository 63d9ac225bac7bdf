import { expect, test } from "@jest/globals";
import { FakeClock } from "../base/testing/fake-clock.ts";
import { collectUnderPressure } from "./pressure-collection.ts";

const MEBIBYTE = 1024 * 1024;

test("a process collects above its heap limit, but not again until it has grown", async () => {
  const clock = new FakeClock();
  const collectedAt: number[] = [];
  let mebibytes = 0;
  const onGarbage = collectUnderPressure(clock, {
    heapLimitBytes: 256 * MEBIBYTE,
    residentBytes: () => mebibytes * MEBIBYTE,
    collect: () => void collectedAt.push(mebibytes),
  });
  for (mebibytes of [200, 300, 310, 400]) {
    onGarbage();
    await clock.advance(0);
  }
  expect(collectedAt).toEqual([300, 400]);
});
