import { expect, test } from "@jest/globals";
import { subjectsOf } from "./subjects.ts";

test("a topic has the subjects named after it, and subjects of no topic are shared", () => {
  const own = ["orders-key", ":.eu:orders-value", "orders-org.shop.Order"];
  const subjects = [...own, "orders-eu-value", "org.shop.Order"];
  const selection = { all: new Set(["orders", "orders-eu"]), selected: new Set(["orders"]) };
  expect(subjectsOf(subjects, { ...selection, includesShared: false })).toEqual(own);
  expect(subjectsOf(subjects, { ...selection, includesShared: true })).toEqual([...own, "org.shop.Order"]);
});
