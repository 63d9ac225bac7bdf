import { describe, expect, test } from "@jest/globals";
import { leaderEpoch, offset, type TimestampMs } from "#base/ids.ts";
import { committedOf, shownOf } from "../testing/committed-reader.ts";
import { DamageableLog } from "../testing/damageable-log.ts";
import { batchOf, FOLDER, seededRandom } from "../testing/log-fixture.ts";
import { applyRetention } from "../testing/retention.ts";
import { holdFirstRead, sizesOfReads } from "../testing/watched-reads.ts";

const CHECKSUMS = `${FOLDER}/index-checksums`;
const RESTARTS = ["clean", "summary", "crash"] as const;

let sequence = 0;

function transact(fixture: DamageableLog, id: number, { isCommit }: { isCommit?: boolean } = {}): void {
  const options = { producer: { id, epoch: 0, baseSequence: sequence++ }, isTransactional: true };
  fixture.append([`of ${id}`], options);
  if (isCommit !== undefined) fixture.end({ producerId: id, isCommit });
}

/** Appends just over 1 MiB. Copying one batch is much faster than building many. */
function appendLarge({ log }: DamageableLog): void {
  const batch = batchOf(["x".repeat(20_000)]);
  const stamp = { leaderEpoch: leaderEpoch(0), nowMs: 0 };
  for (let at = 0; at < 54; at++) log.appendAsLeader(new Uint8Array(batch), stamp);
}

async function expectOnlyCommitted(fixture: DamageableLog): Promise<void> {
  const views = await fixture.readAll();
  const aborted = await fixture.log.abortedBetween(fixture.log.logStart, fixture.log.logEnd);
  expect(shownOf(views, aborted)).toEqual(committedOf(views));
}

test.each(RESTARTS)("indexes that match their checksums are used without a rebuild (%s)", async (how) => {
  const fixture = new DamageableLog();
  await fixture.fillRandomly(seededRandom(1), 60);
  const reads = sizesOfReads(fixture.disk, ".log");
  const log = await fixture.restart(how);
  reads.length = 0;
  expect(await log.offsetForTimestamp(1e15 as TimestampMs)).toBeNull();
  expect(await log.abortedBetween(offset(0), log.logEnd)).not.toEqual([]);
  expect(reads).toEqual([]);
});

test("indexes without checksums are verified once, and not reported", async () => {
  const fixture = new DamageableLog();
  await fixture.fillRandomly(seededRandom(2), 60);
  const log = await fixture.restart("clean", () => fixture.disk.remove(CHECKSUMS));
  for (const segment of log.segments) expect(await log.verifySegment(segment)).toEqual({ gaps: [], wrongFiles: [] });
  const reads = sizesOfReads(fixture.disk, ".log");
  await fixture.restart("clean");
  reads.length = 0;
  await fixture.log.abortedBetween(offset(0), log.logEnd);
  expect(reads).toEqual([]);
});

test.each([".index", ".timeindex", ".txnindex"])("verification rebuilds a damaged %s", async (suffix) => {
  const fixture = new DamageableLog();
  const log = await fixture.fillRandomly(seededRandom(3), 60);
  const segment = log.segments.find(({ aborted }) => aborted !== null)!;
  const path = fixture.pathOf(segment.baseOffset, suffix);
  const before = fixture.disk.contentOf(path)!.slice();
  fixture.disk.corrupt(path, 7);
  expect(await log.verifySegment(segment)).toEqual({ gaps: [], wrongFiles: [suffix] });
  expect(fixture.disk.contentOf(path)).toEqual(before);
});

test("an index that recovery derived again is not taken for damaged", async () => {
  const fixture = new DamageableLog();
  await fixture.fill(5);
  await fixture.restart("clean");
  const checkpoint = { ...fixture.checkpoint, isVerified: true };
  for (let at = 0; at < 30; at++) fixture.append([String(at)]);
  await fixture.settle();
  fixture.disk.crash({ losesPageCache: false });
  const log = await fixture.open({ checkpoint });
  expect(await log.verifySegment(log.segments[0]!)).toEqual({ gaps: [], wrongFiles: [] });
});

test("the empty index of a large segment is not reported if it is right", async () => {
  const fixture = new DamageableLog({ segmentBytes: 1 << 30, indexIntervalBytes: 1 << 30 });
  await fixture.open();
  appendLarge(fixture);
  const log = await fixture.restart("clean", () => fixture.disk.remove(CHECKSUMS));
  expect(await log.verifySegment(log.segments[0]!)).toEqual({ gaps: [], wrongFiles: [] });
});

describe("an index rebuild is interrupted", () => {
  /** A segment of two blocks without checksums, and a hold on the first read of its rebuild. */
  async function unverified() {
    const fixture = new DamageableLog({ segmentBytes: 1 << 30, retentionMs: 1000 });
    await fixture.open();
    appendLarge(fixture);
    const log = await fixture.restart("clean", () => fixture.disk.remove(CHECKSUMS));
    await fixture.closeFiles();
    const reads = sizesOfReads(fixture.disk, ".log");
    const [held, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    holdFirstRead(fixture.disk, ".log", { hold: held.resolve, isReleased: released.promise });
    const blocks = (): number => reads.filter((sizeBytes) => sizeBytes > 20_000).length;
    return { log, isHeld: held.promise, release: released.resolve, blocks };
  }

  test("by a truncation, and the timestamp lookup is retried", async () => {
    const { log, isHeld, release, blocks } = await unverified();
    const lookup = log.offsetOfMaxTimestamp();
    await isHeld;
    const truncation = log.truncateTo(offset(0));
    release();
    await truncation;
    expect(await lookup).toBeNull();
    expect(blocks()).toBe(1);
  });

  test("by closing the log, and retention deletes nothing", async () => {
    const { log, isHeld, release, blocks } = await unverified();
    const expiry = log.expireSegments({ highWatermark: log.logEnd, nowMs: 9000 });
    await isHeld;
    const closing = log.close({ isDoomed: true });
    release();
    await closing;
    expect(await expiry).toBeNull();
    expect(blocks()).toBe(1);
  });
});

describe("aborted records stay hidden", () => {
  test.each(RESTARTS)("if .txnindex and the checksums are both older copies (%s)", async (how) => {
    const fixture = new DamageableLog();
    await fixture.open();
    transact(fixture, 1, { isCommit: false });
    await fixture.settle();
    const paths = [CHECKSUMS, fixture.pathOf(0, ".txnindex")];
    const older = paths.map((path) => fixture.disk.contentOf(path)!.slice());
    transact(fixture, 2, { isCommit: false });
    await fixture.settle();
    await fixture.restart(how, async () => {
      for (const [index, path] of paths.entries()) {
        await fixture.shorten(path, 0);
        await (await fixture.disk.open(path))!.write([older[index]!], 0);
      }
    });
    await expectOnlyCommitted(fixture);
  });

  test("if a transaction is aborted and the log is truncated after .txnindex was lost", async () => {
    const fixture = new DamageableLog();
    await fixture.open();
    transact(fixture, 1, { isCommit: false });
    await fixture.settle();
    const log = await fixture.restart("clean", () => fixture.disk.remove(fixture.pathOf(0, ".txnindex")));
    transact(fixture, 2, { isCommit: false });
    transact(fixture, 3, { isCommit: false });
    await fixture.settle();
    await log.truncateTo(offset(4));
    await fixture.restart("clean");
    await expectOnlyCommitted(fixture);
  });

  test("if transactions are aborted while .txnindex is rebuilt", async () => {
    const fixture = new DamageableLog({ segmentBytes: 1 << 20 });
    await fixture.open();
    transact(fixture, 1, { isCommit: false });
    await fixture.settle();
    const log = await fixture.restart("clean", () => fixture.disk.remove(fixture.pathOf(0, ".txnindex")));
    let isDone = false;
    const verifying = log.verifySegment(log.segments[0]!).finally(() => (isDone = true));
    for (let id = 2; !isDone; id++) {
      transact(fixture, id, { isCommit: id % 3 === 0 });
      await Promise.resolve();
      if (id % 20 === 0) void fixture.clock.advance(0);
    }
    expect((await verifying)?.wrongFiles).toEqual([".txnindex"]);
    await fixture.settle();
    await fixture.restart("clean");
    await expectOnlyCommitted(fixture);
    expect(await fixture.log.verifySegment(fixture.log.segments[0]!)).toEqual({ gaps: [], wrongFiles: [] });
  });

  test("if a damaged range prevents the rebuild: only transactions that are open there are undecided", async () => {
    const fixture = new DamageableLog();
    await fixture.open();
    transact(fixture, 1, { isCommit: false });
    transact(fixture, 2);
    fixture.append(["damaged"]);
    fixture.end({ producerId: 2, isCommit: false });
    await fixture.settle();
    const log = await fixture.restart("clean", () => fixture.disk.remove(fixture.pathOf(0, ".txnindex")));
    fixture.corruptBatch(3);
    expect(await log.abortedBetween(offset(0), offset(2))).toMatchObject([{ producerId: 1, firstOffset: 0 }]);
    await expect(log.abortedBetween(offset(0), offset(3))).rejects.toMatchObject({ code: "LOG_CORRUPT" });
    fixture.corruptBatch(3);
    log.damage.remove({ from: offset(3), to: offset(4) });
    await expectOnlyCommitted(fixture);
  });
});

describe("retention", () => {
  const expire = (fixture: DamageableLog, nowMs: number): Promise<number> =>
    applyRetention(fixture.log, { highWatermark: fixture.log.logEnd, nowMs });

  test.each([
    ["an earlier", 6, 2000, 0],
    ["a later", 1, 2030, 1],
  ])("ignores %s timestamp in a damaged time index", async (_which, byte, nowMs, removed) => {
    const fixture = new DamageableLog({ retentionMs: 1000, indexIntervalBytes: 4096 });
    await fixture.fill(60);
    await fixture.restart("clean", () => fixture.disk.corrupt(fixture.pathOf(0, ".timeindex"), byte));
    expect(await expire(fixture, nowMs)).toBe(removed);
  });

  test("does not count bytes that follow a segment's last batch", async () => {
    const fixture = new DamageableLog({ retentionBytes: 4000 });
    await fixture.fill(60);
    await fixture.restart("clean", () => fixture.shorten(fixture.pathOf(30), 100_000));
    expect(await expire(fixture, 2000)).toBe(0);
    expect(fixture.log.damage.ranges).toEqual([]);
  });

  test("removes a segment with unknown timestamps once its file has expired", async () => {
    const fixture = new DamageableLog({ retentionMs: 1000 });
    await fixture.fill(60);
    const log = await fixture.restart("clean", () => fixture.disk.remove(CHECKSUMS));
    fixture.corruptBatch(3);
    fixture.disk.modifiedMs = 5000;
    expect(await expire(fixture, 5500)).toBe(0);
    expect(log.damage.ranges).toEqual([{ from: 3, to: 4 }]);
    expect(await expire(fixture, 6500)).toBe(3);
    expect(log.damage.ranges).toEqual([]);
  });
});
