import { expect, test } from "@jest/globals";
import { RecordAccumulator } from "./record-accumulator.ts";

test("records whose timestamps are more than 32 bits apart get separate batches", () => {
  const records = new RecordAccumulator(1024);
  for (const timestamp of [0, 2 ** 31 - 1, 2 ** 31]) records.add(0, { key: null, value: null, headers: [], timestamp });
  expect(records.batches.get(0)!.map(({ count }) => count)).toEqual([2, 1]);
});
