import { expect, test } from "@jest/globals";
import { isDrained, observed, QUIET_MS, sourceObstacle } from "./drain-state.ts";
import { drainedTopic } from "./testing/drained-topic.ts";

const quiet = observed(undefined, [10], 0);

test("a topic is drained once the source's end offsets have not changed for five seconds", () => {
  expect(isDrained(drainedTopic(), observed(quiet, [10], 1000), QUIET_MS - 1)).toBe(false);
  expect(isDrained(drainedTopic(), observed(quiet, [10], 1000), QUIET_MS)).toBe(true);
});

test("a write, a new partition or an unknown end offset restarts the wait", () => {
  expect([[11], [10, 0], [null]].map((ends) => observed(quiet, ends, 7).sinceMs)).toEqual([7, 7, 7]);
});

test.each([
  ["is behind", { logEnd: 9, highWatermark: 9 }],
  ["is ahead", { logEnd: 11, highWatermark: 11, sourceHighWatermark: 11 }],
  ["is not committed", { highWatermark: 9 }],
  ["has an open transaction", { hasOpenTransaction: true }],
  ["was never compared with the source", { sourceHighWatermark: null }],
  ["has no recent heartbeat", { heartbeatAgeMs: QUIET_MS }],
])("a topic is not drained while a partition %s", (_, changes) => {
  expect(isDrained(drainedTopic(changes), quiet, QUIET_MS)).toBe(false);
});

test("a topic is not drained while it lacks a leader, or a partition of the source", () => {
  expect(isDrained({ ...drainedTopic(), partitions: [] }, quiet, QUIET_MS)).toBe(false);
  expect(isDrained(drainedTopic(), observed(undefined, [10, 0], 0), QUIET_MS)).toBe(false);
});

test.each<[(number | null)[], unknown]>([
  [[10], null],
  [[11], null],
  [[], expect.stringContaining("topic id")],
  [[null], expect.stringContaining("leader")],
  [[10, 0], expect.stringContaining("number of partitions")],
  [[9], expect.stringContaining("high watermark")],
])("a promotion that waits for the source, with the end offsets %j, has a reason", (ends, reason) => {
  expect(sourceObstacle(drainedTopic(), ends)).toEqual(reason);
});
