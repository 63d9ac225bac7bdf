import path from "node:path";
import { stateFolder } from "./cluster/settings.ts";
import { until } from "./cluster/shell.ts";
import { Context } from "./context.ts";
import { saveFailureLogs } from "./failure-logs.ts";
import { GROUP, Kube, OPERATOR_NAME, VERSION } from "./kube.ts";
import { resolvePodNames } from "./names.ts";
import { Nodes } from "./nodes.ts";
import { followRoutes } from "./routes.ts";
import { exitWithCaller, replaceRoutes } from "./scenario-container.ts";
import { loadScenarios } from "./scenario-list.ts";

/*
 * Installs the chart and runs the scenarios, in the container that main.ts starts. It prints one line per scenario, and
 * exits with 1 if one fails.
 *   run-scenarios.ts KUBECONFIG IMAGE_TAG [core | NUMBER…]
 */

const root = path.join(import.meta.dirname, "../../..");
const OPERATOR_NAMESPACE = "tidemark-system";
const CLUSTER = { namespace: "tidemark-e2e", name: "main" };
const RELEASE = "tidemark";

const say = (line: string): void => void process.stdout.write(`${line}\n`);
const wordsOf = (error: unknown): string => {
  if (!Error.isError(error)) return String(error);
  return error.message.split("\n")[0] ?? "";
};

async function install(context: Context, tag: string): Promise<void> {
  const { kube } = context;
  await kube.makeNamespace(OPERATOR_NAMESPACE);
  const chart = path.join(root, "charts/tidemark");
  // The scenarios' kafkajs clients cache no addresses. Scenario 45 tests the default with Java's DNS cache.
  const values = [
    "--set",
    `image.tag=${tag}`,
    "--set",
    "rbac.nodes=true,rbac.lostVolumes=true,clientDnsCacheSeconds=0",
  ];
  await context.helm(["upgrade", "--install", RELEASE, chart, ...values, "--wait", "--timeout=100s"]);
  const isActive = async (): Promise<boolean> => (await kube.activeOperator(OPERATOR_NAMESPACE)) !== null;
  await until(`${OPERATOR_NAME} holds its Lease`, isActive, { limitMs: 30_000 });
}

async function makeCluster(kube: Kube): Promise<void> {
  await kube.makeNamespace(CLUSTER.namespace);
  await kube.apply({
    apiVersion: `${GROUP}/${VERSION}`,
    kind: "Cluster",
    metadata: CLUSTER,
    spec: {
      replicas: 3,
      storage: { size: "1Gi", deletionPolicy: "Delete" },
      rack: { topologyKey: "topology.kubernetes.io/zone" },
    },
  });
  await kube.condition("Cluster", CLUSTER, { type: "Ready" });
}

/** What an earlier run left is not built upon. */
async function removeEarlier(kube: Kube): Promise<void> {
  const names = [
    OPERATOR_NAMESPACE,
    CLUSTER.namespace,
    "quickstart",
    "disasters",
    "disasters-team",
    "doomed",
    "drained",
    "applied-again",
    "backed-up",
    "backed-up-copy",
    "outside",
    "gateway",
    "closed",
    "metadata-lost",
    "mirrored",
    "healed",
    "node-deleted",
    "hundred-brokers",
    "hundred-clusters",
    "large-nodes",
    "rolled-back",
    "secured-live",
    "shop",
    "shop-billing",
    "restored",
    "restored-team",
    "shared",
    "team",
    "tiered",
    "with-console",
  ];
  for (const name of names) {
    if ((await kube.namespace(name)) !== null) await kube.core.deleteNamespace({ name });
  }
  const areGone = async (): Promise<boolean> => {
    const found = await Promise.all(names.map((name) => kube.namespace(name)));
    return found.every((namespace) => namespace === null);
  };
  await until("namespaces of an earlier run are gone", areGone, { limitMs: 120_000 });
}

const counts = { passed: 0, failed: 0 };

async function report(kube: Kube, id: string, step: { name: string; act(): Promise<string> }): Promise<boolean> {
  const started = new Date();
  const seconds = (): string => `[${((Date.now() - started.getTime()) / 1000).toFixed(0)} s]`;
  try {
    say(`ok      ${step.name}: ${await step.act()} ${seconds()}`);
    counts.passed++;
    return true;
  } catch (error) {
    say(`FAILED  ${step.name}: ${wordsOf(error)} ${seconds()}`);
    if (process.env["DEBUG"] !== undefined && Error.isError(error)) say(error.stack ?? "");
    say(`        logs are in ${await saveFailureLogs(kube, { id, error, started })}`);
    counts.failed++;
    return false;
  }
}

async function main([kubeconfigFile = "", tag = "", ...numbers]: readonly string[]): Promise<void> {
  exitWithCaller();
  const scenarios = await loadScenarios(numbers);
  const kube = new Kube(kubeconfigFile);
  followRoutes(kubeconfigFile, replaceRoutes);
  const hostsFile = path.join(stateFolder, "pods.hosts");
  const names = await resolvePodNames(kube, hostsFile);
  const places = { hostsFile, cluster: CLUSTER, operatorNamespace: OPERATOR_NAMESPACE, release: RELEASE };
  const context = new Context({ kube, nodes: new Nodes(kube), ...places });
  const prepare = async (): Promise<string> => {
    await removeEarlier(kube);
    await install(context, tag);
    await makeCluster(kube);
    await context.admitScenarios(CLUSTER.namespace);
    return `the chart's operator serves a Cluster of three brokers`;
  };
  if (await report(kube, "install", { name: "helm install", act: prepare })) {
    for (const [number, { name, run }] of scenarios) {
      await report(kube, number, { name: `${number} ${name}`, act: () => run(context) });
    }
    await report(kube, "read-back", { name: "everything read back", act: () => context.checkEverything() });
  }
  await names.stop();
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  counts.failed++;
  process.stderr.write(`e2e: ${wordsOf(error)}\n`);
}
say(`e2e-kubernetes: ${counts.passed} passed, ${counts.failed} failed`);
process.exit(counts.failed === 0 && counts.passed > 0 ? 0 : 1);
