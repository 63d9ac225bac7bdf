import { expect, test } from "@jest/globals";
import { WAL_LIMITS, walLimitsFor } from "./wal-limits.ts";

const MIB = 1024 * 1024;

test.each([
  { broker: "a heap below the minimum", heapMib: 32, queued: 4, congested: 2, heldMib: 4 },
  { broker: "the smallest container", heapMib: 88, queued: 4, congested: 2, heldMib: 4 },
  { broker: "a default pod", heapMib: 280, queued: 42, congested: 10, heldMib: 14 },
  { broker: "a pod of 1 Gi", heapMib: 536, queued: 80, congested: 16, heldMib: 16 },
])("the queue and the held writes fit $broker", ({ heapMib, queued, congested, heldMib }) => {
  expect(walLimitsFor(heapMib * MIB)).toEqual({
    ...WAL_LIMITS,
    queuedCommitsMax: queued,
    congestedCommitsMin: congested,
    heldBytesMax: heldMib * MIB,
  });
});

test("a broker without a heap limit has the largest limits", () => {
  expect(walLimitsFor(Number.POSITIVE_INFINITY)).toEqual(WAL_LIMITS);
});
