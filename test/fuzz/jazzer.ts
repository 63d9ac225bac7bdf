/*
 * node test/fuzz/jazzer.ts [--minutes N] [--seed N] [--only GROUP]
 * Runs Jazzer.js (libFuzzer) on each group of targets in turn. The corpus of a group starts with its samples, and stays
 * in .cache/fuzz/ for the next run. Exit code 1 on a finding, or if a group's code is not instrumented.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import { root } from "../harness/root.ts";
import { installJazzer } from "./jazzer-install.ts";
import { withSelector } from "./selector.ts";
import { GROUPS } from "./targets.ts";

const CACHE = path.join(root, ".cache", "fuzz");
const BUNDLE = path.join(CACHE, "bundle", "fuzzed.mjs");
const INPUT_MS_MAX = 20_000;
/** Lines of libFuzzer that report progress, and no finding. */
const PROGRESS = /^(#\d+|INFO:|Done |stat::|#{6}|"|Dictionary:)/;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Jazzer.js instruments JavaScript only. */
async function bundle(): Promise<void> {
  const entryPoints = [path.join(import.meta.dirname, "jazzer-entry.ts")];
  const format = { format: "esm", platform: "node", target: "es2024", packages: "external" } as const;
  await build({ entryPoints, outfile: BUNDLE, bundle: true, ...format, logLevel: "error" });
}

/** Returns whether the group passed. */
async function fuzz(
  group: string,
  options: { jazzer: readonly string[]; seconds: number; seed: number },
): Promise<boolean> {
  const corpus = path.join(CACHE, "corpus", group);
  mkdirSync(corpus, { recursive: true });
  const targets = await GROUPS[group]!();
  for (const [index, { samples }] of targets.entries()) {
    for (const [at, { bytes }] of samples.entries()) {
      writeFileSync(path.join(corpus, `sample-${index}-${at}`), withSelector(index, bytes));
    }
  }
  const [file = "", ...jazzer] = options.jazzer;
  const own = ["--includes", BUNDLE, "--timeout", String(INPUT_MS_MAX), "--disable_bug_detectors", ".*"];
  const engine = [`-max_total_time=${options.seconds}`, `-seed=${options.seed}`, `-artifact_prefix=${group}-`];
  const { status, stdout, stderr } = spawnSync(file, [...jazzer, BUNDLE, corpus, ...own, "--", ...engine], {
    cwd: CACHE,
    env: { ...process.env, FUZZ_GROUP: group },
    encoding: "utf8",
    maxBuffer: 1 << 28,
  });
  const lines = `${stdout}${stderr}`.split("\n");
  const progress = lines.flatMap((line) => {
    const [, inputs, edges] = /^#(\d+)\s.*\bcov: (\d+)/.exec(line) ?? [];
    return edges === undefined ? [] : [{ inputs, edges }];
  });
  const [first, last] = [progress[0], progress.at(-1)];
  const coverage = last === undefined ? "no coverage" : `${last.inputs} inputs, ${first?.edges} to ${last.edges} edges`;
  print(`${group}: ${targets.length} targets, ${coverage}`);
  if (status !== 0) print(lines.filter((line) => !PROGRESS.test(line)).join("\n"));
  return status === 0 && last !== undefined;
}

async function main(): Promise<boolean> {
  const text = { type: "string" } as const;
  const { values } = parseArgs({ options: { minutes: text, seed: text, only: text } });
  // libFuzzer chooses a random seed for 0.
  const [minutes, seed] = [Number(values.minutes ?? 2), Number(values.seed ?? 0)];
  if (!(minutes > 0 && Number.isFinite(minutes))) throw new Error("MINUTES must be a number above 0");
  if (!Number.isSafeInteger(seed)) throw new Error("SEED must be an integer");
  const groups = Object.keys(GROUPS).filter((group) => group === (values.only ?? group));
  if (groups.length === 0) throw new Error(`ONLY must be one of ${Object.keys(GROUPS).join(", ")}`);
  const jazzer = installJazzer(path.join(CACHE, "jazzer"));
  await bundle();
  const seconds = Math.ceil((minutes * 60) / groups.length);
  const failed: string[] = [];
  for (const group of groups) if (!(await fuzz(group, { jazzer, seconds, seed }))) failed.push(group);
  const outcome = failed.length === 0 ? "no findings" : `${failed.join(", ")} failed; the inputs are in ${CACHE}`;
  print(`fuzz: ${groups.length} groups, ${seconds} s each: ${outcome}`);
  return failed.length === 0;
}

try {
  process.exit((await main()) ? 0 : 1);
} catch (error) {
  print(`fuzz: ${Error.isError(error) ? error.message : String(error)}`);
  process.exit(1);
}
