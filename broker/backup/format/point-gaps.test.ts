import { expect, test } from "@jest/globals";
import type { TimestampMs } from "#base/ids.ts";
import { entryOf, runOf } from "../catalog/testing/written-backup.ts";
import { gapsUpTo } from "./point-gaps.ts";
import type { RestorePoint } from "./restore-point.ts";

const pointAt = (timeMs: number, endOffset: number): RestorePoint => ({
  ...{ id: "", timeMs: timeMs as TimestampMs, previous: null, metadata: "m", writers: {}, outdated: [] },
  partitions: [entryOf([runOf([0, endOffset], [0, 0])])],
  intervalMs: 1000,
});

test("a time without backup is a gap only if the cluster has changed", () => {
  const unknown = { previous: pointAt(0, 1), ageMs: null, windowMs: Infinity };
  expect(gapsUpTo(pointAt(9000, 1), unknown)).toEqual([]);
  expect(gapsUpTo(pointAt(9000, 2), unknown)).toEqual([{ fromMs: 0, toMs: 9000 }]);
});

test("the oldest of many gaps are merged, and gaps leave with the window", () => {
  let previous = pointAt(0, 1);
  for (let count = 1; count <= 30; count++) {
    const next = pointAt(10_000 * count, count + 1);
    previous = { ...next, gaps: gapsUpTo(next, { previous, ageMs: 5000, windowMs: Infinity }) };
  }
  expect([previous.gaps!.length, previous.gaps![0]]).toEqual([20, { fromMs: 5000, toMs: 110_000 }]);
  expect(gapsUpTo(pointAt(301_000, 99), { previous, ageMs: 0, windowMs: 2000 })).toEqual([
    { fromMs: 295_000, toMs: 300_000 },
  ]);
});
