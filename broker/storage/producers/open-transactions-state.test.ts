import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { sampleCount } from "#testing/sample.ts";
import { seededRandom } from "../testing/log-fixture.ts";
import { type OpenTransaction, OpenTransactions } from "./open-transactions-state.ts";

interface Plain {
  readonly link: OpenTransaction;
  marker: number | null;
}

/** A literal implementation of the definition. */
function firstUnstable(all: readonly Plain[], highWatermark: number): number {
  const holding = all.filter(({ marker }) => marker === null || marker >= highWatermark);
  return holding.length === 0 ? -1 : Math.min(...holding.map(({ link }) => link.firstOffset));
}

test("the first unstable offset is that of the oldest transaction without a committed marker", () => {
  for (let seed = 1; seed <= sampleCount(50); seed++) {
    const random = seededRandom(seed);
    const below = (bound: number): number => Math.floor(random.next() * bound);
    const state = new OpenTransactions();
    const all: Plain[] = [];
    let highWatermark = 0;
    for (let at = 0; at < 400; at++) {
      const open = all.filter(({ marker }) => marker === null);
      const one = open[below(open.length)];
      if (one === undefined || below(2) === 0) all.push({ link: state.begin(offset(at)), marker: null });
      else {
        state.end(one.link, offset(at));
        one.marker = at;
      }
      if (below(3) === 0) highWatermark += below(at + 2 - highWatermark);
      expect(state.firstUnstable(offset(highWatermark))).toBe(firstUnstable(all, highWatermark));
    }
  }
});

test("a transaction that stays open forever determines the first unstable offset", () => {
  const state = new OpenTransactions();
  state.begin(offset(0));
  for (let at = 1; at < 10_000; at += 2) {
    state.end(state.begin(offset(at)), offset(at + 1));
    state.committed(offset(at + 2));
  }
  expect([state.firstOpen, state.firstUnstable(offset(10_001))]).toEqual([0, 0]);
});
