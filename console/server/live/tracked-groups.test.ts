import { beforeEach, expect, test } from "@jest/globals";
import { trackedTopic } from "./testing/topics.ts";
import { type GroupPositions, type GroupReading, TrackedGroups } from "./tracked-groups.ts";

const orders = trackedTopic("orders", [{}, {}]);
const topics = new Map([["orders", orders]]);
let groups: TrackedGroups;

beforeEach(() => {
  groups = new TrackedGroups();
  const lagBounds = { start: 10, stable: 100, end: 100, recordsEnd: 100 };
  for (const partition of orders.partitions) Object.assign(partition, { endOffset: 100, lagBounds });
});

const at = (...offsets: number[]) => [
  { topic: "orders", partitions: offsets.map((offset, partition) => ({ partition, offset })) },
];
const reading = (id: string, positions: GroupPositions | null): GroupReading => {
  return { id, type: "classic", state: "Stable", positions };
};
function apply(nowMs: number, readings: readonly GroupReading[], { isComplete = true } = {}) {
  groups.apply(readings, { topics, isComplete, nowMs });
  return groups.states;
}

test("lag counts neither deleted records, nor missing offsets, nor topics that are not visible", () => {
  const hidden = { topic: "secrets", partitions: [{ partition: 0, offset: 0 }] };
  expect(apply(0, [reading("g", [...at(3, -1), hidden])])).toMatchObject([{ topics: ["orders"], lagRecords: 90 }]);
});

test("a share group has the lag that its coordinator reports", () => {
  const partitions = [
    { partition: 0, offset: 50, lag: 7 },
    { partition: 1, offset: 99, lag: -1 },
  ];
  expect(apply(0, [reading("g", [{ topic: "orders", partitions }])])[0]?.lagRecords).toBe(8);
});

test("while a partition's end offset cannot be read, the lag is a minimum, and is never 0", () => {
  orders.partitions[1]!.applyEndOffset(null, 0);
  expect(apply(0, [reading("a", at(50, 50)), reading("b", at(100, 100))])).toMatchObject([
    { topics: ["orders"], lagRecords: 50, isLagPartial: true },
    { topics: ["orders"], lagRecords: null, isLagPartial: true },
  ]);
});

test("a share partition whose start offset cannot be read makes the lag a minimum", () => {
  const partitions = [
    { partition: 0, offset: 50, lag: 7 },
    { partition: 1, offset: -1, isUnknown: true },
  ];
  expect(apply(0, [reading("g", [{ topic: "orders", partitions }])])).toMatchObject([
    { lagRecords: 7, isLagPartial: true },
  ]);
});

test("the lag is unknown as soon as the coordinator returns an error", () => {
  apply(0, [reading("g", at(100))]);
  expect(apply(5000, [reading("g", "unavailable")])).toMatchObject([{ topics: ["orders"], lagRecords: null }]);
});

test("the trend covers the last half minute", () => {
  const trendAt = (nowMs: number, offset: number) => apply(nowMs, [reading("g", at(offset))])[0]?.lagTrend;
  expect([trendAt(0, 10), trendAt(10_000, 30), trendAt(30_000, 40), trendAt(60_000, 40)]).toEqual([null, -2, -1, 0]);
});

test("a group outlasts an unreachable coordinator for two minutes without its lag, but not a complete listing", () => {
  const states = apply(0, [reading("a", at(50)), reading("b", at(50))]);
  expect(apply(5000, [reading("a", null)], { isComplete: false })).toMatchObject([
    states[0]!,
    { id: "b", lagRecords: null },
  ]);
  expect(apply(10_000, [reading("a", null)])).toEqual([states[0]]);
  expect(apply(125_000, [reading("a", null)])).toMatchObject([{ id: "a", lagRecords: null }]);
  expect(apply(250_000, [], { isComplete: false })).toEqual([]);
});

test("groups that were never read come first, and a denied group is not requested in every round", () => {
  const listed = [reading("read", at(50)), reading("denied", "denied"), reading("new", null)];
  expect(apply(0, listed)[0]).toMatchObject({ id: "denied", topics: null, lagRecords: null });
  expect(groups.due(listed, 5000).map(({ id }) => id)).toEqual(["new", "read"]);
  expect(groups.due(listed, 300_000).map(({ id }) => id)).toEqual(["new", "read", "denied"]);
});
