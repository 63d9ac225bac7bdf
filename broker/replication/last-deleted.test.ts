import { expect, test } from "@jest/globals";
import { leaderEpoch, type Offset, offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import { deletedEpochBelow, lastDeletedAfterTruncation, recordBefore } from "./last-deleted.ts";

/** Epoch `n` has the offsets from `10 n` to `10 n + 9`. Every record is deleted. */
const logOf = (state: { copyStart?: number; end: number; damaged?: OffsetRanges }) => ({
  copyStart: offset(state.copyStart ?? 0),
  logStart: offset(state.end),
  logEnd: offset(state.end),
  damage: { ranges: state.damaged ?? [] },
  epochAt: (at: Offset) => leaderEpoch(Math.floor(at / 10)),
});

const lastDeleted = { epoch: leaderEpoch(2), endOffset: offset(25) };

test("a damaged record identifies no deletion", () => {
  const log = logOf({ end: 25, damaged: [{ from: offset(20), to: offset(25) }] });
  expect([recordBefore(log, offset(20)), recordBefore(log, offset(25))]).toEqual([
    { epoch: 1, endOffset: 20 },
    undefined,
  ]);
});

test("a leader names a leader epoch only for offsets that it has deleted", () => {
  expect([0, 5, 25, 26].map((at) => deletedEpochBelow(lastDeleted, offset(at)))).toEqual([undefined, 2, 2, undefined]);
});

test.each([0, 15])("a truncation keeps a follower's own deletion apart, if the segments start at %i", (copyStart) => {
  const expired = { ...lastDeleted, followerOnlyFrom: offset(5) };
  const rest = lastDeletedAfterTruncation(logOf({ copyStart, end: 15 }), expired);
  expect(rest).toMatchObject({ endOffset: 15, followerOnlyFrom: 5 });
});

test.each([
  ["at the log start", { end: 25 }, lastDeleted],
  ["below the log start", { end: 15 }, { epoch: 1, endOffset: 15 }],
  ["of every segment", { copyStart: 15, end: 15 }, { epoch: 2, endOffset: 15 }],
  ["to offset 0", { end: 0 }, undefined],
])("after a truncation %s, the deleted records end at the log start", (_, state, expected) => {
  expect(lastDeletedAfterTruncation(logOf(state), lastDeleted)).toEqual(expected);
});
