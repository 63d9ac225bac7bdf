import { expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import type { StateBatch } from "../delivery/share-state-store.ts";
import { combined, endedCount } from "./state-batches.ts";

/** first, last, state, count */
type Short = readonly [number, number, number, number];

const batch = ([firstOffset, lastOffset, deliveryState, deliveryCount]: Short): StateBatch => ({
  firstOffset: firstOffset as Offset,
  lastOffset: lastOffset as Offset,
  deliveryState,
  deliveryCount,
});
const short = (one: StateBatch): Short => [one.firstOffset, one.lastOffset, one.deliveryState, one.deliveryCount];
const combine = (current: Short[], changes: Short[], start = 0): Short[] =>
  combined(current.map(batch), changes.map(batch), start as Offset).map(short);

test("a change replaces the part of a batch that it names", () => {
  expect(combine([[0, 9, 0, 1]], [[3, 5, 2, 1]])).toEqual([
    [0, 2, 0, 1],
    [3, 5, 2, 1],
    [6, 9, 0, 1],
  ]);
});

test("neighbours in the same state become one", () => {
  const changes: Short[] = [
    [4, 5, 2, 1],
    [0, 3, 2, 1],
    [6, 6, 2, 2],
  ];
  expect(combine([], changes)).toEqual([
    [0, 5, 2, 1],
    [6, 6, 2, 2],
  ]);
});

test("what lies below the start is left out", () => {
  expect(combine([[0, 9, 2, 1]], [[10, 12, 4, 5]], 5)).toEqual([
    [5, 9, 2, 1],
    [10, 12, 4, 5],
  ]);
  expect(combine([[0, 9, 2, 1]], [], 10)).toEqual([]);
});

test("changes may come in any order, and again", () => {
  const random = generator(7);
  for (let round = 0; round < 300; round++) {
    const changes = Array.from({ length: 6 }, (): Short => {
      const first = random(12);
      return [first, first + random(5), [0, 2, 4][random(3)]!, 1 + random(3)];
    });
    const inTurn = changes.reduce<Short[]>((known, change) => combine(known, [change]), []);
    const reversed = [...changes].reverse();
    expect(combine([], changes)).toEqual(inTurn);
    expect(combine(inTurn, reversed)).toEqual(inTurn);
    expect(combine([], reversed)).toEqual(inTurn);
    expect(perRecord(inTurn)).toEqual(latestOf(changes));
  }
});

test("records have ended when they are acknowledged or archived", () => {
  const batches: Short[] = [
    [0, 4, 2, 1],
    [5, 9, 0, 1],
    [10, 10, 4, 5],
  ];
  expect(endedCount(batches.map(batch))).toBe(6);
});

/** What each record comes to, one by one. */
function latestOf(changes: readonly Short[]): Map<number, string> {
  const known = new Map<number, readonly [number, number]>();
  for (const [first, last, state, count] of changes) {
    for (let at = first; at <= last; at++) {
      const [knownState, knownCount] = known.get(at) ?? [-1, -1];
      if (count > knownCount || (count === knownCount && state > knownState)) known.set(at, [state, count]);
    }
  }
  return new Map([...known].sort(([a], [b]) => a - b).map(([at, of]) => [at, of.join()]));
}

function perRecord(batches: readonly Short[]): Map<number, string> {
  const records = new Map<number, string>();
  for (const [first, last, state, count] of batches) {
    for (let at = first; at <= last; at++) records.set(at, [state, count].join());
  }
  return records;
}

/** Whole numbers below `below`, the same in every run. */
function generator(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff;
    return (state >> 8) % below;
  };
}
