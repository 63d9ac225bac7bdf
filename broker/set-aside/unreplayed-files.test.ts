import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { offset } from "#base/ids.ts";
import { nameOf } from "../log-manager/testing/wal-directory.ts";
import { CHECKPOINTS_NAME, CHECKSUMS_NAME } from "../storage/directory/checkpoint-format.ts";
import { TOPIC_ID, valuesOf } from "../storage/testing/log-fixture.ts";
import type { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { walFileIdOf } from "../storage/wal/commit-format.ts";
import { logsIn, readBatches } from "../storage/wal/logged-batches.ts";
import { ACKNOWLEDGED, replaceAtRoot, restart, survivorsOn, withLiveEntries } from "./testing/wal-restart.ts";

/** Without the checkpoints, no entry is known to be live. */
async function loseCheckpoints(disk: MemoryDisk, { losesPageCache = true } = {}): Promise<void> {
  disk.crash({ losesPageCache });
  for (const name of [CHECKPOINTS_NAME, CHECKSUMS_NAME]) await replaceAtRoot(disk, name, null);
}

const namesOn = async (disk: MemoryDisk, pattern: RegExp) => (await disk.list("")).filter((name) => pattern.test(name));

function failCopies(disk: MemoryDisk, pattern = /^write set-aside/): void {
  disk.onStep = (step) => {
    if (pattern.test(step)) throw new TidemarkError("DISK_FULL", "no space");
  };
}

test("entries that cannot be replayed are reported if the partition lacks them, also after a restart", async () => {
  const { disk } = await withLiveEntries();
  await loseCheckpoints(disk);
  expect((await restart(disk)).incomplete).toEqual([0, 1]);
  disk.crash({ losesPageCache: true });
  const { setAside, becomeInSync } = await restart(disk);
  expect(setAside.copies).toEqual([]);
  await becomeInSync(1);
  expect(setAside.copies).toContainEqual(expect.objectContaining({ partition: 0, reason: "truncated" }));
  expect(await survivorsOn(disk)).toEqual({ inLog: [], inCopies: ACKNOWLEDGED });
  expect(await namesOn(disk, /write-ahead|unreplayed/)).toEqual([]);
  await setAside.deleteTopic(TOPIC_ID);
  expect(await namesOn(disk, /set-aside/)).toEqual([]);
});

test.each([0, 1])("entries that the log has raise no alarm in leader epoch %d", async (epoch) => {
  const { disk } = await withLiveEntries();
  await loseCheckpoints(disk, { losesPageCache: false });
  const { becomeInSync } = await restart(disk);
  expect(await survivorsOn(disk)).toEqual({ inLog: ACKNOWLEDGED, inCopies: ACKNOWLEDGED });
  await becomeInSync(epoch);
  expect(await namesOn(disk, /set-aside/)).toEqual([]);
});

test("an entry that was truncated does not extend a log", async () => {
  const { directory, disk, from } = await withLiveEntries();
  await directory.run(directory.logs[0]!.truncateTo(from));
  await loseCheckpoints(disk);
  const { setAside, logs } = await restart(disk);
  expect([logs[0]!.logEnd, (await survivorsOn(disk)).inCopies]).toEqual([from, ACKNOWLEDGED]);
  for (let at = 0; at < from + 3; at++) expect(await setAside.pending.read(nameOf(0), offset(at))).toEqual([]);
});

test("on a full disk the broker starts, keeps the file across restarts, and copies it later", async () => {
  const { disk, path } = await withLiveEntries();
  await loseCheckpoints(disk);
  failCopies(disk);
  await restart(disk);
  disk.crash({ losesPageCache: true });
  const { clock } = await restart(disk);
  expect(await namesOn(disk, /write-ahead|set-aside/)).toEqual([`${path}.unreplayed`]);
  disk.onStep = () => undefined;
  for (let step = 0; step < 70; step++) await clock.advance(1000);
  expect([await namesOn(disk, /write-ahead/), (await survivorsOn(disk)).inCopies]).toEqual([[], ACKNOWLEDGED]);
});

test("a power loss at any step of setting the entries aside loses none", async () => {
  for (let crashAt = 0, isDone = false; !isDone; crashAt++) {
    const { disk } = await withLiveEntries();
    await loseCheckpoints(disk);
    let steps = 0;
    disk.onStep = () => {
      if (steps++ >= crashAt) throw new Error("power loss");
    };
    await restart(disk).catch(() => undefined);
    isDone = steps <= crashAt;
    disk.onStep = () => undefined;
    disk.crash({ losesPageCache: true });
    await restart(disk);
    expect({ crashAt, kept: (await survivorsOn(disk)).inCopies }).toEqual({ crashAt, kept: ACKNOWLEDGED });
  }
});

test.each([
  ["sets its entries aside", /^write orders-0.*\.log/, { hasDirectory: false, inCopies: ACKNOWLEDGED }],
  ["waits while the disk is full", /^write (orders-0.*\.log|write-ahead)/, { hasDirectory: true, inCopies: [] }],
])("the removal of a log that cannot be replayed %s", async (_, failing, expected) => {
  const { disk } = await withLiveEntries();
  disk.crash({ losesPageCache: true });
  disk.onStep = (step) => {
    if (failing.test(step)) throw new TidemarkError(step.includes("orders") ? "DISK_FAILED" : "DISK_FULL", "failed");
  };
  const { store } = await restart(disk);
  await store.remove(nameOf(0));
  const hasDirectory = (await disk.list("")).includes("orders-0");
  expect({ hasDirectory, inCopies: (await survivorsOn(disk)).inCopies }).toEqual(expected);
});

test.each([1, 300, 1e6])("a ring that has wrapped is read completely while %d bytes are held", async (heldBytesMax) => {
  const { directory, disk, path } = await withLiveEntries();
  const values = Array.from({ length: 40 }, (_, at) => `record-${at}`);
  for (const value of values) await directory.append(0, value);
  const file = { fileId: walFileIdOf(path)!, path, heldBytesMax };
  const logged = values.filter((value) => Buffer.from(disk.contentOf(path)!).includes(`${value}\0`));
  const parts: unknown[][] = [];
  await readBatches(disk, file, await logsIn(disk, file), async (_, { batches }) => {
    parts.push(valuesOf([...batches]).filter((value) => values.includes(value!)));
  });
  expect(new Set(parts.flat())).toEqual(new Set(logged));
  expect(parts.some((part) => part.join() === logged.join())).toBe(heldBytesMax === 1e6);
});
