import { expect, test } from "@jest/globals";
import { leaderEpoch, offset, partitionIndex } from "#base/ids.ts";
import { conflictVerdict } from "./conflict-verdict.ts";
import { TOPIC } from "../testing/test-cluster.ts";

interface Case {
  /** Of each of the leader's records. It has restarted, and leads in epoch 9. */
  readonly epochs: number[];
  readonly highWatermark: number;
  readonly damagedFrom?: number;
  readonly isCommitted?: boolean;
  readonly completeFromEpoch?: number;
  /** The follower has deleted its first two records, and has missed a lossy election. */
  readonly isLate?: boolean;
}

/** The follower has two records of epoch 1, then records of epoch 4. */
function verdict({ epochs, highWatermark, damagedFrom, isCommitted = true, completeFromEpoch = -1, isLate }: Case) {
  const endOf = (epoch: number) => offset(epochs.findLastIndex((one) => one <= epoch) + 1);
  const logEnd = offset(epochs.length);
  const leader = {
    log: {
      ...{ copyStart: offset(0), logEnd },
      epochAt: (at: number) => leaderEpoch(epochs[at]!),
      endOffsetFor: (epoch: number) => ({ epoch: leaderEpoch(epochs[endOf(epoch) - 1]!), endOffset: endOf(epoch) }),
    },
    damaged: damagedFrom === undefined ? [] : [{ from: offset(damagedFrom), to: logEnd }],
    ...{ logStart: offset(0), highWatermark: offset(highWatermark), epochStart: endOf(8) },
    ...{ completeFromEpoch: leaderEpoch(9), hasFollowed: false, lossyEpoch: leaderEpoch(isLate ? 9 : -1) },
  };
  return conflictVerdict(leader, {
    ...{ topicId: TOPIC, partition: partitionIndex(0), leaderEpoch: leaderEpoch(9), logStart: offset(0) },
    ...{
      from: offset(2),
      epochBefore: leaderEpoch(isLate ? -1 : 1),
      firstEpoch: leaderEpoch(4),
      lastEpoch: leaderEpoch(4),
    },
    ...{ isCommitted, completeFromEpoch: leaderEpoch(completeFromEpoch) },
  });
}

test.each<[string, string, Case]>([
  ["uncommitted records of its own epoch", "resigned", { epochs: [1, 1, 9], highWatermark: 2 }],
  ["committed records of its own epoch", "superseded", { epochs: [1, 1, 9], highWatermark: 3 }],
  ["records of a later epoch that may be committed", "superseded", { epochs: [1, 1, 6], highWatermark: 2 }],
  [
    "records of a later epoch that the follower was complete in",
    "resigned",
    { epochs: [1, 1, 6], highWatermark: 2, completeFromEpoch: 3 },
  ],
  ["a later epoch that begins below the reported offset", "superseded", { epochs: [1, 3, 9], highWatermark: 2 }],
  ["older records in place of committed ones", "resigned", { epochs: [1, 1, 1], highWatermark: 2 }],
  [
    "older records in place of uncommitted ones",
    "superseded",
    { epochs: [1, 1, 1], highWatermark: 2, isCommitted: false },
  ],
  ["older records that it has committed", "superseded", { epochs: [1, 1, 1], highWatermark: 3 }],
  [
    "committed records that a late follower may not have had",
    "superseded",
    { epochs: [1, 1], highWatermark: 2, isLate: true },
  ],
  ["the records that a late follower has deleted", "resigned", { epochs: [4, 4], highWatermark: 2, isLate: true }],
  ["a damaged end that it takes for older", "resigned", { epochs: [1, 1, 1], highWatermark: 3, damagedFrom: 2 }],
  ["a damaged end of a later epoch", "superseded", { epochs: [1, 1, 6], highWatermark: 3, damagedFrom: 2 }],
])("a leader with %s responds %s", (_, expected, leader) => {
  expect(verdict(leader)).toBe(expected);
});
