import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { FURTHER_RESULT, HEADLINE_CHART, HEADLINE_RESULT, headlineChartOf, withFigures } from "./render.ts";
import type { Result } from "./result.ts";

export const jsonOf = (result: Result): string => `${JSON.stringify(result, null, 2)}\n`;

export function readResult(file: string): Result {
  const result = JSON.parse(readFileSync(file, "utf8")) as Result;
  if (typeof result.isSmokeTest !== "boolean") throw new Error(`${file} is not the result of a run`);
  return result;
}

/** Replaces the figures that `result` has measured, in the page and the files beside it, and keeps the others. */
export function publish(result: Result, page: string): void {
  const beside = (name: string): string => path.join(path.dirname(page), name);
  const headlines = result.omitsHeadlines === true ? readResult(beside(HEADLINE_RESULT)) : result;
  const further = result.hasAims === true ? result : readResult(beside(FURTHER_RESULT));
  writeFileSync(page, withFigures(readFileSync(page, "utf8"), { headlines, further }));
  writeFileSync(beside(HEADLINE_CHART), headlineChartOf(headlines));
  if (result === headlines) writeFileSync(beside(HEADLINE_RESULT), jsonOf(result));
  if (result === further) writeFileSync(beside(FURTHER_RESULT), jsonOf(result));
}
