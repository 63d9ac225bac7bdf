import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { tieringLines } from "./tiering-report.ts";

test("the status names the store, its failure, skipped topics, and the command for waiting partitions", () => {
  const status = {
    location: "s3://bucket",
    unavailable: null,
    failures: [0, 2].map((id) => ({ broker: brokerId(id), reason: "Unreachable", message: "connection refused" })),
    ...{ tieredTopicCount: 3, tieredTopics: ["a", "b"], purgingTopicCount: 0 },
    ...{ skippedTopicCount: 1, skippedTopics: [{ topic: "odd", reason: "a conflict" }] },
    ...{ waitingPartitionCount: 1, waitingPartitions: [{ topic: "a", partition: 1 }] },
  };
  const lines = tieringLines(status, { data: "my data" });
  expect(lines.slice(1, 7)).toEqual([
    "object store s3://bucket",
    "  brokers 0, 2: connection refused",
    "  tiered topics: a, b and 1 more",
    "  odd is not tiered: a conflict",
    "",
    "Waiting for the object store: a-1.",
  ]);
  expect(lines.at(-1)).toBe("  tidemark topics skip-store-check a --data 'my data'");
});
