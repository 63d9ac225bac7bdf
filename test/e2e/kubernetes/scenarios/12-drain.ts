import { until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "../context.ts";
import { mayBeEvicted } from "../eviction.ts";
import { isPodReady, nodeOf } from "../kube.ts";
import type { Load } from "../load.ts";

export const name = "drain each node in turn";

/** The longest silence of any partition, whatever else runs on the node. */
const GAP_MS_MAX = 1500;

/** The node of the operator that decides first: its Lease has moved on by the time the others' turn comes. */
async function nodesInTurn({ kube, cluster, operatorNamespace }: Context): Promise<string[]> {
  const first = nodeOf(await kube.activeOperator(operatorNamespace));
  const nodes = new Set((await kube.brokerPods(cluster)).map(nodeOf));
  return [...nodes].sort((a, b) => Number(b === first) - Number(a === first));
}

async function areBack({ kube, cluster, operatorNamespace }: Context, brokers: number): Promise<boolean> {
  const pods = await kube.brokerPods(cluster);
  const operators = await kube.operatorPods(operatorNamespace);
  return pods.length === brokers && pods.every(isPodReady) && operators.filter(isPodReady).length >= 2;
}

/** Drains one node, and says for how long a partition was silent meanwhile. */
async function drain(context: Context, load: Load, node: string): Promise<string> {
  const { kube, cluster, operatorNamespace } = context;
  const pods = await kube.brokerPods(cluster);
  const hasOperator = nodeOf(await kube.activeOperator(operatorNamespace)) === node;
  load.forgetGaps();
  const args = ["--ignore-daemonsets", "--delete-emptydir-data", "--force", "--timeout=90s"];
  try {
    await kube.kubectl(["drain", node, ...args]);
    await load.goesOn();
    for (const other of pods.filter((pod) => nodeOf(pod) !== node)) {
      if (await mayBeEvicted(context, other)) throw new Error(`${other.metadata?.name} may be evicted too`);
    }
  } finally {
    await kube.kubectl(["uncordon", node]);
    const isWhole = (): Promise<boolean> => areBack(context, pods.length);
    await until(`what ran on ${node} is Ready again`, isWhole, { limitMs: 120_000, stepMs: 250 });
  }
  const gapMs = Math.round(load.gapMs());
  const told = `${node}${hasOperator ? " with the active operator" : ""} ${gapMs} ms`;
  if (gapMs > GAP_MS_MAX) throw new Error(`draining ${told}: a partition was silent for longer than ${GAP_MS_MAX} ms`);
  return told;
}

/** As an administrator upgrades nodes: one after the other. While a drained broker is away, no other may be evicted. */
export async function run(context: Context): Promise<string> {
  const outcome = await context.underLoad(async (_topic, load) => {
    const told: string[] = [];
    for (const node of await nodesInTurn(context)) told.push(await drain(context, load, node));
    return `longest silence by drained node: ${told.join(", ")}`;
  });
  return `${outcome.told}; ${figuresOf(outcome)}`;
}
