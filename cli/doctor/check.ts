import { type Fix, fixText } from "./fix.ts";

/** A fact that could not be read. A check that needs it is "not checked", and never passes. */
export class Unknown extends Error {}

export type Fact<T> = T | Unknown;

/** @throws Unknown, which ends the check. */
export function known<T>(fact: Fact<T>): T {
  if (fact instanceof Unknown) throw fact;
  return fact;
}

/** For a fact that only makes a fix more exact. */
export const ifKnown = <T>(fact: Fact<T>): T | undefined => (fact instanceof Unknown ? undefined : fact);

export interface Finding extends Fix {
  /** A warning is about a setting that some production clusters choose deliberately. */
  readonly severity: "failed" | "warning";
  readonly message: string;
  readonly consequence: string;
  /** The steps, their commands and the effect on clients, in one line. */
  readonly fix: string;
}

export const failed = (message: string, consequence: string, fix: Fix): Finding => ({
  severity: "failed",
  message,
  consequence,
  fix: fixText(fix),
  ...fix,
});

export const warning = (...texts: Parameters<typeof failed>): Finding => ({ ...failed(...texts), severity: "warning" });

/** Yields the findings, and returns the message for a check without any. */
export type Findings = Generator<Finding, string>;

/** By name, in the order of the report. */
export type Checks<Facts> = Readonly<Record<string, (facts: Facts) => Findings>>;

export interface CheckResult {
  readonly name: string;
  /** That of the worst finding, if there is one. */
  readonly result: "passed" | "warning" | "failed" | "notChecked";
  /** Only if it passed. */
  readonly message?: string;
  readonly findings: readonly Finding[];
  /** Why the check, or its remainder, did not run. */
  readonly notChecked?: string;
}

function resultOf(name: string, run: Findings): CheckResult {
  const findings: Finding[] = [];
  const worst = (): Finding["severity"] | undefined =>
    findings.some(({ severity }) => severity === "failed") ? "failed" : findings[0]?.severity;
  try {
    for (;;) {
      const step = run.next();
      if (step.done !== true) findings.push(step.value);
      else if (findings.length === 0) return { name, result: "passed", message: step.value, findings };
      else return { name, result: worst()!, findings };
    }
  } catch (error) {
    if (!(error instanceof Unknown)) throw error;
    return { name, result: worst() ?? "notChecked", findings, notChecked: error.message };
  }
}

export const resultsOf = <Facts>(checks: Checks<Facts>, facts: Facts): CheckResult[] =>
  Object.entries(checks).map(([name, check]) => resultOf(name, check(facts)));
