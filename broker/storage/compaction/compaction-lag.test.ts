import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import type { LogConfig } from "../log-config.ts";
import { LogFixture } from "../testing/log-fixture.ts";

const LAG_MS = 5000;

async function opened(config: Partial<LogConfig> = {}): Promise<LogFixture> {
  const fixture = new LogFixture({ isCompacted: true, deletesOld: false, maxCompactionLagMs: LAG_MS, ...config });
  await fixture.open();
  return fixture;
}

async function erase(fixture: LogFixture, timestamp = fixture.clock.now()): Promise<void> {
  fixture.appendKeyed([["ann", "private"]], { timestamp });
  fixture.appendKeyed([["ann", null]], { timestamp });
  await fixture.written();
}

/** One round of the cleaner, after `afterMs`. Resolves to the values that are left; a tombstone is "". */
async function round(fixture: LogFixture, afterMs: number): Promise<string[]> {
  await fixture.clock.advance(afterMs);
  const { compaction, logEnd } = fixture.log;
  const now = { lastStableOffset: logEnd, nowMs: fixture.clock.now() };
  await compaction.rollIfOverdue(now);
  if ((await compaction.dirtiness(now))?.isOverdue === true) await fixture.compact();
  return await fixture.values();
}

test.each([
  ["the current time", (nowMs: number) => nowMs],
  ["a timestamp in the future", (nowMs: number) => nowMs + 3_600_000],
  ["no timestamp", () => -1],
])("a value with %s is erased after max.compaction.lag.ms, although no record follows", async (_, timestampOf) => {
  const fixture = await opened();
  await erase(fixture, timestampOf(fixture.clock.now()));
  await round(fixture, 0);
  expect(await round(fixture, LAG_MS)).toEqual(["private", ""]);
  expect(await round(fixture, 1)).toEqual([""]);
  await round(fixture, 10 * LAG_MS);
  expect(fixture.log.segmentCount).toBe(2);
});

test.each([
  ["its timestamp", (nowMs: number) => nowMs, Number.MAX_SAFE_INTEGER],
  ["the time of its file", () => -1, 0],
])("after a restart, the lag of a record counts from %s", async (_, timestampOf, fileAgeMs) => {
  const fixture = await opened();
  await erase(fixture, timestampOf(fixture.clock.now()));
  if (fileAgeMs === 0) fixture.disk.modifiedMs = fixture.clock.now();
  await fixture.log.close();
  await fixture.clock.advance(LAG_MS);
  await fixture.open({ checkpoint: fixture.checkpoint, isCleanStart: true });
  expect(await round(fixture, 1)).toEqual([""]);
});

test("a log that was compacted up to its end survives a power loss, and continues in its empty segment", async () => {
  const fixture = await opened();
  await erase(fixture);
  await round(fixture, LAG_MS + 1);
  fixture.disk.crash({ losesPageCache: true });
  const log = await fixture.open();
  expect([log.segments.map(({ baseOffset }) => baseOffset), log.logEnd, log.damage.ranges]).toEqual([[0, 2], 2, []]);
  fixture.appendKeyed([["bob", "public"]]);
  expect(await fixture.values()).toEqual(["", "public"]);
});

test("old timestamps roll the log at most once in max.compaction.lag.ms", async () => {
  const fixture = await opened();
  await erase(fixture, 0);
  expect(await round(fixture, 0)).toEqual([""]);
  await erase(fixture, 0);
  expect(await round(fixture, LAG_MS - 1)).toEqual(["", "private", ""]);
  expect(await round(fixture, 1)).toEqual([""]);
});

test("a segment is not rolled while none of its records is stable", async () => {
  const fixture = await opened();
  await erase(fixture, 0);
  await fixture.log.compaction.rollIfOverdue({ lastStableOffset: offset(0), nowMs: fixture.clock.now() });
  expect(fixture.log.segmentCount).toBe(1);
});

test.each([{ maxCompactionLagMs: Number.MAX_SAFE_INTEGER }, { isCompacted: false }])(
  "a segment is not rolled with %j",
  async (config) => {
    const fixture = await opened(config);
    await erase(fixture, 0);
    await round(fixture, 10 * LAG_MS);
    expect(fixture.log.segmentCount).toBe(1);
  },
);
