/* Finds the nightly parts that cover a change. */
import { readFileSync } from "node:fs";
import { posix as path } from "node:path";
import { root } from "../harness/root.ts";
import { directoriesOf, reachedFiles } from "../jest/reach.ts";
import { coveredPaths } from "./covered-paths.ts";
import { nightlyParts } from "./nightly.ts";
import { argumentsOf, type Step } from "./step.ts";

/** Every other top-level directory has source code of the product. */
const OUTSIDE_SOURCE = /^(\.\w+|bench|charts|crds|docs|examples|package|test|tools)\/|^[^/]+$/;
const TEST_CODE = /\.test\.tsx?$|\/testing\//;
const DEPENDENCIES = /^package(-lock)?\.json$/;
/** No part executes these pages: a directory's README, and the results that the parts write. */
const UNEXECUTED_PAGE = /\/README\.md$|^docs\/reference\/compatibility\.md$|^test\/conformance\/results\.md$/;
/** Such a program loads only the programs that its arguments select, which a step lists in `programs`. */
const DISPATCHERS = new Set(["bench/main.ts", "test/e2e/kubernetes/scenario-list.ts"]);

export const isProductSource = (file: string): boolean => !OUTSIDE_SOURCE.test(file) && !TEST_CODE.test(file);

/** The entries of `coveredPaths` that would include `file`. */
export const pathsIncluding = (file: string): string[] => [file, `${path.dirname(file)}/*`, ...directoriesOf(file)];

/** The path prefixes of the programs and tests that a step starts: those in its target's recipe and its variables. */
export function programsOf(step: Step, makefile: string): string[] {
  const recipe = new RegExp(`^${step.target}:.*\\n((?:\\t.*\\n)+)`, "m").exec(makefile)?.[1] ?? "";
  const words = [recipe, ...argumentsOf(step)].join(" ").split(/[\s=)]+/);
  return [...words.filter((word) => /^\w+\/[\w./-]+$/.test(word)), ...(step.programs ?? [])];
}

/**
 * A part covers the paths that it declares, its own programs, and the test code, pages and examples that those use.
 * @param programs  The text of each source file. All paths are relative to the repository's root.
 * @param changed  Added, modified and deleted files of any kind.
 */
export function coveringParts(programs: ReadonlyMap<string, string>, changed: readonly string[]): string[] {
  const parts = nightlyParts(1);
  if (changed.some((file) => DEPENDENCIES.test(file))) return parts.map(({ name }) => name);
  const relevant = changed.filter((file) => !UNEXECUTED_PAGE.test(file));
  const changedPaths = new Set(relevant.filter((file) => !TEST_CODE.test(file)).flatMap(pathsIncluding));
  const testPrograms = new Map([...programs].filter(([file]) => !isProductSource(file) && !DISPATCHERS.has(file)));
  const changedTestFiles = relevant.filter((file) => !isProductSource(file));
  const reached = [...reachedFiles(testPrograms, changedTestFiles)];
  const makefile = readFileSync(path.join(root, "Makefile"), "utf8");
  const isReached = (step: Step): boolean =>
    programsOf(step, makefile).some((prefix) => reached.some((file) => file.startsWith(prefix)));
  const coversChange = (name: string): boolean => coveredPaths[name]!.some((covered) => changedPaths.has(covered));
  return parts.filter(({ name, steps }) => coversChange(name) || steps.some(isReached)).map(({ name }) => name);
}
