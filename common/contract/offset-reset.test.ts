import { expect, test } from "@jest/globals";
import { offsetResetOf } from "./offset-reset.ts";

test("a share group begins at an end of the log or at a time before its first read", () => {
  expect(offsetResetOf("latest")).toBe("latest");
  expect(offsetResetOf("earliest")).toBe("earliest");
  expect(offsetResetOf("by_duration:P1DT2H3M4.5S")).toEqual({ byDurationMs: 93_784_500 });
  expect(offsetResetOf("by_duration:PT0S")).toEqual({ byDurationMs: 0 });
});

test.each(["", "none", "by_duration", "by_duration:", "by_duration:P", "by_duration:P1DT", "by_duration:P1M"])(
  "%j says no beginning",
  (text) => {
    expect(offsetResetOf(text)).toBeNull();
  },
);

test("a duration is not negative", () => {
  expect(offsetResetOf("by_duration:-PT1S")).toBeNull();
  expect(offsetResetOf("by_duration:PT-1S")).toBeNull();
});
