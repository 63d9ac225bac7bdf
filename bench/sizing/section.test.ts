import { expect, test } from "@jest/globals";
import { row } from "../figures/context.ts";
import { SIZING_FIGURES, sizingSectionOf } from "./section.ts";

const rowsOf = (value: number) =>
  SIZING_FIGURES.map((figure) => row({ Tidemark: [value] }, { group: "Produce", figure, unit: "MB", better: "more" }));

test("the section has each figure with its unit", () => {
  expect(sizingSectionOf(rowsOf(2), "")).toContain("| 100 Clusters: operator memory | 2.00 MB |");
});

test("a run that lacks a figure is rejected", () => {
  expect(() => sizingSectionOf(rowsOf(1).slice(1), "")).toThrow('the run did not measure "produce unbatched');
});

test("a workload's caveat is in a column of its figure's row", () => {
  const section = sizingSectionOf(rowsOf(1), "", [{ workload: "produce to 6 partitions", caveat: "not settled" }]);
  expect(section).toContain("relative to 6 partitions | 1.00 MB | not settled |");
  expect(section).toContain("| 100 Clusters: operator memory | 1.00 MB | – |");
});
