import { expect, test } from "@jest/globals";
import type { RestoreTarget } from "#contract/backup.ts";
import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import type { BackupCheck } from "#contract/restore.ts";
import { checkForBackup } from "./backup-check.ts";
import { entryOf, runOf, TIERED_TOPIC, WrittenBackup } from "./testing/written-backup.ts";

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

test.each([
  [SCHEMAS_TOPIC, "c"],
  [OFFSETS_TOPIC, undefined],
])("of the internal topics, only schemas count: %s", async (name, expected) => {
  const written = new WrittenBackup();
  await written.point(RECORDS, { metadata: { topics: [{ ...TIERED_TOPIC, name }] } });
  expect(await found(written)).toBe(expected);
});

test("a restore waits only for a cluster that began with it and has written records since", async () => {
  const source = new WrittenBackup();
  const point = source.backup.refOf(await source.point(RECORDS));
  const later = source.backup.refOf(await source.point([entryOf([runOf([0, 5], [0, 0])])]));
  const { store } = source;
  const awaited = async (target: RestoreTarget, selected = point, ignored?: string) =>
    (await checkForBackup(store, { name: "main", ignored }, { store, target, point: selected }))?.clusterId;
  const same = { name: point.pointId };
  expect(await awaited(same)).toBeUndefined();
  const successor = new WrittenBackup({ clusterId: "next", beside: source });
  const metadata = { ancestors: [point] };
  await successor.point(RECORDS, { metadata });
  expect([await awaited(same), await awaited({}, later)]).toEqual([undefined, undefined]);
  await successor.point([entryOf([runOf([0, 2], [0, 0])])], { metadata });
  expect([await awaited(same), await awaited(same, point, "next")]).toEqual(["next", undefined]);
  expect(await awaited({ name: later.pointId }, later)).toBeUndefined();
  // An unchanged request for the latest restore point selects another one if the source kept running.
  expect([await awaited({}, later), await awaited({ clusterId: "c" }, later)]).toEqual(["next", "next"]);
});
