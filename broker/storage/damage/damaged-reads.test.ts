import { describe, expect, test } from "@jest/globals";
import { offset, type TimestampMs } from "#base/ids.ts";
import { BATCH_HEADER_BYTES } from "#protocol/records/record-batch.ts";
import { DamageableLog } from "../testing/damageable-log.ts";
import { endOf, FOLDER, valuesOf } from "../testing/log-fixture.ts";

const CORRUPT = { code: "LOG_CORRUPT" };

describe("a read", () => {
  test.each([
    ["base offset", 7],
    ["length", 11],
    ["leader epoch", 15],
    ["magic", 16],
    ["last offset delta", 26],
  ])("ends before a batch with a damaged %s, however recently it was verified", async (_field, byte) => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(60);
    fixture.corruptBatch(30, byte);
    expect(valuesOf(await fixture.read(28, { verify: false }))).toEqual(["28", "29"]);
    expect(log.damage.ranges).toEqual([{ from: 30, to: 31 }]);
    await expect(fixture.read(30, { verify: false })).rejects.toMatchObject(CORRUPT);
    expect(valuesOf(await fixture.read(31, { verify: false }))[0]).toBe("31");
  });

  test("with `verify` finds damage in a batch that was just written", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(10);
    fixture.corruptBatch(5);
    expect(endOf((await fixture.read(5, { verify: false }))[0]!)).toBe(10);
    await expect(fixture.read(5)).rejects.toMatchObject(CORRUPT);
    expect(log.damage.ranges).toEqual([{ from: 5, to: 6 }]);
  });

  test("locates a gap without reading the whole segment, and does not read a known one again", async () => {
    const fixture = new DamageableLog({ segmentBytes: 1 << 30, indexIntervalBytes: 4096 });
    await fixture.open();
    for (let count = 0; count < 40; count++) fixture.append(["x".repeat(200_000)]);
    // Sized in advance: the disk in memory copies a file whenever it grows.
    await (await fixture.disk.open(`${FOLDER}/${"0".repeat(20)}.log`, { create: true }))!.truncate(
      fixture.log.sizeBytes,
    );
    const log = await fixture.settle();
    fixture.corruptBatch(20);
    fixture.disk.readBytes = 0;
    await expect(fixture.read(20)).rejects.toMatchObject(CORRUPT);
    expect(fixture.disk.readBytes).toBeLessThan(log.sizeBytes / 3);
    fixture.disk.readBytes = 0;
    await expect(fixture.read(20)).rejects.toMatchObject(CORRUPT);
    expect(fixture.disk.readBytes).toBe(0);
  });

  test("treats a vanished segment file as one gap, and the log continues", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(60);
    const { baseOffset, endOffset, path } = log.segments[1]!;
    await fixture.closeFiles();
    await fixture.disk.remove(path);
    await expect(fixture.read(baseOffset + 5)).rejects.toMatchObject(CORRUPT);
    expect(log.damage.ranges).toEqual([{ from: baseOffset, to: endOffset }]);
    fixture.append(["next"], { epoch: 2 });
    await log.flush();
    expect((await fixture.values(endOffset)).at(-1)).toBe("next");
    expect(fixture.failures).toEqual([]);
  });

  test("finds that an open, unsynced segment file was replaced by an older copy", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(5);
    const path = fixture.pathOf(0);
    const older = fixture.disk.contentOf(path)!.slice();
    fixture.append(["unsynced"]);
    await fixture.clock.advance(0);
    expect(log.segments[0]!.isUnsynced).toBe(true);
    await fixture.disk.remove(path);
    await (await fixture.disk.open(path, { create: true }))!.write([older], 0);
    await log.verifySegment(log.segments[0]!);
    expect(log.damage.ranges).toEqual([{ from: 5, to: 6 }]);
  });

  test("records no gap that a truncation removed during the verification", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(5);
    fixture.corruptBatch(4);
    let blocks = 0;
    const onBlock = async (): Promise<void> => {
      if (++blocks === 2) await log.truncateTo(offset(2));
    };
    expect(await log.verifySegment(log.segments[0]!, { onBlock })).toBeNull();
    expect(log.damage.ranges).toEqual([]);
  });

  test("fails the log if its directory has vanished", async () => {
    const fixture = new DamageableLog();
    await fixture.fill(10);
    await fixture.closeFiles();
    await fixture.disk.remove(FOLDER);
    await expect(fixture.read(0)).rejects.toMatchObject(CORRUPT);
    expect(fixture.failures).toMatchObject([CORRUPT]);
  });

  test("returns the batches before and after an unreadable page", async () => {
    const fixture = new DamageableLog({ segmentBytes: 1 << 20 });
    const log = await fixture.fill(200);
    fixture.unreadable = { path: fixture.pathOf(0), position: 5000 };
    const end = endOf((await fixture.read(0))[0]!);
    const [range] = log.damage.ranges;
    expect(range!.from).toBe(end);
    expect(fixture.positionOf(range!.to - 1)).toBeLessThan(8192);
    expect((await fixture.values(range!.to)).at(-1)).toBe("199");
  });

  test("does not mistake a lack of memory for damage", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(10);
    fixture.unreadable = { path: fixture.pathOf(0), position: 0, code: "ENOMEM" };
    await expect(fixture.read(0)).rejects.toMatchObject({ code: "DISK_FAILED" });
    expect(log.damage.ranges).toEqual([]);
  });
});

test.each([5, 9])("a recent batch (%d) whose record count was zeroed does not pass as compacted", async (at) => {
  const fixture = new DamageableLog();
  const log = await fixture.fill(10);
  const end = fixture.positionOf(at) + BATCH_HEADER_BYTES;
  fixture.disk.contentOf(fixture.pathOf(at))!.fill(0, end - 4, end);
  await expect(fixture.read(at, { verify: false })).rejects.toMatchObject(CORRUPT);
  expect(log.damage.ranges).toEqual([{ from: at, to: at + 1 }]);
});

test("a timestamp lookup fails if a damaged range may hold its result", async () => {
  const fixture = new DamageableLog();
  await fixture.fill(60);
  const log = await fixture.restart("clean", () => fixture.disk.remove(`${FOLDER}/index-checksums`));
  fixture.corruptBatch(30);
  expect(await log.offsetForTimestamp(1029 as TimestampMs)).toMatchObject({ offset: 29 });
  await expect(log.offsetForTimestamp(1050 as TimestampMs)).rejects.toMatchObject(CORRUPT);
  await expect(log.offsetOfMaxTimestamp()).rejects.toMatchObject(CORRUPT);
  fixture.corruptBatch(30);
  await log.verifySegment(log.segments[1]!);
  expect(await log.offsetForTimestamp(1030 as TimestampMs)).toMatchObject({ offset: 30 });
});

test("a timestamp lookup does not skip a lost first segment", async () => {
  const fixture = new DamageableLog();
  await fixture.fill(60);
  const log = await fixture.restart("clean", () => fixture.disk.remove(fixture.pathOf(0)));
  await expect(log.offsetForTimestamp(1005 as TimestampMs)).rejects.toMatchObject(CORRUPT);
});

test.each([10, 70, 150])("truncation to %d succeeds although the segment's first page is unreadable", async (end) => {
  const fixture = new DamageableLog({ segmentBytes: 1 << 20 });
  const log = await fixture.fill(200);
  fixture.unreadable = { path: fixture.pathOf(0), position: 0 };
  await log.truncateTo(offset(end));
  expect([log.logEnd, fixture.failures]).toEqual([end, []]);
});

test("truncation within a damaged range keeps the offsets below it, also over a restart", async () => {
  const fixture = new DamageableLog();
  const log = await fixture.fill(20);
  fixture.disk.contentOf(fixture.pathOf(0))!.fill(0, fixture.positionOf(10), fixture.positionOf(15));
  await log.truncateTo(offset(13));
  expect([log.logEnd, log.damage.ranges]).toEqual([13, [{ from: 10, to: 13 }]]);
  fixture.append(["new"], { epoch: 1 });
  await fixture.settle();
  await fixture.restart("clean");
  expect(await fixture.values(offset(13))).toEqual(["new"]);
  await expect(fixture.read(12)).rejects.toMatchObject(CORRUPT);
});

describe("the verification of a segment", () => {
  test("adds its gaps, and removes the ranges that are readable", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(60);
    log.damage.add({ from: offset(3), to: offset(50) }, { foundBy: "test" });
    fixture.corruptBatch(1);
    fixture.corruptBatch(7);
    const [first] = log.segments;
    expect((await log.verifySegment(first!))?.gaps).toHaveLength(2);
    expect(log.damage.ranges).toEqual([
      { from: 1, to: 2 },
      { from: 7, to: 8 },
      { from: first!.endOffset, to: 50 },
    ]);
  });

  test("leaves no file of a closed segment open", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(60);
    await fixture.closeFiles();
    await log.verifySegment(log.segments[0]!);
    expect(fixture.disk.openCount).toBe(0);
  });

  test("lets a truncation pass while it is throttled, and then reports nothing", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(10);
    expect(await log.verifySegment(log.segments[0]!, { onBlock: () => log.truncateTo(offset(4)) })).toBeNull();
    expect(log.damage.ranges).toEqual([]);
  });

  test("notices that the open file of the active segment has lost its name", async () => {
    const fixture = new DamageableLog();
    const log = await fixture.fill(10);
    fixture.append(["unsynced"]);
    await fixture.written();
    await fixture.disk.remove(fixture.pathOf(0));
    await log.verifySegment(log.segments[0]!);
    expect(log.damage.ranges).toEqual([{ from: 0, to: 11 }]);
  });
});
