import path from "node:path";
import { run as runToEnd, until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";

export const name = "topics: growth, refused shrink, replication factor, both deletion policies, deletion delay";

const command = path.join(import.meta.dirname, "../../../../cli/main.ts");
const STEP_LIMIT_MS = 120_000;

async function partitionsAre(context: Context, topic: string, wanted: { count: number; replicas: number }) {
  const are = async (): Promise<boolean> => {
    const now = await context.partitions(topic);
    const areWide = now.every(({ leader, replicas, isr }) => {
      const isWhole = replicas.length === wanted.replicas && isr.length === wanted.replicas;
      return isWhole && leader >= 0;
    });
    return now.length === wanted.count && areWide;
  };
  const what = `${topic} has ${wanted.count} partitions of ${wanted.replicas} replicas in sync`;
  await until(what, are, { limitMs: STEP_LIMIT_MS, stepMs: 250 });
}

async function isRefused(patch: Promise<string>): Promise<string> {
  try {
    await patch;
  } catch (error) {
    return Error.isError(error) ? error.message : String(error);
  }
  throw new Error("fewer partitions than before were accepted");
}

/** Runs `steps` while the Cluster has this deletion delay instead of the default. */
async function withDelay(context: Context, delay: string, steps: () => Promise<unknown>): Promise<void> {
  const { kube, cluster } = context;
  const setDelay = async (topicDeletionDelay: string | null): Promise<void> => {
    await context.patch(`tmc/${cluster.name}`, cluster.namespace, { spec: { topicDeletionDelay } });
    await kube.condition("Cluster", cluster, { type: "Reconciled" });
  };
  try {
    await setDelay(delay);
    await steps();
  } finally {
    await setDelay(null);
  }
}

/** A Topic that is applied again within the default delay keeps its records. Without a Topic, the topic is deleted. */
async function delaysDeletion(context: Context, topic: string, checkRecords: () => Promise<unknown>): Promise<void> {
  const { kube, cluster } = context;
  const prune = (): Promise<string> => kube.kubectl(["--namespace", cluster.namespace, "delete", `topic/${topic}`]);
  const where = ["--cluster", `${cluster.namespace}/${cluster.name}`, "--kubeconfig", kube.kubeconfigFile];
  const isAnnounced = async (): Promise<boolean> =>
    (await runToEnd(process.execPath, [command, "status", ...where])).includes(`tidemark topics delete ${topic} `);
  const limits = { limitMs: STEP_LIMIT_MS, stepMs: 1000 };
  await prune();
  await until(`the deletion of ${topic} is announced`, isAnnounced, limits);
  await context.makeTopic(topic, cluster, { partitions: 5 });
  await until(`the deletion of ${topic} is cancelled`, async () => !(await isAnnounced()), limits);
  await checkRecords();
  await withDelay(context, "5s", async () => {
    await prune();
    await until(`${topic} is deleted`, async () => !(await context.topics()).includes(topic), limits);
  });
}

/** What a Topic may become, and what becomes of the topic when it is deleted. */
export async function run(context: Context): Promise<string> {
  const { kube, cluster } = context;
  const { namespace } = cluster;
  const suffix = Date.now().toString(36);
  const [grown, kept, gone] = [`grown-${suffix}`, `kept-${suffix}`, `gone-${suffix}`];
  const narrow = { partitions: 3, replicationFactor: 2, config: {} };
  const written = await context.write(cluster, grown, { spec: narrow });
  await context.patch(`topic/${grown}`, namespace, { spec: { partitions: 5 } });
  await partitionsAre(context, grown, { count: 5, replicas: 2 });
  const refusal = await isRefused(context.patch(`topic/${grown}`, namespace, { spec: { partitions: 4 } }));
  if (!/fewer/.test(refusal)) throw new Error(`the refusal does not say why: ${refusal}`);
  await context.patch(`topic/${grown}`, namespace, { spec: { replicationFactor: 3 } });
  await partitionsAre(context, grown, { count: 5, replicas: 3 });
  await kube.condition("Topic", { namespace, name: grown }, { type: "Reassigning", status: "False" });
  const read = await context.check(written.target, written.ackedOf);
  await context.makeTopic(kept, cluster, { ...narrow, deletionPolicy: "Retain" });
  await context.makeTopic(gone, cluster, { ...narrow, deletionPolicy: "Delete" });
  await withDelay(context, "0s", async () => {
    await kube.kubectl(["--namespace", namespace, "delete", `topic/${kept}`, `topic/${gone}`, "--timeout=30s"]);
    const isGone = async (): Promise<boolean> => !(await context.topics()).includes(gone);
    await until(`${gone} is gone`, isGone, { limitMs: STEP_LIMIT_MS });
  });
  if (!(await context.topics()).includes(kept)) throw new Error(`${kept} is gone although it was to be retained`);
  // With two replicas, the topic would be below min ISR in every roll of a later scenario.
  await context.asked(await context.bootstrap(), (admin) => admin.deleteTopics({ topics: [kept] }));
  await delaysDeletion(context, grown, () => context.check(written.target, written.ackedOf));
  return `3 to 5 partitions, 2 to 3 replicas, ${read} records still there; one retained, one deleted, one delayed`;
}
