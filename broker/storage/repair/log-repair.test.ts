import { expect, jest, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { offset } from "#base/ids.ts";
import { describeRanges } from "#base/offset-ranges.ts";
import { logName } from "../files/file-names.ts";
import { DamagedLog } from "../testing/damaged-logs.ts";
import { FOLDER, seededRandom } from "../testing/log-fixture.ts";
import { addLostPrefix } from "./lost-prefix.ts";
import { QUARANTINE_NAME } from "./quarantine.ts";

const CONFIG = { segmentBytes: 500, indexIntervalBytes: 100 };
const VALUES = Array.from({ length: 40 }, (_, at) => `value-${String(at).padStart(2, "0")}`);
const range = (from: number, to: number) => ({ from: offset(from), to: offset(to) });
const pathOf = (base: number): string => `${FOLDER}/${logName(offset(base))}`;

/** Batches of two records, in segments that start at 0, 10, 20 and 30. The leader epoch changes at 14. */
async function replicas(count = 3) {
  const logs = await DamagedLog.replicas(count, CONFIG);
  for (const one of logs) {
    for (let at = 0; at < VALUES.length; at += 2) one.append(VALUES.slice(at, at + 2), { epoch: at < 14 ? 1 : 2 });
    await one.during(one.log.flush());
  }
  return logs as [DamagedLog, DamagedLog, DamagedLog];
}

async function restart(one: DamagedLog, change: () => Promise<unknown>): Promise<void> {
  const { checkpoint } = one;
  await one.during(one.log.close());
  await change();
  await one.reopen({ checkpoint, isCleanStart: true });
  await one.scrub();
}

async function rewriteFile(one: DamagedLog, path: string, change: (bytes: Uint8Array) => Uint8Array): Promise<void> {
  const bytes = change(one.disk.contentOf(path)!.slice());
  const file = (await one.disk.open(path))!;
  await file.truncate(0);
  await file.write([bytes], 0);
  await file.sync();
  await file.close();
}

const DAMAGE: Record<string, (one: DamagedLog) => Promise<unknown>> = {
  "a flipped bit": (one) => one.damage(12),
  "a flipped bit in the active segment": (one) => one.damage(34),
  "a missing segment": (one) => restart(one, () => one.disk.remove(pathOf(10))),
  "two missing segments": (one) => restart(one, () => Promise.all([10, 20].map((at) => one.disk.remove(pathOf(at))))),
  "a short segment": (one) => restart(one, () => rewriteFile(one, pathOf(10), (bytes) => bytes.subarray(0, 200))),
  "bytes missing inside a segment": (one) =>
    restart(one, () => rewriteFile(one, pathOf(10), (all) => Buffer.concat([all.subarray(0, 100), all.subarray(150)]))),
};

test.each(Object.keys(DAMAGE))("after %s the segment files equal those of an intact replica", async (kind) => {
  const [damaged, intact] = await replicas(2);
  await DAMAGE[kind]!(damaged);
  expect(damaged.log.damage.ranges).not.toEqual([]);
  expect(await damaged.repairFrom([intact])).toMatchObject({ error: null, unavailable: [] });
  expect(damaged.log.damage.ranges).toEqual([]);
  expect(await damaged.files()).toEqual(await intact.files());
  expect(await damaged.values()).toEqual(VALUES);
});

test.each(Object.keys(DAMAGE))("a power failure at any step of repairing %s loses no intact batch", async (kind) => {
  const [intact] = await replicas(1);
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const [one] = await replicas(1);
    await DAMAGE[kind]!(one);
    await one.disk.syncFolder(FOLDER);
    const [before, { checkpoint }] = [one.log.damage.ranges, one];
    let left = steps;
    one.disk.onStep = (step) => {
      if (step.includes(QUARANTINE_NAME) || left-- !== 0) return;
      one.disk.crash({ losesPageCache: true, random: seededRandom(steps) });
      throw new TidemarkError("DISK_FAILED", "power failure");
    };
    await one.repairFrom([intact]);
    isDone = left >= 0;
    if (isDone) break;
    await one.reopen({ checkpoint });
    await one.scrub();
    const isNew = ({ from, to }: { from: number; to: number }) =>
      !before.some((old) => old.from <= from && to <= old.to);
    expect([steps, one.log.logEnd, one.log.damage.ranges.filter(isNew)]).toEqual([steps, 40, []]);
    await one.repairFrom([intact]);
    expect(await one.values()).toEqual(VALUES);
  }
});

test("replicas that are damaged at different and overlapping offsets all end up intact", async () => {
  const logs = await replicas();
  await logs[0].damage(10, 12, 14, 16);
  await logs[1].damage(10, 12, 22);
  await logs[2].damage(14, 16, 22, 36);
  for (const one of logs) await one.repairFrom(logs);
  for (const one of logs) expect([one.log.damage.ranges, await one.values()]).toEqual([[], VALUES]);
});

test.each([10, 12, 16])("what no replica has (%d) stays damaged, and the rest of the gap is repaired", async (lost) => {
  const [one, other, late] = await replicas();
  await one.damage(10, 12, 14, 16);
  await other.damage(lost);
  late.isDown = true;
  expect((await one.repairFrom([other, late])).unavailable).toEqual([range(lost, lost + 2)]);
  expect(one.log.damage.ranges).toEqual([range(lost, lost + 2)]);
  late.isDown = false;
  await one.repairFrom([other, late]);
  expect(await one.files()).toEqual(await late.files());
});

test("a replica with other records at the same offsets supplies nothing", async () => {
  const [one, diverged] = await replicas(2);
  await diverged.during(diverged.log.truncateTo(offset(20)));
  for (let at = 20; at < 40; at += 2) diverged.append(["wrong-00", "wrong-01"], { epoch: 3 });
  await diverged.written();
  await one.damage(18, 20);
  expect(await one.repairFrom([diverged])).toMatchObject({ repaired: [range(18, 20)], unavailable: [range(20, 22)] });
});

test("a batch that is damaged in transit is not written", async () => {
  const [one, other] = await replicas(2);
  await one.damage(12);
  const source: typeof other.source = async (request) => {
    const supply = await other.source(request);
    if (supply?.kind === "batches") supply.batches[0]![70]! ^= 1;
    return supply;
  };
  const outcome = await one.during(one.log.repair.attempt({ sources: [source], highWatermark: offset(40), skip: [] }));
  expect(outcome).toMatchObject({ repaired: [], unavailable: [range(12, 14)] });
});

test("a source verifies batches that it has just written, and records its own damage", async () => {
  const [one, other] = await replicas(2);
  await one.damage(10);
  other.disk.corrupt(pathOf(10), 70);
  expect((await one.repairFrom([other])).unavailable).toEqual([range(10, 12)]);
  expect(other.log.damage.ranges).toEqual([range(10, 12)]);
});

test("a range that turns out readable is dropped without another replica", async () => {
  const [one] = await replicas(1);
  one.log.damage.add(range(8, 14), { foundBy: "test" });
  await one.repairFrom([]);
  expect(one.log.damage.ranges).toEqual([]);
});

test("appends continue while the active segment is rewritten", async () => {
  const [one, other] = await replicas(2);
  await one.damage(32, 34);
  await other.damage(32);
  const appended: string[] = [];
  one.disk.onStep = () => {
    if (appended.length < 20) one.append([(appended[appended.length] = `new-${appended.length}`)], { epoch: 2 });
  };
  await one.repairFrom([other], [range(32, 34)]);
  await one.written();
  expect(await one.values()).toEqual([...VALUES.toSpliced(32, 2), ...appended]);
});

test("an attempt writes nothing after the log was truncated and written again", async () => {
  const [one, other] = await replicas(2);
  await one.damage(32);
  const source: typeof other.source = async (request) => {
    await one.log.truncateTo(offset(30));
    one.append(["a", "b", "c", "d", "e"], { epoch: 3 });
    return await other.source(request);
  };
  await one.during(one.log.repair.attempt({ sources: [source], highWatermark: offset(30), skip: [] }));
  await one.written();
  expect(await one.values(offset(30))).toEqual(["a", "b", "c", "d", "e"]);
});

test("deleted records that no replica has need no repair", async () => {
  const [one] = await replicas(1);
  await one.damage(2);
  one.log.advanceLogStart(offset(6));
  expect(await one.repairFrom([])).toMatchObject({ skipped: [], unavailable: [] });
  expect([one.log.damage.ranges, await one.values(offset(0))]).toEqual([[], VALUES.toSpliced(2, 2)]);
});

async function withLostStartInsideBatch() {
  const [one, other] = await replicas(2);
  for (const { log } of [one, other]) log.advanceLogStart(offset(5));
  const checkpoint = { ...one.checkpoint, isVerified: true };
  await one.during(one.log.close());
  await one.disk.remove(pathOf(0));
  await one.reopen({ checkpoint, isCleanStart: true });
  return [one, other] as const;
}

test("a missing first segment is refetched from a log start inside a batch", async () => {
  const [one, other] = await withLostStartInsideBatch();
  await one.repairFrom([other]);
  expect([one.log.damage.ranges, one.log.logStart, await one.values()]).toEqual([[], 5, VALUES.slice(4)]);
});

test("repair does not extend the first segment into a prefix that was added meanwhile", async () => {
  const [one, other] = await withLostStartInsideBatch();
  const { core } = one.log.repair;
  const prefix = { from: offset(0), logStart: offset(5), epochs: core.epochs.entries() };
  await Promise.all([one.repairFrom([other]), addLostPrefix(core, prefix)]);
  expect(one.log.segments.map(({ baseOffset }) => baseOffset)).toEqual([0, 5, 10, 20, 30]);
});

test("bytes after the last batch of a segment are removed without another replica", async () => {
  const [one, intact] = await replicas(2);
  await restart(one, () => rewriteFile(one, pathOf(10), (all) => Buffer.concat([all, Buffer.alloc(70, 7)])));
  await one.during(one.log.repair.removeSurplus(one.log.segments[1]!));
  expect(await one.files()).toEqual(await intact.files());
});

test("the damaged bytes are quarantined, and a full disk does not block repair", async () => {
  const [one, full, other] = await replicas();
  await one.damage(10);
  const damaged = one.disk.contentOf(pathOf(10))!.slice(0, (await one.batches())[0]!.sizeBytes);
  await one.repairFrom([other]);
  expect(one.disk.contentOf(`${QUARANTINE_NAME}/${pathOf(10)}.0.damaged`)).toEqual(damaged);
  await full.damage(10);
  full.disk.onStep = (step) => {
    if (step.startsWith("create")) throw new TidemarkError("DISK_FULL", "no space left on the disk");
  };
  await full.repairFrom([other]);
  expect([await full.values(), full.failures]).toEqual([VALUES, []]);
});

test("a skip discards only what no replica has, with the leader epochs of those offsets", async () => {
  const [one, other] = await replicas(2);
  await one.damage(10, 12, 14);
  await other.damage(12, 14);
  expect(await one.repairFrom([other], [range(10, 16)])).toMatchObject({ skipped: [range(12, 16)], unavailable: [] });
  expect([one.log.damage.ranges, await one.values()]).toEqual([[], VALUES.toSpliced(12, 4)]);
});

test("records are preferred to a skip, which another replica adopts only if all replicas respond", async () => {
  const [skipper, one, intact] = await replicas();
  await skipper.damage(12);
  await skipper.repairFrom([], [range(12, 14)]);
  await one.damage(12);
  intact.isDown = true;
  expect((await one.repairFrom([skipper, intact])).unavailable).toEqual([range(12, 14)]);
  intact.isDown = false;
  await one.repairFrom([skipper, intact]);
  expect(await one.values()).toEqual(VALUES);
  await one.damage(12);
  expect((await one.repairFrom([skipper])).skipped).toEqual([range(12, 14)]);
});

test.each([true, false])(
  "a transaction keeps its outcome when its marker is skipped (commit: %s)",
  async (isCommit) => {
    const [one] = (await DamagedLog.replicas(1, { segmentBytes: 200 })) as [DamagedLog];
    const write = (value: string, baseSequence: number) =>
      one.append([value], { producer: { id: 7, epoch: 0, baseSequence }, isTransactional: true });
    ["a", "b", "c"].forEach(write);
    const marker = one.end({ producerId: 7, isCommit });
    write("d", 3);
    one.end({ producerId: 7, isCommit: !isCommit });
    one.append(["e"]);
    const expected = await one.during(one.committed());
    await one.damage(marker);
    await one.repairFrom([], one.log.damage.ranges);
    expect(await one.committed()).toEqual(expected);
    await one.during(one.log.close());
    await one.reopen();
    expect(await one.committed()).toEqual(expected);
  },
);

/** The marker at offset 2 is damaged on both replicas. The first has replayed its log since, and lost the outcome. */
async function withLostMarker({ isCommit }: { isCommit: boolean }) {
  const logs = (await DamagedLog.replicas(2, {})) as [DamagedLog, DamagedLog];
  for (const one of logs) {
    one.append(["a", "b"], { producer: { id: 7, epoch: 0, baseSequence: 0 }, isTransactional: true });
    const marker = one.end({ producerId: 7, isCommit });
    for (const value of ["x", "y", "z"]) one.append([value]);
    await one.damage(marker);
  }
  await logs[0].during(logs[0].log.truncateTo(offset(5)));
  expect(logs[0].log.stateGapAt).toBe(2);
  return logs;
}

test("a skip removes a transaction whose outcome no replica knows, and logs its offsets", async () => {
  const [one] = await withLostMarker({ isCommit: false });
  const logged = jest.spyOn(one.log.repair.core.logger, "error");
  await one.repairFrom([], one.log.damage.ranges);
  expect(await one.committed()).toEqual(["3:x", "4:y"]);
  const fields = expect.objectContaining({ producerId: 7, offsets: describeRanges([range(0, 2)]) });
  expect(logged).toHaveBeenCalledWith(expect.stringContaining("removed intact records"), fields);
  logged.mockRestore();
});

test("a lost marker below the log start is not logged as a loss of records", async () => {
  const [one] = await withLostMarker({ isCommit: true });
  const logged = jest.spyOn(one.log.repair.core.logger, "error");
  one.log.advanceLogStart(offset(3));
  await one.repairFrom([]);
  expect([one.log.damage.ranges, logged.mock.calls]).toEqual([[], []]);
  logged.mockRestore();
});

test.each([
  { isCommit: true, hasSkipped: false },
  { isCommit: true, hasSkipped: true },
  { isCommit: false, hasSkipped: false },
])("a skip takes the outcome of a transaction from another replica (%o)", async ({ isCommit, hasSkipped }) => {
  const [one, other] = await withLostMarker({ isCommit });
  if (hasSkipped) await other.repairFrom([one], other.log.damage.ranges);
  await one.repairFrom([other], one.log.damage.ranges);
  expect(await one.committed()).toEqual([...(isCommit ? ["0:a", "1:b"] : []), "3:x", "4:y"]);
});

test("a gap that is larger than a segment is refetched into several segments", async () => {
  const [one, intact] = await replicas(2);
  await DAMAGE["two missing segments"]!(one);
  expect([one.log.damage.ranges, one.log.segments.length]).toEqual([[range(10, 30)], 2]);
  await one.repairFrom([intact]);
  await restart(one, async () => undefined);
  expect(one.log.segments.map(({ baseOffset }) => baseOffset)).toEqual([0, 10, 20, 30]);
  expect([one.log.damage.ranges, await one.values()]).toEqual([[], VALUES]);
});

/** The first 512 bytes of the first replica come from a partition whose batches have `count` records. */
async function withMisdirectedStart(count: number) {
  const logs = (await DamagedLog.replicas(3, {})) as [DamagedLog, DamagedLog, DamagedLog];
  const [one, other, foreign] = logs;
  for (let at = 0; at < VALUES.length; at += 4) {
    for (const replica of [one, other]) replica.append(VALUES.slice(at, at + 4));
    foreign.append(Array(count).fill("foreign".repeat(5)), {
      producer: { id: 7, epoch: 0, baseSequence: (at / 4) * count },
    });
  }
  for (const { log } of logs) await one.during(log.flush());
  const sector = foreign.disk.contentOf(pathOf(0))!.subarray(0, 512);
  await restart(one, () => rewriteFile(one, pathOf(0), (all) => Buffer.concat([sector, all.subarray(512)])));
  expect(one.log.damage.ranges[0]!.from).toBeGreaterThan(0);
  return [one, other] as const;
}

test.each([3, 4])("another partition's batches of %d records before a gap are replaced too", async (count) => {
  const [one, intact] = await withMisdirectedStart(count);
  expect(await one.repairFrom([intact])).toMatchObject({ error: null, unavailable: [] });
  expect([one.log.damage.ranges, await one.files()]).toEqual([[], await intact.files()]);
});

test("another partition's batches on a source do not replace the batches before a gap", async () => {
  const [misdirected, one] = await withMisdirectedStart(3);
  await one.damage(32);
  await one.repairFrom([misdirected]);
  expect([one.log.damage.ranges, await one.values()]).toEqual([[], VALUES]);
});

test("a reset above the log end leaves no damaged range, also while an attempt runs", async () => {
  const [one, other] = await replicas(2);
  await one.damage(2, 12);
  let reset: Promise<void> | undefined;
  const source: typeof other.source = async (request) => {
    reset ??= one.log.resetTo(offset(60));
    await reset;
    return await other.source(request);
  };
  await one.during(one.log.repair.attempt({ sources: [source], highWatermark: offset(40), skip: [] }));
  expect(one.log.damage.ranges).toEqual([]);
});
