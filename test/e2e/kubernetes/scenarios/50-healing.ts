import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { inSyncOnNodes, killForGood, TOPIC, withHealingCluster } from "../healing.ts";
import { nodeOf, type Resource } from "../kube.ts";

export const name = "heal a broker that cannot start, stall a scale-down, rename a Topic, lose a second broker";

const cluster = { namespace: "healed", name: "four" };
const BROKERS = [0, 1, 2, 3];
const LAST_BROKER = 3;

/** The last broker cannot be drained while another one is down: the two that remain cannot hold three replicas. */
async function stallScaleDown({ kube }: Context, down: number): Promise<void> {
  const scale = ["--namespace", cluster.namespace, "scale", `cluster/${cluster.name}`];
  await kube.kubectl([...scale, `--replicas=${LAST_BROKER}`]);
  const stalled = { type: "Stalled", reason: "ScaleDownBlocked", limitMs: 60_000 };
  const { status } = await kube.condition("Cluster", cluster, stalled);
  const messageOf = (type: string): string => status?.conditions?.find((one) => one.type === type)?.message ?? "";
  if (!messageOf("Stalled").toLowerCase().includes(`broker ${down} is down`)) {
    throw new Error(`the stalled scale-down does not name broker ${down}: ${messageOf("Stalled")}`);
  }
  if (messageOf("Ready") !== "3 of 4 brokers are serving.") throw new Error(`Ready says: ${messageOf("Ready")}`);
  await kube.kubectl([...scale, `--replicas=${BROKERS.length}`]);
  await kube.condition("Cluster", cluster, { type: "Stalled", status: "False" });
}

/** As GitOps does: applies the new Topic, and then prunes the old one. `withHealingCluster` reads the records back. */
async function renameTopic({ kube }: Context): Promise<void> {
  const { namespace } = cluster;
  const old = await kube.condition("Topic", { namespace, name: TOPIC }, { type: "Ready" });
  const renamed = { namespace, name: `${TOPIC}-renamed` };
  const spec = { ...old.spec, topicName: TOPIC };
  await kube.apply(customResource("Topic", renamed, spec));
  await kube.condition("Topic", renamed, { type: "Ready", status: "False", reason: "ResourceConflict" });
  await kube.kubectl(["--namespace", namespace, "delete", `topic/${TOPIC}`, "--timeout=30s"]);
  const idOf = ({ status }: Resource): unknown => status?.["topicId"];
  const id = idOf(await kube.condition("Topic", renamed, { type: "Ready" }));
  if (id === undefined || id !== idOf(old)) throw new Error(`the topic id changed from ${idOf(old)} to ${id}`);
}

export function run(context: Context): Promise<string> {
  const { kube } = context;
  // By default, the tainted control plane would count as a node without brokers.
  const overWorkers = { topologyKey: "kubernetes.io/hostname", nodeTaintsPolicy: "Honor" };
  const spread = [{ ...overWorkers, maxSkew: 1, whenUnsatisfiable: "DoNotSchedule" }];
  const spec = { replicas: BROKERS.length, storage: { size: "1Gi" }, topologySpreadConstraints: spread };
  return withHealingCluster(context, { cluster, spec }, async () => {
    await inSyncOnNodes(context, cluster, 3);
    const nodes = await Promise.all(BROKERS.map(async (broker) => nodeOf(await kube.brokerPod(cluster, broker))));
    const holders = (await context.partitions(TOPIC, cluster)).flatMap(({ replicas }) => replicas);
    // Only a broker that shares its node can be healed without losing the spread.
    const sharesNode = (broker: number): boolean => nodes.filter((node) => node === nodes[broker]).length === 2;
    const first = holders.find((broker) => broker !== LAST_BROKER && sharesNode(broker))!;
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
    // A stall is reported after 30 s, which leaves time for the rename.
    await Promise.all([stallScaleDown(context, first), renameTopic(context)]);
    await killForGood(context, cluster, second);
    await inSyncOnNodes(context, cluster, 2);
    return `three replicas ${seconds} s after broker ${first} was lost; writes continued without broker ${second}`;
  });
}
