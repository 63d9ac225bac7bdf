import { expect, test } from "@jest/globals";
import { Fifo } from "./fifo.ts";

test("a queue keeps its order while it wraps around, grows and empties", () => {
  const queue = new Fifo<number>();
  const shifted: number[] = [];
  let pushed = 0;
  for (const size of [3, 1000, 5]) {
    while (queue.size < size) {
      queue.push(pushed++);
      queue.push(pushed++);
      shifted.push(queue.shift());
    }
    while (queue.first !== undefined) shifted.push(queue.shift());
  }
  expect(shifted).toEqual(Array.from({ length: pushed }, (_, index) => index));
});
