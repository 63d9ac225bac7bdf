import { describe, expect, test } from "@jest/globals";
import { encodeRecord } from "#base/checked-record.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import { bodyOf } from "../../remote/format/object-body.ts";
import { failureOf } from "./backup-error.ts";
import { listBackups } from "./backups.ts";
import { resolveTarget } from "./resolve.ts";
import { entryOf, runOf, WrittenBackup } from "./testing/written-backup.ts";

const resolve = ({ store, clock }: WrittenBackup, target: RestoreTarget = {}) =>
  resolveTarget(store, target, clock.now());

const rejectionOf = (written: WrittenBackup, target: RestoreTarget = {}) =>
  resolve(written, target).then(
    () => "resolved",
    (error: unknown) => `${failureOf(error)?.reason}: ${failureOf(error)?.message}`,
  );

test("a target is the latest restore point, the last one at or before a time, a pin, or an id", async () => {
  const written = new WrittenBackup();
  const [first, second, third] = [await written.point(), await written.point(), await written.point()];
  await written.backup.pin("before-upgrade", first);
  written.clock.jump(60_000);
  expect((await resolve(written)).point).toEqual(third);
  expect((await resolve(written, { timeMs: second.timeMs })).point).toEqual(second);
  expect((await resolve(written, { timeMs: third.timeMs - 1 })).point).toEqual(second);
  expect((await resolve(written, { timeMs: written.clock.now() })).point).toEqual(third);
  expect((await resolve(written, { name: "before-upgrade" })).point).toEqual(first);
  expect((await resolve(written, { name: second.id })).point).toEqual(second);
});

test("a partial restore point is used only if that is allowed, and always with a warning", async () => {
  const written = new WrittenBackup();
  const complete = await written.point();
  const partial = await written.point(undefined, { isPartial: true });
  expect(await resolve(written)).toMatchObject({ point: complete, warnings: [expect.stringContaining("are partial")] });
  expect(await resolve(written, { allowPartial: true })).toMatchObject({
    point: partial,
    warnings: [expect.stringContaining("lacks the latest records of orders-0")],
  });
  expect(await rejectionOf(written, { name: partial.id })).toMatch(/^PointNotFound: .* is partial/);
});

describe("one line says what is wrong with", () => {
  test("a time outside the window, also if an older restore point is pinned, and an unknown name", async () => {
    const written = new WrittenBackup();
    const pinned = await written.point();
    await written.backup.pin("old", pinned);
    written.store.remove(written.backup.keys.point(pinned.id));
    const { timeMs } = await written.point();
    expect(await rejectionOf(written, { timeMs: timeMs - 1 })).toMatch(
      /^PointNotFound: .* is before the backup window/,
    );
    expect(await rejectionOf(written, { timeMs: timeMs + 1 })).toMatch(/^PointNotFound: .* is in the future/);
    expect(await rejectionOf(written, { name: "../x" })).toMatch(/^PointNotFound: .* no pin or restore point "..\/x"/);
  });

  test("an empty prefix, a prefix with other objects, and a newer format", async () => {
    const written = new WrittenBackup();
    expect(await rejectionOf(written)).toMatch(/^NoBackup: memory: is empty/);
    await written.store.put("base/wal/0001", bodyOf(new Uint8Array(1)));
    expect(await rejectionOf(written)).toMatch(/^NoBackup: .* "base\/wal\/0001", but no restore point/);
    await written.store.put(written.backup.keys.point((await written.point()).id), bodyOf(encodeRecord(2, {})));
    expect(await rejectionOf(written)).toMatch(/^Unsuitable: .* format version 2/);
  });

  test("a damaged or incomplete restore point, instead of using an older one", async () => {
    const written = new WrittenBackup();
    const intact = await written.point();
    written.store.damage(written.backup.keys.point((await written.point()).id), -2);
    expect(await rejectionOf(written)).toMatch(new RegExp(`^BackupDamaged: .* is damaged; .* ${intact.id} `));
    await written.point([entryOf([runOf([1, 2], [1, 1])])]);
    expect(await rejectionOf(written)).toMatch(/^BackupDamaged: .* partition orders-0 lacks offsets 0 to 0; /);
  });
});

test("several clusters need a cluster id, and a descendant with newer restore points causes a warning", async () => {
  const source = new WrittenBackup();
  const ancestors = [source.backup.refOf(await source.point())];
  await new WrittenBackup({ clusterId: "c0", beside: source }).point(undefined, {
    metadata: { name: "new", ancestors },
  });
  expect(await rejectionOf(source)).toMatch(/^ClusterIdRequired: .*: c0 \(new, until .*, c \(main, until .*/);
  expect(await rejectionOf(source, { clusterId: "d" })).toMatch(/^NoBackup/);
  expect((await resolve(source, { clusterId: "c" })).warnings).toEqual([
    expect.stringContaining("c0 (new) was restored"),
  ]);
  expect((await resolve(source, { clusterId: "c0" })).warnings).toEqual([]);
});

test("consecutive generations are one history, but those of copies must be told apart", async () => {
  const original = new WrittenBackup();
  const early = await original.point();
  const copy = new WrittenBackup({ generation: "bb", beside: original });
  const late = await copy.point();
  expect((await resolve(original)).point).toEqual(late);
  expect((await resolve(original, { timeMs: early.timeMs })).point).toEqual(early);
  expect(await rejectionOf(original, { timeMs: early.timeMs + 1 })).toMatch(/between two backups.* use c\/aa as/);
  await original.point();
  expect(await rejectionOf(original)).toMatch(/^ClusterIdRequired: cluster c has overlapping backups/);
  expect((await resolve(original, { clusterId: "c/bb" })).point).toEqual(late);
});

test.each([1, 2, 5, 6, 200])("the window of %i complete restore points takes few lists", async (count) => {
  const written = new WrittenBackup({ pageSize: 5 });
  await written.point(undefined, { isPartial: true });
  const times: number[] = [];
  while (times.length < count) times.push((await written.point()).timeMs);
  await written.point(undefined, { isPartial: true });
  expect(await written.backup.window()).toEqual({ fromMs: times[0], toMs: times.at(-1) });
  expect(written.store.count({ operation: "list" })).toBeLessThan(25);
  expect(await listBackups(written.store)).toMatchObject([{ clusterId: "c", cluster: { name: "main" } }]);
});

test("a pin may be repeated, but is not moved to another restore point", async () => {
  const written = new WrittenBackup();
  const [first, second] = [await written.point(), await written.point()];
  await written.backup.pin("keep", first);
  await written.backup.pin("keep", first);
  await expect(written.backup.pin("keep", second)).rejects.toThrow("exists for another restore point");
  await expect(written.backup.pin("a/b", second)).rejects.toThrow("is not a valid name");
  expect([await written.backup.unpin("keep"), await written.backup.unpin("keep")]).toEqual([true, false]);
});
