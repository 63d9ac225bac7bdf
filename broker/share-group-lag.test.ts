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
        [0, 10],
        [1, 20],
      ]),
    ],
  ]);
  expect(shareLagsOf([at(0, 4, 2), at(1, 20)], ends)).toEqual([{ group: "g", topic: "t", records: 4 }]);
  expect(shareLagsOf([at(2, 4)], ends)).toEqual([]);
});
