import { expect, test } from "@jest/globals";
import { Placement } from "./placement.ts";

const record = { key: Buffer.from("k"), value: null, headers: [], partition: 2, timestampMs: null };

test.each([
  ["a key of another topic", {}, "dlq", true],
  ["an exported key without its partition", { partition: null }, "orders", true],
  ["a key of the same topic", {}, "orders", false],
  ["a record without a key", { key: null }, "dlq", false],
  ["a new record", { partition: null }, undefined, false],
])("%s gets one warning only if it can be misplaced", (_, changes, source, isWarned) => {
  const placement = new Placement("orders", {});
  expect(placement.place({ ...record, ...changes }, { topic: source })).toEqual({ ...record, ...changes });
  expect([1, 6, 6].map((count) => placement.takeWarning(count) !== null)).toEqual([false, isWarned, false]);
});

test.each([
  ["java", null],
  ["librdkafka", null],
  ["same", 2],
] as const)("--partitioner %s decides without a warning", (partitioner, partition) => {
  const placement = new Placement("orders", { partitioner });
  expect(placement.place(record, { topic: "dlq" }).partition).toBe(partition);
  expect(placement.takeWarning(6)).toBeNull();
});

test.each([
  [3, 2],
  [2, null],
])("with %i partitions in the topic, a record of the last of 3 exported ones gets %p", (partitionCount, partition) => {
  const placement = new Placement("orders", {});
  placement.fit({ lastPartition: 2, partitionCount });
  expect(placement.place(record, { topic: "orders" }).partition).toBe(partition);
  expect(placement.takeWarning(partitionCount) !== null).toBe(partition === null);
});

test.each([
  ["k", false],
  ["old", true],
])("a key that was exported as %j gets a warning only if its bytes have changed", (exported, isWarned) => {
  const placement = new Placement("orders", {});
  placement.place(record, { topic: "orders", keySchema: {}, keyBase64: btoa(exported) });
  expect(placement.takeWarning(6) !== null).toBe(isWarned);
});
