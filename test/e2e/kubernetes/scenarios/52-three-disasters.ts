import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { Kafka, logLevel } from "kafkajs";
import { ACCESS_KEY, BUCKET } from "../../../harness/object-store/s3-server.ts";
import { startBridgedStore } from "../bridged-store.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { GROUP, type Kube, type Place, VERSION } from "../kube.ts";

export const name = "one unchanged directory of manifests restores every record after each of three disasters";
export { installSeaweedFs as download } from "../../../harness/object-store/seaweedfs.ts";

const CLUSTER: Place = { namespace: "disasters", name: "shop" };
const TOPIC: Place = { namespace: "disasters-team", name: "disasters-team.orders" };
const WAIT = { limitMs: 180_000, stepMs: 500 };
const IN_NAMESPACE = ["--namespace", CLUSTER.namespace];
const OF_CLUSTER = `--selector=tidemark.dev/cluster=${CLUSTER.name}`;

function manifestsOf(endpoint: string): object[] {
  const apiVersion = `${GROUP}/${VERSION}`;
  const spec = {
    replicas: 3,
    security: "Open",
    storage: { size: "1Gi" },
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    config: { "group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1 },
    allowedNamespaces: { from: "All" },
    objectStore: { endpoint, bucket: BUCKET, forcePathStyle: true, credentials: { secretName: "s3" } },
    backup: { autoRestore: true },
  };
  return [
    ...[CLUSTER, TOPIC].map(({ namespace }) => ({
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: namespace },
    })),
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { ...CLUSTER, name: "s3" },
      stringData: { AWS_ACCESS_KEY_ID: ACCESS_KEY.accessKeyId, AWS_SECRET_ACCESS_KEY: ACCESS_KEY.secretAccessKey },
    },
    { apiVersion, kind: "Cluster", metadata: CLUSTER, spec },
    { apiVersion, kind: "Topic", metadata: TOPIC, spec: { clusterRef: CLUSTER, partitions: 3 } },
  ];
}

const kafka = new Kafka({
  brokers: [`${CLUSTER.name}-broker-0.${CLUSTER.name}-brokers.${CLUSTER.namespace}.svc:9092`],
  logLevel: logLevel.NOTHING,
  connectionTimeout: 10_000,
});

/** `write` produces records that the next restore must have. */
type Disaster = (kube: Kube, write: () => Promise<void>) => Promise<void>;

const allGone = (kube: Kube, what: readonly string[]): Promise<unknown> =>
  until(
    `${what.join(" ")}: gone`,
    async () =>
      (await kube.kubectl([...IN_NAMESPACE, "get", ...what, "--ignore-not-found", "--output=name"])).trim() === "",
    WAIT,
  );

async function remove(kube: Kube, what: readonly string[]): Promise<void> {
  await kube.kubectl([...IN_NAMESPACE, "delete", ...what, "--wait=false"]);
  await allGone(kube, what);
}

const DISASTERS: readonly Disaster[] = [
  (kube) => remove(kube, ["namespace", CLUSTER.namespace, TOPIC.namespace]),
  async (kube, write) => {
    await remove(kube, ["tmc", CLUSTER.name]);
    // The brokers of a deleted Cluster serve while they wait for a controller.
    const isStopping = async (): Promise<boolean> =>
      (await kube.kubectl([...IN_NAMESPACE, "logs", `${CLUSTER.name}-broker-0`])).includes("shutdown delayed");
    await until("broker 0 waits for a controller", isStopping, { limitMs: 30_000, stepMs: 500 });
    await write();
    await allGone(kube, ["pods"]);
    await remove(kube, ["pvc,metadatashards", OF_CLUSTER]);
  },
  (kube) => remove(kube, ["namespace", CLUSTER.namespace]),
];

async function strike(kube: Kube, disaster: Disaster, acked: string[]): Promise<void> {
  const producer = kafka.producer({ allowAutoTopicCreation: false });
  const write = async (): Promise<void> => {
    const values = Array.from({ length: 1000 }, (_, index) => `record ${acked.length + index}`);
    await producer.send({ topic: TOPIC.name, acks: -1, messages: values.map((value) => ({ value })) });
    acked.push(...values);
  };
  try {
    await producer.connect();
    await write();
    await disaster(kube, write);
  } finally {
    await producer.disconnect();
  }
}

async function readBack(acked: readonly string[]): Promise<void> {
  const consumer = kafka.consumer({
    groupId: `reader-${acked.length}`,
    allowAutoTopicCreation: false,
    maxWaitTimeInMs: 200,
  });
  const missing = new Set(acked);
  try {
    await consumer.connect();
    await consumer.subscribe({ topic: TOPIC.name, fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void missing.delete(String(message.value)) });
    await until("every record is read", () => missing.size === 0).catch((cause: unknown) => {
      throw new Error(`${missing.size} of ${acked.length} records are missing`, { cause });
    });
  } finally {
    await consumer.disconnect();
  }
}

/** Returns the Warning Events of the new Cluster and of a new Topic. */
async function sync(kube: Kube, directory: string): Promise<string[]> {
  const applied = await kube.kubectl(["apply", "--filename", directory]);
  const { limitMs } = WAIT;
  const cluster = await kube.condition("Cluster", CLUSTER, { type: "Reconciled", limitMs });
  const topic = await kube.condition("Topic", TOPIC, { type: "Ready", limitMs });
  const created = applied.includes(`${TOPIC.name} created`) ? [cluster, topic] : [cluster];
  const { items } = await kube.core.listEventForAllNamespaces({ fieldSelector: "type=Warning" });
  return items
    .filter(({ involvedObject }) => created.some(({ metadata }) => metadata.uid === involvedObject.uid))
    .map(({ involvedObject, reason, message }) => `${involvedObject.kind} ${reason}: ${message}`);
}

export async function run({ kube }: Context): Promise<string> {
  const store = await startBridgedStore();
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-manifests-"));
  try {
    for (const [index, manifest] of manifestsOf(store.endpoint).entries()) {
      writeFileSync(path.join(directory, `${index}.json`), JSON.stringify(manifest));
    }
    const acked: string[] = [];
    const warnings = await sync(kube, directory);
    for (const disaster of DISASTERS) {
      await strike(kube, disaster, acked);
      warnings.push(...(await sync(kube, directory)));
      await readBack(acked);
    }
    if (warnings.length > 0) throw new Error(`Warning Events: ${warnings.join("; ")}`);
    return `all ${acked.length} acknowledged records came back, without a Warning Event`;
  } finally {
    await kube.kubectl([
      "delete",
      "namespace",
      CLUSTER.namespace,
      TOPIC.namespace,
      "--ignore-not-found",
      "--wait=false",
    ]);
    rmSync(directory, { recursive: true });
    await store.stop();
  }
}
