import { expect, test } from "@jest/globals";
import type { PartitionRow } from "#contract/rows.ts";
import { type Comparison, type DiscardedLog, keptFrom } from "./discard-rule.ts";

const FLIPPED = 65_538;
const log = {
  localStart: 0,
  logEnd: 100,
  lastEpoch: FLIPPED,
  epochAt: (offset: number) => (offset < 99 ? 2 : FLIPPED),
  epochStart: (epoch: number) => (epoch === 2 ? 0 : 99),
};

test.each([
  ["keeps that record after a lossy election", 5, { commonEnd: 99, deletedEnd: 0 }, 99],
  ["keeps lost records below the leader's log start", 5, { commonEnd: 0, deletedEnd: 200 }, 0],
  ["keeps nothing without a lossy election", undefined, { commonEnd: 99, deletedEnd: 0 }, null],
  ["keeps nothing if its other records follow the election", 2, { commonEnd: 99, deletedEnd: 0 }, null],
])("a log whose last record has an unissued epoch %s", (_, lossyEpoch, comparison, expected) => {
  const replica = { log, highWatermark: 99, alignedEpoch: -1 } as unknown as DiscardedLog;
  expect(keptFrom(replica, { leaderEpoch: 6, lossyEpoch } as PartitionRow, comparison as Comparison)).toBe(expected);
});
