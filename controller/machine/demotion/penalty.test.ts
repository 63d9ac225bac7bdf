import { expect, test } from "@jest/globals";
import { nextPenaltyMs } from "./penalty.ts";

test.each([
  ["doubles", 1, 59, 2],
  ["is limited to 30 times the first penalty", 16, 0, 30],
  ["starts again after a healthy hour", 30, 60, 1],
])("a penalty %s", (_, previousMinutes, healthyMinutes, expectedMinutes) => {
  const previous = { durationMs: previousMinutes * 60_000, endMs: 0 };
  expect(nextPenaltyMs(previous, { firstMs: 60_000, nowMs: healthyMinutes * 60_000 })).toBe(expectedMinutes * 60_000);
});
