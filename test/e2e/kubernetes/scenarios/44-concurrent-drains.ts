import { setTimeout as sleep } from "node:timers/promises";
import { UNSYNCED } from "#contract/sync-default.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { type Context, figuresOf, PARTITIONS } from "../context.ts";
import { GROUP, isPodReady, nodeOf } from "../kube.ts";
import { Load } from "../load.ts";

export const name = "drain two nodes at once, with two brokers on each and local volumes";

const cluster = { namespace: "drained", name: "paired" };
const BROKERS = 6;
const BROKERS_PER_NODE = 2;
const TOPIC = "orders";
const MIN_ISR = 2;
/** kubectl retries a rejected eviction every 5 s. */
const TWO_RETRIES_MS = 11_000;

/** Other Clusters have budgets of their own, which could block each of the two drains in turn. */
async function drain({ kube }: Context, node: string): Promise<string> {
  const selector = `--pod-selector=${GROUP}/cluster=${cluster.name}`;
  await kube.kubectl(["drain", node, selector, "--delete-emptydir-data", "--timeout=110s"]);
  return node;
}

/** Samples until `signal` aborts. Returns the smallest ISR, and the most brokers that were down at once. */
async function observe(context: Context, signal: AbortSignal): Promise<{ isrMin: number; downMax: number }> {
  let [isrMin, downMax] = [Number.POSITIVE_INFINITY, 0];
  while (!signal.aborted) {
    // A broker that is shutting down may not respond. The next sample is taken from another.
    const partitions = await context.partitions(TOPIC, cluster).catch(() => []);
    isrMin = Math.min(isrMin, ...partitions.map(({ isr }) => isr.length));
    downMax = Math.max(downMax, BROKERS - (await context.kube.brokerPods(cluster)).filter(isPodReady).length);
    await sleep(200);
  }
  return { isrMin, downMax };
}

async function drainBoth(context: Context, load: Load, nodes: readonly string[]): Promise<void> {
  const { kube } = context;
  const finished: string[] = [];
  const drains = nodes.map(async (node) => finished.push(await drain(context, node)));
  await Promise.race(drains);
  await Promise.all([load.goesOn(), sleep(TWO_RETRIES_MS)]);
  if (finished.length > 1) throw new Error("both nodes are drained at the same time");
  await kube.kubectl(["uncordon", ...finished]);
  await Promise.all(drains);
  await load.goesOn();
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  await kube.makeNamespace(cluster.namespace);
  const storage = { size: "1Gi", deletionPolicy: "Delete" };
  // The other scenarios sync by default. A clean stop must lose nothing without that.
  const spec = { replicas: BROKERS, security: "Open", brokersPerNode: BROKERS_PER_NODE, storage, config: UNSYNCED };
  await kube.apply(customResource("Cluster", cluster, spec));
  try {
    await kube.condition("Cluster", cluster, { type: "Reconciled", limitMs: 240_000 });
    await context.makeTopic(TOPIC, cluster);
    const nodes = [...new Set((await kube.brokerPods(cluster)).map(nodeOf))].slice(0, 2);
    const target = { bootstrap: await context.bootstrap(cluster), topic: TOPIC, partitions: PARTITIONS };
    const load = await Load.start(target);
    const done = new AbortController();
    const observing = observe(context, done.signal);
    let figures: string;
    try {
      await drainBoth(context, load, nodes);
    } finally {
      done.abort();
      await kube.kubectl(["uncordon", ...nodes]);
      figures = figuresOf(await load.stop());
    }
    const { isrMin, downMax } = await observing;
    if (isrMin !== MIN_ISR) throw new Error(`the smallest ISR had ${isrMin} replicas`);
    if (downMax !== BROKERS_PER_NODE) throw new Error(`up to ${downMax} brokers were down at once`);
    await kube.condition("Cluster", cluster, { type: "Reconciled" });
    await context.check(target, load.ackedOf());
    return `both drains finished, one after the other; never fewer than ${isrMin} in sync; ${figures}`;
  } finally {
    await kube.core.deleteNamespace({ name: cluster.namespace });
  }
}
