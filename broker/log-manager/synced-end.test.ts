import { CANARY_NAME } from "../storage/directory/decide/judgement.ts";
import { describe, expect, test } from "@jest/globals";
import { brokerId, leaderEpoch, offset, partitionIndex } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { CheckpointSource } from "../replication/log-store.ts";
import { CHECKPOINTS_NAME } from "../storage/directory/checkpoint-format.ts";
import { DataFolder } from "../storage/directory/data-folder.ts";
import { logName } from "../storage/files/file-names.ts";
import { encodePartitionMetadata } from "../storage/files/partition-metadata.ts";
import { defaultLogConfig } from "../storage/log-config.ts";
import { putFile } from "../storage/testing/file-damage.ts";
import { batchOf, FOLDER, seededRandom, TOPIC_ID } from "../storage/testing/log-fixture.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { LogFolders } from "./log-folders.ts";

const NAME = { topic: "orders", topicId: TOPIC_ID, partition: partitionIndex(0) };
const SEGMENT = `${FOLDER}/${logName(offset(0))}`;
const BATCH_BYTES = batchOf(["abc"]).length;
const AGE_MS_MAX = 30_000;
const LENGTH_BYTE = 9;
const RECORD_BYTE = 68;

/** Without a host identity, the process assumes a power loss. */
async function start(disk = new MemoryDisk(), { losesPageCache = true } = {}) {
  disk.crash({ losesPageCache });
  const clock = new FakeClock();
  const ports = { disk: disk.mount(), clock, logger: silent, random: seededRandom(1) };
  const folder = await DataFolder.open({ ...ports, clusterId: "c1", brokerId: brokerId(1) });
  const logs = new LogFolders(ports, folder);
  const stored = (await logs.recover(() => defaultLogConfig))[0] ?? (await logs.open(NAME, defaultLogConfig));
  const { log, isDamaged } = stored;
  await folder.begin();
  logs.backgroundSync.start(clock, () => AGE_MS_MAX);
  return {
    disk,
    clock,
    logs,
    log,
    missingEnd: stored.missingEnd,
    found: { end: log.logEnd, damaged: log.damage.ranges.map(({ from, to }) => [from, to]), isDamaged },
    ageMs: () => logs.backgroundSync.oldestAgeMs(clock.monotonic()),
    checkpoint: (changed: Partial<CheckpointSource> = {}) => logs.checkpoint([{ ...stored, ...changed }]),
    append: async (count: number) => {
      for (let at = 0; at < count; at++)
        log.appendAsLeader(batchOf(["abc"]), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
      while (log.writtenEnd < log.logEnd) await clock.advance(0);
    },
  };
}

async function withFiveSynced() {
  const broker = await start();
  await broker.append(5);
  await broker.clock.advance(AGE_MS_MAX);
  await broker.checkpoint();
  return broker;
}

describe("the first write to a partition", () => {
  const METADATA = `${FOLDER}/partition.metadata`;

  async function firstWrite({ isCheckpointed }: { isCheckpointed: boolean }) {
    const { disk, logs, checkpoint } = await start();
    const { log } = await logs.open({ ...NAME, topic: "new" }, defaultLogConfig);
    if (isCheckpointed) await checkpoint();
    const steps: string[] = [];
    disk.onStep = (step) => void steps.push(step);
    log.appendAsLeader(batchOf(["abc"]), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
    await log.flush();
    const writtenAt = steps.findIndex((step) => /^write .*\.log/.test(step));
    return steps.slice(0, writtenAt).filter((step) => step.startsWith("sync"));
  }

  /** Leaves a record in the page cache, and kills the process at its next fsync. */
  async function killedAfterFirstWrite(): Promise<MemoryDisk> {
    const { disk, clock, append } = await start();
    disk.onStep = (step) => {
      if (step.startsWith("sync")) throw new Error("killed");
    };
    await append(1);
    await clock.advance(0);
    disk.onStep = () => undefined;
    return disk;
  }

  test("waits for an fsync only if no checkpoint has the topic id yet", async () => {
    expect(await firstWrite({ isCheckpointed: true })).toEqual([]);
    expect(await firstWrite({ isCheckpointed: false })).toContain("sync new-0/partition.metadata");
  });

  test("is recovered if a power loss keeps the segment but not partition.metadata", async () => {
    const disk = await killedAfterFirstWrite();
    for (const path of [SEGMENT, `${FOLDER}/leader-epoch-checkpoint.checked`]) await (await disk.open(path))!.sync();
    await disk.syncFolder(FOLDER);
    expect((await start(disk)).found).toEqual({ end: 1, damaged: [], isDamaged: false });
  });

  test("is synced together with partition.metadata, also by the next process", async () => {
    const disk = await killedAfterFirstWrite();
    await (await start(disk, { losesPageCache: false })).log.sync();
    disk.crash({ losesPageCache: true });
    expect(disk.contentOf(METADATA)).toEqual(encodePartitionMetadata(TOPIC_ID));
  });
});

describe("the background sync", () => {
  test("syncs only the segment, within the maximum age", async () => {
    const { disk, clock, append, ageMs } = await withFiveSynced();
    await append(1);
    const steps: string[] = [];
    disk.onStep = (step) => void steps.push(step);
    await clock.advance(10_000);
    expect([ageMs(), steps]).toEqual([10_000, []]);
    await clock.advance(20_000);
    expect([ageMs(), steps]).toEqual([0, [`sync ${SEGMENT}`]]);
    expect((await start(disk)).found).toEqual({ end: 6, damaged: [], isDamaged: false });
  });

  test("syncs a log as soon as 16 MiB of it are unsynced", async () => {
    const { clock, log, append } = await start();
    const batch = batchOf(["a".repeat(512 * 1024)]);
    for (let at = 0; at < 32; at++) log.appendAsLeader(batch.slice(), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
    await append(0);
    await clock.advance(1000);
    await append(1);
    await clock.advance(1000);
    expect(log.syncedEnd).toBe(32);
  });

  test("syncs the records that a killed process left in the page cache", async () => {
    const { disk, append } = await start();
    await append(2);
    await (await start(disk, { losesPageCache: false })).clock.advance(AGE_MS_MAX);
    expect((await start(disk)).found.end).toBe(2);
  });

  test.each(["flush", "close", "fail"] as const)("forgets a log after %s", async (operation) => {
    const { log, clock, append, ageMs } = await start();
    await append(1);
    await clock.advance(1000);
    await log[operation]({ isDoomed: true });
    expect(ageMs()).toBe(0);
  });
});

describe("the recorded synced end", () => {
  test.each([[[RECORD_BYTE]], [[LENGTH_BYTE, RECORD_BYTE]]])(
    "keeps the records after damaged bytes %j",
    async (bytes) => {
      const { disk } = await withFiveSynced();
      for (const byte of bytes) disk.corrupt(SEGMENT, BATCH_BYTES + byte);
      expect((await start(disk)).found).toEqual({ end: 5, damaged: [[1, 2]], isDamaged: false });
    },
  );

  test("keeps the records after zeros, which above it would be a lost write", async () => {
    const { disk } = await withFiveSynced();
    await putFile(
      disk,
      logName(offset(0)),
      disk
        .contentOf(SEGMENT)!
        .slice()
        .fill(0, BATCH_BYTES, 2 * BATCH_BYTES),
    );
    expect((await start(disk)).found).toEqual({ end: 5, damaged: [[1, 2]], isDamaged: false });
  });

  test("reveals missing batches, and is lowered to the recovered log end", async () => {
    const { disk } = await withFiveSynced();
    await putFile(disk, logName(offset(0)), disk.contentOf(SEGMENT)!.slice(0, 3 * BATCH_BYTES));
    const second = await start(disk);
    expect(second.found).toEqual({ end: 3, damaged: [], isDamaged: true });
    await second.append(2);
    expect((await start(disk, { losesPageCache: false })).log.syncedEnd).toBe(3);
  });

  test.each(["truncateTo", "resetTo"] as const)("does not cover the records that follow %s", async (operation) => {
    const { disk, log, append, checkpoint } = await withFiveSynced();
    const checkpoints: Promise<void>[] = [];
    disk.onStep = () => {
      if (log.logEnd === 5) checkpoints.push(checkpoint());
    };
    await log[operation](offset(1));
    disk.onStep = () => undefined;
    await Promise.all(checkpoints);
    await append(4);
    expect((await start(disk)).found).toEqual({ end: 1, damaged: [], isDamaged: false });
  });

  test("survives restarts and the loss of one checkpoint file", async () => {
    const { disk } = await withFiveSynced();
    await start(disk);
    await disk.remove(CHECKPOINTS_NAME);
    expect((await start(disk, { losesPageCache: false })).log.syncedEnd).toBe(5);
  });

  test("is discarded after version 0.1.0 has run", async () => {
    const { disk } = await withFiveSynced();
    await disk.remove(CANARY_NAME);
    expect((await start(disk, { losesPageCache: false })).log.syncedEnd).toBe(0);
  });
});

test("a high watermark above the log end survives restarts until the replica clears it", async () => {
  const { disk, append, checkpoint } = await withFiveSynced();
  await append(3);
  await checkpoint({ highWatermark: offset(8) });
  await start(disk);
  await (await start(disk)).checkpoint();
  const last = await start(disk);
  expect([last.found.end, last.missingEnd]).toEqual([5, 8]);
  await last.checkpoint({ missingEnd: undefined });
  expect((await start(disk)).missingEnd).toBeUndefined();
});
