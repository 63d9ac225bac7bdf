import { expect, test } from "@jest/globals";
import { shareLagsOf, type ShareProgress } from "./share-group-lag.ts";

const at = (partition: number, startOffset: number, endedCount = 0): ShareProgress => ({
  group: "g",
  topic: "t",
  partition,
  startOffset,
  endedCount,
});

test("the lag of a share group leaves out the records that are finished behind its start", () => {
  const ends = new Map([
    [
      "t",
      new Map([
        [0, { start: 0, end: 10 }],
        [1, { start: 0, end: 20 }],
      ]),
    ],
  ]);
  expect(shareLagsOf([at(0, 4, 2), at(1, 20)], ends)).toEqual([{ group: "g", topic: "t", records: 4 }]);
  expect(shareLagsOf([at(2, 4)], ends)).toEqual([]);
});

test("the lag of a share group does not count deleted records", () => {
  const bounds = new Map([["t", new Map([[0, { start: 990, end: 1000 }]])]]);
  expect(shareLagsOf([at(0, 4, 2)], bounds)).toEqual([{ group: "g", topic: "t", records: 10 }]);
});
