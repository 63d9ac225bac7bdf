import { expect, test } from "@jest/globals";
import type { LeaderEpoch } from "./ids.ts";
import { AttemptFence } from "./attempt-fence.ts";

const RAISED = { leaderEpoch: 5 as LeaderEpoch, series: "a", senderEpoch: 2, attempt: 7 };

test.each([
  ["an earlier attempt", { attempt: 6 }, true],
  ["a previous sender's attempt", { senderEpoch: 1, attempt: 99 }, true],
  ["an attempt for another leader epoch", { leaderEpoch: 4 as LeaderEpoch, series: "b" }, true],
  ["the same attempt", {}, false],
  ["the first attempt of the next sender", { senderEpoch: 3, attempt: 0 }, false],
  ["an attempt of another series", { series: "b", attempt: 0 }, false],
])("the fence judges %s", (_, fields, isStale) => {
  const fence = new AttemptFence(RAISED.leaderEpoch);
  fence.raise(RAISED);
  fence.raise({ ...RAISED, attempt: 1 });
  expect(fence.isStale({ ...RAISED, ...fields })).toBe(isStale);
});
