import { expect, test } from "@jest/globals";
import { batchOf, valuesOf } from "../../storage/testing/log-fixture.ts";
import { gapOf } from "../format/coverage.ts";
import { openPoint } from "./resolve.ts";
import { readTails } from "./tail-reader.ts";
import { chunkOf, entryOf, runOf, WrittenBackup } from "./testing/written-backup.ts";
import { verifyPoint } from "./verify.ts";

async function tailsOf({ backup }: WrittenBackup, entries: ReturnType<typeof entryOf>[]) {
  const tails = entries.map((): string[] => []);
  for await (const event of readTails(backup, entries)) {
    const tail = tails[event.entry.partition]!;
    if (event.kind === "batches") tail.push(...valuesOf([event.batches]));
    else tail.push(event.kind === "end" ? "END" : event.error.message.replace(/.*bundles\//, ""));
  }
  return tails;
}

test("the tails of all partitions take one request for each small bundle", async () => {
  const written = new WrittenBackup();
  await written.bundle(1, [chunkOf(["a"]), chunkOf(["x"], { partition: 1 })]);
  await written.bundle(2, [chunkOf(["y"], { partition: 1, from: 1 })]);
  await written.bundle(3, [chunkOf(["b", "c"], { from: 1 })]);
  const entries = [entryOf([runOf([0, 3], [1, 3])]), entryOf([runOf([0, 2], [1, 2])], { partition: 1 })];
  expect(await tailsOf(written, [...entries, entryOf([], { partition: 2 })])).toEqual([
    ["a", "b", "c", "END"],
    ["x", "y", "END"],
    ["END"],
  ]);
  expect(written.store.count({ operation: "get" })).toBe(3);
});

test("only the wanted part of a large bundle is downloaded", async () => {
  const written = new WrittenBackup();
  await written.bundle(1, [chunkOf(["x".repeat(900_000)], { partition: 1 }), chunkOf(["a"])]);
  expect(await tailsOf(written, [entryOf([runOf([0, 1], [1, 1])])])).toEqual([["a", "END"]]);
  expect(written.store.calls.reduce((sum, { range }) => sum + (range?.sizeBytes ?? 0), 0)).toBeLessThan(300_000);
});

test("batches of a divergent leader epoch, and batches above the end offset, are ignored", async () => {
  const written = new WrittenBackup();
  await written.bundle(1, [chunkOf(["a", "lost", "lost too"])]);
  await written.bundle(1, [chunkOf(["deposed"], { from: 1, epoch: 2 })], "cc");
  await written.bundle(2, [chunkOf(["b", "later"], { from: 1, epoch: 3 })], "cc");
  const entry = entryOf([runOf([0, 1], [1, 1]), runOf([1, 2], [1, 2], { writer: "cc", epoch: 3 })]);
  expect(await tailsOf(written, [entry])).toEqual([["a", "b", "END"]]);
});

test.each([
  ["missing", (written: WrittenBackup, key: string) => written.store.remove(key)],
  ["damaged", (written: WrittenBackup, key: string) => written.store.damage(key, -1)],
  ["damaged", (written: WrittenBackup, key: string) => written.store.damage(key, 20)],
  ["damaged", (written: WrittenBackup, key: string) => written.store.damage(key, 3)],
])("a bundle that is %s fails only the partitions that need it (%#)", async (defect, harm) => {
  const written = new WrittenBackup();
  await written.bundle(1, [chunkOf(["a"]), chunkOf(["x"], { partition: 1 })]);
  await written.bundle(2, [chunkOf(["b"], { from: 1 })]);
  await written.bundle(3, [chunkOf(["c"], { from: 2 }), chunkOf(["y"], { partition: 1, from: 1 })]);
  harm(written, written.store.keys("/bundles/")[1]!);
  const entries = [entryOf([runOf([0, 3], [1, 3])]), entryOf([runOf([0, 2], [1, 3])], { partition: 1 })];
  expect(await tailsOf(written, entries)).toEqual([
    ["a", `bb/0000000002 is ${defect}`],
    ["x", "y", "END"],
  ]);
});

test("an entry is complete only without a gap or an overlap", () => {
  const entry = entryOf([runOf([2, 4], [1, 1]), runOf([4, 6], [2, 2])], { logStart: 3 });
  expect(gapOf(entry)).toBeNull();
  expect(gapOf({ ...entry, logStart: 1 as never })).toBe("lacks offsets 1 to 1");
  expect(gapOf({ ...entry, endOffset: 8 as never })).toBe("lacks offsets 6 to 7");
  expect(gapOf({ ...entry, endOffset: 5 as never })).toBe("has records above its end offset 5");
  expect(gapOf({ ...entry, tail: [entry.tail[0]!, runOf([5, 6], [2, 2])] })).toBe("lacks offsets 4 to 4");
  expect(gapOf({ ...entry, tail: [entry.tail[0]!, runOf([3, 6], [2, 2])] })).toBe("has offset 3 twice");
});

test("verification names every bad remote segment; the quick one finds only missing objects", async () => {
  const written = new WrittenBackup();
  for (const value of ["a", "b", "c"]) written.partition.append([batchOf([value])]);
  await written.bundle(1, [chunkOf(["d"], { from: 3 })]);
  const { id } = await written.point([entryOf([runOf([3, 4], [1, 1])], { history: written.history })]);
  const point = await openPoint(written.backup, id);
  expect(await verifyPoint(point)).toEqual({
    partitionCount: 1,
    verifiedBytes: 4 * batchOf(["a"]).length,
    problems: [],
  });

  written.store.remove(written.partition.keyOf(0));
  written.store.damage(written.partition.keyOf(2), 30);
  const problemsOf = async (isQuick: boolean) =>
    (await verifyPoint(point, { isQuick })).problems.map((one) => one.message);
  const missing = `the object ${written.partition.keyOf(0)} is missing`;
  expect(await problemsOf(true)).toEqual([missing]);
  expect(await problemsOf(false)).toEqual([missing, expect.stringContaining("has a damaged block at offset 2")]);
});
