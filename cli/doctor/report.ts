import { withCompleteAdvice } from "../terminal/exit.ts";
import { table } from "../terminal/table.ts";
import type { CheckResult } from "./check.ts";

export interface Report {
  /** NAMESPACE/NAME, or the data directory. */
  readonly cluster: string;
  /** Warnings do not count. `incomplete`: no check failed, but one did not run to its end. */
  readonly result: "passed" | "failed" | "incomplete";
  readonly checks: readonly CheckResult[];
}

const isIncomplete = ({ notChecked }: CheckResult): boolean => notChecked !== undefined;

export function reportOf(cluster: string, checks: readonly CheckResult[]): Report {
  const hasFailed = checks.some(({ result }) => result === "failed");
  return { cluster, result: hasFailed ? "failed" : checks.some(isIncomplete) ? "incomplete" : "passed", checks };
}

function rowsOf({ name, message, findings, notChecked }: CheckResult): string[][] {
  return [
    ...(message === undefined ? [] : [["passed", name, message]]),
    ...findings.flatMap((finding) => [
      [finding.severity === "failed" ? "FAILED" : "warning", name, finding.message],
      ["", "", finding.consequence],
      ["", "", `Fix: ${withCompleteAdvice(finding.fix)}`],
    ]),
    ...(notChecked === undefined ? [] : [["not checked", name, notChecked]]),
  ];
}

export function reportText({ cluster, checks }: Report): string {
  const count = (wanted: CheckResult["result"]): number => checks.filter(({ result }) => result === wanted).length;
  const counts = `${count("passed")} passed, ${count("warning")} with warnings, ${count("failed")} failed`;
  const summary = `${cluster}: ${counts}, ${checks.filter(isIncomplete).length} not checked completely`;
  return [...table(checks.flatMap(rowsOf)), "", ...table([[summary]])].join("\n");
}
