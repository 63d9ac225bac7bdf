import { expect, test } from "@jest/globals";
import { sampleCount } from "#testing/sample.ts";
import { fuzz, fuzzDamage, fuzzTiered } from "./testing/fuzz.ts";

/** Seeds that once broke something, each with what it was. */
const seeds: Readonly<Record<number, string>> = {
  19: "the last time index entry of a segment that ended at the recovery point was lost",
  37: "a search by time did not look behind the log start within a batch",
  395: "a folder sync under way counted as done",
  647: "a cut was not synced before a clean stop",
  261231077: "an fsync that completed as a truncation began renewed the promise of the truncated offsets",
};

test.each(Object.entries(seeds))("the log of seed %s lives: %s", async (seed) => {
  await expect(fuzz(Number(seed))).resolves.toBeUndefined();
});

test("random lives end as promised", async () => {
  for (let seed = 100_000; seed < 100_000 + sampleCount(60); seed++) {
    await expect(fuzz(seed).catch((error: unknown) => `seed ${seed}: ${String(error)}`)).resolves.toBeUndefined();
  }
});

test("damage between a stop and a start is noticed, and costs no intact batch", async () => {
  // 60: a missing first segment had no aborted transactions. 1414: a known damaged epoch was adopted.
  for (const seed of [60, 1414, ...Array.from({ length: sampleCount(100) }, (_, index) => 100_000 + index)]) {
    await expect(fuzzDamage(seed).catch((error: unknown) => `seed ${seed}: ${String(error)}`)).resolves.toBeUndefined();
  }
});

test("a crash leaves both tiers of a log with one history, its log start, its epochs and its producers", async () => {
  // 21, 23: an old truncation mark and a lost `remote-state` made recovery remove the local segments.
  for (const seed of [21, 23, ...Array.from({ length: sampleCount(60) }, (_, index) => 100_000 + index)]) {
    await expect(fuzzTiered(seed).catch((error: unknown) => `seed ${seed}: ${String(error)}`)).resolves.toBeUndefined();
  }
});
