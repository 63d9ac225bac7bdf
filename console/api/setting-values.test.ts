import { expect, test } from "@jest/globals";
import { mayDeleteRecords, plainValue, readableValue } from "./setting-values.ts";

test.each([
  ["retention.ms", "7d", "604800000"],
  ["retention.ms", " 1.5 H ", "5400000"],
  ["retention.ms", "-1", "-1"],
  ["retention.ms", "9223372036854775807", "9223372036854775807"],
  ["retention.ms", "1 GB", "1 GB"],
  ["retention.ms", "1 constructor", "1 constructor"],
  ["retention.ms", "999999999999w", "999999999999w"],
  ["segment.bytes", "1 GiB", "1073741824"],
  ["producer_byte_rate", "10MB", "10000000"],
  ["min.insync.replicas", "2d", "2d"],
])("%s entered as %j is sent as %s", (key, text, value) => {
  expect(plainValue(key, text)).toBe(value);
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

test.each([
  ["retention.ms", "2000", "1000", true],
  ["retention.bytes", "-1", "1000", true],
  ["retention.ms", "1000", null, true],
  ["retention.ms", "1000", "-1", false],
  ["cleanup.policy", "compact", "delete", true],
  ["cleanup.policy", "compact,delete", "compact", false],
  ["segment.ms", "2000", "1000", false],
])("changing %s from %s to %s may delete records: %s", (key, from, to, mayDelete) => {
  expect(mayDeleteRecords(key, { from, to })).toBe(mayDelete);
});
