import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { root } from "../../test/harness/root.ts";
import { readRegions } from "../report/document.ts";
import { publish, readPublished } from "./publish.ts";
import { regionsOf } from "./render.ts";

const checkout = mkdtempSync(path.join(tmpdir(), "tidemark-publish-"));
for (const name of ["README.md", "docs/reference"]) {
  cpSync(path.join(root, name), path.join(checkout, name), { recursive: true });
}
afterAll(() => rmSync(checkout, { recursive: true }));

const result = { ...readPublished(root).headlines, warmUps: [], disturbances: [] };
const [OLD, NEW] = ["2030-01-01", "2030-02-02"];

test("the benchmarks page and the README have the figures of the result files", () => {
  const regions = regionsOf(readPublished(root));
  expect(readRegions(root, regions)).toEqual(regions);
});

test.each([
  { hasAims: false, dates: [NEW, OLD] },
  { hasAims: true, omitsHeadlines: true, dates: [OLD, NEW] },
  { hasAims: true, dates: [NEW, NEW] },
])("a run replaces only the tables that it has measured: %j", ({ dates, ...mode }) => {
  publish({ ...result, hasAims: true, date: OLD }, checkout);
  publish({ ...result, ...mode, date: NEW }, checkout);
  const runs = readPublished(checkout);
  expect([runs.headlines, runs.further].map(({ date }) => date)).toEqual(dates);
  expect(readRegions(checkout, regionsOf(runs))).toEqual(regionsOf(runs));
});

test("a smoke test cannot be published", () => {
  expect(() => publish({ ...result, isSmokeTest: true }, checkout)).toThrow("cannot be published");
});

test("a run with a failed stage, an unsettled warm-up or a disturbed last attempt cannot be published", () => {
  const warmUp = { workload: "produce", system: "Apache Kafka", rounds: [1], seconds: 90, isSettled: true };
  const repeatedWith = (figure: number) => {
    const attempts = [{ Tidemark: [50] }, { Tidemark: [figure] }];
    return { warmUps: [warmUp], disturbances: [{ workload: "produce", warmUp: { Tidemark: [100] }, attempts }] };
  };
  const publishing = (changes: object) => () => publish({ ...result, ...changes }, checkout);
  expect(publishing({ failures: [{ stage: "java", error: "reset" }] })).toThrow("stage java failed");
  expect(publishing({ warmUps: [{ ...warmUp, isSettled: false }] })).toThrow("produce: Apache Kafka not settled");
  expect(publishing(repeatedWith(60))).toThrow("produce: disturbed");
  expect(publishing(repeatedWith(90))).not.toThrow();
});
