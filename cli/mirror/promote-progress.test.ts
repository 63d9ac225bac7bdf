import { expect, test } from "@jest/globals";
import { drainedTopic } from "../../mirror/testing/drained-topic.ts";
import { lossOf, lossText, waitOf } from "./promote-progress.ts";

test.each([
  [{ heartbeatAgeMs: 60_000, lagRecords: 3 }, false, "no mirror process has reported"],
  [{ lagRecords: 3 }, true, "producers still write to the source"],
  [{ lagRecords: 3, hasOpenTransaction: true }, false, "3 records left to copy"],
  [{ hasOpenTransaction: true }, false, "a transaction is open in partition 0"],
])("a promotion names what it waits for (%j, growing: %s)", (changes, isSourceGrowing, text) => {
  expect(waitOf(drainedTopic(changes), { isSourceGrowing }).text).toContain(text);
});

test("a forced promotion never claims that nothing is missing", () => {
  expect(lossText(lossOf(drainedTopic()))).toMatch(/^records written to the source in the last .* may be missing$/);
  expect(lossText(lossOf(drainedTopic({ lagRecords: 3 })))).toMatch(/^3 records not copied, and /);
  expect(lossText(lossOf(drainedTopic({ sourceHighWatermark: null })))).toMatch(/^an unknown number/);
});
