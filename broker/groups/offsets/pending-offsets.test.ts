import { expect, test } from "@jest/globals";
import { PendingOffsets } from "./pending-offsets.ts";

const at = (topic: string, partition = 0) => ({ topic, partition });

test("a partition is pending until the last of its records is committed", () => {
  const pending = new PendingOffsets();
  expect(pending.has(at("a"))).toBe(false);
  pending.add(at("a"));
  pending.add(at("a"));
  pending.add(at("b"));
  pending.remove(at("a"));
  expect([pending.has(at("a")), pending.has(at("a", 1)), pending.has(at("b"))]).toEqual([true, false, true]);
  pending.remove(at("a"));
  expect([pending.has(at("a")), pending.has(at("b"))]).toEqual([false, true]);
});
