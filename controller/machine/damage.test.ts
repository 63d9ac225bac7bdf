import { expect, test } from "@jest/globals";
import { brokerId, leaderEpoch, offset } from "#base/ids.ts";
import { withDamage } from "./damage.ts";
import { ids, rowWith } from "./testing/rows.ts";

test("a failure keeps the leader epoch in which it was first reported", () => {
  const row = { ...rowWith({ replicas: ids(1, 2), isr: ids(1, 2) }), leaderEpoch: leaderEpoch(2) };
  const damaged = withDamage(row, brokerId(1), { ranges: [], failure: "first" });
  const later = { ...row, damaged, leaderEpoch: leaderEpoch(8) };
  const ranges = [{ from: offset(0), to: offset(1) }];
  const epochOf = (failure: string) => withDamage(later, brokerId(1), { ranges, failure })?.[0]?.failureEpoch;
  expect([epochOf("first"), epochOf("second")]).toEqual([2, 8]);
});
