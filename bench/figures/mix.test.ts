import { expect, test } from "@jest/globals";
import { highestRate, latenciesOf } from "./mix.ts";

const RATE = 100;
const latencies = (of: (index: number) => number): number[] => Array.from({ length: 1000 }, (_, index) => of(index));
const steady = latencies(() => 10_000);

test("a system that has recovered from a stall has kept up", () => {
  const stalled = latencies((index) => (index < 100 ? 1e6 : 10_000));
  expect(latenciesOf([steady, stalled], RATE)).toEqual({ p50Ms: 10, p99Ms: 1000, hasKeptUp: true });
});

test("a system has not kept up if one group receives nine tenths of the rate", () => {
  const slow = latencies((index) => (index / (0.9 * RATE) - index / RATE) * 1e6);
  expect(latenciesOf([steady, slow], RATE).hasKeptUp).toBe(false);
});

test("the highest rate is one that has passed, within a tenth of the limit", async () => {
  const rate = await highestRate((offered) => Promise.resolve(offered <= 3000));
  expect(rate).toBeGreaterThan(2700);
  expect(rate).toBeLessThanOrEqual(3000);
  expect(await highestRate(() => Promise.resolve(false))).toBe(0);
});
