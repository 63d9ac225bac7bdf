import { readSync } from "node:fs";
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test } from "@jest/globals";
import { NodeDisk } from "#adapters/node-disk.ts";
import type { SystemCalls } from "#adapters/system-calls.ts";
import { type LeaderEpoch, offset } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { defaultLogConfig } from "../log-config.ts";
import { PartitionLog } from "../partition-log.ts";
import { SharedStorage } from "../shared-storage.ts";
import { batchOf, FOLDER, TOPIC_ID } from "../testing/log-fixture.ts";

const DAMAGED = 10;
const CORRUPT = { code: "LOG_CORRUPT" };
const newBatch = (): Uint8Array => batchOf(["v".repeat(20_000)]);
const pageCache = (isCached: () => boolean): SystemCalls => ({
  isCached,
  readCached: (target, descriptor, at) => readSync(descriptor, target, 0, target.length, at) === target.length,
  sendFile: () => 0,
  syncFileSystem: () => false,
  hasWriteError: () => false,
  isHungUp: () => false,
  unreadBytes: () => 0,
});
const WARM = pageCache(() => true);

let root = "";
let log: PartitionLog;

afterEach(async () => {
  await log.close({ isDoomed: true });
  await rm(root, { recursive: true });
});

/** Writes 20 batches, and then changes a record of one batch in the file. */
async function fill(options: { systemCalls: SystemCalls | null; memoryBytes?: number; verifiesAllReads?: boolean }) {
  root = await mkdtemp(join(tmpdir(), "tidemark-reader-"));
  const [clock, disk] = [new FakeClock(), new NodeDisk(root, options)];
  const shared = new SharedStorage(disk, options);
  const place = { disk, shared, folder: FOLDER, topicId: TOPIC_ID, clock, logger: silent, config: defaultLogConfig };
  ({ log } = await PartitionLog.open({ ...place, checkpoint: null, isCleanStart: false, tailBytesMax: 0 }));
  for (let at = 0; at < 20; at++) log.appendAsLeader(newBatch(), { leaderEpoch: 0 as LeaderEpoch, nowMs: 1 });
  await clock.advance(0);
  await log.flush();
  await using file = await open(join(root, log.segments[0]!.path), "r+");
  await file.write("x", DAMAGED * newBatch().length + 1000);
}

const read = (from: number, maxBytes = 1e6) => log.read(offset(from), { endOffset: log.logEnd, maxBytes });

/** Reads the first batch, and returns the file range that continues this read. */
async function nextRange() {
  await read(0, 1);
  return (
    log.reader.readRange(offset(1), { endOffset: log.logEnd, maxBytes: 1e6, excludesTransactions: false })?.range ??
    null
  );
}

test("a read from the page cache skips the CRCs of recently written batches", async () => {
  await fill({ systemCalls: WARM });
  expect(await nextRange()).not.toBeNull();
  expect(await read(DAMAGED)).toHaveLength(1);
});

test.each([
  ["misses the page cache", { systemCalls: pageCache(() => false) }],
  ["bypasses the page cache", { systemCalls: WARM, memoryBytes: 0 }],
  ["cannot query the page cache", { systemCalls: null }],
])("a read that %s verifies the CRCs of recently written batches", async (_, options) => {
  await fill(options);
  await expect(read(DAMAGED)).rejects.toMatchObject(CORRUPT);
});

test("batches that the kernel has read ahead after a miss are verified too", async () => {
  let queries = 0;
  await fill({ systemCalls: pageCache(() => queries++ > 0) });
  expect(await nextRange()).toBeNull();
  await expect(read(DAMAGED)).rejects.toMatchObject(CORRUPT);
});

test("log.verify.all.reads.enable verifies cached batches, and rules out sendfile", async () => {
  await fill({ systemCalls: WARM, verifiesAllReads: true });
  expect(await nextRange()).toBeNull();
  await expect(read(DAMAGED)).rejects.toMatchObject(CORRUPT);
});
