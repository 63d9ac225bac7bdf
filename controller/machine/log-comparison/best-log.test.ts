import { expect, test } from "@jest/globals";
import type { BrokerEpoch, BrokerId, LeaderEpoch, Offset } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { rowWith } from "../testing/rows.ts";
import { greatestEnd } from "./best-log.ts";

const ids = (...brokers: number[]): BrokerId[] => brokers as BrokerId[];
const end = (broker: number, lastEpoch: number, logEnd: number) => ({
  broker: broker as BrokerId,
  brokerEpoch: 1 as BrokerEpoch,
  lastEpoch: lastEpoch as LeaderEpoch,
  logEnd: logEnd as Offset,
});

const elected = (lost: BrokerId[], ...ends: ReturnType<typeof end>[]): number | undefined =>
  greatestEnd(rowWith({ replicas: ids(1, 2, 3), isr: [], elr: [], lost }), ends)?.broker;

test("of members that lost power the greatest log leads: by epoch, then by its end, then by assignment", () => {
  expect(elected(ids(2, 3), end(2, 1, 20), end(3, 1, 15))).toBe(2);
  expect(elected(ids(2, 3), end(2, 1, 20), end(3, 2, 15))).toBe(3);
  expect(elected(ids(3, 2), end(2, 1, 20), end(3, 1, 20))).toBe(2);
});

// Broker 1 wrote in an epoch of its own what never was committed, and lacks what 2 and 3 committed afterwards.
test("one that was no member does not lead for its later epoch", () => {
  expect(elected(ids(2, 3), end(1, 2, 30), end(2, 1, 20), end(3, 1, 15))).toBe(2);
});

test("one that was no member leads where it has all that the members kept, and more", () => {
  expect(elected(ids(2, 3), end(1, 1, 30), end(2, 1, 20), end(3, 0, 25))).toBe(1);
});

test("a member leads if another log is only as long, because that replica may have missed a deletion", () => {
  expect(elected(ids(2, 3), end(1, 1, 20), end(2, 1, 20), end(3, 1, 15))).toBe(2);
});

test("without any member the greatest of what is left leads", () => {
  expect(elected([], end(1, 1, 10), end(2, 2, 5))).toBe(2);
  expect(elected(ids(3), end(1, 1, 10), end(2, 2, 5))).toBe(2);
  expect(elected(ids(3))).toBeUndefined();
});

// Somebody took its folder away: that it was the last in sync says nothing any more of what it holds.
test("a member that holds nothing leads only where nobody holds anything", () => {
  expect(elected(ids(3), end(1, 1, 10), end(2, 1, 5), end(3, -1, 0))).toBe(1);
  expect(elected(ids(3, 2), end(1, 1, 30), end(2, 2, 5), end(3, -1, 0))).toBe(2);
  expect(elected(ids(3), end(3, -1, 0))).toBe(3);
  // Retention has removed all records: it still ends where the last one was.
  expect(elected(ids(3), end(1, 1, 300), end(3, -1, 500))).toBe(3);
});

/** A log with its high watermark, and each leader epoch from there on with its end offset. */
function log(broker: number, highWatermark: number, ...epochs: [epoch: number, endOffset: number][]): ReplicaEnd {
  const earlierEpochs = epochs
    .slice(0, -1)
    .map(([epoch, to]) => ({ epoch: epoch as LeaderEpoch, endOffset: to as Offset }));
  return { ...end(broker, ...epochs.at(-1)!), highWatermark: highWatermark as Offset, earlierEpochs };
}

function electedIn(row: Partial<PartitionRow>, ...ends: ReplicaEnd[]): number | undefined {
  const inOrder = (replicas: BrokerId[]) => greatestEnd(rowWith({ replicas, isr: [], elr: [], ...row }), ends)?.broker;
  expect(inOrder(ids(3, 2, 1))).toBe(inOrder(ids(1, 2, 3)));
  return inOrder(ids(1, 2, 3));
}

const members = { lost: ids(1, 2) };

test("a member that lost its log end and then led loses to the member whose committed records it replaced", () => {
  expect(electedIn(members, log(1, 480, [8, 486], [9, 500]), log(2, 493, [8, 493]))).toBe(2);
  expect(electedIn(members, log(1, 0, [-1, 0], [4, 90]), log(2, 40, [3, 80]))).toBe(2);
});

test("where members diverge above both high watermarks, the earlier epoch wins", () => {
  expect(electedIn(members, log(1, 480, [8, 486], [9, 500]), log(2, 470, [8, 493]))).toBe(2);
  expect(electedIn(members, log(1, 10, [6, 20], [8, 50]), log(2, 10, [6, 20], [7, 30]))).toBe(2);
});

test("a member whose log is a prefix of another member's loses", () => {
  expect(electedIn(members, log(1, 480, [8, 486], [9, 500]), log(2, 486, [8, 486]))).toBe(1);
  expect(electedIn(members, log(1, 495, [9, 500]), log(2, 470, [8, 480]))).toBe(1);
  expect(electedIn(members, log(1, 500, [-1, 500]), log(2, 200, [1, 300]))).toBe(1);
});

test("committed records of a later epoch are never discarded", () => {
  expect(electedIn(members, log(1, 490, [9, 490]), log(2, 470, [8, 493]))).toBe(1);
  expect(electedIn(members, log(1, 490, [9, 490]), log(2, 493, [8, 493]))).toBe(1);
});

test("the last epoch decides if a broker does not report its high watermark", () => {
  expect(electedIn(members, end(1, 9, 500), log(2, 493, [8, 493]))).toBe(1);
});

test("after a recovery of the metadata an earlier epoch wins only with committed records", () => {
  const recovered = { lost: ids(1, 2, 3), incomplete: ids(1, 2, 3) };
  expect(electedIn(recovered, log(1, 480, [8, 486], [9, 500]), log(2, 470, [8, 493]))).toBe(1);
  expect(electedIn(recovered, log(1, 480, [8, 486], [9, 500]), log(2, 493, [8, 493]))).toBe(2);
});

test("a replica that is out of sync leads if the member is an older copy of its log", () => {
  expect(electedIn({ lost: ids(1) }, log(1, 10, [1, 20]), log(3, 25, [1, 30], [2, 40]))).toBe(3);
  expect(electedIn({ lost: ids(1) }, log(1, 10, [1, 50]), log(3, 35, [2, 40]))).toBe(3);
});

test("a replica that is out of sync leads with committed records that a damaged member has replaced", () => {
  const ends = [log(1, 0, [-1, 0], [4, 90]), log(3, 40, [3, 80])];
  expect(electedIn({ lost: ids(1), incomplete: ids(1) }, ...ends)).toBe(3);
  expect(electedIn({ lost: ids(1), incomplete: ids(1), lossyEpoch: 4 as LeaderEpoch }, ...ends)).toBe(1);
  expect(electedIn({ lost: ids(1) }, ...ends)).toBe(1);
});

test("a replica that is out of sync leads with committed records beyond a member's damaged end", () => {
  expect(electedIn({ lost: ids(1), incomplete: ids(1) }, end(1, 0, 59), log(3, 84, [1, 84]))).toBe(3);
});

test("of two replicas that are out of sync and continue the member's log, the later epoch wins", () => {
  const ends = [log(1, 470, [8, 500]), log(2, 470, [8, 490], [9, 520]), log(3, 470, [8, 480])];
  expect(electedIn({ lost: ids(3) }, ...ends)).toBe(2);
});
