import path from "node:path";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { NEWEST_RELEASE } from "../../../harness/releases.ts";
import type { Context } from "../context.ts";
import { earlierChart } from "../earlier.ts";
import { GROUP, isPodReady } from "../kube.ts";
import { clientOf } from "../secured-client.ts";
import { CHART_VALUES } from "../version-changes.ts";

export const name = "Secured follows the running brokers, and neither a rollback nor a pruned spec opens a Cluster";

const chart = path.join(import.meta.dirname, "../../../../charts/tidemark");
const CLUSTER = { namespace: "rolled-back", name: "vault" };
const BROKERS = [0, 1, 2];
const WAIT = ["--wait", "--timeout=120s"];
const SECURE = { security: "Secure", allowedNamespaces: { from: "All", limits: [{ maxPartitions: 10 }] } };

const applyCluster = ({ kube }: Context, spec: object): Promise<void> =>
  kube.apply(
    customResource("Cluster", CLUSTER, {
      replicas: BROKERS.length,
      storage: { size: "1Gi", deletionPolicy: "Delete" },
      ...spec,
    }),
  );

/** The brokers that serve a client without TLS and credentials. */
async function openBrokers({ kube }: Context): Promise<string[]> {
  const answers = (await kube.brokerPods(CLUSTER)).map(async ({ metadata, status }) => {
    if (status?.podIP === undefined) return [];
    const admin = clientOf(`${status.podIP}:9092`, {}).admin();
    try {
      await admin.connect();
      return [metadata?.name ?? ""];
    } catch {
      return [];
    } finally {
      await admin.disconnect();
    }
  });
  return (await Promise.all(answers)).flat();
}

async function expectClosed(context: Context, when: string): Promise<void> {
  const open = await openBrokers(context);
  if (open.length > 0) throw new Error(`${when}, ${open.join(", ")} served an anonymous plaintext client`);
}

async function isSecured({ kube }: Context): Promise<boolean> {
  const { conditions = [] } = (await kube.read("Cluster", CLUSTER))?.status ?? {};
  return conditions.some(({ type, status }) => type === "Secured" && status === "True");
}

const podUids = async ({ kube }: Context): Promise<string> =>
  (await kube.brokerPods(CLUSTER)).map(({ metadata }) => metadata?.uid).join();

/** Secures the open Cluster, at first with a roll that fails. */
async function secure(context: Context): Promise<void> {
  const { kube } = context;
  await applyCluster(context, { ...SECURE, image: "Not/An/Image" });
  await kube.condition("Cluster", CLUSTER, { type: "Progressing", status: "False", reason: "RollFailed" });
  await kube.condition("Cluster", CLUSTER, { type: "Secured", status: "False", reason: "Open" });
  if ((await openBrokers(context)).length === 0) throw new Error("the probe finds no open broker in an open Cluster");
  await applyCluster(context, SECURE);
  await until("the Cluster is Secured", () => isSecured(context), { limitMs: 180_000 });
  await expectClosed(context, "when Secured became True");
  await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
}

async function rollsClosedTo(context: Context, tag: string): Promise<void> {
  const { kube } = context;
  const open = new Set<string>();
  const isRolled = async (): Promise<boolean> => {
    for (const broker of await openBrokers(context)) open.add(broker);
    const pods = await kube.brokerPods(CLUSTER);
    const rolled = pods.filter((pod) => isPodReady(pod) && pod.spec?.containers[0]?.image?.endsWith(`:${tag}`));
    return rolled.length === BROKERS.length;
  };
  await until(`the brokers run ${tag}`, isRolled, { limitMs: 300_000, stepMs: 1000 });
  if (open.size > 0) throw new Error(`during the roll to ${tag}, ${[...open].join(", ")} served an anonymous client`);
  await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
  await expectClosed(context, `after the roll to ${tag}`);
}

/** Applies the Cluster as a CRD without its protections would store it. */
async function staysSecure(context: Context): Promise<void> {
  const { kube } = context;
  const held = { type: "Reconciled", status: "False", reason: "SecurityRemoved" };
  const pods = await podUids(context);
  await applyCluster(context, { allowedNamespaces: { from: "All" } });
  const { status } = await kube.condition("Cluster", CLUSTER, held);
  const message = status?.conditions?.find(({ type }) => type === "Reconciled")?.message ?? "";
  if (!message.includes("authorization, tenant limits")) throw new Error(`the condition says: ${message}`);
  await kube.condition("Cluster", CLUSTER, { type: "Secured" });
  if ((await podUids(context)) !== pods) throw new Error("brokers were restarted");
  await kube.core.deleteNamespacedPod({ namespace: CLUSTER.namespace, name: `${CLUSTER.name}-broker-0` });
  const isBack = async (): Promise<boolean> =>
    (await podUids(context)) !== pods && (await kube.brokerPods(CLUSTER)).filter(isPodReady).length === BROKERS.length;
  await until("the deleted broker is ready again", isBack, { limitMs: 120_000 });
  await expectClosed(context, "after a pod restarted");
}

export async function run(context: Context): Promise<string> {
  const { kube, cluster: main } = context;
  const [operator] = await kube.operatorPods(context.operatorNamespace);
  const current = { chart, tag: operator?.spec?.containers[0]?.image?.split(":").at(-1) ?? "" };
  const upgrade = (to: typeof current, ...more: string[]): Promise<string> => {
    const values = ["--reset-values", "--set", [`image.tag=${to.tag}`, ...CHART_VALUES, ...more].join()];
    return context.helm(["upgrade", context.release, to.chart, ...values, ...WAIT]);
  };
  // The Cluster of the other scenarios would be rolled four times.
  const pauseMain = (value: string | null): Promise<string> =>
    context.patch(`cluster/${main.name}`, main.namespace, {
      metadata: { annotations: { [`${GROUP}/pause-reconciliation`]: value } },
    });
  const earlier = await earlierChart(NEWEST_RELEASE);
  let isCurrent = false;
  try {
    await pauseMain("true");
    await upgrade(earlier);
    // A pruned spec falls back to the level that the Cluster was created with.
    await upgrade(current, "clusterSecurity=Open");
    await kube.makeNamespace(CLUSTER.namespace);
    await applyCluster(context, {});
    await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
    await secure(context);
    await context.helm(["rollback", context.release, ...WAIT]);
    await rollsClosedTo(context, earlier.tag);
    await upgrade(current);
    isCurrent = true;
    await rollsClosedTo(context, current.tag);
    await staysSecure(context);
    await applyCluster(context, SECURE);
    await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
    await expectClosed(context, "after the manifest was applied again");
    return (
      `Secured was False after RollFailed and during the roll; closed during a rollback to ${earlier.tag} and an ` +
      "upgrade; with a pruned spec: SecurityRemoved, no broker rolled, a restarted broker stayed secure"
    );
  } finally {
    if (!isCurrent) await upgrade(current);
    await pauseMain(null);
    await kube.kubectl(["delete", "namespace", CLUSTER.namespace, "--ignore-not-found", "--wait=false"]);
  }
}
