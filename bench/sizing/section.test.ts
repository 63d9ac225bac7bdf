import { expect, test } from "@jest/globals";
import { row } from "../figures/context.ts";
import { renewedDetails } from "../report/renewal.ts";
import { SIZING_FIGURES, sizingSectionOf } from "./section.ts";

const rowsOf = (value: number) =>
  SIZING_FIGURES.map((figure) => row({ Tidemark: [value] }, { group: "Produce", figure, unit: "MB", better: "more" }));

test("the section of a new run replaces the earlier section", () => {
  const later = sizingSectionOf(rowsOf(2), "Later.");
  expect(later).toContain("| 100 Clusters: operator memory | 2.00 MB |");
  expect(renewedDetails(sizingSectionOf(rowsOf(1), "Earlier."), later)).toBe(later);
});

test("a run that lacks a figure is rejected", () => {
  expect(() => sizingSectionOf(rowsOf(1).slice(1), "")).toThrow('the run did not measure "produce unbatched');
});

test("a workload's caveat is in a column of its figure's row", () => {
  const section = sizingSectionOf(rowsOf(1), "", [{ workload: "produce to 6 partitions", caveat: "not settled" }]);
  expect(section).toContain("relative to 6 partitions | 1.00 MB | not settled |");
  expect(section).toContain("| 100 Clusters: operator memory | 1.00 MB | – |");
});
