import path from "node:path";
import { defectOf } from "../measurement/disturbance.ts";
import { resultFileOf, writeRegions } from "../report/document.ts";
import { readResult, saveResult } from "../report/run.ts";
import { pairsOf } from "./lines.ts";
import { type Published, regionsOf } from "./render.ts";
import type { Result } from "./result.ts";

export const readHeadlines = (file: string): Result => readResult<Result>(file, "isSmokeTest");

export function readPublished(checkout: string): Published {
  const read = (name: keyof Published): Result => readHeadlines(path.join(checkout, resultFileOf(name)));
  return { headlines: read("headlines"), further: read("further") };
}

function requirePublishable(result: Result): void {
  if (result.isSmokeTest) throw new Error("the result of a smoke test cannot be published");
  const [failure] = result.failures;
  if (failure !== undefined) throw new Error(`cannot publish: stage ${failure.stage} failed; repeat it with --resume`);
  const [defect] = pairsOf(result).flatMap((pair) => defectOf(pair) ?? []);
  if (defect !== undefined) throw new Error(`cannot publish ${defect}; start a new run`);
}

/**
 * Replaces the result files that `result` has measured, and keeps the other one.
 * @throws Error for a smoke test, a failed stage, or a workload that was disturbed or not settled
 */
export function publish(result: Result, checkout: string): void {
  requirePublishable(result);
  const replaced = [
    ...(result.omitsHeadlines === true ? [] : ["headlines"]),
    ...(result.hasAims === true ? ["further"] : []),
  ];
  for (const name of replaced) saveResult(path.join(checkout, resultFileOf(name)), result);
  writeRegions(checkout, regionsOf(readPublished(checkout)), replaced);
}
