import { expect, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import type { MetadataRows } from "#contract/rows.ts";
import { earlierLogConfigs } from "./log-config-of.ts";

const rows: MetadataRows = {
  brokers: [],
  topics: [{ topicId: "a".repeat(32) as TopicId, name: "t", config: { "flush.messages": "1" }, partitionCount: 1 }],
  partitions: [],
  deletions: [],
  brokerConfigs: [{ broker: "", config: { "log.segment.bytes": "1048576" } }],
};

test("before the first session a log is opened with what an earlier process was told", () => {
  const config = earlierLogConfigs(rows, { broker: "1", static: {} })("t");
  expect(config).toMatchObject({ flushMessages: 1, segmentBytes: 1_048_576 });
});

test("a topic that no earlier process knew has what the brokers were started with", () => {
  const config = earlierLogConfigs(null, { broker: "1", static: { "log.flush.interval.messages": "7" } })("t");
  expect(config.flushMessages).toBe(7);
});

test("only a topic whose row enables tiering has its settings, with Kafka's −2 resolved", () => {
  const config = { "retention.ms": "5000", "local.retention.bytes": "100" };
  const tiering = { isEnabled: true, epoch: 0, location: "", generation: "a", inherits: [], purges: [] };
  const topics = [
    { ...rows.topics[0]!, config, name: "plain" },
    { ...rows.topics[0]!, config, name: "disabled", tiering: { ...tiering, isEnabled: false } },
    { ...rows.topics[0]!, config, name: "tiered", tiering },
  ];
  const configOf = earlierLogConfigs({ ...rows, topics }, { broker: "1", static: {} });
  expect(topics.map(({ name }) => configOf(name).tiering)).toMatchObject([
    null,
    null,
    { localRetentionMs: 5000, localRetentionBytes: 100, isCopyDisabled: false },
  ]);
});

test("a storage budget limits how long the files of deleted segments stay on disk", () => {
  const budget = { verdict: "ok", segmentBytes: 1_048_576 } as const;
  const topics = [
    { ...rows.topics[0]!, name: "long", config: { "file.delete.delay.ms": "86400000" }, budget },
    { ...rows.topics[0]!, name: "short", config: { "file.delete.delay.ms": "5" }, budget },
    { ...rows.topics[0]!, name: "unlimited", config: { "file.delete.delay.ms": "86400000" } },
  ];
  const configOf = earlierLogConfigs({ ...rows, topics }, { broker: "1", static: {} });
  expect(topics.map(({ name }) => configOf(name).fileDeleteDelayMs)).toEqual([60_000, 5, 86_400_000]);
});
