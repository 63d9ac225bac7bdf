import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { parseAllDocuments } from "yaml";
import { shellWord } from "#base/shell-command.ts";
import type { Finding } from "../../../cli/doctor/check.ts";
import type { Report } from "../../../cli/doctor/report.ts";
import { run, until } from "../../harness/kubernetes/shell.ts";
import { root } from "../../harness/root.ts";
import type { Context } from "./context.ts";
import { doctorOf, namesWith, TIDEMARK } from "./doctor-runs.ts";
import type { Kube, Place, Resource } from "./kube.ts";
import { clientOf, settingsOf } from "./secured-client.ts";
import { type Application, servingTopic } from "./serving-application.ts";
import { CHART, CHART_VALUES, stepToInstalled, WAIT } from "./version-changes.ts";

/* An administrator who pastes the commands that `tidemark doctor` prints, while an application runs. */

const QUICKSTART = path.join(root, "examples/quickstart.yaml");
const DEFAULT = { namespace: "doctor-default", name: "quickstart" };
const RISKY = { namespace: "doctor-risky", name: "quickstart" };
const TOPIC = "cities";
const STEP_LIMIT_MS = 300_000;
const PROMETHEUS_GROUP = "monitoring.coreos.com";
const PROMETHEUS_KINDS = ["PodMonitor", "PrometheusRule"];

interface Session {
  readonly kube: Kube;
  readonly cluster: Place;
  /** It has the chart's archive. */
  readonly directory: string;
  /** The checks whose fixes are not applied. */
  readonly skipped: readonly string[];
}

const pluralOf = (kind: string): string => `${kind.toLowerCase()}s`;
const crdNameOf = (kind: string): string => `${pluralOf(kind)}.${PROMETHEUS_GROUP}`;

/** Stands in for the step "Install the Prometheus operator", which has no command. */
async function installPrometheusCrds(kube: Kube): Promise<void> {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema }];
  const crds = PROMETHEUS_KINDS.map((kind) => ({
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: crdNameOf(kind) },
    spec: { group: PROMETHEUS_GROUP, scope: "Namespaced", names: { kind, plural: pluralOf(kind) }, versions },
  }));
  await kube.apply(...crds);
  await kube.kubectl(["wait", "--for=condition=Established", "crd", ...PROMETHEUS_KINDS.map(crdNameOf)]);
}

const paste = ({ directory }: Session, command: string): Promise<string> => {
  const tidemark = `tidemark() { ${shellWord(process.execPath)} ${shellWord(TIDEMARK)} "$@"; }`;
  return run("sh", ["-c", `${tidemark}; ${command}`], { folder: directory, timeoutMs: STEP_LIMIT_MS });
};

const commandsOf = ({ steps }: Finding): string[] => steps.flatMap(({ commands }) => commands);

/** The volumes share the machine's disk, which may be nearly full. */
const failuresOf = ({ checks }: Report): string[] =>
  checks.flatMap(({ name, findings }) =>
    findings.flatMap(({ severity }) => (severity === "failed" && name !== "disk" ? name : [])),
  );

/** Waits for a complete report that `accept` does not throw on, because the status follows a change with a delay. */
function settledReport({ kube, cluster }: Session, accept: (report: Report) => void): Promise<Report> {
  const settled = async (): Promise<Report> => {
    await kube.condition("Cluster", cluster, { type: "Reconciled" });
    const { json: report } = await doctorOf(cluster)<Report>(kube.kubeconfigFile);
    const notChecked = report.checks.flatMap((check) => check.notChecked ?? []);
    assert.ok(notChecked.length === 0, notChecked.join("; "));
    accept(report);
    return report;
  };
  return until("doctor's report has settled", settled, { limitMs: 90_000, stepMs: 2000 });
}

/** Runs the commands of one fix. It must add no failure, and restart the brokers if and only if it says so. */
async function applyFix(session: Session, { finding, before }: { finding: Finding; before: Report }): Promise<Report> {
  const { kube, cluster } = session;
  const processes = await kube.brokerProcesses(cluster);
  for (const command of commandsOf(finding)) await paste(session, command);
  const after = await settledReport(session, (report) => {
    const [now, earlier] = [failuresOf(report), failuresOf(before)];
    const isNoWorse = now.length <= earlier.length && now.every((name) => earlier.includes(name));
    assert.ok(isNoWorse, `the failures ${earlier.join()} became ${now.join()} after: ${finding.fix}`);
    const findings = report.checks.flatMap((check) => check.findings);
    assert.ok(!findings.some(({ fix }) => fix === finding.fix), `doctor still advises: ${finding.fix}`);
  });
  const hasRolled = (await kube.brokerProcesses(cluster)) !== processes;
  assert.equal(hasRolled, finding.clientEffect.rollsBrokers === true, `the effect is not as stated: ${finding.fix}`);
  return after;
}

/** Applies every fix of one report that has commands, in its order. @returns the last report, and their number. */
async function applyFixes(session: Session, application: Application): Promise<{ report: Report; count: number }> {
  let report = await settledReport(session, (one) => assert.ok(!failuresOf(one).includes("health"), "health fails"));
  const findings = report.checks
    .filter(({ name }) => !session.skipped.includes(name))
    .flatMap((check) => check.findings.filter((finding) => commandsOf(finding).length > 0));
  await servingTopic(application, async () => {
    for (const finding of findings) report = await applyFix(session, { finding, before: report });
  });
  return { report, count: findings.length };
}

const brokersOf = ({ namespace, name }: Place, port: string): string[] =>
  [0, 1, 2].map((broker) => `${name}-broker-${broker}.${name}-brokers.${namespace}.svc:${port}`);

/** With the Secret of the quickstart's User. */
async function applicationOf({ kube, cluster }: Session): Promise<Application> {
  const { namespace } = cluster;
  await kube.condition("User", { namespace, name: "app" }, { type: "Ready" });
  const { data = {} } = await kube.core.readNamespacedSecret({ namespace, name: "app-kafka" });
  const read = (key: string): string => Buffer.from(data[key] ?? "", "base64").toString();
  const settings = settingsOf({ ca: read("ca.crt"), username: read("username"), password: read("password") });
  return { brokers: brokersOf(cluster, read("bootstrap.servers").split(":").at(-1)!), settings, topic: TOPIC };
}

const awaitTopic = ({ kube, cluster: { namespace } }: Session): Promise<unknown> =>
  kube.condition("Topic", { namespace, name: TOPIC }, { type: "Ready", limitMs: STEP_LIMIT_MS });

async function fixQuickstart(session: Session): Promise<number> {
  const { kube, cluster } = session;
  await kube.kubectl(["--namespace", cluster.namespace, "apply", "--filename", QUICKSTART]);
  await awaitTopic(session);
  const application = await applicationOf(session);
  const first = await applyFixes(session, application);
  // With zones, doctor also advises follower fetching.
  await installPrometheusCrds(kube);
  const { report, count } = await applyFixes(session, application);
  const remaining = JSON.stringify(report.checks.filter(({ result }) => result !== "passed"));
  assert.ok(failuresOf(report).join() === "backup" && namesWith(report, "warning") === "", remaining);
  return first.count + count;
}

/** The quickstart without security, and with settings that can lose records. */
async function fixRiskyQuickstart(session: Session): Promise<number> {
  const { kube, cluster } = session;
  const changes: Record<string, object> = {
    Cluster: { security: "Open", config: { "log.flush.interval.messages": "1000" } },
    Topic: { deletionPolicy: "Delete", config: { "min.insync.replicas": "1" } },
  };
  const resources = parseAllDocuments(readFileSync(QUICKSTART, "utf8")).map((document) => {
    const { kind, metadata, spec, ...rest } = document.toJS() as Resource & { kind: string };
    return {
      ...rest,
      kind,
      metadata: { ...metadata, namespace: cluster.namespace },
      spec: { ...spec, ...changes[kind] },
    };
  });
  await kube.apply(...resources);
  await awaitTopic(session);
  const where = `--cluster ${cluster.namespace}/${cluster.name} --kubeconfig ${shellWord(kube.kubeconfigFile)}`;
  await paste(session, `tidemark topics create unmanaged --config unclean.leader.election.enable=true ${where}`);

  const anonymous = { brokers: brokersOf(cluster, "9092"), settings: {}, topic: TOPIC };
  const first = await applyFixes(session, anonymous);
  // The fix for security says to move the application before its last step.
  const { report, count } = await applyFixes(session, await applicationOf(session));
  const remaining = JSON.stringify(report.checks.filter(({ result }) => result !== "passed"));
  assert.ok(failuresOf(report).join() === "backup" && namesWith(report, "warning") === "zones", remaining);
  await assert.rejects(clientOf(anonymous.brokers.join(), {}).admin().connect(), "the open listener still serves");
  return first.count + count;
}

/** Starts from the chart's default permissions, and restores the values that the other scenarios need. */
export async function followDoctor(context: Context): Promise<string> {
  const { kube, release } = context;
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-fixes-"));
  const installed = await stepToInstalled(context, "restored");
  const inNamespace = async (cluster: Place, act: (session: Session) => Promise<number>, skipped: string[] = []) => {
    await kube.makeNamespace(cluster.namespace);
    const count = await act({ kube, cluster, directory, skipped });
    await kube.core.deleteNamespace({ name: cluster.namespace });
    return count;
  };
  try {
    const values = [`image.tag=${installed.tag}`, ...CHART_VALUES.filter((value) => !value.startsWith("rbac."))];
    await context.helm(["upgrade", release, CHART, "--reset-values", "--set", values.join(), ...WAIT]);
    await run("helm", ["package", CHART], { folder: directory });
    const ofDefault = await inNamespace(DEFAULT, fixQuickstart);
    // The first Cluster has shown the two rolls for zones.
    const ofRisky = await inNamespace(RISKY, fixRiskyQuickstart, ["zones"]);
    return `${ofDefault} fixes for the quickstart and ${ofRisky} for an open one, no client error`;
  } finally {
    rmSync(directory, { recursive: true, force: true });
    await context.helm(installed.args);
    await kube.kubectl(["delete", "--ignore-not-found", "crd", ...PROMETHEUS_KINDS.map(crdNameOf)]);
    await kube.condition("Cluster", context.cluster, { type: "Reconciled" });
  }
}
