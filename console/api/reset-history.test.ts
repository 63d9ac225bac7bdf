import { expect, test } from "@jest/globals";
import { type PastReset, seriesStart, undoOf } from "./reset-history.ts";

const change = (partition: number, from: string | null, to: string | null) => ({ topic: "t", partition, from, to });
const reset = (...changes: PastReset["changes"]): PastReset => ({ atMs: 0, changes, isConfirmed: true });

test("an undo of several resets restores each partition's original offset, or its absence", () => {
  const resets = [reset(change(0, "5", "0"), change(1, null, "0")), reset(change(1, "0", "9"), change(2, "7", "9"))];
  expect(seriesStart(resets)).toBe(0);
  expect(undoOf(resets, [])).toEqual([change(0, "0", "5"), change(1, "9", null), change(2, "9", "7")]);
});

test("a commit between two resets starts a new series", () => {
  expect(seriesStart([reset(change(0, "5", "0")), reset(change(0, "3", "9")), reset(change(0, "9", "1"))])).toBe(1);
});

test("a reset with an unknown outcome can be undone, whether or not it was applied", () => {
  const resets = [reset(change(0, "5", "0")), { ...reset(change(0, "0", "9")), isConfirmed: false }];
  const undoAt = (committed: string) => undoOf(resets, [{ topic: "t", partition: 0, committed }]);
  expect([undoAt("0"), undoAt("9"), undoAt("3")].flat().map(({ from }) => from)).toEqual(["0", "9", "9"]);
  expect(["0", "9", "3"].map((from) => seriesStart([...resets, reset(change(0, from, "1"))]))).toEqual([0, 0, 2]);
});
