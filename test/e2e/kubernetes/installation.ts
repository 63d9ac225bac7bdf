/* What a program on kind's network needs first: routes and names of pods, the chart, and a Cluster of three brokers. */
import path from "node:path";
import { customResource } from "../../harness/custom-resource.ts";
import { stateFolder } from "../../harness/kubernetes/settings.ts";
import { until } from "../../harness/kubernetes/shell.ts";
import { root } from "../../harness/root.ts";
import { Context } from "./context.ts";
import { Kube, OPERATOR_NAME } from "./kube.ts";
import { resolvePodNames } from "./names.ts";
import { Nodes } from "./nodes.ts";
import { followRoutes } from "./routes.ts";
import { replaceRoutes } from "./scenario-container.ts";

const OPERATOR_NAMESPACE = "tidemark-system";
const CLUSTER = { namespace: "tidemark-e2e", name: "main" };
const RELEASE = "tidemark";

async function installChart(context: Context, settings: readonly string[]): Promise<void> {
  const { kube } = context;
  await kube.makeNamespace(OPERATOR_NAMESPACE);
  const chart = path.join(root, "charts/tidemark");
  const values = settings.flatMap((setting) => ["--set", setting]);
  await context.helm(["upgrade", "--install", RELEASE, chart, ...values, "--wait", "--timeout=100s"]);
  const isActive = async (): Promise<boolean> => (await kube.activeOperator(OPERATOR_NAMESPACE)) !== null;
  await until(`${OPERATOR_NAME} holds its Lease`, isActive, { limitMs: 30_000 });
}

async function makeCluster(kube: Kube): Promise<void> {
  await kube.makeNamespace(CLUSTER.namespace);
  await kube.apply(
    customResource("Cluster", CLUSTER, {
      replicas: 3,
      security: "Open",
      storage: { size: "1Gi", deletionPolicy: "Delete" },
      rack: { topologyKey: "topology.kubernetes.io/zone" },
    }),
  );
  await kube.condition("Cluster", CLUSTER, { type: "Ready" });
}

/** What an earlier run left is not built upon. */
async function removeEarlier(kube: Kube): Promise<void> {
  const names = [
    OPERATOR_NAMESPACE,
    CLUSTER.namespace,
    "quickstart",
    "analytics",
    "checkout",
    "invoicing",
    "shipping",
    "platform",
    "platform-rollback",
    "disasters",
    "disasters-team",
    "doomed",
    "drained",
    "doctor-default",
    "doctor-risky",
    "applied-again",
    "azure",
    "backed-up",
    "backed-up-copy",
    "outside",
    "gateway",
    "closed",
    "metadata-lost",
    "mirrored",
    "healed",
    "node-deleted",
    "new-class",
    "retired",
    "rescued",
    "hundred-brokers",
    "hundred-clusters",
    "large-nodes",
    "rolled-back",
    "secured-live",
    "skipped-release",
    "shop",
    "shop-billing",
    "restored",
    "restored-team",
    "shared",
    "team",
    "tiered",
    "upgraded",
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

/** Makes pods reachable from this process, by address and by name. */
export async function connect(kubeconfigFile: string): Promise<{ context: Context; stop(): Promise<void> }> {
  const kube = new Kube(kubeconfigFile);
  followRoutes(kubeconfigFile, replaceRoutes);
  const hostsFile = path.join(stateFolder, "pods.hosts");
  const names = await resolvePodNames(kube, hostsFile);
  const places = { hostsFile, cluster: CLUSTER, operatorNamespace: OPERATOR_NAMESPACE, release: RELEASE };
  const context = new Context({ kube, nodes: new Nodes(kube), ...places });
  return { context, stop: () => names.stop() };
}

/** Replaces what an earlier run has installed. `settings` are chart values, as KEY=VALUE. */
export async function install(context: Context, settings: readonly string[]): Promise<void> {
  await removeEarlier(context.kube);
  await installChart(context, settings);
  await makeCluster(context.kube);
  await context.admitScenarios(CLUSTER.namespace);
}
