import { existsSync, globSync, readFileSync, statSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { root } from "../harness/root.ts";
import { coveredPaths, uncoveredPaths } from "./covered-paths.ts";
import { coveringParts, isProductSource, pathsIncluding, programsOf } from "./covering-parts.ts";
import { nightlyParts } from "./nightly.ts";

const read = (file: string) => readFileSync(path.join(root, file), "utf8");
const sources = globSync("*/**/*.{ts,tsx}", {
  cwd: root,
  exclude: (name) => /^(coverage|dist)$|node_modules$/.test(name),
});
const parts = nightlyParts(1);
const covered = new Set(Object.values(coveredPaths).flat());
const uncovered = new Set(Object.values(uncoveredPaths).flat());

test("every part declares the paths that it covers", () => {
  expect(Object.keys(coveredPaths)).toEqual(parts.map(({ name }) => name));
});

test("every path in covered-paths.ts exists, and a directory ends with / or /*", () => {
  const isValid = (name: string) => {
    const entry = statSync(path.join(root, name.replace(/\*$/, "")), { throwIfNoEntry: false });
    return entry?.isDirectory() === /\/\*?$/.test(name);
  };
  expect([...covered, ...uncovered].filter((name) => !isValid(name))).toEqual([]);
});

test("covered-paths.ts gives each product file either a part or a reason", () => {
  const product = sources.filter(isProductSource);
  const isIn = (paths: ReadonlySet<string>, file: string) => pathsIncluding(file).some((name) => paths.has(name));
  expect(product.length).toBeGreaterThan(1000);
  expect(product.filter((file) => isIn(covered, file) === isIn(uncovered, file))).toEqual([]);
});

test("the programs of every step are found, and exist", () => {
  const makefile = read("Makefile");
  const exists = (prefix: string) =>
    existsSync(path.join(root, prefix)) || sources.some((file) => file.startsWith(prefix));
  const stepPrograms = parts.flatMap(({ steps }) =>
    steps.map((step) => [step.target, programsOf(step, makefile)] as const),
  );
  expect(stepPrograms.filter(([, programs]) => programs.length === 0 || !programs.every(exists))).toEqual([]);
});

/** The names are those of real files, and the texts are invented. */
const programs = new Map(
  Object.entries({
    "test/soak/main.ts": 'import "../harness/root.ts"; import "../../cli/completion/bash.ts";',
    "test/harness/root.ts": 'readFileSync("docs/tested.md"); readdirSync("docs/adr");',
    "cli/completion/bash.ts": '"docs/guarantees.md"',
    "bench/main.ts": '"bench/damage/main.ts"',
  }),
);

test.each([
  ["Dockerfile", ["dockerfile"]],
  ["cli/doctor/broker-checks.ts", ["kubernetes-security"]],
  ["cli/status.ts", ["operator"]],
  ["test/harness/root.ts", ["soak"]],
  ["docs/tested.md", ["soak"]],
  ["docs/adr/0055-healing.md", ["soak"]],
  ["test/e2e/recipes.test.ts", ["integration"]],
  ["test/e2e/kubernetes/scenarios/03-kill-operator.ts", ["kubernetes-faults"]],
  ["bench/limits/main.ts", ["faults"]],
  ["package-lock.json", parts.map(({ name }) => name)],
  ["cli/completion/bash.ts", []],
  ["cli/doctor/kubernetes-checks.test.ts", []],
  ["docs/guarantees.md", []],
  ["docs/adr/README.md", []],
  ["bench/damage/main.ts", []],
])("a change to %s is covered by %j", (file, names) => {
  expect(coveringParts(programs, [file])).toEqual(names);
});
