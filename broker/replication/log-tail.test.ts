import { expect, test } from "@jest/globals";
import { type LeaderEpoch, leaderEpoch, offset, type Offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import { firstEpochsOf, logTailOf } from "./log-tail.ts";

interface LogState {
  readonly end: number;
  readonly highWatermark: number;
  readonly start?: number;
  readonly damaged?: OffsetRanges;
}

/** Epoch `n` has the offsets from `10 n` to `10 n + 9`. */
const logOf = (state: LogState) => ({
  copyStart: offset(state.start ?? 0),
  logStart: offset(state.start ?? 0),
  logEnd: offset(state.end),
  writtenEnd: offset(state.end),
  damage: { ranges: state.damaged ?? [] },
  epochAt: (at: Offset) => leaderEpoch(Math.floor(at / 10)),
  epochStart: (epoch: LeaderEpoch) => offset(epoch * 10),
  endOffsetFor: (epoch: LeaderEpoch) => ({ epoch, endOffset: offset(Math.min(epoch * 10 + 10, state.end)) }),
});

const tailOf = (state: LogState) => logTailOf({ log: logOf(state), highWatermark: offset(state.highWatermark) });

const firstEpochEndsOf = (state: LogState, countMax = 32) =>
  firstEpochsOf(logOf(state), { tail: tailOf(state), countMax })?.map(({ epoch, endOffset }) => [epoch, endOffset]);

test("a log lists its leader epochs from that of its last committed record", () => {
  expect(tailOf({ end: 25, highWatermark: 21 })).toEqual({ lastEpoch: 2, logEnd: 25, highWatermark: 21 });
  expect(tailOf({ end: 25, highWatermark: 20 }).earlierEpochs).toEqual([{ epoch: 1, endOffset: 20 }]);
  expect(tailOf({ end: 15, highWatermark: 0 }).earlierEpochs).toEqual([
    { epoch: -1, endOffset: 0 },
    { epoch: 0, endOffset: 10 },
  ]);
});

test("deleted records count as committed", () => {
  expect(tailOf({ start: 22, end: 25, highWatermark: 0 })).toEqual({ lastEpoch: 2, logEnd: 25, highWatermark: 22 });
});

test("a log with a damaged end or too many epochs reports only its end", () => {
  const damaged = [{ from: offset(22), to: offset(25) }];
  expect(tailOf({ end: 25, highWatermark: 20, damaged })).toEqual({ lastEpoch: 2, logEnd: 25 });
  expect(tailOf({ end: 1000, highWatermark: 0 })).toEqual({ lastEpoch: 99, logEnd: 1000 });
});

test("the first epochs of a log are those from its log start on that its tail omits, up to a limit", () => {
  expect(firstEpochEndsOf({ start: 12, end: 35, highWatermark: 30 })).toEqual([[1, 20]]);
  expect(firstEpochEndsOf({ start: 32, end: 35, highWatermark: 35 })).toBeUndefined();
  expect(firstEpochEndsOf({ end: 35, highWatermark: 35 }, 1)).toEqual([[0, 10]]);
});

test("the first epochs of a log stop before a damaged end", () => {
  const damaged = [{ from: offset(22), to: offset(35) }];
  expect(firstEpochEndsOf({ start: 20, end: 35, highWatermark: 35, damaged })).toEqual([[2, 22]]);
});
