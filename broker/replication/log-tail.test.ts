import { expect, test } from "@jest/globals";
import { type LeaderEpoch, leaderEpoch, offset, type Offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import { logTailOf } from "./log-tail.ts";

/** Epoch `n` has the offsets from `10 n` to `10 n + 9`. */
function tailOf(state: { end: number; highWatermark: number; start?: number; damaged?: OffsetRanges }) {
  const log = {
    copyStart: offset(state.start ?? 0),
    logEnd: offset(state.end),
    writtenEnd: offset(state.end),
    damage: { ranges: state.damaged ?? [] },
    epochAt: (at: Offset) => leaderEpoch(Math.floor(at / 10)),
    epochStart: (epoch: LeaderEpoch) => offset(epoch * 10),
  };
  return logTailOf({ log, highWatermark: offset(state.highWatermark) });
}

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
