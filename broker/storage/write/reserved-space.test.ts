import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Worker } from "node:worker_threads";
import { afterEach, beforeEach, describe, expect, jest, test } from "@jest/globals";
import { FallocateThread } from "#adapters/fallocate-thread.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { NodeDisk } from "#adapters/node-disk.ts";
import { SlowWrites } from "#adapters/slow-writes.ts";
import { BUSY_BYTES, hasSurplusBlocks, isExt4, SpaceReservations } from "#adapters/space-reservations.ts";
import { loadSystemCalls } from "#adapters/system-calls.ts";
import { FIRST_OFFSET, type LeaderEpoch } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { until } from "#testing/until.ts";
import { logName } from "../files/file-names.ts";
import { defaultLogConfig } from "../log-config.ts";
import { PartitionLog } from "../partition-log.ts";
import { batchOf, FOLDER, TOPIC_ID } from "../testing/log-fixture.ts";

const SEGMENT = `${FOLDER}/${logName(FIRST_OFFSET)}`;
const BATCH = batchOf(["x".repeat(1_000_000)]);
/** A file is busy when it has grown by `BUSY_BYTES` twice. */
const BUSY_BATCHES = 2 * Math.ceil(BUSY_BYTES / BATCH.length);

let root: string;
let clock: FakeClock;
let reservations: SpaceReservations;
let disk: NodeDisk;
let log: PartitionLog;

const stats = () => statSync(join(root, SEGMENT));

async function start(): Promise<void> {
  reservations = new SpaceReservations(clock);
  disk = new NodeDisk(root, { reservations });
  await disk.limitReservations(1e12);
  const place = { disk, folder: FOLDER, topicId: TOPIC_ID, clock: nodeClock, logger: silent };
  const state = { checkpoint: null, isCleanStart: false, hasPageCache: true };
  ({ log } = await PartitionLog.open({ ...place, ...state, config: defaultLogConfig }));
}

/** Nothing is reserved while the fallocate thread starts, so another busy file starts the thread in advance. */
async function startThread(): Promise<void> {
  const created = Promise.withResolvers<unknown>();
  subscribe("worker_threads", created.resolve);
  const file = { inode: -1, sizeBytes: 0, exclusively: () => Promise.resolve() };
  reservations.onGrown(file, 0);
  reservations.onGrown(file, 0);
  unsubscribe("worker_threads", created.resolve);
  const { worker } = (await created.promise) as { worker: Worker };
  await once(worker, "message");
}

async function append(batch: Uint8Array = Uint8Array.from(BATCH)): Promise<void> {
  log.appendAsLeader(batch, { leaderEpoch: 0 as LeaderEpoch, nowMs: 0 });
  await until("the write", () => log.writtenEnd === log.logEnd, { stepMs: 1 });
}

async function appendUntilReserved(): Promise<void> {
  for (let count = 0; count < BUSY_BATCHES; count++) await append();
  await until(() => reservations.reservedBytes > 0);
  expect(hasSurplusBlocks(stats())).toBe(true);
}

// A broker reserves space only on ext4, and only if Node has `node:ffi`.
(loadSystemCalls() !== null && isExt4(tmpdir()) ? describe : describe.skip)("on ext4", () => {
  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), "tidemark-reserved-"));
    clock = new FakeClock();
    // After a slow write, a disk reserves nothing for up to 10 s of real time. A busy machine has many slow writes.
    jest.spyOn(SlowWrites.prototype, "allows").mockReturnValue(true);
    await start();
    await startThread();
  });

  afterEach(async () => {
    jest.restoreAllMocks();
    await log.close();
    await clock.advance(60_000);
    rmSync(root, { recursive: true });
  });

  test.each<[string, () => Promise<unknown>]>([
    ["at a roll", () => append(batchOf(["next"], { timestamp: 2 * defaultLogConfig.segmentMs }))],
    ["when it is idle", () => clock.advance(10_000)],
    ["at close", () => log.close()],
    ["in recovery", start],
    ["when space becomes short", () => disk.limitReservations(0)],
    ["before another handle opens the file", async () => (await disk.open(SEGMENT))!.close()],
  ])("a busy log releases its reserved space %s, and keeps its size and modification time", async (_, cause) => {
    await appendUntilReserved();
    const { size, mtimeMs } = stats();
    expect(size).toBe(log.logEnd * BATCH.length);
    await cause();
    await until(() => !hasSurplusBlocks(stats()) && Math.abs(stats().mtimeMs - mtimeMs) < 0.01);
    expect(stats().size).toBe(size);
  });

  test("appends during a release wait for it, and are kept", async () => {
    const file = (await disk.open("f", { create: true }))!;
    for (let count = 0; count < BUSY_BATCHES; count++) {
      await file.write([BATCH], file.sizeBytes);
      file.reserveSpace!(Number.MAX_SAFE_INTEGER);
    }
    await until(() => reservations.reservedBytes > 0);
    const { sizeBytes } = file;
    file.releaseSpace!();
    expect(file.writeNow!([Buffer.from("kept")], sizeBytes)).toBe(false);
    await file.write([Buffer.from("kept")], sizeBytes);
    await file.close();
    expect(readFileSync(join(root, "f")).toString("utf8", sizeBytes)).toBe("kept");
  });

  test("a failed reservation fails no write, and is not repeated at once", async () => {
    const allocate = jest.spyOn(FallocateThread.prototype, "allocate").mockResolvedValue(false);
    for (let count = 0; count < BUSY_BATCHES + 10; count++) await append();
    expect([allocate.mock.calls.length, stats().size]).toEqual([1, log.logEnd * BATCH.length]);
  });

  test("a busy log reserves nothing while its disk's writes are slow", async () => {
    jest.spyOn(SlowWrites.prototype, "allows").mockReturnValue(false);
    const allocate = jest.spyOn(FallocateThread.prototype, "allocate");
    for (let count = 0; count <= BUSY_BATCHES; count++) await append();
    expect(allocate).not.toHaveBeenCalled();
  });

  test("a log that grows slowly reserves nothing", async () => {
    for (let count = 0; count < 40; count++) {
      await append();
      await clock.advance(1000);
      expect(reservations.reservedBytes).toBe(0);
    }
  });
});
