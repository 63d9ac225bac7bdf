import { until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "../context.ts";
import { nodeOf } from "../kube.ts";
import type { Load } from "../load.ts";
import { withShortProbation } from "../probation.ts";

export const name = "partition a leader's node from the network, then pause a leader's node";

/** As for a lost node. */
const GAP_MS_MAX = 6000;
/**
 * Added if the active operator is on the node: the standby's delay in docs/reference/operator.md. A paused operator's
 * port still accepts connections, so the standby waits for the whole Lease.
 */
const TAKEOVER_MS_MAX = { partition: 6000, pause: 16_000 };

/** Replacing a disk leaves two brokers on one node, without which no write could succeed. */
async function nodeOfLoneLeader(context: Context, topic: string): Promise<string | null> {
  const { kube, cluster } = context;
  const used = (await kube.brokerPods(cluster)).map(nodeOf);
  for (const { leader } of await context.partitions(topic)) {
    const node = nodeOf(await kube.brokerPod(cluster, leader));
    if (used.indexOf(node) === used.lastIndexOf(node)) return node;
  }
  return null;
}

/** Returns the longest gap. The broker survives the fault, and afterwards still believes that it is the leader. */
async function silence(context: Context, load: Load, fault: "partition" | "pause"): Promise<string> {
  const { kube, nodes, cluster, operatorNamespace } = context;
  const { topic } = load.target;
  const node = await until("a leader is alone on its node", () => nodeOfLoneLeader(context, topic));
  const hasOperator = nodeOf(await kube.activeOperator(operatorNamespace)) === node;
  load.forgetGaps();
  const undo = await nodes[fault](node);
  let gapMs: number;
  try {
    await load.goesOn();
    gapMs = Math.round(load.gapMs());
    await kube.condition("Cluster", cluster, { type: "Degraded" });
    await kube.condition("Cluster", cluster, { type: "Ready" });
  } finally {
    await undo();
  }
  const result = `${fault} of ${node}${hasOperator ? " with the active operator" : ""}: ${gapMs} ms`;
  const allowedMs = GAP_MS_MAX + (hasOperator ? TAKEOVER_MS_MAX[fault] : 0);
  if (gapMs > allowedMs) throw new Error(`a partition was silent for too long; ${result}`);
  await context.whole(topic);
  await kube.condition("Cluster", cluster, { type: "Degraded", status: "False" });
  return result;
}

async function silenceNodes(context: Context): Promise<string> {
  const outcome = await context.underLoad(
    async (_topic, load) => `${await silence(context, load, "partition")}, ${await silence(context, load, "pause")}`,
  );
  return `${outcome.told}; ${figuresOf(outcome)}`;
}

export const run = (context: Context): Promise<string> => withShortProbation(context, () => silenceNodes(context));
