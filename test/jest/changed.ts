/*
 * node test/jest/changed.ts [BASE]
 * Prints the files of `make test` that a change reaches, and on stderr a summary with the nightly parts that cover the
 * change. The change consists of the uncommitted and untracked files, and of the commits that BASE lacks.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { coveringParts } from "../tiers/covering-parts.ts";
import { isIntegrationTest } from "./integration.ts";
import { reachedTests } from "./reach.ts";

const PROGRAM = /\.(tsx?|[cm]js|sh)$|^cli\/tidemark$/;
const OMITTED_FILE = ".cache/omitted-tests.txt";

const say = (line: string): void => void process.stderr.write(`test-changed: ${line}\n`);
const counted = ({ length }: readonly string[], noun: string): string => `${length} ${noun}${length === 1 ? "" : "s"}`;

function git(args: readonly string[], failure = "this target needs git and a git checkout"): string {
  const { status, stdout } = spawnSync("git", args, { encoding: "utf8", maxBuffer: Infinity });
  if (status === 0) return stdout;
  say(failure);
  return process.exit(2);
}

const gitFiles = (command: string, args: readonly string[]): string[] =>
  git([command, "-z", ...args])
    .split("\0")
    .slice(0, -1);

function reportOmitted(tests: readonly string[]): void {
  mkdirSync(path.dirname(OMITTED_FILE), { recursive: true });
  writeFileSync(OMITTED_FILE, `${tests.join("\n")}\n`);
  const byDirectory = Map.groupBy(tests, (file) => path.dirname(file));
  const names = [...byDirectory].map(([name, files]) =>
    files.length === 1 ? files[0] : `${files.length} in ${name}/`,
  );
  say(`omitting ${counted(tests, "integration test file")}: ${names.join(", ")}`);
  say(`to run the omitted files: make test T="$(xargs < ${OMITTED_FILE})"`);
}

function reportParts(parts: readonly string[]): void {
  if (parts.length === 0) return say("no nightly part covers the change");
  say(`to run the ${counted(parts, "nightly part")} for the change: make nightly PARTS="${parts.join(" ")}"`);
}

function main(base: string): void {
  const untracked = gitFiles("ls-files", ["--others", "--exclude-standard"]);
  const unknownBase = `BASE=${base} is not a commit, branch or tag that shares history with HEAD`;
  const mergeBase = git(["merge-base", "--end-of-options", base, "HEAD"], unknownBase).trim();
  const changed = [...gitFiles("diff", ["--name-only", "--no-renames", mergeBase]), ...untracked];
  if (changed.length === 0) return say(`no file has changed since ${base}; BASE=HEAD~1 tests the last commit`);
  const programs = [...gitFiles("ls-files", []), ...untracked].filter((file) => PROGRAM.test(file) && existsSync(file));
  const texts = new Map(programs.map((file) => [file, readFileSync(file, "utf8")]));
  const tests = reachedTests(texts, changed);
  const selected = tests.filter((file) => !isIntegrationTest(file));
  say(`running ${counted(selected, "test file")} for ${counted(changed, "changed file")}`);
  if (selected.length < tests.length) reportOmitted(tests.filter(isIntegrationTest));
  reportParts(coveringParts(texts, changed));
  process.stdout.write(selected.join("\n"));
}

main(process.argv[2] ?? "HEAD");
