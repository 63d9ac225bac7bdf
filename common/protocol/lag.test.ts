import { expect, test } from "@jest/globals";
import { type GroupPosition, partitionLag } from "./lag.ts";

/** Committed records up to 20, markers up to 22, an open transaction up to 30, and another producer's marker. */
const BOUNDS = { start: 10, stableRecordsEnd: 20, stable: 22, recordsEnd: 30, end: 31 };

test.each<[string, GroupPosition, number]>([
  ["ends at the last committed record", { offset: 15 }, 5],
  ["excludes deleted records", { offset: 3 }, 10],
  ["is 0 before trailing markers", { offset: 20 }, 0],
  ["is 0 at an open transaction", { offset: 22 }, 0],
  ["includes an open transaction that the group reads", { offset: 23 }, 7],
  ["is 0 beyond the end", { offset: 99 }, 0],
  ["excludes the records that a share group has finished", { offset: 15, lag: 2 }, 2],
  ["of a share group excludes trailing markers too", { offset: 20, lag: 11 }, 0],
])("the lag %s", (_, position, lag) => {
  expect(partitionLag(position, BOUNDS)).toBe(lag);
});
