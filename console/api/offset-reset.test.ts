import { expect, test } from "@jest/globals";
import type { PreviewedChange } from "./groups.ts";
import { changeCommands, partitionsIn, previewSummary, resetCommands } from "./offset-reset.ts";

test("partitions are numbers and ranges; an empty text selects all", () => {
  expect([partitionsIn(" 7, 0 - 2,1"), partitionsIn(" ")]).toEqual([[0, 1, 2, 7], null]);
});

test.each(["a", "1,", "3-1", "-1", "1.5", "0-999999999"])("%j is not a list of partitions", (text) => {
  expect(partitionsIn(text)).toBeUndefined();
});

const change = (skippedRecords: number | null): PreviewedChange => {
  return {
    topic: "orders",
    partition: 0,
    from: skippedRecords === null ? null : "5",
    to: "9",
    skippedRecords,
    offsetsToEnd: 0,
  };
};

test("a preview's summary does not offset repeated records against skipped ones", () => {
  expect(previewSummary([change(-12_000), change(-390), change(1)])).toBe(
    "The group repeats about 12,400 records and skips 1 record.",
  );
  expect(previewSummary([change(null)])).toBe("The group gets its first offset in 1 partition.");
  expect(previewSummary([{ ...change(0), to: "5" }])).toBe("The group is already at these offsets.");
});

test("commands quote the group id, and keep it from being read as an option", () => {
  const commandOptions = ["--cluster", "shop"];
  const topics = [{ topic: "orders", partitions: null }];
  expect(resetCommands({ id: "it's $HOME", commandOptions }, topics, { kind: "shift", by: "5" })).toEqual([
    String.raw`tidemark groups reset 'it'\''s $HOME' --topic=orders --to=+5 --cluster shop`,
  ]);
  const group = {
    id: "--help",
    type: "classic",
    bootstrap: "kafka:9092",
    principal: "User:ANONYMOUS",
    commandOptions,
  } as const;
  const changes = ["5", null].map((to) => ({ topic: "orders", partition: 0, from: "9", to }));
  expect(changeCommands(group, changes)).toEqual([
    "tidemark groups reset --topic=orders --partition=0 --to=5 --cluster shop -- --help",
    "kafka-consumer-groups.sh --bootstrap-server kafka:9092 --delete-offsets --group=--help --topic=orders:0",
  ]);
});
