import { until } from "../cluster/shell.ts";
import type { Context } from "../context.ts";
import { inSyncOnNodes, killForGood, TOPIC, withHealingCluster } from "../healing.ts";
import { nodeOf } from "../kube.ts";

export const name = "heal a broker that cannot start, then lose a second one";

const cluster = { namespace: "healed", name: "four" };
const BROKERS = [0, 1, 2, 3];

export function run(context: Context): Promise<string> {
  const { kube } = context;
  const spread = [{ topologyKey: "kubernetes.io/hostname", maxSkew: 1, whenUnsatisfiable: "DoNotSchedule" }];
  const spec = { replicas: BROKERS.length, storage: { size: "1Gi" }, topologySpreadConstraints: spread };
  return withHealingCluster(context, { cluster, spec }, async () => {
    await inSyncOnNodes(context, cluster, 3);
    const nodes = await Promise.all(BROKERS.map(async (broker) => nodeOf(await kube.brokerPod(cluster, broker))));
    const holders = (await context.partitions(TOPIC, cluster)).flatMap(({ replicas }) => replicas);
    // Only a broker that shares its node can be healed without losing the spread.
    const first = holders.find((broker) => nodes.filter((node) => node === nodes[broker]).length === 2)!;
    const second = BROKERS.find((broker) => nodes[broker] !== nodes[first])!;
    const startedMs = performance.now();
    await killForGood(context, cluster, first);
    await kube.condition("Cluster", cluster, { type: "Healing", status: "False", reason: "Healed" });
    await inSyncOnNodes(context, cluster, 3);
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(0);
    const get = ["--namespace", cluster.namespace, "get", "pdb", cluster.name];
    const allowsOne = async (): Promise<boolean> =>
      (await kube.kubectl([...get, "--output=jsonpath={.status.disruptionsAllowed}"])) === "1";
    await until("the PodDisruptionBudget allows one eviction", allowsOne, { limitMs: 120_000, stepMs: 500 });
    await killForGood(context, cluster, second);
    await inSyncOnNodes(context, cluster, 2);
    return `three replicas ${seconds} s after broker ${first} was lost; writes continued without broker ${second}`;
  });
}
