import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import path from "node:path";
import { parseAllDocuments } from "yaml";
import { type NodePlace, nodes as workers, secondSpareNode, spareNode } from "../../../harness/kubernetes/settings.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { DELAY_MS } from "../healing.ts";
import { GROUP, nodeOf } from "../kube.ts";
import { LIGHT } from "../load.ts";
import { keepingRedundancy, spreadOverZones, type Subject, whileWriting, ZONE_LABEL } from "../redundancy.ts";
import { adminCredentials } from "../secured-client.ts";
import { countDeletions, killOperator, PATIENTLY, reported } from "../volumes.ts";

export const name = "retire every node of the production example, then lose a node";

const production = path.join(import.meta.dirname, "../../../../examples/production.yaml");
const cluster = { namespace: "retired", name: "production" };
const TOPIC = "orders";
const PER_NODE = 2;
const BROKERS = PER_NODE * workers.length;
const PARTITIONS = 4;
const BLOCKED = { type: "Stalled", reason: "VolumeReplacementBlocked" };

/** The example, changed only in its sizes and counts. */
function manifests(): string {
  const [example, topic] = parseAllDocuments(readFileSync(production, "utf8"));
  assert(example !== undefined && topic !== undefined, "the example must have a Cluster and a Topic");
  example.setIn(["spec", "replicas"], BROKERS);
  example.setIn(["spec", "brokersPerNode"], PER_NODE);
  example.setIn(["spec", "topologySpreadConstraints", 0, "maxSkew"], PER_NODE);
  example.setIn(["spec", "storage", "size"], "1Gi");
  example.setIn(["spec", "resources", "requests", "cpu"], "250m");
  topic.setIn(["spec", "partitions"], PARTITIONS);
  return `${example}${topic}`;
}

/** An empty list removes the annotation. */
async function retire(context: Context, nodes: readonly NodePlace[]): Promise<void> {
  const annotations = { [`${GROUP}/retire-nodes`]: nodes.map((node) => node.name).join() || null };
  await context.patch(`cluster/${cluster.name}`, cluster.namespace, { metadata: { annotations } });
}

/** Makes an existing node schedulable in a zone, as if it were a new one. */
async function offer({ kube }: Context, node: NodePlace): Promise<void> {
  await kube.kubectl(["label", "node", node.name, "--overwrite", `${ZONE_LABEL}=${node.zone}`]);
  await kube.kubectl(["uncordon", node.name]);
}

/** Adds capacity only when the status asks for it. Each retired node becomes the new node of the next zone. */
async function retireAll(context: Context): Promise<void> {
  const { kube, nodes } = context;
  const deleted = await countDeletions(context, cluster);
  await retire(context, workers);
  await reported(context, cluster, { ...BLOCKED, says: /cordon/i });
  await kube.kubectl(["cordon", ...workers.map((node) => node.name)]);
  await reported(context, cluster, { ...BLOCKED, says: /temporary/i });
  await nodes.add({ ...spareNode, zone: "zone-1" });

  let remaining = workers;
  let emptied: string | null = null;
  while (remaining.length > 0) {
    const says = new RegExp(remaining.map((node) => node.zone).join("|"));
    const zone = await reported(context, cluster, { ...BLOCKED, says });
    const replaced = BROKERS - PER_NODE * remaining.length;
    assert.equal(await deleted(), replaced, `a PVC was deleted before ${zone} had a free node`);
    await reported(context, cluster, { type: "NodesRetired", status: "False" });
    await retire(context, remaining);
    await (emptied === null ? nodes.add({ ...secondSpareNode, zone }) : offer(context, { name: emptied, zone }));
    await until(`a PVC in ${zone} is deleted`, async () => (await deleted()) > replaced, PATIENTLY);
    if (emptied === null) await killOperator(context);
    emptied = remaining.find((node) => node.zone === zone)!.name;
    remaining = remaining.filter((node) => node.zone !== zone);
  }
  await reported(context, cluster, { type: "NodesRetired" });
  assert.equal(await deleted(), BROKERS, "NodesRetired is True, but an old PVC remains");
  const used = (await kube.brokerPods(cluster)).map(nodeOf);
  assert(!used.includes(emptied!), `NodesRetired is True, but a broker runs on ${emptied}`);
}

/** The node that the temporary brokers have left replaces the lost one. */
async function loseNode(subject: Subject): Promise<string> {
  const { context } = subject;
  const { kube, nodes } = context;
  const lost = secondSpareNode.name;
  const zone = (await kube.core.readNode({ name: lost })).metadata?.labels?.[ZONE_LABEL] ?? "";
  await offer(context, { ...spareNode, zone });
  const config = { "replica.reassign.after.ms": DELAY_MS };
  await context.patch(`cluster/${cluster.name}`, cluster.namespace, { spec: { config } });
  await reported(context, cluster, { type: "Reconciled" });
  const deleted = await countDeletions(context, cluster);
  await nodes.stop(lost);
  await nodes.delete(lost);
  const startedMs = performance.now();
  await until("the lost PVCs are deleted", async () => (await deleted()) >= PER_NODE, PATIENTLY);
  await spreadOverZones(subject);
  await reported(context, cluster, { type: "Reconciled" });
  assert.equal(await deleted(), PER_NODE, "the PVC of another node was deleted");
  return `a lost node's brokers were back after ${((performance.now() - startedMs) / 1000).toFixed(0)} s`;
}

export async function run(context: Context): Promise<string> {
  const { kube, nodes } = context;
  const { namespace } = cluster;
  await kube.makeNamespace(namespace);
  try {
    await kube.kubectl(["--namespace", namespace, "apply", "--filename=-"], manifests());
    await reported(context, cluster, { type: "Reconciled" });
    await kube.condition("Topic", { namespace, name: TOPIC }, { type: "Ready" });
    // The certificates do not cover the bootstrap Service's IP address, and only the names of pods resolve here.
    const addressOf = (id: number): string =>
      `${cluster.name}-broker-${id}.${cluster.name}-brokers.${namespace}.svc:9092`;
    const bootstrap = Array.from({ length: BROKERS }, (_, id) => addressOf(id)).join();
    const credentials = await adminCredentials(kube, cluster);
    const target = { bootstrap, credentials, topic: TOPIC, partitions: PARTITIONS, timing: LIGHT };
    const subject = { context, cluster, target };
    return await whileWriting(subject, async (load) => {
      const retirement = await keepingRedundancy(subject, () => retireAll(context));
      await retire(context, []);
      const gap = `longest gap ${load.gapMs().toFixed(0)} ms`;
      load.forgetGaps();
      return `${retirement}, ${gap}; ${await loseNode(subject)}`;
    });
  } finally {
    await kube.core.deleteNamespace({ name: namespace });
    for (const node of workers) await offer(context, node);
    for (const node of [spareNode, secondSpareNode]) await nodes.delete(node.name);
  }
}
