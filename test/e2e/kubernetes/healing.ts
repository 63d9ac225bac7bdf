import { customResource } from "../../harness/custom-resource.ts";
import { until } from "../../harness/kubernetes/shell.ts";
import { killContainer } from "./containers.ts";
import { type Context, PARTITIONS } from "./context.ts";
import { nodeOf, type Place } from "./kube.ts";
import type { Load } from "./load.ts";
import { whileWriting } from "./redundancy.ts";

export const TOPIC = "orders";
export const DELAY_MS = 8000;

/** Runs `act` on a new Cluster under an `acks=all` writer, and reads everything back while the faults still last. */
export async function withHealingCluster(
  context: Context,
  { cluster, spec }: { cluster: Place; spec: object },
  act: (load: Load) => Promise<string>,
): Promise<string> {
  const { kube } = context;
  await kube.makeNamespace(cluster.namespace);
  const config = { "replica.reassign.after.ms": DELAY_MS };
  await kube.apply(customResource("Cluster", cluster, { ...spec, security: "Open", config }));
  try {
    await kube.condition("Cluster", cluster, { type: "Reconciled" });
    await context.makeTopic(TOPIC, cluster);
    const target = { bootstrap: await context.bootstrap(cluster), topic: TOPIC, partitions: PARTITIONS };
    return await whileWriting({ context, target }, act);
  } finally {
    await kube.core.deleteNamespace({ name: cluster.namespace });
    await kube.kubectl(["uncordon", "--selector=kubernetes.io/hostname"]);
  }
}

/** Kills a broker. Its next pod stays unschedulable, because the node with its local volume is cordoned. */
export async function killForGood({ kube }: Context, cluster: Place, broker: number): Promise<void> {
  const pod = await kube.brokerPod(cluster, broker);
  await kube.kubectl(["cordon", nodeOf(pod)]);
  await killContainer(pod);
  const name = pod.metadata?.name ?? "";
  await kube.core.deleteNamespacedPod({ namespace: cluster.namespace, name, gracePeriodSeconds: 0 });
  await kube.condition("Cluster", cluster, { type: "Degraded" });
}

/** Waits until every partition has three replicas, of which `count` are in sync on different nodes. */
export async function inSyncOnNodes(context: Context, cluster: Place, count: number): Promise<void> {
  const isSpread = async (): Promise<boolean> => {
    const pods = await context.kube.brokerPods(cluster);
    const nodes = new Map(pods.map((pod) => [pod.metadata?.name, nodeOf(pod)]));
    const partitions = await context.partitions(TOPIC, cluster);
    const spread = partitions.filter(({ replicas, isr }) => {
      const used = new Set(isr.map((broker) => nodes.get(`${cluster.name}-broker-${broker}`) ?? ""));
      return replicas.length === 3 && used.size === count && !used.has("");
    });
    return spread.length === PARTITIONS;
  };
  await until(`every partition is in sync on ${count} nodes`, isSpread, { limitMs: 240_000, stepMs: 500 });
}
