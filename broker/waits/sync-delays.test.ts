import { expect, test } from "@jest/globals";
import { SMALL_WAL, SYNCED, WalDirectory } from "../log-manager/testing/wal-directory.ts";
import { delayedDisk } from "../storage/testing/delayed-disk.ts";
import { SyncDelays } from "../storage/write/sync-delays.ts";

const [FAST_MS, SLOW_MS] = [10, 200];

/** Appends to all logs at once, and returns the broker's limited time so far. */
type Round = (options: { fsyncMs: number; value?: string }) => Promise<number>;

function roundsOn(directory: WalDirectory): Round {
  let delayMs = 0;
  const delay = () => new Promise<void>((resolve) => directory.clock.after(delayMs, resolve));
  directory.wrapDisk = (disk) =>
    delayedDisk(disk, (operation) => (operation === "sync" && delayMs > 0 ? delay() : null));
  return async ({ fsyncMs, value = "record" }) => {
    delayMs = fsyncMs;
    await Promise.all(directory.logs.map((_, partition) => directory.append(partition, value)));
    await directory.clock.advance(SLOW_MS);
    return directory.store.syncDelays.limitedMs;
  };
}

test.each([
  ["commits of the write-ahead log", true],
  ["fsyncs of segments", false],
])("slow %s limit the broker, and fast ones do not", async (_, usesWal) => {
  const directory = new WalDirectory();
  const round = roundsOn(directory);
  directory.isEnabled = usesWal;
  await directory.start();
  await (usesWal ? directory.useWal() : round({ fsyncMs: 0 }));
  expect(await round({ fsyncMs: FAST_MS })).toBe(0);
  // The fsyncs of the two logs overlap.
  expect(await round({ fsyncMs: SLOW_MS })).toBeCloseTo(SLOW_MS, -1);
});

test("fast commits limit the broker while their queue slows its producers", async () => {
  const directory = new WalDirectory();
  const round = roundsOn(directory);
  await (await directory.start({ partitions: 12 })).useWal();
  expect(await round({ fsyncMs: 2, value: "x".repeat(SMALL_WAL.entryBytesMax - 200) })).toBeGreaterThan(0);
});

test("a fast commit counts if the commits behind it must wait for long", () => {
  const delays = new SyncDelays();
  delays.note({ startMs: 0, endMs: 8, limitedBeforeMs: 0, queuedCommits: 2 });
  delays.note({ startMs: 8, endMs: 16, limitedBeforeMs: 0, queuedCommits: 7 });
  expect(delays.limitedMs).toBe(8);
});

test("a long fsync counts in full although a shorter one ends first", () => {
  const delays = new SyncDelays();
  delays.note({ startMs: 900, endMs: 960, limitedBeforeMs: 0 });
  delays.note({ startMs: 0, endMs: 1000, limitedBeforeMs: 0 });
  expect(delays.limitedMs).toBe(1000);
});

test("slow fsyncs that no acknowledgement awaits do not limit the broker", async () => {
  const directory = new WalDirectory();
  const round = roundsOn(directory);
  await directory.start({ config: { ...SYNCED, flushMessages: 2 } });
  for (let count = 0; count < 8; count++) expect(await round({ fsyncMs: SLOW_MS })).toBe(0);
  expect(directory.logs[0]!.syncedEnd).toBeGreaterThan(0);
});
