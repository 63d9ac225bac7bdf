import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { parse } from "yaml";
import { RELEASES } from "../harness/releases.ts";
import { CORE, scenarioFiles } from "../e2e/kubernetes/scenario-list.ts";
import { ci } from "./ci.ts";
import { manualTargets } from "./manual.ts";
import { firstSeedOf, nightlyParts } from "./nightly.ts";
import { commandOf } from "./step.ts";

const read = (file: string) => readFileSync(path.join(import.meta.dirname, "../..", file), "utf8");
const parts = nightlyParts(1);
const steps = [ci, ...parts].flatMap((suite) => suite.steps);
const valuesOf = (target: string, variable: string) =>
  steps.filter((step) => step.target === target).map(({ variables }) => variables?.[variable]?.toString());

test("every target of the Makefile belongs to a tier, or is listed as manual with a reason", () => {
  const targets = new Set(read("Makefile").match(/^[a-z][\w-]*(?=:)/gm));
  const inTiers = new Set(steps.flatMap(({ target, cleanup }) => [target, cleanup ?? target]));
  expect([...inTiers, ...Object.values(manualTargets).flat()].sort()).toEqual([...targets].sort());
});

test("every Kubernetes scenario belongs to exactly one tier", () => {
  const numbers = valuesOf("e2e-kubernetes", "S").flatMap((list) => (list === "core" ? CORE : (list ?? "").split(" ")));
  expect(numbers.sort()).toEqual([...scenarioFiles().keys()].sort());
});

test("a rolling upgrade from every release belongs to a tier", () => {
  expect(valuesOf("compat-roll", "FROM")).toEqual(RELEASES);
});

test("`make ci` starts with the README's test command, and then runs the linter and the type checker", () => {
  expect(read("README.md")).toMatch(/^make test +#/m);
  expect(ci.steps.slice(0, 2).map(commandOf)).toEqual(["make test", "make check"]);
});

test("the nightly workflow runs every part, and the manual describes every part", () => {
  const { jobs } = parse(read(".github/workflows/nightly.yaml"));
  const names = parts.map(({ name }) => name);
  expect(new Set([...jobs.part.strategy.matrix.part, jobs.dockerfile.env.PART])).toEqual(new Set(names));
  const [, section = ""] = read("docs/development/testing.md").split("## The nightly run\n");
  expect(section.split("\n## ")[0]?.match(/(?<=^\| `)[\w-]+/gm)).toEqual(names);
});

test("each date has its own seeds, and they fit into 31 bits", () => {
  expect(["2026-12-31", "2027-01-01"].map(firstSeedOf)).toEqual([261_231_000, 270_101_000]);
  expect(firstSeedOf("2099-12-31")).toBeLessThan(2 ** 31);
});

test.each(["", "today", "2026-1-1", "2026-02-30", "2026-13-01", "31.12.2026"])("DATE=%s is rejected", (date) => {
  expect(() => firstSeedOf(date)).toThrow("DATE must be a date in the form YYYY-MM-DD");
});
