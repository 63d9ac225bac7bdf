import { expect, test } from "@jest/globals";
import type { ReadRecord } from "../../client/consumer/read-record.ts";
import type { NewRecord } from "../../client/producer/new-record.ts";
import { rangeOf } from "../consume/selected-range.ts";
import { CopyPlan, type CopySettings } from "./copy-plan.ts";
import { copyReport } from "./copy-report.ts";
import { CopyWriter } from "./copy-writer.ts";

const NOW_MS = 10_000;
const recordAt = (offset: number, more: Partial<ReadRecord> = {}): ReadRecord => ({
  topic: "s",
  partition: 1,
  offset: BigInt(offset),
  timestampMs: 0n,
  key: Buffer.from("key-0"),
  value: Buffer.alloc(1000, offset),
  headers: [],
  ...more,
});

function planOf(records: ReadRecord[], config: Record<string, string>, more: Partial<CopySettings> = {}): CopyPlan {
  const target = { name: "t", id: "", partitionCount: 6, config: new Map(Object.entries(config)) };
  const plan = new CopyPlan({
    sourcePartitionCount: 6,
    target,
    partitioner: "same",
    keepsTimestamps: true,
    compression: "none",
    ...more,
  });
  plan.add(records);
  return plan;
}

test.each([
  ["the source's keys match java", planOf([recordAt(0)], {}, { partitioner: null })],
  ["has no partition 6", planOf([recordAt(0, { partition: 6 })], {})],
  ["1 record without a key", planOf([recordAt(0, { key: null })], { "cleanup.policy": "compact" })],
  ["is too large", planOf([recordAt(0)], { "max.message.bytes": "1050" })],
  ["replaces timestamps", planOf([recordAt(0)], { "message.timestamp.type": "LogAppendTime" })],
  ["a timestamp exceeds", planOf([recordAt(0)], { "message.timestamp.before.max.ms": "1" })],
])("the preview rejects a copy: %s", (text, plan) => {
  expect([...plan.errors(NOW_MS)]).toEqual([expect.stringContaining(text)]);
});

test.each([
  ["can expire at once", planOf([recordAt(0)], { "retention.ms": "1" })],
  ["replaces the current value", planOf([recordAt(0)], { "cleanup.policy": "compact" })],
  ["choose other partitions", planOf([recordAt(0)], {}, { sourcePartitionCount: 2 })],
  ["java, not librdkafka", planOf([recordAt(0)], {}, { partitioner: "librdkafka" })],
])("the preview warns: %s", (text, plan) => {
  expect([...plan.warnings(NOW_MS)]).toEqual([expect.stringContaining(text)]);
});

test("a record without a key needs no partitioner, and the size limit applies after compression", () => {
  const plan = planOf(
    [recordAt(0, { key: null })],
    { "max.message.bytes": "500" },
    { partitioner: null, compression: "gzip" },
  );
  expect([...plan.errors(NOW_MS)]).toEqual([]);
});

test("nothing is written after a failed batch, and the summary resumes before that batch", async () => {
  const records = [0, 1, 2, 3, 4].map((offset) => recordAt(offset));
  const plan = planOf(records, { "max.message.bytes": "2000" });
  const written: unknown[] = [];
  const send = async (_partition: number, batch: readonly NewRecord[]): Promise<void> => {
    if (batch[0]!.value![0] === 3) throw new Error("rejected");
    written.push(batch.map(({ value }) => value![0]));
  };
  const writer = new CopyWriter({ leaders: () => Promise.resolve([0, 0]), send }, plan);
  await Promise.all([0, 2, 4].map((from) => writer.write(records.slice(from, from + 2))));
  expect(written).toEqual([[0], [1], [2]]);
  const summary = copyReport({ source: "s", plan, writer, skipped: 0, warnings: [] }, "table");
  expect(summary).toContain("copied 3 of 5 records");
  expect(summary).toContain("--partition 1 --offset 2 --until-offset 5  # the first records may have been copied");
});

test("no more records are written than the preview has selected", async () => {
  const producer = { leaders: () => Promise.resolve([0, 0]), send: () => Promise.resolve() };
  const writer = new CopyWriter(producer, planOf([recordAt(0), recordAt(2)], {}));
  await writer.write([recordAt(0)]);
  await writer.write([recordAt(1), recordAt(2)]);
  expect(writer.failure?.message).toContain("more records than in the preview");
  expect([writer.records, writer.nextOffsets.get(1), writer.partitionInDoubt]).toEqual([1, 1n, null]);
});

test.each([
  [{ offset: "5", untilOffset: "5" }, "is exclusive"],
  [{ fromTime: "-1h", untilTime: "-2h" }, "must be later"],
  [{ untilTime: "1700000000" }, "a time in 1970"],
  [{ untilOffset: "-1" }, "must be an offset"],
])("the range %j is rejected", (options, text) => {
  expect(() => rangeOf(options, 1_700_000_000_000)).toThrow(text);
});

const TARGET_ID = "00".repeat(16);

/** The errors and warnings of copying a dead letter without a key and a value to topic `t`. */
function findingsFor(headers: Record<string, string>, more: Partial<ReadRecord> = {}): string[][] {
  const all = Object.entries({ topic: "t", partition: "0", offset: "0", ...headers }).map(
    ([name, text]) => [Buffer.from(`__dlq.errors.${name}`), Buffer.from(text)] as const,
  );
  const target = { name: "t", id: TARGET_ID, partitionCount: 6, config: new Map<string, string>() };
  const plan = planOf([recordAt(0, { key: null, value: null, headers: all, ...more })], {}, { target });
  return [[...plan.errors(NOW_MS)], [...plan.warnings(NOW_MS)]];
}

test("a dead letter that has lost its contents is not replayed to its source, but can be moved elsewhere", () => {
  const dropped = { dropped: "value", "dropped.reason": "RecordTooLarge" };
  expect(findingsFor(dropped)).toEqual([
    [expect.stringContaining("the record was too large"), expect.stringContaining("--filter")],
    [],
  ]);
  expect(findingsFor({ ...dropped, topic: "other" })).toEqual([[], []]);
  expect(findingsFor(dropped, { topic: "t" })).toEqual([[], []]);
});

test("the preview of a replay warns about missing parts, and about a source topic with another id", () => {
  const value = Buffer.from("v");
  const warning = (text: string): unknown[] => [[], [expect.stringContaining(text)]];
  expect(findingsFor({})).toEqual(warning("copy.record.enable"));
  expect(findingsFor({ dropped: "headers", "dropped.reason": "RecordTooLarge" }, { value })).toEqual(
    warning("without the record's headers"),
  );
  expect(findingsFor({ "topic.id": "B".repeat(22) }, { value })).toEqual(warning("source of 1 dead letter is gone"));
  expect(findingsFor({ "topic.id": "A".repeat(22) }, { value })).toEqual([[], []]);
});
