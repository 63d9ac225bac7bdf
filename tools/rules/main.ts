/*
 * Every alert fires by its fault and clears without it, in Prometheus' own evaluation: `node tools/rules/main.ts`.
 * Alerts and overview panels are also evaluated while series disappear (missing-series.ts).
 * All alerts and panels are evaluated beside other programs and other Clusters (neighbours.ts).
 * Needs promtool: `PROMTOOL`, the one on the PATH, or Debian's, unpacked into .cache.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { prometheusProgram } from "../debian-prometheus.ts";
import type { Case } from "./case.ts";
import { cases } from "./cases.ts";
import { missingSeriesTests, neighbourSeries } from "./missing-series.ts";
import { copiedTo, inCluster, OWN_CLUSTER, otherClusters, panelIsolationTests, type Series } from "./neighbours.ts";
import { metricsIn, type Rule, ruleFile, rulesOf } from "./rule-file.ts";

const RUNBOOKS = "https://runbooks.test";

/** Go's templates as far as summaries use them. */
const filled = (text: string, labels: Readonly<Record<string, string>>): string =>
  text.replace(/\{\{ \$labels\.(\w+) \}\}/g, (_, name: string) => labels[name] ?? "");

const isCaseOf = ({ alert, labels: { severity } }: Rule, one: Case): boolean =>
  one.alert === alert && (one.labels["severity"] ?? severity) === severity;

/** The alert that promtool expects. Values in summaries are not compared. */
function expectedAlert(rule: Rule, labels: Case["labels"]): object {
  const { description, summary, runbook_url: runbook } = rule.annotations;
  return {
    exp_labels: { ...rule.labels, ...labels },
    exp_annotations: {
      summary: filled(summary, labels),
      description: filled(description, labels),
      runbook_url: runbook,
    },
  };
}

/** The case alone, and among neighbours. Two of those have the same fault, and each must get its own alert. */
function testsOf(rule: Rule, one: Case): object[] {
  const own = Object.entries(one.series).map(([series, values]) => ({ series, values }));
  const faulty = otherClusters("faulty");
  const neighbours = [...copiedTo(faulty, own), ...neighbourSeries(metricsIn(rule.expr), one.clearAtMinute)];
  // An alert about the operator has the same labels for all Clusters.
  const labelSets = new Set([OWN_CLUSTER, ...faulty].map((name) => inCluster(JSON.stringify(one.labels), name)));
  const at = (minute: number, alerts: readonly Case["labels"][]): object => ({
    eval_time: `${minute}m`,
    alertname: one.alert,
    exp_alerts: alerts.map((labels) => expectedAlert(rule, labels)),
  });
  const testOf = (name: string, series: readonly Series[], alerts: readonly Case["labels"][]): object => ({
    name,
    interval: "1m",
    input_series: series,
    alert_rule_test: [
      ...(one.waitsAtMinute === undefined ? [] : [at(one.waitsAtMinute, [])]),
      at(one.firesAtMinute, alerts),
      at(one.clearAtMinute, []),
    ],
  });
  const allAlerts = Array.from(labelSets, (labels) => JSON.parse(labels) as Case["labels"]);
  return [testOf("alone", own, [one.labels]), testOf("among neighbours", [...own, ...neighbours], allAlerts)];
}

function run(program: string, args: readonly string[], folder: string): void {
  const { status, stdout, stderr } = spawnSync(program, args, { cwd: folder, encoding: "utf8" });
  if (status === 0) return;
  process.stderr.write(`rules: promtool ${args.join(" ")} ended with ${status}\n${stdout}${stderr}`);
  process.exit(1);
}

const program = prometheusProgram("promtool");
// A summary's value is told by its template in the cases that fire; the tests compare everything else.
const text = readFileSync(ruleFile, "utf8").replaceAll("RUNBOOKS", RUNBOOKS);
const rules = rulesOf(text);
const withoutValues = text.replace(/\{\{ \$value[^}]*\}\}/g, "some");
const folder = mkdtempSync(path.join(tmpdir(), "tidemark-rules-"));
try {
  writeFileSync(path.join(folder, "as-shipped.yaml"), text);
  writeFileSync(path.join(folder, "rules.yaml"), withoutValues);
  const tested = rulesOf(withoutValues);
  const tests = cases.flatMap((one) => {
    const rule = tested.find((candidate) => isCaseOf(candidate, one));
    if (rule === undefined) throw new Error(`there is a case of ${one.alert}, which is no alert`);
    return testsOf(rule, one);
  });
  const untested = rules.filter((rule) => !cases.some((one) => isCaseOf(rule, one)));
  if (untested.length > 0) throw new Error(`no case fires ${untested.map(({ alert }) => alert).join(", ")}`);
  tests.push(...missingSeriesTests(rules), ...panelIsolationTests());
  writeFileSync(path.join(folder, "tests.json"), JSON.stringify({ rule_files: ["rules.yaml"], tests }));
  run(program, ["check", "rules", "as-shipped.yaml"], folder);
  run(program, ["test", "rules", "tests.json"], folder);
} finally {
  rmSync(folder, { recursive: true });
}
process.stdout.write(
  `rules: ${rules.length} rules, each seen firing by its fault and clearing without it, by promtool\n`,
);
