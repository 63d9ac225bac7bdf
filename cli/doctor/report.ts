import { table } from "../terminal/table.ts";
import type { CheckResult } from "./check.ts";
import type { Fix } from "./fix.ts";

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

function fixLines({ steps, clientEffect }: Fix): string[] {
  const lines = steps.flatMap(({ text, commands }, index) => [
    `${steps.length === 1 ? "Fix" : `Fix, step ${index + 1}`}: ${text}`,
    ...commands.map((command) => `    ${command}`),
  ]);
  return [...lines, `Clients: ${clientEffect.text}`];
}

function rowsOf({ name, message, findings, notChecked }: CheckResult): string[][] {
  return [
    ...(message === undefined ? [] : [["passed", name, message]]),
    ...findings.flatMap((finding) => [
      [finding.severity === "failed" ? "FAILED" : "warning", name, finding.message],
      ...[finding.consequence, ...fixLines(finding)].map((line) => ["", "", line]),
    ]),
    ...(notChecked === undefined ? [] : [["not checked", name, notChecked]]),
  ];
}

export function reportText({ cluster, checks }: Report): string {
  const count = (wanted: CheckResult["result"]): number => checks.filter(({ result }) => result === wanted).length;
  const counts = `${count("passed")} passed, ${count("warning")} with warnings, ${count("failed")} failed`;
  const summary = `${cluster}: ${counts}, ${checks.filter(isIncomplete).length} not checked completely`;
  const steps = checks.flatMap(({ findings }) => findings).flatMap((finding) => finding.steps);
  const notes = new Set(steps.flatMap(({ note }) => note ?? []));
  return [...table(checks.flatMap(rowsOf)), "", ...table([...notes, summary].map((line) => [line]))].join("\n");
}
