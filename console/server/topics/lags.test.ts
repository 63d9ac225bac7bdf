import { expect, test } from "@jest/globals";
import { totalLag } from "./lags.ts";

const LOGS = [
  { startOffset: 0, endOffset: 10, sizeBytes: null },
  { startOffset: 50, endOffset: 70, sizeBytes: null },
  { startOffset: null, endOffset: null, sizeBytes: null },
];
const at = (partition: number, offset: bigint) => ({ partition, offset });

test("deleted records are not part of the lag", () => {
  expect(totalLag([at(0, 4n), at(1, 0n)], LOGS)).toBe(26);
});

test("the lag is not known while one of the group's partitions has no leader", () => {
  expect(totalLag([at(0, 4n), at(2, 0n)], LOGS)).toBeNull();
});

test("a share group's own figure is preferred to the distance from its start offset", () => {
  expect(totalLag([{ ...at(0, 0n), lag: 3 }], LOGS)).toBe(3);
});
