import { expect, test } from "@jest/globals";
import { partitionLag } from "./partition-lag.ts";

test("the lag counts only records that still exist", () => {
  const log = { beginning: 990n, end: 1000n };
  expect([10n, 995n, 2000n].map((committed) => partitionLag(committed, log))).toEqual([10n, 5n, 0n]);
});
