import { expect, test } from "@jest/globals";
import { previewedChange, remainingChanges, whyStale } from "./offset-reset.ts";

const PLACE = { topic: "orders", partition: 0 };
const LOG = { beginning: 10n, end: 100n };

test("a preview counts only records that are still stored", () => {
  const skipped = (committed: bigint | null, offset: bigint): number | null =>
    previewedChange({ ...PLACE, ...LOG, committed, offset }).skippedRecords;
  expect([skipped(40n, 10n), skipped(40n, 100n), skipped(2n, 10n), skipped(500n, 90n), skipped(null, 10n)]).toEqual([
    -30,
    60,
    0,
    -10,
    null,
  ]);
});

test("changes are stale after a commit, after retention, and without their partition", () => {
  const current = { committed: new Map([["orders/0", 40n]]), bounds: new Map([["orders/0", LOG]]), isUndo: false };
  const change = { ...PLACE, from: "40", to: "10" };
  expect(whyStale([change], current)).toBeNull();
  expect(whyStale([{ ...change, from: null }], current)).toBe(
    "the committed offset of orders-0 has changed from none to 40",
  );
  expect(whyStale([{ ...change, to: "9" }], current)).toBe(
    "offset 9 is no longer in orders-0, which now has offsets 10 to 100",
  );
  expect(whyStale([{ ...change, to: "9" }], { ...current, isUndo: true })).toBeNull();
  expect(whyStale([change, { ...change, partition: 1 }], current)).toBe("partition orders-1 no longer exists");
});

test("an undo that failed after it had removed an added offset continues with the other partitions", () => {
  const restored = { ...PLACE, from: "40", to: "10" };
  const removed = { topic: "orders", partition: 1, from: "7", to: null };
  expect(remainingChanges([restored, removed], new Map([["orders/0", 40n]]))).toEqual([restored]);
  expect(remainingChanges([restored, removed], new Map([["orders/0", 10n]]))).toEqual([]);
});
