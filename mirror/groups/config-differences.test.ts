import { expect, test } from "@jest/globals";
import { harmfulDifferences } from "./config-differences.ts";

const TOPIC = "errors.deadletterqueue.topic.name";
const COPY = "errors.deadletterqueue.copy.record.enable";

test.each([
  [TOPIC, "dlq.orders", ""],
  [COPY, "TRUE", "false"],
  ["share.auto.offset.reset", "earliest", "latest"],
  ["share.auto.offset.reset", "earliest", "by_duration:P9D"],
  ["share.auto.offset.reset", "by_duration:P1D", "by_duration:PT23H"],
  ["share.auto.offset.reset", "by_duration:PT1S", "latest"],
  ["share.delivery.count.limit", "10", "5"],
  ["share.isolation.level", "read_committed", "read_uncommitted"],
  ["share.record.lock.duration.ms", "60000", "30000"],
  ["share.renew.acknowledge.enable", "true", "false"],
])("%s may not change from '%s' to '%s', but may change the other way", (key, source, target) => {
  const [safer, other] = [source, target].map((value) => ({ [TOPIC]: "dlq.orders", [key]: value }));
  expect(harmfulDifferences({ source: safer!, target: other! })).toEqual([{ key, source, target }]);
  expect(harmfulDifferences({ source: other!, target: safer! })).toEqual([]);
});

test.each([
  [TOPIC, "dlq.old", "dlq.new"],
  [COPY, "true", "false"],
  ["share.auto.offset.reset", "by_duration:P1D", "by_duration:PT24H"],
  ["share.heartbeat.interval.ms", "10000", "5000"],
])("on its own, %s may change from '%s' to '%s'", (key, source, target) => {
  expect(harmfulDifferences({ source: { [key]: source }, target: { [key]: target } })).toEqual([]);
});

test("a key that the source does not have is not compared", () => {
  expect(harmfulDifferences({ source: {}, target: { "share.delivery.count.limit": "2" } })).toEqual([]);
});
