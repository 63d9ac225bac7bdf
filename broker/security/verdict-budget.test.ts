import { expect, test } from "@jest/globals";
import { VerdictBudget } from "./verdict-budget.ts";

test("long names of one principal clear the caches of all", () => {
  const budget = new VerdictBudget();
  const [quiet, busy] = [new Set(["orders"]), new Set<string>()];
  budget.charge(quiet, "orders");
  for (let count = 0; count < 100; count++) budget.charge(busy, "x".repeat(32_000));
  expect(quiet.size).toBe(0);
});
