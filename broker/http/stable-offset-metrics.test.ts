import { expect, test } from "@jest/globals";
import { Metrics } from "#base/metrics.ts";
import { addStableOffsetMetrics } from "./stable-offset-metrics.ts";

test("a stable offset stands still for as long as the same transaction holds it up", () => {
  const metrics = new Metrics();
  const replica = { role: "leader", highWatermark: 10, lastStableOffset: 5 };
  let nowMs = 1000;
  const follower = { role: "follower", highWatermark: 10, lastStableOffset: 1 };
  addStableOffsetMetrics(metrics, { replicas: () => [replica, follower], nowMs: () => nowMs });
  const after = (ms: number, change: Partial<typeof replica> = {}): number | undefined => {
    nowMs += ms;
    Object.assign(replica, change);
    return [...(metrics.read()[0]?.samples ?? [])][0]?.value;
  };
  expect([after(0), after(2000), after(3000)]).toEqual([0, 2, 5]);
  // The next transaction begins anew, and one that has ended holds up nothing.
  expect([after(1000, { lastStableOffset: 8 }), after(1000)]).toEqual([0, 1]);
  expect([after(1000, { lastStableOffset: 10 }), after(1000, { highWatermark: 12 })]).toEqual([0, 0]);
});
