import { expect, test } from "@jest/globals";
import { leaderEpoch } from "#base/ids.ts";
import { MarkerStamps } from "./marker-stamps-state.ts";

const NOW = { leaderEpoch: leaderEpoch(3), nowMs: 100 };

function accept(stamps: MarkerStamps, { producerId = 7, coordinatorEpoch = 5, attempt = 10, stampedEpoch = 3 } = {}) {
  const end = { producerId, producerEpoch: 0, coordinatorEpoch, isCommit: false };
  return stamps.accept(end, { leaderEpoch: stampedEpoch, attempt }, NOW);
}

test.each([
  ["a later attempt", { attempt: 11 }, true],
  ["the same attempt", {}, false],
  ["an earlier attempt", { attempt: 9 }, false],
  ["the first attempt of a later coordinator", { coordinatorEpoch: 6, attempt: 1 }, true],
  ["a later attempt of an earlier coordinator", { coordinatorEpoch: 4, attempt: 11 }, false],
  ["an earlier attempt for another producer", { producerId: 8, attempt: 9 }, true],
  ["an attempt for an earlier leader epoch", { attempt: 11, stampedEpoch: 2 }, false],
  ["an attempt for a later leader epoch", { attempt: 11, stampedEpoch: 4 }, false],
])("after an accepted attempt, %s (%j) is accepted: %s", (_, next, isAccepted) => {
  const stamps = new MarkerStamps();
  expect(accept(stamps)).toBe(true);
  expect(accept(stamps, next)).toBe(isAccepted);
});

test("a stamp expires only when it is old and the partition has forgotten its producer", () => {
  const stamps = new MarkerStamps();
  accept(stamps);
  stamps.expire(new Set([7]), 200);
  stamps.expire(new Set(), 100);
  expect(accept(stamps)).toBe(false);
  stamps.expire(new Set(), 200);
  expect(accept(stamps)).toBe(true);
});
