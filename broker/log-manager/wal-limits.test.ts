import { expect, test } from "@jest/globals";
import { leaderEpoch } from "#base/ids.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import { delayedDisk } from "../storage/testing/delayed-disk.ts";
import { batchOf } from "../storage/testing/log-fixture.ts";
import { BLOCK_BYTES } from "../storage/wal/commit-format.ts";
import { WAL_LIMITS } from "../storage/wal/wal-limits.ts";
import { SMALL_WAL, SYNCED, WalDirectory } from "./testing/wal-directory.ts";

/* When the write-ahead log exists, what goes into it, and what it may cost. */

const MIB = 1024 * 1024;
/** The thresholds of a broker, with a small ring. */
const BUSY_LIMITS = { ...SMALL_WAL, busyLogsMin: WAL_LIMITS.busyLogsMin, busyWritesMin: WAL_LIMITS.busyWritesMin };

const started = async () => await (await new WalDirectory().start()).useWal();
const isAllSynced = ({ logs }: WalDirectory): boolean => logs.every((log) => log.syncedEnd === log.logEnd);
const isAllAcknowledged = ({ logs }: WalDirectory): boolean => logs.every((log) => log.ackableEnd === log.logEnd);

function appendTo(log: PartitionLog, value: string): void {
  log.appendAsLeader(batchOf([value]), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
}

/** A directory whose fsyncs of these files wait between `hold` and `release`. */
function withHeldSyncs(files: RegExp) {
  const directory = new WalDirectory();
  let held: PromiseWithResolvers<void> | null = null;
  directory.wrapDisk = (disk) =>
    delayedDisk(disk, (operation, path) => (operation === "sync" && files.test(path) ? (held?.promise ?? null) : null));
  const release = (): void => {
    held?.resolve();
    held = null;
  };
  return { directory, hold: () => void (held = Promise.withResolvers()), release };
}

/** Each log gets `count` writes while its fsync waits. */
async function walFilesAfter({ partitions = 8, count = 30, value = "small", config = SYNCED }): Promise<number> {
  const { directory, hold, release } = withHeldSyncs(/\.log$/);
  await directory.start({ partitions, config, limits: BUSY_LIMITS });
  hold();
  for (let turn = 0; turn < count; turn++) {
    for (const log of directory.logs) appendTo(log, value);
    await directory.clock.advance(1);
  }
  release();
  await directory.until(() => isAllAcknowledged(directory));
  return (await directory.walFiles()).length;
}

test.each([
  ["many small writes to many synced logs", {}, 1],
  ["one synced log", { partitions: 1, count: 300 }, 0],
  ["few writes", { count: 5 }, 0],
  ["large writes", { value: "large".padEnd(SMALL_WAL.entryBytesMax, ".") }, 0],
  ["unsynced logs", { config: { ...SYNCED, flushMessages: 2 } }, 0],
])("the number of rings after %s", async (_, load, expected) => {
  expect(await walFilesAfter(load)).toBe(expected);
});

test("a large write bypasses the ring, and small writes then use it again", async () => {
  const directory = await started();
  const steps = directory.recordSteps();
  await directory.append(0, "large".padEnd(SMALL_WAL.entryBytesMax, "."));
  expect(steps.filter((step) => step.includes("write-ahead-log."))).toEqual([]);
  const { syncedEnd, logEnd } = directory.logs[0]!;
  await directory.append(0, "small");
  expect([syncedEnd, directory.logs[0]!.syncedEnd]).toEqual([logEnd, logEnd]);
});

test("one commit covers every log that has written, and no record is acknowledged before its fsync", async () => {
  const { directory, hold, release } = withHeldSyncs(/^write-ahead-log\./);
  await (await directory.start({ partitions: 3, limits: { ...SMALL_WAL, ringBytesMax: 128 * 1024 } })).useWal();
  const steps = directory.recordSteps();
  hold();
  for (const log of directory.logs) appendTo(log, "waits");
  await directory.clock.advance(10);
  expect(directory.logs.map((log) => log.logEnd - log.ackableEnd)).toEqual([1, 1, 1]);
  release();
  await directory.until(() => isAllAcknowledged(directory));
  expect(steps.filter((step) => step.startsWith("sync "))).toEqual([`sync ${(await directory.walFiles())[0]}`]);
});

test("each commit starts at a block that no earlier commit of its lap has written", async () => {
  const directory = await started();
  const blocks: number[] = [];
  for (let count = 0; count < 5; count++) {
    const steps = directory.recordSteps();
    await directory.append(0, "padded");
    blocks.push(Number(steps.find((step) => step.startsWith("write write-ahead-log."))!.split(" ")[2]) / BLOCK_BYTES);
  }
  expect(blocks).toEqual([0, 1, 2, 3, 4].map((later) => Math.floor(blocks[0]!) + later));
});

test("the entries of an earlier lap are not replayed", async () => {
  const directory = await started();
  await directory.append(0, "of the first lap");
  const { wal } = directory.store;
  for (let fill = 0; fill <= wal.usage!.fill;) {
    fill = wal.usage!.fill;
    await directory.append(1, "until space is free again");
  }
  expect(Buffer.from(directory.disk.contentOf((await directory.walFiles())[0]!)!).includes("first lap")).toBe(true);
  directory.crash({ losesPageCache: true });
  const steps = directory.recordSteps();
  await directory.start();
  const replay = steps.slice(0, steps.indexOf("create checkpoints.tmp"));
  expect(replay.filter((step) => step.includes("orders-0/"))).toEqual([]);
});

test("a full ring neither rejects a write nor overwrites a live entry", async () => {
  const { directory, hold } = withHeldSyncs(/^orders-0\/.*\.log$/);
  await (await directory.start()).useWal();
  hold();
  for (let count = 0; count < 50; count++) await directory.append(1, "acknowledged");
  expect(directory.store.wal.usage!.fill).toBe(1);
  const values = await directory.values();
  directory.wrapDisk = (disk) => disk;
  await directory.losePower();
  expect([await directory.values(), directory.incomplete]).toEqual([values, []]);
});

test("the file does not grow, and the copies that wait for an fsync are bounded", async () => {
  const { directory, hold, release } = withHeldSyncs(/\.log$/);
  await (await directory.start({ limits: { ...SMALL_WAL, heldBytesMax: 1000 } })).useWal();
  const held: number[] = [];
  hold();
  for (let count = 0; count < 100; count++) {
    appendTo(directory.logs[0]!, "small".padEnd(count === 0 ? SMALL_WAL.entryBytesMax : 0, "."));
    await directory.clock.advance(0);
    held.push(directory.store.wal.heldBytes);
  }
  release();
  for (let count = 0; count < 50; count++) await directory.append(0, "three laps");
  expect(Math.max(...held)).toBeGreaterThan(900);
  expect(Math.max(...held)).toBeLessThanOrEqual(1000);
  const { length } = directory.disk.contentOf((await directory.walFiles())[0]!)!;
  expect([directory.store.wal.heldBytes, length]).toEqual([0, SMALL_WAL.ringBytesMax]);
});

test.each([
  ["a volume of 1 GiB", { volumeMib: 1024, spareMib: 900 }, 64],
  ["a large volume", { volumeMib: 100_000, spareMib: 50_000 }, 128],
  ["a volume with little free space", { volumeMib: 1024, spareMib: 40 }, 10],
  ["an almost full volume", { volumeMib: 1024, spareMib: 20 }, undefined],
])("the size of the ring on %s", async (_, { volumeMib, spareMib }, expectedMib) => {
  const directory = new WalDirectory();
  directory.wrapDisk = (disk) => ({
    ...disk,
    space: async () => ({ sizeBytes: volumeMib * MIB, freeBytes: spareMib * MIB }),
    open: async (path, options) => {
      const file = await disk.open(path, options);
      // Megabytes of zeros would only cost time.
      return path.startsWith("write-ahead-log.") ? Object.assign(file!, { write: async () => undefined }) : file;
    },
  });
  await directory.start({ limits: { ...WAL_LIMITS, busyLogsMin: 0, busyWritesMin: 1 } });
  directory.store.wal.onSpaceChecked({ isShort: false, spareBytes: spareMib * MIB });
  await directory.append(0, "creates the ring");
  expect(directory.store.wal.usage?.sizeBytes).toBe(expectedMib && expectedMib * MIB);
});

test.each<[string, (directory: WalDirectory) => unknown, number]>([
  ["is turned off", (directory) => (directory.isEnabled = false), 1000],
  ["takes space that is short", ({ store }) => store.wal.onSpaceChecked({ isShort: true, spareBytes: 0 }), 1000],
  ["is idle", () => undefined, SMALL_WAL.lapMsMax],
])("a ring that %s is deleted after its segments are synced", async (_, change, waitMs) => {
  const directory = await started();
  const values = await directory.values();
  change(directory);
  await directory.clock.advance(waitMs);
  expect([await directory.walFiles(), isAllSynced(directory)]).toEqual([[], true]);
  await directory.losePower();
  expect([await directory.values(), directory.incomplete]).toEqual([values, []]);
});

test("live entries are replayed although the setting is off and the topic is no longer synced", async () => {
  const directory = await started();
  const values = await directory.values();
  directory.isEnabled = false;
  await directory.losePower({ config: { ...SYNCED, flushMessages: Number.MAX_SAFE_INTEGER } });
  await directory.losePower();
  expect(await directory.values()).toEqual(values);
  for (let count = 0; count < 5; count++) await directory.append(0, "synced in its segment");
  expect([await directory.walFiles(), isAllSynced(directory)]).toEqual([[], true]);
});

test("a record does not stay in the space that larger commits skip at the end of the ring", async () => {
  const directory = await started();
  const [name] = await directory.walFiles();
  const ring = () => Buffer.from(directory.disk.contentOf(name!)!);
  while (!ring().subarray(-BLOCK_BYTES).includes("deleted")) await directory.append(0, "deleted");
  // Commits of two blocks fill the ring except for its last block.
  for (let count = 0; count < 8; count++) await Promise.all([0, 1].map((at) => directory.append(at, "x".repeat(1930))));
  expect(ring().includes("deleted")).toBe(false);
});
