import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { hasPassed, reportOf } from "./report.ts";
import type { Step } from "./step.ts";
import { type RunOptions, runSteps } from "./suite-run.ts";

const MAKEFILE = `
pass: ; @echo "passing $(ARGS)"
fail: ; @echo "the cause"; false
hang: ; @touch hanging; sleep 600
clean: ; @touch cleaned
send: ; @echo message >pipe
receive: ; @cat pipe
pipe: ; @mkfifo pipe
`;

let cwd: string;
let output: number;
beforeEach(() => {
  cwd = mkdtempSync(path.join(tmpdir(), "tiers-"));
  writeFileSync(path.join(cwd, "Makefile"), MAKEFILE);
  output = openSync(path.join(cwd, "output"), "a");
});
afterEach(() => {
  closeSync(output);
  rmSync(cwd, { recursive: true });
});

const printed = () => readFileSync(path.join(cwd, "output"), "utf8");
const exists = (name: string) => existsSync(path.join(cwd, name));

function run(steps: Step[], options: Partial<RunOptions> = {}) {
  const { signal } = new AbortController();
  const env = { PATH: process.env["PATH"] };
  const write = (text: string) => writeFileSync(output, text);
  const usual = { cwd, env, output, write, continuesAfterFailure: false, stepLimitMs: 600_000, signal };
  return runSteps(steps, { ...usual, ...options });
}
const resultsOf = async (...args: Parameters<typeof run>) => (await run(...args)).map(({ result }) => result);

test("a run stops at the first failure, unless it is to continue", async () => {
  const steps = [{ target: "pass" }, { target: "fail" }, { target: "pass" }];
  expect(await resultsOf(steps)).toEqual(["passed", "FAILED", "not run"]);
  expect(await resultsOf(steps, { continuesAfterFailure: true })).toEqual(["passed", "FAILED", "passed"]);
});

test("the table has each step's result and time, and the command that repeats a failure", async () => {
  const failing = { target: "fail", label: "twice", variables: { SEED: 7, ARGS: "a b" } };
  const results = await run([{ target: "pass", variables: { ARGS: "a b" } }, failing, { target: "clean" }]);
  const suites = [{ name: "part", seconds: 125, steps: results.map((one) => ({ ...one, seconds: 62 })) }];
  expect(printed()).toContain("passing a b\n");
  expect(hasPassed(suites)).toBe(false);
  expect(reportOf("nightly", suites)).toEqual([
    "step            result                min:s  to repeat",
    "part                                   2:05",
    "  pass          passed                 1:02",
    '  fail (twice)  FAILED: exit code 2    1:02  make fail SEED=7 ARGS="a b"',
    "  clean         not run",
    "",
    "nightly: FAILED after 125 s; steps failed: 1, not run: 1",
  ]);
});

test("a step that exceeds its time limit is stopped, and says so", async () => {
  const [result] = await run([{ target: "hang" }], { stepLimitMs: 10 });
  expect(result).toMatchObject({ result: "FAILED", reason: "exceeded its time limit of 0.01 s" });
});

test("an interruption stops the step, runs its cleanup, and skips the remaining steps", async () => {
  const interruption = new AbortController();
  const options = { signal: interruption.signal, continuesAfterFailure: true };
  const results = resultsOf([{ target: "hang", cleanup: "clean" }, { target: "pass" }], options);
  await until("the step runs", () => exists("hanging"));
  interruption.abort();
  expect(await results).toEqual(["FAILED", "not run"]);
  expect(exists("cleaned")).toBe(true);
});

test("a step fails if its cleanup fails", async () => {
  const [result] = await run([{ target: "pass", cleanup: "fail" }]);
  expect(result).toMatchObject({ result: "FAILED", reason: "make fail: exit code 2" });
});

test("a step in the background runs beside the next step, and its output follows", async () => {
  const results = await resultsOf([{ target: "pipe" }, { target: "receive", inBackground: true }, { target: "send" }]);
  expect(results).toEqual(["passed", "passed", "passed"]);
  expect(printed()).toMatch(/== send: passed.*\nmessage\n== receive: passed/s);
});

test("a failure in the background fails the run, with its output", async () => {
  expect(await resultsOf([{ target: "fail", inBackground: true }])).toEqual(["FAILED"]);
  expect(printed()).toContain("the cause");
});

test("a failure in the foreground stops the step in the background, and runs its cleanup", async () => {
  const results = await resultsOf([{ target: "hang", inBackground: true, cleanup: "clean" }, { target: "fail" }]);
  expect(results).toEqual(["not run", "FAILED"]);
  expect(exists("cleaned")).toBe(true);
});

test("a step in the background is cleaned up while the next step still runs", async () => {
  const steps: Step[] = [
    { target: "pipe" },
    { target: "pass", inBackground: true, cleanup: "send" },
    { target: "receive" },
  ];
  expect(await resultsOf(steps)).toEqual(["passed", "passed", "passed"]);
});
