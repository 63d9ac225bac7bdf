import { fragileTopicsOf } from "./broker-checks.ts";
import { namesText } from "../terminal/units.ts";
import { type Finding, type Findings, ifKnown } from "./check.ts";
import { fixOf, fixText } from "./fix.ts";
import type { KubernetesFacts } from "./kubernetes-facts.ts";

type Check = (facts: KubernetesFacts) => Findings;

function withPrecondition(finding: Finding, facts: KubernetesFacts): Finding {
  if (finding.clientEffect.rollsBrokers !== true) return finding;
  const fragile = fragileTopicsOf(ifKnown(facts.topics) ?? []).map(({ topic }) => topic);
  if (fragile.length === 0) return finding;
  const first = `First fix min-isr: otherwise each restart of a broker interrupts ${namesText(fragile)}.`;
  const fix = fixOf(finding.clientEffect, first, ...finding.steps);
  return { ...finding, ...fix, fix: fixText(fix) };
}

/** A roll does not wait for a partition that needs all of its replicas, so every fix with a roll must name those. */
export const withRollPrecondition = (check: Check): Check =>
  function* (facts) {
    const findings = check(facts);
    for (;;) {
      const step = findings.next();
      if (step.done === true) return step.value;
      yield withPrecondition(step.value, facts);
    }
  };
