import assert from "node:assert/strict";
import { until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "../context.ts";
import { mayBeEvicted } from "../eviction.ts";
import { nodeOf } from "../kube.ts";
import type { Load } from "../load.ts";
import { withShortProbation } from "../probation.ts";

export const name = "cut a broker from its peers, then demote a broker with spec.demotedBrokers";

/** The guarantee for one degraded broker. */
const GAP_MS_MAX = 15_000;

async function untilEvent(
  { kube, cluster }: Context,
  { reason, text }: { reason: string; text: string },
): Promise<void> {
  await until(`an Event ${reason} says "${text}"`, async () => {
    const { namespace } = cluster;
    const { items } = await kube.core.listNamespacedEvent({ namespace, fieldSelector: `reason=${reason}` });
    return items.some(({ message }) => message?.includes(text));
  });
}

async function untilOutOfIsr(context: Context, topic: string, broker: number): Promise<void> {
  await until(`broker ${broker} is in no ISR`, async () =>
    (await context.partitions(topic)).every(({ isr }) => isr.length === 2 && !isr.includes(broker)),
  );
}

/** The broker still reaches the controller and its clients. @returns the longest gap between acknowledgements. */
async function cutFromPeers(context: Context, load: Load, broker: number): Promise<number> {
  const { kube, nodes, cluster } = context;
  const pod = await kube.brokerPod(cluster, broker);
  const peers = (await kube.brokerPods(cluster)).filter(({ metadata }) => metadata?.uid !== pod.metadata?.uid);
  load.forgetGaps();
  const restoreLinks = await nodes.cutLinks(pod, peers);
  try {
    const { status } = await kube.condition("Cluster", cluster, { type: "Degraded", reason: "BrokerDemoted" });
    const text = `Broker ${broker} on node ${nodeOf(pod)} is demoted, because its replication link`;
    const message = status?.conditions?.find(({ type }) => type === "Degraded")?.message ?? "";
    assert(message.includes(text), `Degraded says: ${message}`);
    await load.goesOn();
    const gapMs = Math.round(load.gapMs());
    await untilOutOfIsr(context, load.target.topic, broker);
    await untilEvent(context, { reason: "BrokerDemoted", text });
    return gapMs;
  } finally {
    await restoreLinks();
  }
}

async function demoteBySpec(context: Context, load: Load, broker: number): Promise<void> {
  const { kube, cluster } = context;
  const setDemoted = (demotedBrokers: number[] | null): Promise<string> =>
    context.patch(`cluster/${cluster.name}`, cluster.namespace, { spec: { demotedBrokers } });
  try {
    await setDemoted([broker, 7]);
    await kube.condition("Cluster", cluster, { type: "Stalled", reason: "BrokerNotFound" });
    await setDemoted([broker]);
    await kube.condition("Cluster", cluster, { type: "Degraded", reason: "DemotionRequested" });
    await kube.condition("Cluster", cluster, { type: "Reconciled" });
    await untilOutOfIsr(context, load.target.topic, broker);
    await load.goesOn();
    await until(`only broker ${broker} can be evicted`, async () => {
      const pods = await Promise.all([0, 1, 2].map((id) => kube.brokerPod(cluster, id)));
      const admitted = await Promise.all(pods.map((pod) => mayBeEvicted(context, pod)));
      return admitted.every((isAdmitted, id) => isAdmitted === (id === broker));
    });
  } finally {
    await setDemoted(null);
  }
}

export async function run(context: Context): Promise<string> {
  const { kube, cluster } = context;
  const processes = await kube.brokerProcesses(cluster);
  const outcome = await withShortProbation(context, () =>
    context.underLoad(async (topic, load) => {
      const broker = await context.leaderOf(topic);
      const gapMs = await cutFromPeers(context, load, broker);
      await kube.condition("Cluster", cluster, { type: "Degraded", status: "False" });
      await untilEvent(context, { reason: "DemotionEnded", text: `broker ${broker} ` });
      await demoteBySpec(context, load, broker);
      assert(gapMs <= GAP_MS_MAX, `a partition was silent for ${gapMs} ms`);
      return `writes resumed ${gapMs} ms after broker ${broker} was cut off`;
    }),
  );
  assert.equal(await kube.brokerProcesses(cluster), processes, "a broker has restarted");
  return `${outcome.told}; ${figuresOf(outcome)}`;
}
