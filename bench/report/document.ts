/*
 * The benchmarks page and the README are written by hand, except for the regions between `<!-- NAME -->` and
 * `<!-- /NAME -->`. A region `until NAME` has notes that hold only for the published run of that name.
 */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

export const BENCHMARKS_PAGE = "docs/reference/benchmarks.md";
export const README = "README.md";

/** The text of regions, by the page's path in a checkout and the region's name. */
export type Regions = Readonly<Record<string, Readonly<Record<string, string>>>>;

export const resultFileOf = (run: string): string => `docs/reference/benchmarks-${run}.json`;

function boundsOf(page: string, name: string): { start: number; end: number } {
  const opening = `<!-- ${name} -->\n`;
  const [start, end] = [page.indexOf(opening), page.indexOf(`\n\n<!-- /${name} -->`)];
  if (start < 0 || end < start) throw new Error(`the page has no region "${name}"`);
  return { start: start + opening.length, end };
}

/** @throws Error if the page has no such region */
export function regionOf(page: string, name: string): string {
  const { start, end } = boundsOf(page, name);
  return page.slice(start, end);
}

function withRegion(page: string, [name, text]: readonly [string, string]): string {
  const { start, end } = boundsOf(page, name);
  return page.slice(0, start) + text + page.slice(end);
}

const withoutNotes = (page: string, run: string): string =>
  page.replaceAll(new RegExp(`<!-- until ${run} -->\n.*?<!-- /until ${run} -->\n+`, "gs"), "");

/** Writes the regions, and deletes the notes on the runs that are replaced. @throws Error if a region is missing */
export function writeRegions(checkout: string, regions: Regions, replacedRuns: readonly string[]): void {
  const pages = Object.entries(regions).map(([name, texts]) => {
    const file = path.join(checkout, name);
    const page = replacedRuns.reduce(withoutNotes, readFileSync(file, "utf8"));
    return { file, text: Object.entries(texts).reduce(withRegion, page) };
  });
  for (const { file, text } of pages) writeFileSync(file, text);
}

/** The present text of the regions that `regions` names. */
export function readRegions(checkout: string, regions: Regions): Regions {
  const pages = Object.entries(regions).map(([name, texts]) => {
    const page = readFileSync(path.join(checkout, name), "utf8");
    return [name, Object.fromEntries(Object.keys(texts).map((region) => [region, regionOf(page, region)]))] as const;
  });
  return Object.fromEntries(pages);
}
