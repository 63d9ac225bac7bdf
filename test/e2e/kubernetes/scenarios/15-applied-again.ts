import { committedOffsets } from "../../../harness/clients/admin-offsets.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context, Written } from "../context.ts";
import { GROUP, type Place } from "../kube.ts";

export const name = "delete a Cluster and its Topic, and apply them again";

const NAMESPACE = "applied-again";
const STEP_LIMIT_MS = 120_000;
const TOPIC = "kept";
const READER = "reader";
const cluster: Place = { namespace: NAMESPACE, name: "kept" };
const resource = customResource("Cluster", cluster, {
  replicas: 3,
  security: "Open",
  storage: { size: "1Gi", deletionPolicy: "Retain" },
});
/** The Topic says so as examples/quickstart.yaml does. */
const ofTopic = { deletionPolicy: "Retain" };

const remove = ({ kube }: Context, ...resources: string[]): Promise<string> =>
  kube.kubectl(["--namespace", NAMESPACE, "delete", "--timeout=60s", ...resources]);

async function podsAreGone({ kube }: Context): Promise<void> {
  const areGone = async (): Promise<boolean> => (await kube.brokerPods(cluster)).length === 0;
  await until("its pods are gone", areGone, { limitMs: STEP_LIMIT_MS, stepMs: 250 });
}

/** What must be the same after every round: ids, settings, and where a group has read to. */
async function identityOf(context: Context): Promise<string> {
  const { kube } = context;
  const { status } = await kube.condition("Cluster", cluster, { type: "Ready" });
  const topic = await kube.condition("Topic", { namespace: NAMESPACE, name: TOPIC }, { type: "Ready" });
  const offsets = await context.asked(await context.bootstrap(cluster), (admin) =>
    committedOffsets(admin, { groupId: READER, topics: [TOPIC] }),
  );
  const settings = await context.asked(await context.bootstrap(cluster), (admin) =>
    admin.describeConfigs({ includeSynonyms: false, resources: [{ type: 2, name: TOPIC }] }),
  );
  const own = settings.resources.flatMap(({ configEntries }) =>
    configEntries.filter(({ isDefault }) => !isDefault).map(({ configName, configValue }) => [configName, configValue]),
  );
  const read = offsets[0]?.partitions.find(({ partition }) => partition === 0)?.offset;
  return JSON.stringify([status?.["clusterId"], topic.status?.["topicId"], read, own]);
}

/** With the metadata gone too, one condition says the one command that brings it back from the brokers. */
async function withoutMetadata(context: Context): Promise<void> {
  const { kube } = context;
  await remove(context, `cluster/${cluster.name}`);
  await podsAreGone(context);
  await remove(context, "metadatashards", `--selector=${GROUP}/cluster=${cluster.name}`);
  await kube.apply(resource);
  let epoch = "";
  const isTold = async (): Promise<boolean> => {
    const { status } = await kube.condition("Cluster", cluster, {
      type: "Ready",
      reason: "MetadataLost",
      status: "False",
    });
    const says = status?.conditions?.find(({ type }) => type === "Ready")?.message ?? "";
    epoch = /recover-metadata="(\d+)"/.exec(says)?.[1] ?? "";
    if (epoch === "") throw new Error(`it says ${says}`);
    return true;
  };
  await until("the condition says how to recover", isTold);
  await kube.kubectl([
    "--namespace",
    NAMESPACE,
    "annotate",
    `cluster/${cluster.name}`,
    `${GROUP}/recover-metadata=${epoch}`,
  ]);
}

const rounds: Readonly<Record<string, (context: Context) => Promise<void>>> = {
  async "the Topic first"(context) {
    await remove(context, `topic/${TOPIC}`);
    await remove(context, `cluster/${cluster.name}`);
    await podsAreGone(context);
    await context.kube.apply(resource);
  },
  async "the Cluster first"(context) {
    await remove(context, `cluster/${cluster.name}`);
    await podsAreGone(context);
    await remove(context, `topic/${TOPIC}`);
    await context.kube.apply(resource);
  },
  async "both at once"(context) {
    await remove(context, `cluster/${cluster.name}`, `topic/${TOPIC}`);
    await context.kube.apply(resource);
  },
  "the metadata too": withoutMetadata,
};

/** Under the policy Retain volumes and metadata outlive the Cluster: one of that name takes them up again. */
export async function run(context: Context): Promise<string> {
  const { kube } = context;
  await kube.makeNamespace(NAMESPACE);
  try {
    await kube.apply(resource);
    await kube.condition("Cluster", cluster, { type: "Ready" });
    const written: Written = await context.write(cluster, TOPIC, { spec: ofTopic });
    await context.asked(await context.bootstrap(cluster), (admin) =>
      admin.setOffsets({ groupId: READER, topic: TOPIC, partitions: [{ partition: 0, offset: "1" }] }),
    );
    const before = await identityOf(context);
    let read = 0;
    for (const [order, round] of Object.entries(rounds)) {
      await round(context);
      await kube.condition("Cluster", cluster, { type: "Ready" });
      await context.makeTopic(TOPIC, cluster, ofTopic);
      const bootstrap = await context.bootstrap(cluster);
      read = await context.check({ ...written.target, bootstrap }, written.ackedOf);
      const after = await identityOf(context);
      if (after !== before) throw new Error(`${order}: before it was ${before}, then ${after}`);
    }
    return `${read} records, ids, settings and offsets are there again, ${Object.keys(rounds).join(", ")}`;
  } finally {
    await kube.core.deleteNamespace({ name: NAMESPACE });
  }
}
