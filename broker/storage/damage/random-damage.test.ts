import { expect, test } from "@jest/globals";
import { isTidemarkError } from "#base/errors.ts";
import { type Offset, type TimestampMs } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import type { Random } from "#base/random.ts";
import { baseOffsetOf, batchPositions, sizeBytesOf } from "#protocol/records/record-batch.ts";
import { sampleCount } from "#testing/sample.ts";
import { committedOf, shownOf } from "../testing/committed-reader.ts";
import { DamageableLog } from "../testing/damageable-log.ts";
import { endOf, FOLDER, seededRandom } from "../testing/log-fixture.ts";

const SEEDS = sampleCount(60);
const CHECKSUMS = `${FOLDER}/index-checksums`;
const TIMES = [0, 1100, 1200, 1300, 1400, 1500, 1590, 5000] as TimestampMs[];

const pickOf = <T>(random: Random, items: readonly T[]): T => items[Math.floor(random.next() * items.length)]!;

/** Each batch as text, by its base offset. */
const batchesOf = (views: readonly Uint8Array[]): [Offset, string][] =>
  views.flatMap((view) =>
    [...batchPositions(view)].map((at): [Offset, string] => [
      baseOffsetOf(view, at),
      Buffer.from(view.subarray(at, at + sizeBytesOf(view, at))).toString("hex"),
    ]),
  );

/** Undefined if the work met damage, which the log must have recorded then. */
async function unlessDamaged<T>({ log }: DamageableLog, work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (!isTidemarkError(error) || error.code !== "LOG_CORRUPT" || log.damage.ranges.length === 0) throw error;
    return undefined;
  }
}

async function damage(fixture: DamageableLog, random: Random, path: string): Promise<void> {
  const content = fixture.disk.contentOf(path)!;
  const position = Math.floor(random.next() * content.length);
  const kind = pickOf(random, ["byte", "byte", "byte", "byte", "zeros", "short", "missing", "unreadable"]);
  if (kind === "byte") content[position] = content[position]! ^ (1 + Math.floor(random.next() * 255));
  else if (kind === "zeros") content.fill(0, position, position + 200);
  else if (kind === "short") await fixture.shorten(path, position);
  else if (kind === "missing") await fixture.disk.remove(path);
  else fixture.unreadable = { path, position };
}

/** While the log runs or while it is stopped. Returns the offsets of the segment if the file is one, else null. */
async function damageOneFile(fixture: DamageableLog, random: Random): Promise<OffsetRange | null> {
  const names = (await fixture.disk.list(FOLDER)).filter((name) => /\.log$|index/.test(name));
  const path = `${FOLDER}/${pickOf(random, names)}`;
  const segment = fixture.log.segments.find((one) => one.path === path);
  const range = segment === undefined ? null : { from: segment.baseOffset, to: segment.endOffset };
  // A summary is used only for an unchanged directory and last segment.
  const restart = pickOf(
    random,
    range === null ? (["clean", "summary", "crash"] as const) : (["clean", "crash"] as const),
  );
  const isStopped = random.next() < 0.5;
  if (isStopped || random.next() < 0.7) {
    await fixture.restart(restart, async () => {
      if (path !== CHECKSUMS && random.next() < 0.3) await fixture.disk.remove(CHECKSUMS);
      if (isStopped) await damage(fixture, random, path);
    });
  }
  if (isStopped) return range;
  await fixture.closeFiles();
  await damage(fixture, random, path);
  return range;
}

async function check(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const fixture = new DamageableLog();
  const { logEnd } = await fixture.fillRandomly(random, 60);
  const whole = await fixture.readAll();
  const [batches, committed] = [new Map(batchesOf(whole)), committedOf(whole)];
  const found = await Promise.all(TIMES.map((time) => fixture.log.offsetForTimestamp(time)));
  const newest = await fixture.log.offsetOfMaxTimestamp();
  const segment = await damageOneFile(fixture, random);
  const { log } = fixture;
  // A log whose end is in doubt is compared with the other replicas before it is read.
  if (segment !== null && fixture.recovery.isDamaged) return;
  expect(log.logEnd).toBe(logEnd);
  const checkTimes = async (): Promise<void> => {
    for (const [index, time] of TIMES.entries()) {
      expect([undefined, found[index]]).toContainEqual(await unlessDamaged(fixture, log.offsetForTimestamp(time)));
    }
    expect([undefined, newest]).toContainEqual(await unlessDamaged(fixture, log.offsetOfMaxTimestamp()));
  };
  if (random.next() < 0.5) await checkTimes();
  const failed: Offset[] = [];
  for (const from of [...batches.keys()].sort(() => random.next() - 0.5)) {
    const views = await unlessDamaged(fixture, log.read(from, { endOffset: logEnd, maxBytes: 300, verify: true }));
    if (views === undefined) {
      failed.push(from);
      continue;
    }
    const read = batchesOf(views);
    const to = endOf(views.at(-1)!);
    const right = [...batches].filter(([base]) => base >= from && base < to);
    if (read.length === 0 || read.join() !== right.join()) throw new Error(`wrong batches from ${from}`);
    const aborted = await unlessDamaged(fixture, log.abortedBetween(from, to));
    const wanted = committed.filter((shown) => Number.parseInt(shown, 10) >= from && Number.parseInt(shown, 10) < to);
    if (aborted !== undefined && shownOf(views, aborted).join() !== wanted.join())
      throw new Error(`wrong aborts at ${from}`);
  }
  await checkTimes();
  const { ranges } = log.damage;
  if (segment === null) expect(ranges).toEqual([]);
  const isDamaged = (at: number): boolean => ranges.some(({ from, to }) => from <= at && at < to);
  expect(failed.filter((at) => !isDamaged(at))).toEqual([]);
  // Damage stays within the file, and the reads have found all of it.
  for (const { from, to } of ranges) expect([from >= segment!.from, to <= segment!.to]).toEqual([true, true]);
  for (const one of log.segments) await log.verifySegment(one);
  expect(log.damage.ranges).toEqual(ranges);
  await log.close();
  expect(fixture.failures).toEqual([]);
}

test("after damage to a random part of a segment or an index, every read is right or reports the damage", async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    await check(seed).catch((cause: Error) => {
      throw new Error(`seed ${seed}: ${cause.stack}`);
    });
  }
});
