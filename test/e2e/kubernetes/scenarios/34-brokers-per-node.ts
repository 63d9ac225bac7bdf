import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf, PARTITIONS } from "../context.ts";
import { isPodReady, nodeOf } from "../kube.ts";
import { Load } from "../load.ts";
import { roll } from "../roll.ts";

export const name = "two brokers on each node: scale, roll, reschedule";

const cluster = { namespace: "large-nodes", name: "paired" };
const TOPIC = "orders";
const PATIENTLY = { limitMs: 300_000, stepMs: 500 };

/** By broker. */
async function nodesOf({ kube }: Context): Promise<string[]> {
  const { length } = await kube.brokerPods(cluster);
  return Promise.all(Array.from({ length }, async (_, broker) => nodeOf(await kube.brokerPod(cluster, broker))));
}

/** Waits until so many brokers hold replicas, all in sync, and no node has two of one partition. */
async function settled(context: Context, brokers: number): Promise<void> {
  const { kube } = context;
  const isSettled = async (): Promise<boolean> => {
    const [nodes, partitions] = [await nodesOf(context), await context.partitions(TOPIC, cluster)];
    const isApart = ({ replicas, isr }: (typeof partitions)[number]): boolean =>
      replicas.length === 2 && new Set(isr.map((broker) => nodes[broker])).size === 2;
    const holders = new Set(partitions.flatMap(({ replicas }) => replicas));
    return nodes.length === brokers && holders.size === brokers && partitions.every(isApart);
  };
  await until(`${brokers} brokers hold replicas, each on another node`, isSettled, PATIENTLY);
  await kube.condition("Cluster", cluster, { type: "Reconciled" });
  await kube.condition("Cluster", cluster, { type: "ReplicasSpread" });
}

async function scaleTo(context: Context, replicas: number): Promise<void> {
  await context.patch(`cluster/${cluster.name}`, cluster.namespace, { spec: { replicas } });
  await settled(context, replicas);
  const nodes = await nodesOf(context);
  if (nodes.some((node, broker) => nodes.indexOf(node) !== broker - (broker % 2))) {
    throw new Error(`consecutive brokers do not share nodes in pairs: ${nodes.join(", ")}`);
  }
}

/** Rolls, and sees that two brokers are away at once, and never those of two nodes. */
async function rollByNodes(context: Context): Promise<void> {
  let [awayMax, nodesMax] = [0, 0];
  await roll({ kube: context.kube, cluster }, async () => {
    const away = (await context.kube.brokerPods(cluster)).filter((pod) => !isPodReady(pod));
    awayMax = Math.max(awayMax, away.length);
    nodesMax = Math.max(nodesMax, new Set(away.map(nodeOf).filter((node) => node !== "")).size);
  });
  if (awayMax !== 2 || nodesMax !== 1) throw new Error(`up to ${awayMax} brokers of ${nodesMax} nodes were away`);
}

/** Has both replicas of one partition rescheduled to the node that is free. */
async function crowd(context: Context): Promise<void> {
  const { kube } = context;
  const used = [...new Set(await nodesOf(context))];
  const [first] = await context.partitions(TOPIC, cluster);
  await kube.kubectl(["cordon", ...used]);
  try {
    for (const broker of first?.replicas ?? []) {
      await kube.kubectl(["--namespace", cluster.namespace, "delete", "pod", `${cluster.name}-broker-${broker}`]);
      const isMoved = async (): Promise<boolean> => {
        const pod = await kube.brokerPod(cluster, broker);
        return isPodReady(pod) && !used.includes(nodeOf(pod));
      };
      await until(`broker ${broker} is Ready on the free node`, isMoved, PATIENTLY);
      await settled(context, 4);
    }
  } finally {
    await kube.kubectl(["uncordon", ...used]);
  }
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  await kube.makeNamespace(cluster.namespace);
  // Data that goes with its pod lets a pod change its node.
  const place = { storage: { ephemeral: true }, rack: { topologyKey: "topology.kubernetes.io/zone" } };
  const spec = { replicas: 4, security: "Open", brokersPerNode: 2, ...place };
  await kube.apply(customResource("Cluster", cluster, spec));
  try {
    await context.makeTopic(TOPIC, cluster, { replicationFactor: 2, config: { "min.insync.replicas": "1" } });
    await scaleTo(context, 4);
    const target = { bootstrap: await context.bootstrap(cluster), topic: TOPIC, partitions: PARTITIONS };
    const load = await Load.start(target);
    let figures: string;
    try {
      await scaleTo(context, 6);
      await rollByNodes(context);
      await scaleTo(context, 4);
      await crowd(context);
      await load.goesOn();
    } finally {
      figures = figuresOf(await load.stop());
    }
    await context.check(target, load.ackedOf());
    return `2 nodes, 3, rolled by nodes, 2; replicas that met on one node were moved apart; ${figures}`;
  } finally {
    await kube.core.deleteNamespace({ name: cluster.namespace });
  }
}
