import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, leaderEpoch, offset } from "#base/ids.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { SegmentCleaner } from "../storage/compaction/segment-cleaner.ts";
import type { LogConfig } from "../storage/log-config.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import { encodeSnapshot } from "../storage/producers/producer-snapshot.ts";
import { ProducerStates } from "../storage/producers/producer-state.ts";
import { delayedDisk } from "../storage/testing/delayed-disk.ts";
import { batchOf } from "../storage/testing/log-fixture.ts";
import { remoteState, TIERING, uploadedOf } from "../storage/testing/remote-states.ts";
import { applyRetention } from "../storage/testing/retention.ts";
import { nameOf, SMALL_WAL, SYNCED, WalDirectory } from "./testing/wal-directory.ts";

/* A replay must never write an entry over a segment that was changed after the entry was written. */

const CONFIG: LogConfig = { ...SYNCED, segmentBytes: 500, retentionMs: -1 };
/** No space is reused, so every entry stays live until a change ends it. */
const LIMITS = { ...SMALL_WAL, ringBytesMax: 256 * 1024 };

/** Partition 0 has three segments, each with live entries. All its records have the same key. */
async function withLiveEntries(config: LogConfig = CONFIG): Promise<WalDirectory> {
  const directory = await (await new WalDirectory().start({ config, limits: LIMITS })).useWal();
  const log = directory.logs[0]!;
  while (log.segmentCount < 3 || log.syncedEnd === log.logEnd) {
    const batch = buildBatch([{ key: "key", value: `old-${log.logEnd}`, timestamp: 1000 }]);
    log.appendAsLeader(batch, { leaderEpoch: leaderEpoch(0), nowMs: directory.clock.now() });
    await directory.until(() => log.ackableEnd === log.logEnd);
  }
  return directory;
}

async function segmentsOf({ disk }: WalDirectory): Promise<string[][]> {
  const names = (await disk.list("orders-0")).filter((name) => name.endsWith(".log"));
  return names.map((name) => [name, Buffer.from(disk.contentOf(`orders-0/${name}`)!).toString("latin1")]);
}

async function recreate(directory: WalDirectory, how: "remove" | "setAside"): Promise<void> {
  await directory.logs[0]!.close({ isDoomed: true });
  await directory.store[how](nameOf(0));
  directory.logs[0] = (await directory.store.open(nameOf(0), CONFIG)).log;
}

interface Change {
  readonly config?: Partial<LogConfig>;
  run(log: PartitionLog, directory: WalDirectory): Promise<unknown>;
}

const CHANGES: Record<string, Change> = {
  "a truncation": { run: (log) => log.truncateTo(offset(log.logEnd - 1)) },
  "a reset": { run: (log) => log.resetTo(log.segments.at(-1)!.baseOffset) },
  "a restart from the object store": {
    config: { tiering: TIERING },
    run: (log) => {
      const { baseOffset } = log.segments.at(-1)!;
      const producerSnapshot = encodeSnapshot(new ProducerStates());
      const remote = remoteState(baseOffset);
      return log.restartAt({ offset: baseOffset, logStart: FIRST_OFFSET, remote, producerSnapshot });
    },
  },
  retention: {
    config: { retentionBytes: 100 },
    run: (log, directory) =>
      applyRetention(log, { highWatermark: log.logEnd, nowMs: 0, storeStart: () => directory.checkpoint() }),
  },
  "local retention": {
    config: { tiering: TIERING },
    run: async (log) => {
      await log.setRemote(uploadedOf(log, log.logEnd));
      await log.dropLocalBelow(log.segments.at(-1)!.baseOffset);
    },
  },
  compaction: {
    config: { isCompacted: true, deletesOld: false },
    run: (log, { disk, clock }) =>
      log.compaction.run(new SegmentCleaner(disk, clock), {
        lastStableOffset: log.logEnd,
        nowMs: clock.now(),
        keyBytesMax: 1 << 14,
        hashKey: [1, 2, 3, 4],
        bytesPerSecond: Number.MAX_SAFE_INTEGER,
      }),
  },
  "a repair": {
    run: async (log, { disk }) => {
      const segment = log.segments[1]!;
      disk.corrupt(segment.path, segment.sizeBytes - 1);
      await log.verifySegment(segment);
      await log.repair.attempt({ sources: [], highWatermark: log.logEnd, skip: log.damage.ranges });
    },
  },
  "a deletion": { run: (_log, directory) => recreate(directory, "remove") },
  "a set-aside": { run: (_log, directory) => recreate(directory, "setAside") },
  "a truncation of a reopened log": {
    run: async (log, directory) => {
      await log.close();
      directory.logs[0] = (await directory.store.open(nameOf(0), CONFIG)).log;
      await directory.logs[0].truncateTo(offset(log.logEnd - 1));
    },
  },
  "a truncation of a log that had failed": {
    run: async (log, directory) => {
      log.fail(new TidemarkError("DISK_FAILED", "a write failed"));
      await log.close();
      directory.logs[0] = (await directory.store.reopen(nameOf(0), CONFIG, { syncedEnd: log.syncedEnd }))!.log;
      await directory.logs[0].truncateTo(offset(log.logEnd - 1));
    },
  },
};

test.each(Object.keys(CHANGES))("a replay does not undo %s", async (name) => {
  const config = { ...CONFIG, ...CHANGES[name]!.config };
  const directory = await withLiveEntries(config);
  const before = await segmentsOf(directory);
  await directory.run(CHANGES[name]!.run(directory.logs[0]!, directory));
  expect(await segmentsOf(directory)).not.toEqual(before);
  await directory.append(0, "new");
  const [segments, values] = [await segmentsOf(directory), await directory.values()];
  await directory.losePower({ config });
  expect([await segmentsOf(directory), await directory.values(), directory.incomplete]).toEqual([segments, values, []]);
});

/** Runs `work` until the power is cut before this step. False if it has fewer steps. */
async function cutPowerAt(directory: WalDirectory, step: number, work: () => Promise<unknown>): Promise<boolean> {
  let steps = 0;
  directory.disk.onStep = () => {
    if (++steps >= step) throw new TidemarkError("DISK_FAILED", "the power is cut");
  };
  await directory.run(work()).catch((error: unknown) => {
    if (steps < step) throw error;
  });
  directory.disk.onStep = () => undefined;
  await directory.losePower({ config: CONFIG });
  return steps >= step;
}

test("a power loss at any step of a truncation keeps the records below it", async () => {
  for (let step = 1, isCut = true; isCut; step++) {
    const directory = await withLiveEntries();
    await directory.append(0, "truncated");
    const [all] = await directory.values();
    const log = directory.logs[0]!;
    isCut = await cutPowerAt(directory, step, () => log.truncateTo(offset(log.logEnd - 1)));
    expect([all, all!.slice(0, -1)]).toContainEqual((await directory.values())[0]);
    expect(directory.incomplete).toEqual([]);
  }
});

test("a power loss at any step of a start is followed by a complete replay", async () => {
  for (let step = 1, isCut = true; isCut; step++) {
    const directory = await withLiveEntries();
    const values = await directory.values();
    directory.crash({ losesPageCache: true });
    isCut = await cutPowerAt(directory, step, () => directory.start({ config: CONFIG }));
    expect([await directory.values(), directory.incomplete]).toEqual([values, []]);
  }
});

test("a log that was truncated after its entries had ended does not block the reuse of space", async () => {
  const directory = await (await new WalDirectory().start()).useWal();
  for (let count = 0; count < 20; count++) await directory.append(1, "first lap");
  await directory.run(directory.logs[0]!.truncateTo(offset(1)));
  for (let count = 0; count < 40; count++) await directory.append(1, "later laps");
  expect(directory.store.wal.usage!.fill).toBeLessThan(1);
});

test("a commit that returns after a truncation acknowledges nothing", async () => {
  const directory = new WalDirectory();
  const stall = { next: null as Promise<void> | null, segments: null as Promise<void> | null };
  directory.wrapDisk = (disk) =>
    delayedDisk(disk, (operation, path) => {
      if (operation !== "sync") return null;
      return path.startsWith("write-ahead-log.") ? stall.next : path.endsWith(".log") ? stall.segments : null;
    });
  await (await directory.start()).useWal();
  const log = directory.logs[0]!;
  // The first pass waits for a segment, so that the second pass begins while the commit is in flight.
  const [segments, commit] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  stall.segments = segments.promise;
  while (directory.store.wal.usage!.fill < 0.9) await directory.append(1, "fills the ring");
  stall.next = commit.promise;
  const stamp = { leaderEpoch: leaderEpoch(0), nowMs: 0 };
  log.appendAsLeader(batchOf(["truncated"]), stamp);
  await directory.clock.advance(1);
  segments.resolve();
  await directory.clock.advance(10);
  await directory.run(log.truncateTo(offset(log.logEnd - 1)));
  stall.segments = Promise.withResolvers<void>().promise;
  log.appendAsLeader(batchOf(["not durable"]), stamp);
  await directory.clock.advance(1);
  commit.resolve();
  await directory.clock.advance(10);
  expect(log.ackableEnd).toBe(log.logEnd - 1);
});

test("a log that fails while a change waits does not change its segments", async () => {
  const directory = new WalDirectory();
  const stall = { reads: null as Promise<void> | null };
  directory.wrapDisk = (disk) =>
    delayedDisk(disk, (operation, path) => (operation === "read" && path.startsWith("orders-0/") ? stall.reads : null));
  await (await directory.start()).useWal();
  const log = directory.logs[0]!;
  const [segments, reads] = [await segmentsOf(directory), Promise.withResolvers<void>()];
  stall.reads = reads.promise;
  const verified = log.verifySegment(log.segments[0]!);
  await directory.clock.advance(1);
  const truncated = log.truncateTo(offset(log.logEnd - 1));
  await directory.clock.advance(1);
  log.fail(new TidemarkError("DISK_FAILED", "a write failed"));
  while ((await directory.walFiles()).length === 1) await directory.append(1, "moves the entries out of the ring");
  await directory.clock.advance(10);
  reads.resolve();
  await directory.run(Promise.allSettled([verified, truncated]));
  expect(await segmentsOf(directory)).toEqual(segments);
});

test("a replay does not call records synced that reuse offsets below an old recovery point", async () => {
  const directory = await (await new WalDirectory().start()).useWal();
  const log = directory.logs[0]!;
  for (let count = 0; count < 10; count++) await directory.append(0, "truncated");
  await directory.run(log.flush());
  await directory.checkpoint();
  await directory.run(log.truncateTo(offset(1)));
  await directory.useWal();
  const values = await directory.values();
  await directory.losePower();
  expect([await directory.values(), directory.incomplete]).toEqual([values, []]);
});
