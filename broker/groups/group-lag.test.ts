import { expect, test } from "@jest/globals";
import { CommittedOffsets } from "./offsets/committed-offsets.ts";
import { committedPartitions, lagsOf } from "./group-lag.ts";

function committing(id: string, topics: Readonly<Record<string, readonly number[]>>) {
  const offsets = new CommittedOffsets();
  for (const [topic, committed] of Object.entries(topics)) {
    committed.forEach((offset, partition) => offsets.set({ topic, partition }, { offset } as never));
  }
  return { id, offsets };
}
const groups = [committing("slow", { orders: [10, 5], clicks: [1] }), committing("quick", { orders: [100, 50] })];

test("a group's lag is what it has yet to read of a topic, the greatest first", () => {
  const ends = new Map([
    [
      "orders",
      new Map([
        [0, { start: 0, end: 100 }],
        [1, { start: 0, end: 50 }],
      ]),
    ],
  ]);
  expect(lagsOf(groups, ends)).toEqual([
    { group: "slow", topic: "orders", records: 135 },
    { group: "quick", topic: "orders", records: 0 },
  ]);
});

test("a partition of which no end is known counts nothing, and one that was cut below the commit neither", () => {
  const ends = new Map([["orders", new Map([[0, { start: 0, end: 7 }]])]]);
  expect(lagsOf(groups.slice(0, 1), ends)).toEqual([{ group: "slow", topic: "orders", records: 0 }]);
});

test("deleted records are no part of the lag", () => {
  const bounds = new Map([["orders", new Map([[0, { start: 990, end: 1000 }]])]]);
  expect(lagsOf(groups.slice(0, 1), bounds)).toEqual([{ group: "slow", topic: "orders", records: 10 }]);
});

test("each partition that groups read is asked for once", () => {
  expect(committedPartitions(groups)).toEqual(
    new Map([
      ["orders", new Set([0, 1])],
      ["clicks", new Set([0])],
    ]),
  );
});
