import { expect, test } from "@jest/globals";
import { lagQueriesOf, lagsOf, type TopicPositions } from "./group-lag.ts";
import { sharePositions } from "./share-group-lag.ts";

const at = (group: string, ...offsets: number[]): TopicPositions => {
  return { group, topic: "orders", positions: new Map(offsets.map((offset, partition) => [partition, { offset }])) };
};
const log = (end: number) => ({ start: 0, stable: end, end, recordsEnd: end });
const boundsOf = (...ends: number[]) => new Map([["orders", new Map(ends.map(log).entries())]]);
const groups = [at("quick", 100, 50), at("slow", 10, 5)];

test("a group's lag is what it has yet to read of a topic, the greatest first", () => {
  expect(lagsOf(groups, boundsOf(100, 50))).toEqual([
    { group: "slow", topic: "orders", records: 135, unknownPartitions: 0 },
    { group: "quick", topic: "orders", records: 0, unknownPartitions: 0 },
  ]);
});

test("a lag with an unknown partition says so, and is never 0", () => {
  expect(lagsOf(groups, boundsOf(100))).toMatchObject([
    { group: "slow", records: 90, unknownPartitions: 1 },
    { group: "quick", records: null, unknownPartitions: 1 },
  ]);
});

test("a share group's lag omits finished records and unstarted partitions, and marks unknown ones", () => {
  const summaries = [{ startOffset: 4, endedCount: 2 }, { startOffset: -1, endedCount: 0 }, null];
  const progress = summaries.map((summary, partition) => ({ group: "g", topic: "orders", partition, summary }));
  const bounds = boundsOf(10, 20, 30);
  expect(lagsOf(sharePositions(progress, bounds), bounds)).toMatchObject([{ records: 4, unknownPartitions: 1 }]);
});

test("each partition that groups read is asked for once, from the lowest position", () => {
  expect(lagQueriesOf(groups, [{ topic: "orders", partition: 1 }])).toEqual([
    { topic: "orders", partition: 0, from: 10 },
    { topic: "orders", partition: 1, from: 0 },
  ]);
});
