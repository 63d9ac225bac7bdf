import { expect, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import type { Partitions, Subscriber } from "../../consumer/assignment.ts";
import { assignSimply } from "./simple-assignor.ts";

const A = "a" as TopicId;
const B = "b" as TopicId;
const NOTHING: Partitions = new Map();

const numbers = (count: number): ReadonlySet<number> => new Set(Array.from({ length: count }, (_, at) => at));
const member = (id: string, topics: TopicId[] = [A], partitions = NOTHING): Subscriber => ({
  id,
  instanceId: null,
  topics: new Set(topics),
  partitions,
});
const members = (count: number): Subscriber[] => Array.from({ length: count }, (_, at) => member(`m${at}`));
const countOf = (partitions: Partitions | undefined): number =>
  [...(partitions ?? [])].reduce((sum, [, { size }]) => sum + size, 0);

/** How many members each partition has. */
function readers(shares: ReadonlyMap<string, Partitions>): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const partitions of shares.values()) {
    for (const [topic, some] of partitions) {
      for (const one of some) counts[`${topic}${one}`] = (counts[`${topic}${one}`] ?? 0) + 1;
    }
  }
  return counts;
}

test.each([
  [1, 5],
  [3, 7],
  [4, 4],
  [5, 2],
  [7, 3],
  [200, 1],
])("%i members of a topic with %i partitions: everybody reads, every partition is read, and evenly", (m, p) => {
  const shares = assignSimply(members(m), new Map([[A, numbers(p)]]));
  const counts = [...shares.values()].map(countOf);
  expect(Math.min(...counts)).toBeGreaterThan(0);
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
  expect(Object.values(readers(shares))).toEqual(Array.from({ length: p }, () => Math.ceil(m / p)));
});

test("members keep what they have when another one comes", () => {
  const readable = new Map([[A, numbers(6)]]);
  const before = assignSimply(members(2), readable);
  const next = members(3).map((one) => ({ ...one, partitions: before.get(one.id) ?? NOTHING }));
  const after = assignSimply(next, readable);
  for (const id of ["m0", "m1"]) {
    const had = before.get(id)?.get(A) ?? new Set();
    expect([...(after.get(id)?.get(A) ?? [])].every((partition) => had.has(partition))).toBe(true);
  }
  expect([...after.values()].map(countOf)).toEqual([2, 2, 2]);
});

test("members get partitions of their own topics only", () => {
  const readable = new Map([
    [A, numbers(2)],
    [B, numbers(2)],
  ]);
  const shares = assignSimply([member("m0", [A]), member("m1", [A, B])], readable);
  expect([...shares.get("m0")!.keys()]).toEqual([A]);
  expect(readers(shares)).toEqual({ a0: 1, a1: 1, b0: 1, b1: 1 });
});

test("nobody gets anything where there is nothing to read", () => {
  expect(assignSimply([member("m0")], new Map())).toEqual(new Map([["m0", new Map()]]));
  expect(assignSimply([], new Map([[A, numbers(2)]]))).toEqual(new Map());
});
