/* The benchmarks page is written by hand, except for the regions between `<!-- NAME -->` and `<!-- /NAME -->`. */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { root } from "../../test/harness/root.ts";
import { say } from "../figures/context.ts";
import { describeMachine } from "../../test/harness/measurement/machine.ts";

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

/** Replaces the generated part of the details in docs/reference/benchmarks.md. */
export function publishDetails(text: string): void {
  const page = readFileSync(BENCHMARKS_PAGE, "utf8");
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
  const kafka = /<kafka\.version>([^<]+)</.exec(read("test/harness/systems/kafka/pom.xml"))?.[1];
  return `${describeTidemarkSetup()}, Apache Kafka ${kafka}`;
}
