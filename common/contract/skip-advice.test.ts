import { expect, test } from "@jest/globals";
import type { PartitionRow } from "./rows.ts";
import { skipAdviceOf } from "./skip-advice.ts";

const ranges = [{ from: 10, to: 20 }];
const damage = { broker: 0, ranges, unavailable: ranges };
const base = {
  leader: 0,
  replicas: [0, 1],
  adding: [],
  removing: [],
  isr: [0],
  elr: [],
  lost: [],
  removed: [],
  damaged: [damage],
};

test.each([
  ["names a replica that is down", {}, ranges, [1]],
  ["names a removed replica that is down", { replicas: [0], removed: [1] }, ranges, [1]],
  ["omits a copy that is already declared lost", { declaredLost: [1] }, ranges, []],
  [
    "ignores the damage of an absent copy",
    { damaged: [damage, { broker: 1, ranges: [{ from: 5, to: 15 }] }] },
    ranges,
    [1],
  ],
  ["is withheld without a leader", { leader: -1, isr: [] }, [], [1]],
  [
    "is withheld while a replica has failed",
    { replicas: [0, 2], damaged: [damage, { broker: 2, ranges: [], failure: "f" }] },
    [],
    [],
  ],
])("the advice to skip %s", (_, change, skippable, absentBrokers) => {
  const row = { ...base, ...change } as unknown as PartitionRow;
  expect(skipAdviceOf(row, (broker) => broker !== 1)).toEqual({ skippable, absentBrokers });
});
