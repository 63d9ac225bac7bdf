import { expect, test } from "@jest/globals";
import type { BackupCheck } from "#contract/restore.ts";
import { checkForBackup } from "./backup-check.ts";
import { entryOf, runOf, WrittenBackup } from "./testing/written-backup.ts";

const RECORDS = [entryOf([runOf([0, 1], [0, 0])])];

const found = async ({ store }: WrittenBackup, check: Partial<BackupCheck> = {}): Promise<string | undefined> =>
  (await checkForBackup(store, { name: "main", ...check }))?.clusterId;

test("an empty store, a backup without records and one of another name or namespace do not count", async () => {
  const written = new WrittenBackup();
  expect(await found(written)).toBeUndefined();
  await written.point();
  expect(await found(written)).toBeUndefined();
  await written.point(RECORDS);
  const others = [await found(written, { name: "other" }), await found(written, { namespace: "other" })];
  expect([await found(written), ...others]).toEqual(["c", undefined, undefined]);
});

test("ignoring a backup does not ignore that of the next cluster", async () => {
  const first = new WrittenBackup();
  await first.point(RECORDS);
  expect(await found(first, { ignored: "c" })).toBeUndefined();
  await new WrittenBackup({ clusterId: "next", beside: first }).point(RECORDS);
  expect(await found(first, { ignored: "c" })).toBe("next");
  expect(await found(first, { ignored: "next" })).toBeUndefined();
});

test.each(["an earlier restore point", "a pin"])("records count that only %s has", async (holder) => {
  const written = new WrittenBackup();
  const point = await written.point(RECORDS);
  if (holder === "a pin") {
    await written.backup.pin("kept", point);
    written.store.remove(written.backup.keys.point(point.id));
  }
  await written.point();
  expect(await found(written)).toBe("c");
});

test("a damaged backup counts, because its name and records are unknown", async () => {
  const written = new WrittenBackup();
  const point = await written.point();
  written.store.remove(written.backup.keys.metadata(point.metadata));
  expect(await found(written, { name: "other" })).toBe("c");
});
