import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { headlineChartOf } from "./chart.ts";
import type { Published } from "./lines.ts";
import { RESULT_FILES, withFigures, withReadmeFigures } from "./render.ts";
import type { Result } from "./result.ts";

const DIRECTORY = "docs/reference";

export const jsonOf = (result: Result): string => `${JSON.stringify(result, null, 2)}\n`;

export function readResult(file: string): Result {
  const result = JSON.parse(readFileSync(file, "utf8")) as Result;
  if (typeof result.isSmokeTest !== "boolean") throw new Error(`${file} is not the result of a run`);
  return result;
}

const fileOf = (checkout: string, table: keyof Published): string =>
  path.join(checkout, DIRECTORY, RESULT_FILES[table]);

/** The produce table has a result file only if its run is later than the headline run. */
export function readPublished(checkout: string): Published {
  const [headlines, produceFile] = [readResult(fileOf(checkout, "headlines")), fileOf(checkout, "produce")];
  const produce = existsSync(produceFile) ? readResult(produceFile) : headlines;
  return { produce, headlines, further: readResult(fileOf(checkout, "further")) };
}

/** The text of each file that shows the figures of `runs`, by its path. */
export function pagesOf(checkout: string, runs: Published): Map<string, string> {
  const [page, readme] = [path.join(checkout, DIRECTORY, "benchmarks.md"), path.join(checkout, "README.md")];
  return new Map([
    [page, withFigures(readFileSync(page, "utf8"), runs)],
    [readme, withReadmeFigures(readFileSync(readme, "utf8"), runs)],
    [path.join(checkout, DIRECTORY, "benchmarks-headlines.svg"), headlineChartOf(runs)],
  ]);
}

/** Replaces the tables that `result` has measured, and keeps the others. @throws Error for a smoke test */
export function publish(result: Result, checkout: string): void {
  if (result.isSmokeTest) throw new Error("the result of a smoke test cannot be published");
  const hasHeadlines = result.omitsHeadlines !== true && result.isProduceOnly !== true;
  const runs = {
    ...readPublished(checkout),
    ...(result.omitsHeadlines !== true && { produce: result }),
    ...(hasHeadlines && { headlines: result }),
    ...(result.hasAims === true && { further: result }),
  };
  for (const [file, text] of pagesOf(checkout, runs)) writeFileSync(file, text);
  for (const table of ["produce", "headlines", "further"] as const) {
    if (runs[table] === result) writeFileSync(fileOf(checkout, table), jsonOf(result));
  }
  if (hasHeadlines) rmSync(fileOf(checkout, "produce"));
}
