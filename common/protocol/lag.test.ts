import { expect, test } from "@jest/globals";
import { type GroupPosition, partitionLag } from "./lag.ts";

/** Records up to 20, and markers up to 22. */
const BOUNDS = { start: 10, recordsEnd: 20, stable: 22, end: 22 };

test.each<[string, GroupPosition, number]>([
  ["ends at the last record", { offset: 15 }, 5],
  ["excludes deleted records", { offset: 3 }, 10],
  ["is 0 before trailing markers", { offset: 20 }, 0],
  ["is 0 beyond the end", { offset: 99 }, 0],
  ["excludes the records that a share group has finished", { offset: 15, lag: 2 }, 2],
  ["of a share group excludes trailing markers too", { offset: 20, lag: 2 }, 0],
])("the lag %s", (_, position, lag) => {
  expect(partitionLag(position, BOUNDS)).toBe(lag);
});

test("a group that waits for an open transaction has not caught up", () => {
  expect(partitionLag({ offset: 22 }, { ...BOUNDS, recordsEnd: 30, end: 31 })).toBe(8);
});
