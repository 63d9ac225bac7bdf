import { expect, test } from "@jest/globals";
import { Backoff, backoffMs } from "./backoff.ts";

test("the delay doubles up to its limit, and a reset restores the first delay", () => {
  const backoff = new Backoff({ minMs: 10, maxMs: 50 });
  expect(Array.from({ length: 5 }, () => backoff.nextMs())).toEqual([10, 20, 40, 50, 50]);
  backoff.reset();
  expect(backoff.nextMs()).toBe(10);
});

test("the delay stays within its limits for any number of failures", () => {
  expect(backoffMs(0, { minMs: 10, maxMs: 50 })).toBe(10);
  expect(backoffMs(5000, { minMs: 10, maxMs: 50 })).toBe(50);
  expect(backoffMs(5000, { minMs: 0, maxMs: 50 })).toBe(0);
});
