import { shellWord } from "#base/shell-command.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withCompleteAdvice } from "../terminal/exit.ts";
import type { Finding } from "./check.ts";
import { fixText, type Step } from "./fix.ts";
import type { Report } from "./report.ts";

type Selection = Pick<ClientOptions, "kubeconfig" | "context">;

function addressedCommand(command: string, { kubeconfig, context }: Selection): string {
  if (command.startsWith("tidemark ")) return withCompleteAdvice(`\`${command}\``).slice(1, -1);
  const contextFlag = command.startsWith("helm ") ? "--kube-context" : "--context";
  const options = [
    ...(kubeconfig === undefined ? [] : ["--kubeconfig", kubeconfig]),
    ...(context === undefined ? [] : [contextFlag, context]),
  ];
  return [command, ...options.map(shellWord)].join(" ");
}

/** The report, with commands that reach the cluster which was checked, and not that of the current context. */
export function addressedReport(report: Report, selection: Selection): Report {
  const addressedStep = (step: Step): Step => ({
    ...step,
    text: withCompleteAdvice(step.text),
    commands: step.commands.map((command) => addressedCommand(command, selection)),
  });
  const addressed = (finding: Finding): Finding => {
    const changed = { ...finding, steps: finding.steps.map(addressedStep) };
    return { ...changed, fix: fixText(changed) };
  };
  return { ...report, checks: report.checks.map((check) => ({ ...check, findings: check.findings.map(addressed) })) };
}
