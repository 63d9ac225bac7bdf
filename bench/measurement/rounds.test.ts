import { expect, test } from "@jest/globals";
import { alternate, alternateTimes } from "./rounds.ts";

test("each system goes first in turn", async () => {
  const order: string[] = [];
  await alternateTimes(3, ["a", "b"], (name) => Promise.resolve(void order.push(name)));
  expect(order.join("")).toBe("abbaab");
});

test("the order rotates for each load, also if the loads alternate", async () => {
  const loads: Record<string, string[]> = { a: [..."1212"], b: [..."12123"] };
  const order: string[] = [];
  await alternate(["a", "b"], {
    loadOf: (name) => loads[name]![0],
    measure: (name) => Promise.resolve(void order.push(`${name}${loads[name]!.shift()}`)),
  });
  expect(order.join(" ")).toBe("a1 b1 a2 b2 b1 a1 b2 a2 b3");
});
