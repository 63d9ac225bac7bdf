/*
 * node test/tiers/main.ts ci
 * node test/tiers/main.ts nightly [--date YYYY-MM-DD] [PART…]
 * Runs one tier of checks, and ends with a table of its steps. Exit code 1 if a step fails, 2 if nothing could run.
 */
import path from "node:path";
import { parseArgs } from "node:util";
import { isOnPath, requirePrograms } from "#testing/system-packages.ts";
import { installFromConda } from "../harness/kubernetes/from-conda.ts";
import { root } from "../harness/root.ts";
import { ci } from "./ci.ts";
import { firstSeedOf, nightlyParts } from "./nightly.ts";
import { hasPassed, reportOf, type SuiteResult } from "./report.ts";
import type { Suite } from "./step.ts";
import { runSteps, secondsSince } from "./suite-run.ts";

/** Only a hang reaches this limit. */
const STEP_LIMIT_MS = 60 * 60_000;
/** make reads these from the environment too. They would change what a step checks, unlike its printed command. */
const SELECTING_VARIABLES = new Set([
  "ARGS",
  "FILES",
  "FROM",
  "MINUTES",
  "ONLY",
  "PAIRS",
  "S",
  "SEED",
  "SEEDS",
  "STORE",
  "T",
  "UNSYNCED",
]);

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function selectParts(names: readonly string[], date: string): readonly Suite[] {
  const parts = nightlyParts(firstSeedOf(date));
  const unknown = names.find((name) => !parts.some((part) => part.name === name));
  if (unknown !== undefined) {
    throw new Error(`unknown part ${unknown}; PARTS must be among ${parts.map(({ name }) => name).join(" ")}`);
  }
  return parts.filter(({ name }) => names.length === 0 || names.includes(name));
}

/** Helm comes from conda-forge in seconds. Without it, the first step that needs Helm builds it in minutes. */
async function helmVariable(): Promise<{ HELM?: string }> {
  if (process.env["HELM"] !== undefined || isOnPath("helm")) return {};
  const directory = path.join(root, ".cache", "helm");
  const isInstalled = await installFromConda(directory, print, ["kubernetes-helm=3.18.5"]);
  return isInstalled ? { HELM: path.join(directory, "bin", "helm") } : {};
}

async function environment(): Promise<NodeJS.ProcessEnv> {
  const inherited = Object.entries(process.env).filter(([name]) => !SELECTING_VARIABLES.has(name));
  return {
    // The steps are bound by CPU time. Go programs (compilers, the linter, Kubernetes) get more memory so that they
    // collect garbage less often, and Maven exits too soon to gain from Java's optimizing compiler.
    GOGC: "300",
    ...Object.fromEntries(inherited),
    MAVEN_OPTS: `-XX:TieredStopAtLevel=1 ${process.env["MAVEN_OPTS"] ?? ""}`,
    MAKEFLAGS: "--no-print-directory",
    ...(await helmVariable()),
  };
}

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({ options: { date: { type: "string" } }, allowPositionals: true });
  const [tier, ...parts] = positionals;
  if (tier !== "ci" && tier !== "nightly") throw new Error("the tier must be ci or nightly");
  const date = values.date ?? new Date().toISOString().slice(0, 10);
  const suites = tier === "ci" ? [ci] : selectParts(parts, date);
  requirePrograms(suites.flatMap(({ needs }) => needs));

  const interruption = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => interruption.abort());
  // A closed pipe or terminal must not end this process before it has stopped its steps.
  process.stdout.on("error", () => interruption.abort());
  const options = {
    cwd: root,
    env: await environment(),
    output: process.stdout.fd,
    write: (text: string) => void process.stdout.write(text),
    continuesAfterFailure: tier === "nightly",
    stepLimitMs: STEP_LIMIT_MS,
    signal: interruption.signal,
  };
  const results: SuiteResult[] = [];
  for (const { name, steps } of suites) {
    const startMs = performance.now();
    results.push({ name, steps: await runSteps(steps, options), seconds: secondsSince(startMs) });
  }
  print(["", ...reportOf(tier === "ci" ? tier : `nightly of ${date}`, results)].join("\n"));
  return hasPassed(results);
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  process.stderr.write(`${process.argv[2]}: ${Error.isError(error) ? error.message : String(error)}\n`);
  process.exitCode = 2;
}
