import { expect, test } from "@jest/globals";
import { describeGrowth, type Exception, growthOf, isLeak } from "./growth.ts";
import { SoakRun } from "./run.ts";
import type { Subject } from "./subject.ts";

const growthIn = (values: readonly number[], ...exceptions: Exception[]) =>
  growthOf(
    values.map((timers, at) => ({ cycles: 3 * at, measures: { timers } })),
    exceptions,
  );

test("one object for each cycle is a leak, and is named", () => {
  expect(growthIn([10, 13, 16, 19]).map(describeGrowth)).toEqual(["GROWS timers: 10, 13, 16, 19 (1.0 per cycle)"]);
});

test.each([
  ["a warm-up", [0, 50, 90, 90]],
  ["work in progress", [5, 10, 5, 20, 5, 30, 5, 40]],
])("%s is not growth", (_, values) => expect(growthIn(values)).toEqual([]));

test.each([
  [{ perCycleMax: 2 }, false],
  [{ perCycleMax: 1 }, true],
  [{ valueMax: 18 }, false],
  [{ valueMax: 17 }, true],
])("an exception applies only within its size: %j", (size, isExceeded) => {
  expect(growthIn([0, 6, 12, 18], { measure: /timers/, reason: "", ...size }).map(isLeak)).toEqual([isExceeded]);
});

test("the short form fails only for a measure that grows in every round", async () => {
  let cycles = 0;
  const subject: Subject = {
    ...{ exceptions: [], cyclesPerRound: 3, coreShare: 1, pids: () => [], stop: async () => {} },
    cycle: async () => {
      cycles++;
    },
    sample: async () => ({ leak: cycles, cache: Math.min(cycles, 20), backlog: Math.max(cycles, 15) }),
  };
  const growth = await new SoakRun(subject, { record() {}, print() {} }).short(0);
  expect(growth.map(({ measure }) => measure)).toEqual(["leak"]);
});
