import { expect, test } from "@jest/globals";
import { type LeaderEpoch, offset, type TimestampMs } from "#base/ids.ts";
import { type CompressionName, batchPositions, stampMaxTimestamp } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { sampleCount } from "#testing/sample.ts";
import { LogFixture, seededRandom } from "../testing/log-fixture.ts";
import { sizesOfReads } from "../testing/watched-reads.ts";

const STAMP = { leaderEpoch: 0 as LeaderEpoch, nowMs: 0 };

const batchAt = (timestamps: readonly number[], value = "v"): Uint8Array =>
  buildBatch(timestamps.map((timestamp) => ({ value, timestamp })));

test.each([
  ["in separate batches", [[10], [40], [20], [30]]],
  ["in one batch", [[10, 40, 20, 30]]],
])("the max timestamp is that of the remaining records %s after a deletion", async (_, batches) => {
  const log = await new LogFixture().open();
  for (const timestamps of batches) log.appendAsLeader(batchAt(timestamps), STAMP);
  log.advanceLogStart(offset(2));
  expect(await log.offsetOfMaxTimestamp()).toEqual({ offset: 3, timestampMs: 30, leaderEpoch: 0 });
  log.advanceLogStart(offset(4));
  expect(await log.offsetOfMaxTimestamp()).toBeNull();
});

test("a batch whose header overstates its max timestamp does not hide the other records", async () => {
  const log = await new LogFixture().open();
  const overstated = batchAt([10]);
  stampMaxTimestamp(overstated, 0, 99 as TimestampMs);
  for (const batch of [batchAt([20]), overstated, batchAt([15])]) log.appendAsLeader(batch, STAMP);
  expect(await log.offsetOfMaxTimestamp()).toMatchObject({ offset: 0, timestampMs: 20 });
});

test("a segment is scanned only after its max timestamp was deleted, and only once", async () => {
  const fixture = new LogFixture();
  const sizes = sizesOfReads(fixture.disk, ".log");
  const log = await fixture.open();
  log.setTailBytesMax(0);
  const count = 200;
  for (let at = 0; at < count; at++) log.appendAsLeader(batchAt([at === 1 ? 9999 : at], "v".repeat(100_000)), STAMP);
  const lookUp = async (to: number): Promise<[number | undefined, boolean]> => {
    sizes.length = 0;
    const found = await log.offsetOfMaxTimestamp(offset(to));
    return [found?.offset, sizes.reduce((sum, size) => sum + size, 0) > log.sizeBytes / 4];
  };
  expect(await lookUp(count)).toEqual([1, false]);
  log.advanceLogStart(offset(2));
  expect(await lookUp(150)).toEqual([149, true]);
  expect(await lookUp(160)).toEqual([159, false]);
  expect(await lookUp(50)).toEqual([49, false]);
});

test.each(Array.from({ length: sampleCount(70) }, (_, seed) => seed))(
  "lookups agree with the records after deletions, truncations, compactions and restarts (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const pick = (count: number): number => Math.floor(random.next() * count);
    const fixture = new LogFixture({ segmentBytes: 1500, indexIntervalBytes: 150, isCompacted: true });
    await fixture.open();
    for (let step = 0; step < 80; step++) {
      await change(fixture, { pick, step });
      const { log } = fixture;
      await fixture.written();
      const views = await fixture.readAll();
      const batches = views.flatMap((view) => [...batchPositions(view)].map((at) => [...recordsOf(view, at)]));
      const records = batches.flat().filter((record) => record.offset >= log.logStart);
      const to = pick(2) === 0 ? log.logEnd : offset((batches[pick(batches.length)]?.[0]?.offset ?? 0) as number);
      const visible = records.filter((record) => record.offset < to && record.timestamp >= 0);
      const greatest = Math.max(...visible.map(({ timestamp }) => timestamp));
      const newest = visible.find(({ timestamp }) => timestamp === greatest);
      expect([step, (await log.offsetOfMaxTimestamp(to))?.offset]).toEqual([step, newest?.offset]);
      const target = pick(step + 30) as TimestampMs;
      const first = records.find(({ timestamp }) => timestamp >= target);
      expect([step, (await log.offsetForTimestamp(target))?.offset]).toEqual([step, first?.offset]);
    }
  },
);

async function change(
  fixture: LogFixture,
  { pick, step }: { pick(count: number): number; step: number },
): Promise<void> {
  const { log } = fixture;
  const within = offset(log.logStart + pick(log.logEnd - log.logStart + 1));
  switch (pick(20)) {
    case 0:
    case 1:
      return log.advanceLogStart(within);
    case 2:
      return await log.truncateTo(within);
    case 3:
      await fixture.compact();
      return;
    case 4:
      await log.close();
      await fixture.open({ checkpoint: fixture.checkpoint, isCleanStart: true });
      return;
    default: {
      const timestampOf = (): number => (pick(10) === 0 ? -1 : pick(step + 30));
      const records = Array.from({ length: 1 + pick(4) }, () => ({
        key: `key-${pick(20)}`,
        value: "v",
        timestamp: timestampOf(),
      }));
      const compression: CompressionName = pick(2) === 0 ? "gzip" : "none";
      log.appendAsLeader(buildBatch(records, { compression }), STAMP);
    }
  }
}
