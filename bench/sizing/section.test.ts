import { expect, test } from "@jest/globals";
import { row } from "../figures/context.ts";
import { SIZING_FIGURES, sizingTableOf } from "./section.ts";

const rowsOf = (value: number) =>
  SIZING_FIGURES.map((figure) => row({ Tidemark: [value] }, { group: "Produce", figure, unit: "MB", better: "more" }));

test("the section has each figure with its unit", () => {
  expect(sizingTableOf(rowsOf(2), { warmUps: [] })).toContain("| 100 Clusters: operator memory | 2.00 MB |");
});

test("a run that lacks a figure is rejected", () => {
  expect(() => sizingTableOf(rowsOf(1).slice(1), { warmUps: [] })).toThrow(
    'the run did not measure "produce unbatched',
  );
});

test("a run with an unsettled workload is rejected", () => {
  const warmUps = [{ workload: "produce", system: "Tidemark", rounds: [1, 2, 3], seconds: 90, isSettled: false }];
  expect(() => sizingTableOf(rowsOf(1), { warmUps })).toThrow("cannot publish produce: Tidemark not settled");
});
