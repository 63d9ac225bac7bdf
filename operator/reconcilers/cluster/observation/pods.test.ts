import { expect, test } from "@jest/globals";
import { type BrokerPod, isBindingVolume } from "./pods.ts";

test("a scheduler's retry counts as the binding of a volume for a minute, and a lack of nodes never", () => {
  const pod = { waitsFor: "SchedulerError", waitsMessage: "", waitsSinceMs: 0 } as BrokerPod;
  expect([isBindingVolume(pod, 1000), isBindingVolume(pod, 60_000)]).toEqual([true, false]);
  expect(isBindingVolume({ ...pod, waitsFor: "Unschedulable" }, 1000)).toBe(false);
});
