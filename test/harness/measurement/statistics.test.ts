import { expect, test } from "@jest/globals";
import { meanRatio } from "./statistics.ts";

test("the mean of a ratio and its inverse is 1", () => {
  expect(meanRatio([2, 0.5]).mean).toBeCloseTo(1);
});

test("the confidence interval follows Student's t distribution", () => {
  // The logarithms have a mean of 0.03 and a standard deviation of 0.01.
  const { low, high } = meanRatio([0.02, 0.03, 0.04].map(Math.exp));
  expect(Math.log(low)).toBeCloseTo(0.00516, 4);
  expect(Math.log(high)).toBeCloseTo(0.05484, 4);
});

test("a single ratio has no confidence interval", () => {
  expect(() => meanRatio([1.03])).toThrow("at least two");
});
