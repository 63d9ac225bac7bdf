import { expect, test } from "@jest/globals";
import type { LeaderEpoch } from "#base/ids.ts";
import { batchOf } from "../../storage/testing/log-fixture.ts";
import { resolveTarget } from "./resolve.ts";
import { checkRestorable } from "./restorable.ts";
import { chunkOf, entryOf, runOf, TOPIC_ID, WrittenBackup } from "./testing/written-backup.ts";

const check = async ({ store, clock }: WrittenBackup, target = {}) =>
  checkRestorable(await resolveTarget(store, target, clock.now()), target);

test.each([3, 98])("a restore point that lacks bundle %i of 100 names the newest intact one", async (sequence) => {
  const written = new WrittenBackup();
  const ids: string[] = [];
  for (let at = 0; at < 100; at++) {
    if (at !== sequence) await written.bundle(at, [chunkOf(["a"], { from: at })]);
    ids.push((await written.point([entryOf([runOf([0, at + 1], [0, at])])])).id);
  }
  await expect(check(written)).rejects.toThrow(`newest intact restore point before it, ${ids[sequence - 1]}`);
});

test("a partial restore lists exactly the offsets of missing and damaged objects", async () => {
  const written = new WrittenBackup();
  const { partition, store } = written;
  for (const value of "abcd") partition.append([batchOf([value])]);
  for (const from of [4, 6]) await written.bundle(from, [chunkOf(["e"], { from })]);
  await written.point([entryOf([runOf([4, 8], [4, 7])], { history: written.history })]);
  store.remove(partition.keyOf(1));
  store.damage(partition.keyOf(2), 30);
  await expect(check(written)).rejects.toThrow("no intact restore point was found; restore what is intact");
  const { lost, warnings } = await check(written, { allowPartial: true });
  expect(lost!.map(({ from, to }) => `${from}-${to}`)).toEqual(["1-3", "5-6", "7-8"]);
  expect(warnings[0]).toMatch(/^offsets 1 to 2 of orders-0 are not restored: .* is missing$/);
});

test("a cluster that was lost during its restore names its empty partitions and its ancestor", async () => {
  const [parent, written] = [new WrittenBackup({ clusterId: "parent" }), new WrittenBackup()];
  const topic = { topicId: TOPIC_ID, name: "orders", config: {}, replicationFactor: 1, isTiered: false };
  const ancestors = [parent.backup.refOf(await parent.point())];
  await written.point([], { isPartial: true, metadata: { ancestors, topics: [{ ...topic, partitionCount: 1 }] } });
  await expect(check(written)).rejects.toThrow("restore the ancestor, cluster parent");
  const { warnings } = await check(written, { allowPartial: true });
  expect(warnings[0]).toMatch(/orders-0, which will be empty .* cluster parent$/);
});

test("a pin restores although the window's copy of its restore point is damaged", async () => {
  const written = new WrittenBackup();
  const point = await written.point();
  await written.backup.pin("keep", point);
  written.store.damage(written.backup.keys.point(point.id), -2);
  expect((await check(written, { name: "keep" })).point).toEqual(point);
});

test("a partial restore skips no intact object whose downloads are damaged", async () => {
  const written = new WrittenBackup();
  await written.bundle(0, [chunkOf(["a"])]);
  await written.point([entryOf([runOf([0, 1], [0, 0])])]);
  const get = written.store.get.bind(written.store);
  let count = 0;
  written.store.get = async (key, range) => {
    const bytes = await get(key, range);
    return key.includes("/bundles/") && ++count <= 4 ? bytes!.with(-count, ~bytes!.at(-count)!) : bytes;
  };
  expect((await check(written, { allowPartial: true })).lost).toBeUndefined();
});

test.each([
  [{}, "offsets 1 to 1"],
  [{ writer: "ff" }, "offsets 0 to 1"],
  [{ leaderEpoch: 9 as LeaderEpoch }, "offsets 0 to 1"],
])("only a manifest of the same leader and epoch replaces a lost one: %j", async (change, offsets) => {
  const written = new WrittenBackup();
  for (const value of "ab") written.partition.append([batchOf([value])]);
  const { history, store } = written;
  await written.point([entryOf([], { history: { ...history, manifest: { ...history.manifest, ...change } } })]);
  store.remove(store.keys("/manifests/")[1]!);
  expect((await check(written, { allowPartial: true })).warnings).toEqual([expect.stringContaining(offsets)]);
});

test("a partial restore of a large history skips a damaged remote segment once it is removed", async () => {
  const written = new WrittenBackup();
  const { partition, store } = written;
  for (const value of "abc") partition.append([batchOf([value])]);
  await written.point([entryOf([], { history: { ...written.history, sizeBytes: 2 * 1024 ** 3 } })]);
  store.damage(partition.keyOf(1), 30);
  expect((await check(written, { allowPartial: true })).lost).toBeUndefined();
  store.remove(partition.keyOf(1));
  expect((await check(written, { allowPartial: true })).lost).toMatchObject([{ from: 1, to: 2 }]);
});

test.each([0, 2])("a shortened run restores without bundle %i, which has none of its offsets", async (lost) => {
  const written = new WrittenBackup();
  for (const from of [0, 1, 2]) if (from !== lost) await written.bundle(from, [chunkOf(["a"], { from })]);
  await written.point([entryOf([runOf([1, 2], [0, 2])], { logStart: 1 })]);
  expect((await check(written)).lost).toBeUndefined();
});
