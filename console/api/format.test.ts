import { expect, test } from "@jest/globals";
import { bytesText, capitalized, countText, durationText, nameText } from "./format.ts";

test("quantities have three significant digits, and never round up to four", () => {
  expect([0, 0.25, 7, 999, 999.6, 12_400, 999_499, 999_500].map(countText)).toEqual([
    ...["0", "0.25", "7", "999", "1.00 k", "12.4 k", "999 k", "1.00 M"],
  ]);
  expect([812, 1_200_000].map(bytesText)).toEqual(["812 B", "1.20 MB"]);
});

test("a duration has at most two units", () => {
  expect([-5, 250, 8400, 125_000, 604_800_000, 3_660_500].map(durationText)).toEqual([
    ...["0 ms", "250 ms", "8 s", "2 min 5 s", "7 d", "1 h 1 min"],
  ]);
});

test("a message that starts with a configuration key keeps its spelling", () => {
  expect(["retention.ms must be an integer", "the topic exists"].map(capitalized)).toEqual([
    "retention.ms must be an integer",
    "The topic exists",
  ]);
});

test("names that differ only in invisible characters look different", () => {
  expect(["a", "a ", "", "a\u200b", "a\n"].map(nameText)).toEqual(["a", '"a "', '""', "a\\u{200b}", "a\\u000a"]);
});
