import { expect, test } from "@jest/globals";
import { changedConditions, conditionsOf, condition } from "./conditions.ts";

const conditionOf = (type: string, status: "True" | "False" | "Unknown", reason: string) => ({
  type,
  status,
  reason,
  message: "",
  lastTransitionTime: "2026-01-01T00:00:00Z",
});

const hasStatusChanged = (
  type: string,
  before: [status: "True" | "False", reason: string],
  after: typeof before,
): boolean => changedConditions([conditionOf(type, ...before)], [conditionOf(type, ...after)]).length > 0;

test.each([
  ["Ready", ["False", "PartitionsOffline"], ["True", "Serving"], true],
  ["Degraded", ["True", "BrokerUnreachable"], ["False", "AllWell"], true],
  ["ReconciliationPaused", ["False", "NotPaused"], ["True", "Annotated"], true],
  ["ReconciliationPaused", ["True", "Annotated"], ["False", "NotPaused"], true],
  ["Progressing", ["True", "Rolling"], ["False", "RollFailed"], true],
  ["Progressing", ["False", "RollFailed"], ["False", "UpToDate"], false],
  ["FullyReplicated", ["True", "InSync"], ["False", "UnderReplicated"], true],
  ["FullyReplicated", ["False", "UnderReplicated"], ["True", "InSync"], false],
  ["Ready", ["True", "Serving"], ["True", "Serving"], false],
] as const)("%s from %j to %j is told: %s", (type, before, after, isTold) => {
  expect(hasStatusChanged(type, [...before], [...after])).toBe(isTold);
});

test("control characters of a quoted name are escaped in the message of a condition", () => {
  const states = { Ready: condition("False", "Refused", "user a\u001b[2J\nforged") };
  const [ready] = conditionsOf(states, { previous: [], generation: 1, now: "2026-01-01T00:00:00Z" });
  expect(ready?.message).toBe(String.raw`user a\u001b[2J\u000aforged`);
});
