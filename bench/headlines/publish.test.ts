import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { root } from "../../test/harness/root.ts";
import { pagesOf, publish, readPublished } from "./publish.ts";

const checkout = mkdtempSync(path.join(tmpdir(), "tidemark-publish-"));
for (const name of ["README.md", "docs/reference"]) {
  cpSync(path.join(root, name), path.join(checkout, name), { recursive: true });
}
afterAll(() => rmSync(checkout, { recursive: true }));

const result = readPublished(root).headlines;
const [OLD, NEW] = ["2030-01-01", "2030-02-02"];

test("the benchmarks page and the README have the figures of the result files", () => {
  for (const [file, text] of pagesOf(root, readPublished(root))) expect(readFileSync(file, "utf8")).toBe(text);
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
  for (const [file, text] of pagesOf(checkout, runs)) expect(readFileSync(file, "utf8")).toBe(text);
});

test("a smoke test cannot be published", () => {
  expect(() => publish({ ...result, isSmokeTest: true }, checkout)).toThrow("cannot be published");
});
