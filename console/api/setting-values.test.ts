import { expect, test } from "@jest/globals";
import { editableText, enteredValue, readableValue } from "./setting-values.ts";

test.each([
  ["retention.ms", "7d", "604800000", "7 d"],
  ["retention.ms", " 1.5 H ", "5400000", "1 h 30 min"],
  ["retention.ms", "2 weeks", "1209600000", "14 d"],
  ["retention.ms", "7ms", "7", "7 ms"],
  ["retention.ms", "86400000", "86400000", "1 d"],
  ["retention.ms", "-1", "-1", "unlimited"],
  ["retention.ms", "9223372036854775807", "9223372036854775807", "unlimited"],
  ["local.retention.ms", "-2", "-2", undefined],
  ["flush.ms", "1000", "1000", "1 s"],
  ["segment.bytes", "1 GiB", "1073741824", "1.07 GB"],
  ["producer_byte_rate", "10MB", "10000000", "10.0 MB"],
  ["min.insync.replicas", "2d", "2d", undefined],
])("%s entered as %j is sent as %s, and shown as %s", (key, text, value, meaning) => {
  expect(enteredValue(key, text)).toEqual({ value, meaning });
});

test.each([
  ["retention.ms", "7", "has no unit"],
  ["retention.ms", "0", "has no unit"],
  ["segment.ms", "7", "has no unit"],
  ["log.retention.ms", "86400", "has no unit"],
  ["retention.bytes", "10", "has no unit"],
  ["retention.ms", "1M", "minutes or months"],
  ["segment.ms", "1m", "minutes or months"],
  ["retention.ms", "1 GB", "is not a duration"],
  ["retention.ms", "1,5h", "is not a duration"],
  ["retention.ms", "+7", "is not a duration"],
  ["retention.ms", "999999999999w", "too large"],
  ["retention.bytes", "1M", "is not a size"],
  ["retention.bytes", "1 constructor", "is not a size"],
  ["producer_byte_rate", "10 Mb", "is not a size"],
])("%s entered as %j is rejected: %s", (key, text, says) => {
  expect(enteredValue(key, text).problem).toContain(says);
});

test.each([
  ["retention.ms", "604800000", "7d"],
  ["retention.ms", "90000", "90s"],
  ["retention.ms", "-1", "-1"],
  ["min.compaction.lag.ms", "0", "0ms"],
  ["flush.ms", "9223372036854775807", "9223372036854775807"],
  ["retention.bytes", "1024", "1024 B"],
  ["segment.bytes", "1024", "1024"],
])("%s = %s is edited as %j, which is saved unchanged", (key, value, text) => {
  expect(editableText(key, value)).toBe(text);
  expect(enteredValue(key, text)).toEqual({ value, meaning: expect.any(String) });
});

test.each([
  ["retention.ms", "604800000", "7 d"],
  ["retention.bytes", "-1", "unlimited"],
  ["flush.messages", "9223372036854775807", "unlimited"],
  ["segment.bytes", "1073741824", "1.07 GB"],
  ["compression.gzip.level", "-1", null],
  ["segment.jitter.ms", "0", null],
])("%s = %s reads as %s", (key, value, text) => {
  expect(readableValue(key, value)).toBe(text);
});
