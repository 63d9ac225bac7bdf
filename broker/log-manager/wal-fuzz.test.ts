import { expect, test } from "@jest/globals";
import { sampleCount } from "#testing/sample.ts";
import { liveWithWal } from "./testing/wal-life.ts";

const SEEDS = Array.from({ length: sampleCount(60) }, (_, index) => 100_000 + index);

test.each(SEEDS)("no crash loses an acknowledged record or brings back a truncated one: seed %d", async (seed) => {
  await expect(liveWithWal(seed)).resolves.toBeUndefined();
});
