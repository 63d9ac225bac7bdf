import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { offset } from "#base/ids.ts";
import type { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { BLOCK_BYTES } from "../storage/wal/commit-format.ts";
import { nameOf, SMALL_WAL, SYNCED, WalDirectory } from "./testing/wal-directory.ts";

/** No space is reused in a test that does not fill it. */
const LIMITS = { ...SMALL_WAL, ringBytesMax: 128 * 1024 };
const FAILED = "write-ahead log failed; syncing each partition separately";

/** Partitions 0 and 1 have acknowledged records that only the ring has made durable. Partition 2 has never used it. */
async function started(): Promise<WalDirectory> {
  const directory = await (await new WalDirectory().start({ limits: LIMITS })).useWal();
  directory.logs[2] = (await directory.store.open(nameOf(2), SYNCED)).log;
  await directory.append(2, "large".padEnd(LIMITS.entryBytesMax, "."));
  await directory.append(0, "only in the ring");
  await directory.append(1, "in the last commit");
  return directory;
}

async function overwrite(disk: MemoryDisk, path: string, at: { position: number; bytes: Uint8Array }): Promise<void> {
  const file = (await disk.open(path))!;
  await file.write([at.bytes], at.position);
  await file.sync();
  await file.close();
}

async function remove(disk: MemoryDisk, path: string): Promise<void> {
  await disk.remove(path);
  await disk.syncFolder(path.slice(0, Math.max(0, path.indexOf("/"))));
}

const positionOf = (disk: MemoryDisk, path: string, text: string): number =>
  Buffer.from(disk.contentOf(path)!).indexOf(text);

const blockOf = (position: number): number => position - (position % BLOCK_BYTES);

/** Every file keeps its size, and none can grow. */
async function fillDisk({ disk }: WalDirectory): Promise<void> {
  const paths = await disk.list("");
  for (const folder of [...paths]) paths.push(...(await disk.list(folder)).map((name) => `${folder}/${name}`));
  disk.capacityBytes = paths.reduce((sum, path) => sum + (disk.contentOf(path)?.length ?? 0), 0);
}

/** What is done to the ring's file, and the partitions that are possibly incomplete after a power loss. */
const DAMAGE: Record<string, [(directory: WalDirectory, path: string) => Promise<void> | void, number[]]> = {
  "a damaged entry": [({ disk }, path) => disk.corrupt(path, positionOf(disk, path, "only in the ring")), [0]],
  "a torn last commit": [
    ({ disk }, path) => {
      const position = blockOf(positionOf(disk, path, "in the last commit"));
      return overwrite(disk, path, { position, bytes: new Uint8Array(512) });
    },
    [1],
  ],
  "a missing commit": [
    ({ disk }, path) => {
      const position = blockOf(positionOf(disk, path, "only in the ring"));
      return overwrite(disk, path, { position, bytes: new Uint8Array(BLOCK_BYTES) });
    },
    [0, 1],
  ],
  "a missing file": [({ disk }, path) => remove(disk, path), [0, 1]],
  "a shortened file": [
    async ({ disk }, path) => {
      const file = (await disk.open(path))!;
      await file.truncate(blockOf(positionOf(disk, path, "in the last commit")));
      await file.sync();
    },
    [0, 1],
  ],
  "an older copy of the file": [
    async (directory, path) => {
      const bytes = directory.disk.contentOf(path)!.slice();
      await directory.append(0, "not in the copy");
      await directory.checkpoint();
      await overwrite(directory.disk, path, { position: 0, bytes });
    },
    [0, 1],
  ],
};

async function damaged(kind: string): Promise<{ directory: WalDirectory; values: string[][] }> {
  const directory = await started();
  await DAMAGE[kind]![0](directory, (await directory.walFiles())[0]!);
  return { directory, values: await directory.values() };
}

test.each(Object.keys(DAMAGE))("%s and a power loss make only the affected logs incomplete", async (kind) => {
  const { directory, values } = await damaged(kind);
  const [, affected] = DAMAGE[kind]!;
  const others = (all: string[][]): string[][] => all.filter((_, partition) => !affected.includes(partition));
  await directory.losePower();
  expect([directory.incomplete, others(await directory.values())]).toEqual([affected, others(values)]);
  await directory.losePower();
  expect(directory.incomplete).toEqual(affected);
});

test.each(Object.keys(DAMAGE))("%s and a process crash lose nothing, also in a later power loss", async (kind) => {
  const { directory, values } = await damaged(kind);
  directory.crash({ losesPageCache: false });
  await directory.start({ config: { ...SYNCED, flushMessages: Number.MAX_SAFE_INTEGER } });
  await directory.losePower();
  expect([directory.incomplete, await directory.values()]).toEqual([[], values]);
});

test("the intact entries after a missing commit are replayed", async () => {
  const { directory, values } = await damaged("a missing commit");
  await directory.losePower();
  expect((await directory.values())[1]).toEqual(values[1]);
});

test("a missing segment with live entries makes its log incomplete", async () => {
  const directory = await started();
  await remove(directory.disk, directory.logs[0]!.segments[0]!.path);
  await directory.losePower();
  expect(directory.incomplete).toEqual([0]);
});

test("a damaged entry is reported although the first replay of its log fails", async () => {
  const { directory } = await damaged("a damaged entry");
  directory.failSync(/orders-0\/\d+\.log/);
  await directory.losePower();
  expect(directory.incomplete).toEqual([0]);
});

test("a log that cannot be opened keeps its entries for a later start", async () => {
  const directory = await started();
  const values = await directory.values();
  directory.disk.refusedFolder = "orders-0";
  await directory.losePower({ partitions: 0 });
  expect([directory.logs[0], directory.incomplete]).toEqual([undefined, [0]]);
  directory.disk.refusedFolder = null;
  await directory.losePower();
  expect([await directory.values(), await directory.walFiles()]).toEqual([values, []]);
});

test.each(["write", "sync"])("after a failed %s of a commit, the logs sync their segments", async (operation) => {
  const directory = await started();
  directory.disk.onStep = (step) => {
    if (step.startsWith(`${operation} write-ahead-log.`)) throw new TidemarkError("DISK_FAILED", "I/O error");
  };
  await directory.append(0, "in the failed commit");
  await directory.append(1, "after it");
  await directory.clock.advance(10);
  expect([directory.warnings, await directory.walFiles()]).toEqual([[FAILED], []]);
  expect(directory.logs.map((log) => log.syncedEnd)).toEqual(directory.logs.map((log) => log.logEnd));
});

test("without space for a ring, the logs sync their segments", async () => {
  const directory = await new WalDirectory().start();
  directory.disk.capacityBytes = SMALL_WAL.ringBytesMax / 2;
  directory.disk.onStep = (step) => {
    if (step.startsWith("write write-ahead-log.")) throw new TidemarkError("DISK_FULL", "no space left on the disk");
  };
  for (let count = 0; count < 5; count++) await directory.append(0, "acknowledged");
  expect([directory.logs[0]!.syncedEnd, directory.warnings, await directory.walFiles()]).toEqual([5, [FAILED], []]);
});

/** Partition 0 fails in an fsync, which drops the pages of records that were acknowledged from the ring. */
async function withFailedSegment(): Promise<{ directory: WalDirectory; values: string[][] }> {
  const directory = await started();
  const values = await directory.values();
  const log = directory.logs[0]!;
  directory.failSync(/orders-0\/\d+\.log/);
  await expect(directory.run(log.flush())).rejects.toThrow("sync failed");
  await directory.run(log.close());
  directory.disk.evict(log.segments[0]!.path);
  return { directory, values };
}

async function reopen(directory: WalDirectory): Promise<void> {
  const { syncedEnd } = directory.logs[0]!;
  directory.logs[0] = (await directory.run(directory.store.reopen(nameOf(0), SYNCED, { syncedEnd })))!.log;
}

test("the recovery of a log replays what a failed fsync of its segment has dropped", async () => {
  const { directory, values } = await withFailedSegment();
  await reopen(directory);
  await directory.losePower();
  expect(await directory.values()).toEqual(values);
});

test.each<[string, (directory: WalDirectory) => Promise<void>]>([
  ["its recovery", reopen],
  ["a power loss", (directory) => directory.losePower()],
])("a log that stays offline blocks no other, and has its records after %s", async (_, recover) => {
  const { directory, values } = await withFailedSegment();
  const steps = directory.recordSteps();
  for (let count = 0; count < 100; count++) await directory.append(1, "three laps");
  expect(steps.filter((step) => /^sync orders-1\/\d+\.log/.test(step)).length).toBeLessThan(20);
  expect(await directory.walFiles()).toHaveLength(2);
  await recover(directory);
  expect((await directory.values())[0]).toEqual(values[0]);
  expect((await directory.walFiles()).length).toBeLessThan(2);
});

test("a full disk admits a truncation", async () => {
  const directory = await started();
  const log = directory.logs[0]!;
  await fillDisk(directory);
  await directory.run(log.truncateTo(offset(log.logEnd - 1)));
  const values = await directory.values();
  await directory.losePower();
  expect([await directory.values(), directory.incomplete]).toEqual([values, []]);
});

test("a full disk admits a deletion", async () => {
  const directory = await started();
  await fillDisk(directory);
  await directory.run(directory.logs[0]!.close({ isDoomed: true }));
  await directory.run(directory.store.remove(nameOf(0)));
  expect(await directory.disk.list("orders-0")).toEqual([]);
});

test("a broker starts on a disk that only the ring's deletion frees", async () => {
  const directory = await started();
  const values = await directory.values();
  await fillDisk(directory);
  directory.crash({ losesPageCache: false });
  await directory.start();
  expect([await directory.values(), directory.incomplete]).toEqual([values, []]);
});

test.each([0, 1])("recovery makes a truncation to %i records durable after its fsync has failed", async (end) => {
  const directory = new WalDirectory();
  directory.isEnabled = false;
  await directory.start();
  for (const value of ["first", "second"]) await directory.append(0, value);
  directory.failSync(/orders-0\/\d+\.log/);
  await expect(directory.run(directory.logs[0]!.truncateTo(offset(end)))).rejects.toThrow("sync failed");
  await directory.run(directory.logs[0]!.close());
  await reopen(directory);
  expect(directory.logs[0]!.logEnd).toBe(end);
  await directory.losePower();
  expect(directory.logs[0]!.logEnd).toBe(end);
});

/** The ring is disabled, and the checkpoint that must precede its deletion fails. */
async function withUndeletedRing(): Promise<WalDirectory> {
  const directory = await started();
  directory.failSync(/checkpoints/);
  directory.isEnabled = false;
  await directory.until(() => directory.warnings.includes(FAILED));
  expect(await directory.walFiles()).toHaveLength(1);
  return directory;
}

test("the deletion of a ring is retried", async () => {
  const directory = await withUndeletedRing();
  const steps = directory.recordSteps();
  await directory.clock.advance(LIMITS.lapMsMax);
  directory.store.wal.onSpaceChecked({ isShort: false, spareBytes: Number.POSITIVE_INFINITY });
  await directory.until(() => steps.some((step) => step.startsWith("remove write-ahead-log.")));
  expect(await directory.walFiles()).toEqual([]);
});

test("a shutdown deletes a ring whose deletion has failed", async () => {
  const directory = await withUndeletedRing();
  await directory.run(directory.store.wal.close());
  expect(await directory.walFiles()).toEqual([]);
});

test("a ring whose deletion has failed is not taken for one that an older version has left", async () => {
  const directory = await withUndeletedRing();
  await directory.run(directory.checkpoint());
  await directory.losePower();
  expect([directory.warnings, await directory.walFiles()]).toEqual([[FAILED], []]);
});
