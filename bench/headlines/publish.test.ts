import { copyFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { BENCHMARKS_PAGE } from "../report/document.ts";
import { publish, readResult } from "./publish.ts";
import { FURTHER_RESULT, HEADLINE_RESULT } from "./render.ts";

const directory = mkdtempSync(path.join(tmpdir(), "tidemark-publish-"));
afterAll(() => rmSync(directory, { recursive: true }));

test.each([
  { hasAims: false, omitsHeadlines: false, dates: ["2030-02-02", "2030-01-01"] },
  { hasAims: true, omitsHeadlines: true, dates: ["2030-01-01", "2030-02-02"] },
  { hasAims: true, omitsHeadlines: false, dates: ["2030-02-02", "2030-02-02"] },
])("a run replaces only the tables that it has measured: %j", ({ dates, ...mode }) => {
  const page = path.join(directory, "page.md");
  copyFileSync(BENCHMARKS_PAGE, page);
  const result = readResult(path.join(path.dirname(BENCHMARKS_PAGE), HEADLINE_RESULT));
  publish({ ...result, hasAims: true, date: "2030-01-01" }, page);
  publish({ ...result, ...mode, date: "2030-02-02" }, page);
  expect(readFileSync(page, "utf8").match(/2030-\d\d-\d\d/g)).toEqual(dates);
  expect([HEADLINE_RESULT, FURTHER_RESULT].map((name) => readResult(path.join(directory, name)).date)).toEqual(dates);
});
