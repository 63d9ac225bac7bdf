import { table } from "../../cli/terminal/table.ts";
import { commandOf, nameOf } from "./step.ts";
import type { StepResult } from "./suite-run.ts";

export interface SuiteResult {
  readonly name: string;
  readonly seconds: number;
  readonly steps: readonly StepResult[];
}

const timeOf = (seconds: number): string =>
  `${String(Math.floor(seconds / 60)).padStart(3)}:${String(seconds % 60).padStart(2, "0")}`;

const havePassed = (steps: readonly StepResult[]): boolean => steps.every(({ result }) => result === "passed");

export const hasPassed = (suites: readonly SuiteResult[]): boolean => suites.every(({ steps }) => havePassed(steps));

function rowOf({ step, result, reason, seconds }: StepResult): string[] {
  const name = `  ${nameOf(step)}${step.inBackground === true ? ", in the background" : ""}`;
  if (result === "not run") return [name, result];
  return result === "passed"
    ? [name, result, timeOf(seconds)]
    : [name, `${result}: ${reason}`, timeOf(seconds), commandOf(step)];
}

/** The table of all steps, and a closing line. */
export function reportOf(tier: string, suites: readonly SuiteResult[]): string[] {
  const rows = suites.flatMap(({ name, seconds, steps }) => [[name, "", timeOf(seconds)], ...steps.map(rowOf)]);
  const results = suites.flatMap(({ steps }) => steps.map(({ result }) => result));
  const count = (wanted: StepResult["result"]): number => results.filter((result) => result === wanted).length;
  const seconds = suites.reduce((sum, suite) => sum + suite.seconds, 0);
  const header = ["step", "result", " min:s", ...(count("FAILED") > 0 ? ["to repeat"] : [])];
  const verdict = hasPassed(suites)
    ? `every step passed in ${seconds} s`
    : `FAILED after ${seconds} s; steps failed: ${count("FAILED")}, not run: ${count("not run")}`;
  return [...table([header, ...rows]), "", `${tier}: ${verdict}`];
}
