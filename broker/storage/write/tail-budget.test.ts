import { expect, test } from "@jest/globals";
import { type Droppable, TailBudget } from "./tail-budget.ts";

test("a buffer counts once and in full while a batch stands in it, and the oldest goes with all its batches", () => {
  const budget = new TailBudget(2500);
  const held = new Set<string>();
  const hold = (name: string, bytes: Uint8Array): Droppable => {
    const stretch: Droppable = {
      memory: bytes.buffer,
      drop: () => {
        if (held.delete(name)) budget.release(stretch);
      },
    };
    held.add(name);
    budget.hold(stretch);
    return stretch;
  };
  const request = new Uint8Array(1000);
  const [first] = ["a", "b", "c"].map((name, at) => hold(name, request.subarray(at, at + 1)));
  first?.drop();
  expect(budget.heldBytes).toBe(1000);
  for (const name of ["d", "e"]) hold(name, new Uint8Array(1000));
  expect([[...held], budget.heldBytes]).toEqual([["d", "e"], 2000]);
});

test("a follower's unwritten bytes evict cached batches, and count until they are released", () => {
  const budget = new TailBudget(1500);
  const cached: Droppable = { memory: new ArrayBuffer(1000), drop: () => budget.release(cached) };
  const unwritten: Droppable = { memory: new ArrayBuffer(800), isTransient: true, drop: () => undefined };
  budget.hold(cached);
  budget.hold(unwritten);
  expect(budget.heldBytes).toBe(800);
  budget.release(unwritten);
  expect(budget.heldBytes).toBe(0);
});

test("a released stretch is forgotten while others still hold its buffer", () => {
  const budget = new TailBudget(1500);
  const memory = new ArrayBuffer(1000);
  const dropped: string[] = [];
  const stretches = ["released", "held"].map((name) => ({ memory, drop: () => void dropped.push(name) }));
  for (const stretch of stretches) budget.hold(stretch);
  budget.release(stretches[0]!);
  budget.hold({ memory: new ArrayBuffer(1000), drop() {} });
  expect(dropped).toEqual(["held"]);
});
