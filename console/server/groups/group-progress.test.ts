import { expect, test } from "@jest/globals";
import { GroupProgress } from "./group-progress.ts";
import type { Scan } from "./next-record.ts";

const KEY = "orders/0";
const START_MS = 1_800_000_000_000;
const LOG = { start: 5, stable: 100, end: 100 };

interface Look {
  readonly committed?: number;
  readonly hasMembers?: boolean;
  readonly log?: Partial<typeof LOG>;
  readonly scan?: Scan;
  /** How old the next record was at second 0. */
  readonly ageMs?: number;
  readonly isShared?: boolean;
}

/** Returns a function that observes one partition at a given second. */
function watch(defaults: Look = {}, progress = new GroupProgress()) {
  return (second: number, look: Look = {}) => {
    const {
      committed = 10,
      hasMembers = true,
      ageMs = 3_600_000,
      isShared = false,
      ...rest
    } = { ...defaults, ...look };
    const atMs = START_MS + second * 1000;
    progress.observe({ atMs, hasMembers, isStable: hasMembers, committed: new Map([[KEY, committed]]) });
    const scan = rest.scan ?? { isFound: true, offset: committed, timestampMs: START_MS - ageMs };
    return progress.assess(KEY, { log: { ...LOG, ...rest.log }, scan, isAssigned: hasMembers, isShared });
  };
}

test("an offset that stays at an old record is stuck, since the console first saw it there", () => {
  const at = watch();
  expect([at(0).condition, at(11).condition]).toEqual(["lagging", "lagging"]);
  expect(at(12)).toEqual({ condition: "stuck", wait: { sinceMs: START_MS, isExact: false } });
  expect(at(14, { committed: 11 })).toEqual({
    condition: "lagging",
    wait: { sinceMs: START_MS + 14_000, isExact: true },
  });
});

test("a recent record has to wait longer than a connector's commit interval", () => {
  const at = watch({ ageMs: 0 });
  expect([0, 60, 90].map((second) => at(second).condition)).toEqual(["lagging", "lagging", "stuck"]);
});

test("a consumer that has committed every 30 s is stuck only after twice that time", () => {
  const at = watch();
  for (const second of [0, 10, 20]) at(second);
  const conditions = [30, 59, 90].map((second) => at(second, { committed: 20 }).condition);
  expect(conditions).toEqual(["lagging", "lagging", "stuck"]);
});

test("a consumer that has just joined is not stuck, however long the record has waited", () => {
  const at = watch();
  expect([0, 600].map((second) => at(second, { hasMembers: false }).condition)).toEqual(["lagging", "lagging"]);
  expect(at(602).condition).toBe("lagging");
  expect(at(614)).toMatchObject({ condition: "stuck", wait: { sinceMs: START_MS } });
});

test("markers never count as a waiting record", () => {
  const at = watch({ committed: 99, scan: { isFound: false, offset: 100 } });
  expect([at(0), at(600)]).toEqual(Array(2).fill({ condition: "markers-only", wait: null }));
  expect(at(602, { log: { stable: 101, end: 101 }, scan: { isFound: true, offset: 100, timestampMs: 0 } })).toEqual({
    condition: "lagging",
    wait: { sinceMs: START_MS + 602_000, isExact: true },
  });
});

test("a lag of one offset in an unreadable topic may be a marker, and is not stuck", () => {
  const at = watch({ committed: 99, scan: { isFound: false, offset: 99 } });
  expect([at(0).condition, at(600).condition]).toEqual(["lagging", "lagging"]);
});

test("only an old transaction blocks, and the consumer gets time to continue after it", () => {
  const at = watch({ log: { stable: 10 }, ageMs: 0 });
  expect([at(0).condition, at(600).condition]).toEqual(["lagging", "blocked"]);
  expect(at(602, { log: {} }).condition).toBe("lagging");
});

test("an offset outside the log is out of range, except below the start for a share group", () => {
  expect([4, 5, 100, 101].map((committed) => watch({ committed })(0).condition)).toEqual([
    "out-of-range",
    "lagging",
    "caught-up",
    "out-of-range",
  ]);
  expect(watch({ committed: 4, isShared: true })(0).condition).toBe("lagging");
});

test("a scan is reused until the offset changes, but not if its transaction was open", () => {
  const progress = new GroupProgress();
  const at = watch({}, progress);
  at(0, { log: { stable: 10 } });
  expect(progress.scanOf(KEY, LOG)).toEqual({ isFound: false, offset: 10 });
  at(2);
  expect(progress.scanOf(KEY, LOG)).toMatchObject({ isFound: true, offset: 10 });
  expect(progress.scanOf(KEY, { ...LOG, start: 50 })).toEqual({ isFound: false, offset: 50 });
});

test("repeated commits without members come from standalone consumers", () => {
  const progress = new GroupProgress();
  const at = watch({ hasMembers: false }, progress);
  const seen = [10, 11, 12].map((committed) => at(committed, { committed }) && progress.hasStandaloneConsumers);
  expect(seen).toEqual([false, false, true]);
  at(1000, { committed: 12 });
  expect(progress.hasStandaloneConsumers).toBe(false);
});
