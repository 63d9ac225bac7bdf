import { expect, test } from "@jest/globals";
import { AckWaits } from "./link-waits.ts";

interface Link {
  /** Whether the follower sends something in this tenth of a second. */
  isHeard(nowMs: number): boolean;
  waitMs(nowMs: number): number;
  unackedBytes?: number;
}

/** The sample after five seconds, in which the leader has sampled twice a second. */
function lastSampleOf({ isHeard, waitMs, unackedBytes = 1_000_000 }: Link) {
  const waits = new AckWaits();
  const samples = [];
  for (let nowMs = 100; nowMs <= 5000; nowMs += 100) {
    if (isHeard(nowMs)) waits.onHeard(nowMs);
    const channels = [{ awaitedSinceMs: nowMs - waitMs(nowMs) }];
    if (nowMs % 500 === 0) samples.push(waits.takeSample({ channels, unackedBytes }, nowMs));
  }
  return samples.at(-1)!;
}

test.each<[string, Link, boolean]>([
  ["a growing queue of bulk data", { isHeard: () => true, waitMs: (nowMs) => nowMs / 2 }, true],
  ["a queue of a few small records", { isHeard: () => true, waitMs: (nowMs) => nowMs / 2, unackedBytes: 9000 }, false],
  ["a link that stalls", { isHeard: (nowMs) => nowMs % 800 === 0, waitMs: (nowMs) => nowMs / 2 }, false],
  [
    "a link with a long latency",
    { isHeard: (nowMs) => nowMs >= 1200, waitMs: (nowMs) => Math.min(nowMs, 1200) },
    false,
  ],
])("a leader tells whether its own traffic explains %s", (_, link, isSaturated) => {
  expect(lastSampleOf(link)).toMatchObject({ isSaturated });
});
