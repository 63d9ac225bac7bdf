import path from "node:path";
import { ApiClient } from "../../../../operator/adapters/kubernetes/api-client.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { BROKEN, breakages } from "../../../harness/played-cluster/breakages.ts";
import { CROWD_MEBIBYTES, Crowd } from "../../../harness/played-cluster/crowd.ts";
import { PlayedCluster } from "../../../harness/played-cluster/played-cluster.ts";
import { type Venue, whenSaid } from "../../../harness/played-cluster/venue.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { killContainer, memoryOf } from "../containers.ts";
import { type Context, PARTITIONS } from "../context.ts";
import { OPERATOR_NAME, type Place } from "../kube.ts";
import { Load } from "../load.ts";
import { ownAddress } from "../scenario-container.ts";
import { ON_PLAYED_NODE, PlayedNode } from "../played-node.ts";

export const name = "a hundred Clusters on one operator, and one of them broken";

const NAMESPACE = "hundred-clusters";
/** With the Cluster of all scenarios. */
const REAL = 5;
/** With the one that is broken. */
const PLAYED = 95;
const PLAYED_LOSSES = 15;
const OPERATOR_PORT = 8080;
/** A median beside a broken Cluster may be so much above twice the usual one: all of this shares one machine. */
const SLACK_MS = 250;
const chart = path.join(import.meta.dirname, "../../../../charts/tidemark");

interface Medians {
  /** The longest that producers waited when a real broker was killed. */
  readonly realMs: number;
  /** From a played broker's death until the others knew the new leaders. */
  readonly playedMs: number;
}

const medianOf = (values: readonly number[]): number =>
  Math.round(values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0);

async function venueOf({ kube, operatorNamespace: namespace }: Context): Promise<Venue> {
  const { spec } = await kube.core.readNamespacedService({ namespace, name: OPERATOR_NAME });
  return {
    client: new ApiClient(kube.config),
    host: ownAddress(),
    service: () => ({ host: spec?.clusterIP ?? "", port: OPERATOR_PORT }),
    async active() {
      const { status } = await kube.activeOperator(namespace);
      return { address: { host: status?.podIP ?? "", port: OPERATOR_PORT } };
    },
  };
}

async function makeReal({ kube, cluster }: Context): Promise<readonly Place[]> {
  const made = Array.from({ length: REAL - 1 }, (_, number) => ({ namespace: NAMESPACE, name: `real-${number}` }));
  const spec = { replicas: 3, security: "Open", storage: { size: "1Gi", deletionPolicy: "Delete" } };
  await kube.apply(...made.map((metadata) => customResource("Cluster", metadata, spec)));
  for (const place of made) await kube.condition("Cluster", place, { type: "Ready" });
  return [cluster, ...made];
}

/** Kills a broker while producers write, and reads everything back. @returns the longest that a producer waited. */
async function killReal(context: Context, cluster: Place, broker: number): Promise<number> {
  const { kube } = context;
  await kube.condition("Cluster", cluster, { type: "Reconciled" });
  const topic = `${cluster.name}-without-${broker}`;
  await context.makeTopic(topic, cluster);
  const target = { bootstrap: await context.bootstrap(cluster), topic, partitions: PARTITIONS };
  const pod = await kube.brokerPod(cluster, broker);
  const load = await Load.start(target);
  let gapMs: number;
  try {
    load.forgetGaps();
    await killContainer(pod);
    await load.goesOn();
    gapMs = load.gapMs();
  } finally {
    await load.stop();
  }
  const isWhole = async () => (await context.partitions(topic, cluster)).every(({ isr }) => isr.length === 3);
  await until(`broker ${broker} of ${cluster.name} is back`, isWhole, { stepMs: 250 });
  await context.check(target, load.ackedOf());
  return gapMs;
}

function judge(rounds: ReadonlyMap<string, Medians>): string {
  const told = [...rounds]
    .map(([state, one]) => `${state}: real ${one.realMs} ms, played ${one.playedMs} ms`)
    .join("; ");
  const [usual] = rounds.values();
  const isSlow = (field: keyof Medians): boolean =>
    [...rounds.values()].some((one) => one[field] > 2 * (usual?.[field] ?? 0) + SLACK_MS);
  if (isSlow("realMs") || isSlow("playedMs")) throw new Error(`failovers are slower beside a broken Cluster: ${told}`);
  return `median failovers with ${told}`;
}

async function measure(context: Context, venue: Venue, real: readonly Place[]): Promise<string> {
  const shape = { namespace: NAMESPACE, spec: ON_PLAYED_NODE };
  const broken = await PlayedCluster.start(venue, { ...shape, ...BROKEN });
  const crowd = new Crowd(venue);
  try {
    await crowd.start(PLAYED - 1, shape);
    for (const one of crowd.clusters)
      await whenSaid(venue, { ...one.shape, kind: "Cluster" }, { type: "Ready", reason: "Serving" });
    const operator = await context.kube.activeOperator(context.operatorNamespace);
    const mebibytes = Math.round((await memoryOf(context.kube, operator)) / 2 ** 20);
    const rounds = new Map<string, Medians>();
    for (const [state, breakage] of Object.entries(breakages)) {
      await breakage(venue, broken, async () => {
        const playedMs = medianOf(await crowd.failOver(PLAYED_LOSSES));
        const gaps: number[] = [];
        for (const cluster of real) gaps.push(await killReal(context, cluster, rounds.size));
        rounds.set(state, { realMs: medianOf(gaps), playedMs });
      });
    }
    await crowd.check({ controllers: 1 });
    return `operator ${mebibytes} MiB; ${judge(rounds)}; none lost`;
  } finally {
    await Promise.all([crowd.stop(), broken.stop()]);
  }
}

export async function run(context: Context): Promise<string> {
  const { kube, release } = context;
  const values = `flowSchema.enabled=true,resources.limits.memory=${CROWD_MEBIBYTES}Mi`;
  await context.helm(["upgrade", release, chart, "--reuse-values", "--set", values, "--wait"]);
  await kube.makeNamespace(NAMESPACE);
  const venue = await venueOf(context);
  const node = await PlayedNode.start(venue.client, NAMESPACE);
  try {
    const told = await measure(context, venue, await makeReal(context));
    const served = await kube.kubectl(["get", "--raw=/debug/api_priority_and_fairness/dump_priority_levels"]);
    // The seventh column counts the requests that a priority level has let through.
    const dispatched = served
      .split("\n")
      .find((line) => line.startsWith(OPERATOR_NAME))
      ?.split(",")[6];
    if (!(Number(dispatched) > 0)) throw new Error("no request of the operator has matched its FlowSchema");
    return told;
  } finally {
    await kube.core.deleteNamespace({ name: NAMESPACE });
    await node.stop();
    venue.client.close();
    await context.helm(["rollback", release, "--wait"]);
  }
}
