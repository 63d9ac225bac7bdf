import { Kafka, logLevel } from "kafkajs";
import { topicOffsets } from "../../../harness/clients/admin-offsets.ts";
import { withAdmin } from "../../../harness/clients/with-admin.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { copyVolumes, restoreObjects, type Saved, saveObjects } from "../backup.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { GROUP, type Kube, type Place } from "../kube.ts";

export const name = "backup and restore, in every order and as Velero does it";

const NAMESPACE = "restored";
const TENANT = "restored-team";
const READER = "reader";
const RECORDS = Array.from({ length: 100 }, (_, index) => `record ${index}`);
const COMMITTED = 40;
const LIMIT_MS = 150_000;

/** Each Cluster is named after the order in which its Cluster, Topics and Users are applied. */
const ORDERS = ["ctu", "cut", "tcu", "tuc", "uct", "utc"];
const KINDS = { c: "Cluster", t: "Topic", u: "User" } as const;
const VELERO = "velero";
const CLUSTERS = [...ORDERS, VELERO];
/** Velero's order: its priority list, then the other resources alphabetically. The Cluster comes between the two. */
const BEFORE_CLUSTER = ["persistentvolumeclaims", "secrets", "configmaps", "serviceaccounts", "pods", "services"];
const AFTER_CLUSTER = ["MetadataShard", "NetworkPolicy", "PodDisruptionBudget", "StatefulSet", "Topic", "User"];

const placesOf = (cluster: string) => ({
  cluster: { namespace: NAMESPACE, name: cluster },
  topics: [NAMESPACE, TENANT].map((namespace) => ({ namespace, name: `${cluster}-topic` })),
  users: [NAMESPACE, TENANT].map((namespace) => ({ namespace, name: `${cluster}-app` })),
});

/** Each namespace has one topic, with the default deletionPolicy, and a user and a group that read it. */
const topicOf = ({ namespace }: Place): string => `${namespace}.orders`;
const groupOf = ({ namespace }: Place): string => `${namespace}.${READER}`;
const topicResource = (place: Place, clusterRef: Place): object =>
  customResource("Topic", place, { clusterRef, topicName: topicOf(place), partitions: 1 });

function resourcesOf(clusterName: string): object[] {
  const { cluster, topics, users } = placesOf(clusterName);
  const access = (user: Place) => [
    { topics: [topicOf(user)], groups: [groupOf(user)], roles: ["Producer", "Consumer"] },
  ];
  return [
    customResource("Cluster", cluster, {
      replicas: ["ctu", VELERO].includes(clusterName) ? 2 : 1,
      security: "Secure",
      storage: { size: "1Gi", deletionPolicy: "Delete" },
      // With a delay, a wrong deletion would not show before the scenario ends.
      topicDeletionDelay: "0s",
      resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
      config: { "group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1 },
      allowedNamespaces: { from: "Names", names: [TENANT], access: [{ groups: ["{namespace}.*"] }] },
    }),
    ...topics.map((topic) => topicResource(topic, cluster)),
    ...users.map((user) => customResource("User", user, { clusterRef: cluster, access: access(user) })),
  ];
}

/** Clients with the CA and passwords from before the backup. They never read a Secret again. */
interface Clients {
  readonly admin: Kafka;
  readonly apps: readonly { readonly user: Place; readonly kafka: Kafka }[];
}

async function clientsOf(kube: Kube, clusterName: string): Promise<Clients> {
  const trust = await kube.core.readNamespacedConfigMap({ namespace: NAMESPACE, name: `${clusterName}-ca` });
  const clientFor = async (secret: Place): Promise<Kafka> => {
    const { data = {} } = await kube.core.readNamespacedSecret(secret);
    const read = (key: string): string => Buffer.from(data[key] ?? "", "base64").toString();
    return new Kafka({
      brokers: [`${clusterName}-broker-0.${clusterName}-brokers.${NAMESPACE}.svc:9092`],
      ssl: { ca: trust.data?.["ca.crt"] ?? "" },
      sasl: { mechanism: "scram-sha-256", username: read("username"), password: read("password") },
      logLevel: logLevel.NOTHING,
      connectionTimeout: 10_000,
    });
  };
  const apps = placesOf(clusterName).users.map(async (user) => ({
    user,
    kafka: await clientFor({ ...user, name: `${user.name}-kafka` }),
  }));
  return {
    admin: await clientFor({ namespace: NAMESPACE, name: `${clusterName}-admin` }),
    apps: await Promise.all(apps),
  };
}

const topicsIn = ({ admin }: Clients): Promise<string[]> => withAdmin(admin, (one) => one.listTopics());

async function allReady(kube: Kube, clusterName: string): Promise<void> {
  const { cluster, topics, users } = placesOf(clusterName);
  const ready = { type: "Ready", limitMs: LIMIT_MS };
  await kube.condition("Cluster", cluster, ready);
  for (const topic of topics) await kube.condition("Topic", topic, ready);
  for (const user of users) await kube.condition("User", user, ready);
}

async function fill(kube: Kube, clusterName: string): Promise<Clients> {
  await allReady(kube, clusterName);
  const clients = await clientsOf(kube, clusterName);
  for (const { user, kafka } of clients.apps) {
    const topic = topicOf(user);
    const producer = kafka.producer({ allowAutoTopicCreation: false });
    await producer.connect();
    await producer.send({ topic, acks: -1, messages: RECORDS.map((value) => ({ value })) });
    await producer.disconnect();
    const partitions = [{ partition: 0, offset: String(COMMITTED) }];
    await withAdmin(clients.admin, (admin) => admin.setOffsets({ groupId: groupOf(user), topic, partitions }));
  }
  return clients;
}

/** Each application authenticates, and its group continues at the committed offset. */
async function checkApplications(clusterName: string, { apps }: Clients): Promise<void> {
  for (const { user, kafka } of apps) {
    const consumer = kafka.consumer({ groupId: groupOf(user), allowAutoTopicCreation: false, maxWaitTimeInMs: 200 });
    const read: string[] = [];
    try {
      await consumer.connect();
      await consumer.subscribe({ topic: topicOf(user), fromBeginning: true });
      await consumer.run({
        autoCommit: false,
        eachMessage: async ({ message }) => void read.push(String(message.value)),
      });
      await until(`${clusterName}: ${topicOf(user)} is read to its end`, () => read.at(-1) === RECORDS.at(-1));
    } finally {
      await consumer.disconnect();
    }
    if (read.join() !== RECORDS.slice(COMMITTED).join()) throw new Error(`${clusterName}: read from ${read[0]} on`);
  }
}

/** Once the operator has deleted a topic in this cluster, it has had its chance to delete the restored ones. */
async function deletesNewTopic(kube: Kube, cluster: Place, clients: Clients): Promise<void> {
  const probe = { namespace: NAMESPACE, name: `${cluster.name}-probe` };
  await kube.apply(customResource("Topic", probe, { clusterRef: cluster }));
  await kube.condition("Topic", probe, { type: "Ready" });
  await kube.kubectl(["--namespace", NAMESPACE, "delete", `topic.${GROUP}/${probe.name}`]);
  await until(`${probe.name} is deleted`, async () => !(await topicsIn(clients)).includes(probe.name), {
    stepMs: 1000,
  });
}

async function recover(kube: Kube, cluster: Place): Promise<void> {
  let epoch = "";
  const isOffered = async (): Promise<boolean> => {
    const ready = (await kube.read("Cluster", cluster))?.status?.conditions?.find(({ type }) => type === "Ready");
    epoch = /recover-metadata="(\d+)"/.exec(ready?.message ?? "")?.[1] ?? "";
    if (ready?.reason !== "MetadataLost" || epoch === "") throw new Error(`${ready?.reason}: ${ready?.message}`);
    return true;
  };
  await until(`${cluster.name} says how to recover`, isOffered, { limitMs: LIMIT_MS, stepMs: 500 });
  await kube.kubectl([
    "--namespace",
    NAMESPACE,
    "annotate",
    `tmc/${cluster.name}`,
    `${GROUP}/recover-metadata=${epoch}`,
  ]);
  await kube.condition("Cluster", cluster, { type: "Ready", limitMs: LIMIT_MS });
}

const ofKinds = (saved: readonly Saved[], ...kinds: string[]): Saved[] =>
  kinds.flatMap((kind) => saved.filter((object) => object.kind === kind));

/** PVCs and Secrets first, then the three kinds in the order that the Cluster's name spells. */
async function restoreByHand(kube: Kube, order: string, at: { saved: Saved[]; clients: Clients }): Promise<void> {
  const { cluster, topics, users } = placesOf(order);
  await restoreObjects(kube, ofKinds(at.saved, "PersistentVolumeClaim", "Secret"));
  let hasCluster = false;
  for (const letter of order) {
    const kind = KINDS[letter as keyof typeof KINDS];
    await restoreObjects(kube, ofKinds(at.saved, kind));
    if (kind === "Cluster") {
      await recover(kube, cluster);
      await deletesNewTopic(kube, cluster, at.clients);
      // Applications work before their Topics and Users are back.
      await checkApplications(order, at.clients);
      hasCluster = true;
      continue;
    }
    const awaited = hasCluster ? { type: "Ready" } : { type: "Ready", status: "False", reason: "ClusterNotFound" };
    for (const place of kind === "Topic" ? topics : users) await kube.condition(kind, place, awaited);
  }
}

/** Every object under a new uid, while the operator runs and sees the Cluster before its metadata. */
async function restoreAsVelero(kube: Kube, at: { saved: Saved[]; clients: Clients }): Promise<void> {
  const { cluster } = placesOf(VELERO);
  const late = ofKinds(at.saved, ...AFTER_CLUSTER);
  await restoreObjects(
    kube,
    at.saved.filter((object) => !late.includes(object)),
  );
  await kube.condition("Cluster", cluster, { type: "Ready", status: "False", reason: "MetadataLost" });
  await restoreObjects(kube, late);
  await kube.condition("Cluster", cluster, { type: "Ready", limitMs: LIMIT_MS });
  await deletesNewTopic(kube, cluster, at.clients);
}

/** While no operator runs, one Topic and one User of each Cluster are deleted, and the other Topic is re-created. */
async function deleteWithoutOperator(context: Context, clients: ReadonlyMap<string, Clients>): Promise<void> {
  const { kube } = context;
  await context.scaleOperator(0);
  try {
    await kube.kubectl(["--namespace", NAMESPACE, "delete", `topics.${GROUP},users.${GROUP}`, "--all"]);
    await kube.kubectl(["--namespace", TENANT, "delete", `topics.${GROUP}`, "--all"]);
    await kube.apply(...CLUSTERS.map(placesOf).map(({ cluster, topics }) => topicResource(topics[1]!, cluster)));
  } finally {
    await context.scaleOperator(2);
  }
  for (const [clusterName, one] of clients) {
    const [deleted, recreated] = placesOf(clusterName).topics as [Place, Place];
    await kube.condition("Topic", recreated, { type: "Ready" });
    const isDone = async (): Promise<boolean> => {
      const [end] = await withAdmin(one.admin, (admin) => topicOffsets(admin, topicOf(recreated)));
      return end?.high === "0" && !(await topicsIn(one)).includes(topicOf(deleted));
    };
    await until(`${clusterName}: one topic is deleted, and the other is empty`, isDone, { stepMs: 1000 });
    const isRejected = (): Promise<boolean> =>
      withAdmin(one.apps[0]!.kafka, async () => false).catch((error: unknown) => /authenticat/i.test(String(error)));
    await until(`${clusterName}: the deleted User's password is rejected`, isRejected, { stepMs: 1000 });
  }
}

async function deleteNamespaces(kube: Kube): Promise<void> {
  await kube.kubectl(["delete", "namespace", NAMESPACE, TENANT, "--ignore-not-found", "--wait=false"]);
  const areGone = async (): Promise<boolean> =>
    (await kube.namespace(NAMESPACE)) === null && (await kube.namespace(TENANT)) === null;
  await until("both namespaces are gone", areGone, { limitMs: LIMIT_MS, stepMs: 500 });
}

/** Waits for all, so that nothing is still being created when the namespaces are deleted. */
async function forAll<T>(act: (clusterName: string) => Promise<T>): Promise<Map<string, T>> {
  const results = await Promise.allSettled(CLUSTERS.map(async (one) => [one, await act(one)] as const));
  const failures = results.flatMap((one, at) => (one.status === "rejected" ? [`${CLUSTERS[at]}: ${one.reason}`] : []));
  if (failures.length > 0) throw new Error(failures.join(" | "));
  return new Map(results.flatMap((one) => (one.status === "fulfilled" ? [one.value] : [])));
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  try {
    for (const namespace of [NAMESPACE, TENANT]) await kube.makeNamespace(namespace);
    await kube.apply(...CLUSTERS.flatMap(resourcesOf));
    const clients = await forAll((one) => fill(kube, one));
    const volumes = await copyVolumes(kube, NAMESPACE);
    const resources = [...BEFORE_CLUSTER, "tmc", "metadatashards", "networkpolicies", "pdb", "statefulsets"];
    const all = [...resources, `topics.${GROUP}`, `users.${GROUP}`];
    const backup = [...(await saveObjects(kube, NAMESPACE, all)), ...(await saveObjects(kube, TENANT, all))];
    await deleteNamespaces(kube);
    for (const namespace of [NAMESPACE, TENANT]) await kube.makeNamespace(namespace);
    await restoreObjects(kube, volumes);
    await forAll(async (one) => {
      const saved = backup.filter(({ metadata }) => metadata.name.split("-").includes(one));
      const at = { saved, clients: clients.get(one)! };
      await (one === VELERO ? restoreAsVelero(kube, at) : restoreByHand(kube, one, at));
      await allReady(kube, one);
      await topicsIn(at.clients);
      await checkApplications(one, at.clients);
    });
    await deleteWithoutOperator(context, clients);
    const kept = "kept records, group offsets, CA, passwords and ACLs";
    return `${ORDERS.length} orders and Velero's ${kept}; deletion without an operator still deletes`;
  } finally {
    await kube.kubectl(["delete", "namespace", NAMESPACE, TENANT, "--ignore-not-found", "--wait=false"]);
  }
}
