/* The benchmarks page is written by hand, except for the regions between `<!-- NAME -->` and `<!-- /NAME -->`. */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { type Context, say } from "../figures/context.ts";
import { root } from "../systems/jars.ts";
import { describeMachine } from "../measurement/machine.ts";
import type { Held } from "../measurement/memory.ts";
import { plotsOf } from "./plots.ts";
import { renewedDetails } from "./renewal.ts";
import { type Row, tableOf, warmUpTableOf } from "./report.ts";
import { FULL_WARM_UP, type WarmUp } from "../measurement/warm-up.ts";

export const BENCHMARKS_PAGE = path.join(root, "docs/reference/benchmarks.md");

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

/** The page with another text in one region. @throws Error if the page has no such region */
export function withRegion(page: string, { name, text }: { name: string; text: string }): string {
  const { start, end } = boundsOf(page, name);
  return page.slice(0, start) + text + page.slice(end);
}

/** Replaces the details of docs/reference/benchmarks.md: all of them, or only the rows that `details` has too. */
export function publishDetails(details: string, how: "all" | "renew"): void {
  const page = readFileSync(BENCHMARKS_PAGE, "utf8");
  const text = how === "all" ? details : renewedDetails(regionOf(page, "details"), details);
  writeFileSync(BENCHMARKS_PAGE, withRegion(page, { name: "details", text }));
  say(`written: ${BENCHMARKS_PAGE}`);
}

export const today = (): string => new Date().toISOString().slice(0, 10);

const read = (file: string): string => readFileSync(path.join(root, file), "utf8");

/** This machine, and Tidemark's version. */
export function describeTidemarkSetup(): string {
  const { version } = JSON.parse(read("package.json")) as { version: string };
  return `${describeMachine()}, Tidemark ${version}`;
}

/** This machine, and the versions of both systems. */
export function describeSetup(): string {
  const kafka = /<kafka\.version>([^<]+)</.exec(read("bench/kafka/pom.xml"))?.[1];
  return `${describeTidemarkSetup()}, Apache Kafka ${kafka}`;
}

interface Run {
  /** What was typed, so that others can repeat it. */
  readonly command: string;
  readonly rows: readonly Row[];
  readonly warmUps: readonly WarmUp[];
  /** Names of the figures that failed, or that the run did not reach. */
  readonly missing: readonly string[];
  readonly held: Held;
  readonly minutes: number;
}

/** The section of one `make bench` run: its origin, figures, warm-ups and scaling charts. */
export function detailsOf({ extent, client }: Context, run: Run): string {
  const origin = [
    ...(extent.warmUp === FULL_WARM_UP ? [] : ["**This quick run tests the benchmark. Its figures are not results.**"]),
    `Measured by \`${run.command}\` in ${run.minutes} minutes: ${describeSetup()}.`,
    `Load, latency, tail and commit figures come from ${extent.runs} rounds of ${extent.windowMs / 1000} s per system,`,
    `without the first ${extent.clientWarmUpMs / 1000} s of each client. Clients: ${client.name}.`,
    `Memory: ${run.held.says}.`,
    ...(run.missing.length === 0 ? [] : [`The run lacks \`--figures ${run.missing.join()}\`.`]),
  ];
  return [
    `### Run of ${today()}\n${origin.join(" ")}`,
    tableOf(run.rows),
    ...(run.warmUps.length === 0 ? [] : [warmUpTableOf(run.warmUps)]),
    ...plotsOf(run.rows).map(({ file, title }) => `![${title}, Tidemark and Kafka](${file})`),
  ].join("\n\n");
}
