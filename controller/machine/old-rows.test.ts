import { describe, expect, test } from "@jest/globals";
import { brokerId, leaderEpoch, offset, partitionEpoch } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { normalizedRow } from "./old-rows.ts";
import { ids, rowWith } from "./testing/rows.ts";

const cancelled = { removing: ids(3), surplus: ids(3), surplusEpoch: rowWith().partitionEpoch };

describe("a stored row", () => {
  test.each<[string, Partial<PartitionRow>]>([
    ["the damage of a former replica", { damaged: [{ broker: brokerId(4), ranges: [], failure: "f" }] }],
    ["the cause of a finished move", { moveCause: "healing" }],
    ["the throttle of a finished move", { moveThrottle: 1000 }],
    ["a substitute that is no replica", { substitutes: [{ broker: brokerId(4), replaces: brokerId(5) }] }],
    ["the declared loss of a replica that is in sync again", { declaredLost: ids(2) }],
    ["an uncompared replica that was elected", { uncompared: ids(1) }],
    ["the missing end of an earlier election", { missingEnd: offset(7) }],
    [
      "the missed deletion of an earlier leader",
      { missedDeletion: { leaderEpoch: leaderEpoch(1), logStart: offset(7) } },
    ],
  ])("loses %s, and keeps its other fields, including unknown ones", (_, outdated) => {
    const current = { ...rowWith(), later: { field: 1 } };
    expect(normalizedRow({ ...current, ...outdated })).toStrictEqual(current);
  });

  test("has no surplus replica if a controller that ignores the field has changed the row", () => {
    const changed = { partitionEpoch: partitionEpoch(10), removing: ids(3) };
    expect(normalizedRow(rowWith({ ...cancelled, ...changed }))).toStrictEqual(rowWith(changed));
  });

  test("keeps `surplus` and its epoch when it loses another field", () => {
    expect(normalizedRow(rowWith({ ...cancelled, declaredLost: ids(2) }))).toStrictEqual(rowWith(cancelled));
  });

  test.each([rowWith(), rowWith(cancelled), rowWith({ removed: ids(4), awaitsSync: true })])(
    "is not copied if it is current: %#",
    (row) => expect(normalizedRow(row)).toBe(row),
  );
});
