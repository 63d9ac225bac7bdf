import path from "node:path";
import { Kafka, logLevel } from "kafkajs";
import { PLACE_HEADER } from "../../../../examples/demo/lanes.ts";
import { readTopic } from "../../../../examples/demo/reader.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { ACCESS_KEY, BUCKET } from "../../../harness/object-store/s3-server.ts";
import { startBridgedStore } from "../bridged-store.ts";
import { inNode } from "../cluster/docker.ts";
import { run as runToEnd, until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { locationOf } from "../infrastructure/provisioner.ts";
import type { Kube } from "../kube.ts";
import { replaceLostDisk } from "../lost-disk.ts";

export const name = "a tiered topic outgrows its volumes, loses a disk, and is read back";
export { installSeaweedFs as download } from "../../../harness/object-store/seaweedfs.ts";

const command = path.join(import.meta.dirname, "../../../../cli/main.ts");
const CLUSTER = { namespace: "tiered", name: "tiered" };
const TOPIC = "history";
const MEBIBYTE = 2 ** 20;
const VOLUME_BYTES = 128 * MEBIBYTE;
const PARTITIONS = 3;
const RECORD_BYTES = 32 * 1024;
const BATCH_RECORDS = 16;
/** Of each partition. The topic is three times as large as a volume. */
const RECORDS = (3 * VOLUME_BYTES) / PARTITIONS / RECORD_BYTES;
/** The kubelet updates a mounted Secret after up to 90 s, and then the broker retries its probe. */
const ROTATION_LIMIT_MS = 240_000;

const valueOf = (partition: number, place: number): Buffer => Buffer.alloc(RECORD_BYTES, `${partition}:${place};`);
const megabytes = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`;

const setSecretKey = (kube: Kube, secretKey: string): Promise<void> =>
  kube.apply({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { ...CLUSTER, name: "s3" },
    stringData: { AWS_ACCESS_KEY_ID: ACCESS_KEY.accessKeyId, AWS_SECRET_ACCESS_KEY: secretKey },
  });

/** The size of a broker's files. The test volumes are directories without a limit, so the scenario checks the size. */
async function usedBytes(kube: Kube, broker: number): Promise<number> {
  const claim = { ...CLUSTER, name: `data-${CLUSTER.name}-broker-${broker}` };
  const { spec } = await kube.core.readNamespacedPersistentVolumeClaim(claim);
  const { node, directory } = locationOf(await kube.core.readPersistentVolume({ name: spec?.volumeName ?? "" }));
  const sizes = await inNode(node, ["find", directory, "-ignore_readdir_race", "-mindepth", "1", "-printf", "%s\\n"]);
  return sizes.split("\n").reduce((sum, size) => sum + Number(size), 0);
}

async function fullestVolume(kube: Kube): Promise<number> {
  return Math.max(...(await Promise.all([0, 1, 2].map((broker) => usedBytes(kube, broker)))));
}

/** The Cluster starts with a wrong key, which is corrected without a restart. */
async function start(context: Context, endpoint: string): Promise<void> {
  const { kube } = context;
  await kube.makeNamespace(CLUSTER.namespace);
  await setSecretKey(kube, "wrong");
  const spec = {
    replicas: 3,
    security: "Open",
    storage: { size: `${VOLUME_BYTES / MEBIBYTE}Mi`, deletionPolicy: "Delete" },
    objectStore: { endpoint, bucket: BUCKET, forcePathStyle: true, credentials: { secretName: "s3" } },
    config: { "log.retention.check.interval.ms": 1000, "remote.log.manager.task.interval.ms": 1000 },
  };
  await kube.apply(customResource("Cluster", CLUSTER, spec));
  await kube.condition("Cluster", CLUSTER, { type: "Ready" });
  await kube.condition("Cluster", CLUSTER, { type: "ObjectStoreReady", status: "False", reason: "AccessDenied" });
  const before = await kube.brokerProcesses(CLUSTER);
  await setSecretKey(kube, ACCESS_KEY.secretAccessKey);
  await kube.condition("Cluster", CLUSTER, { type: "ObjectStoreReady", limitMs: ROTATION_LIMIT_MS });
  if ((await kube.brokerProcesses(CLUSTER)) !== before) throw new Error("a broker restarted for the new credentials");
  const config = {
    "remote.storage.enable": true,
    "retention.ms": -1,
    "local.retention.bytes": 4 * MEBIBYTE,
    "segment.bytes": 4 * MEBIBYTE,
  };
  await context.makeTopic(TOPIC, CLUSTER, { partitions: PARTITIONS, config });
}

/**
 * Writes all records. It waits while a volume is more than half full, as a broker with a real volume would throttle.
 * @returns the highest usage of a volume.
 */
async function write({ kube }: Context, bootstrap: string): Promise<number> {
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, allowAutoTopicCreation: false });
  await producer.connect();
  let peakBytes = 0;
  const hasSpace = async (): Promise<boolean> => {
    const bytes = await fullestVolume(kube);
    peakBytes = Math.max(peakBytes, bytes);
    return bytes < VOLUME_BYTES / 2;
  };
  try {
    for (let first = 0; first < RECORDS; first += BATCH_RECORDS) {
      const messages = Array.from({ length: PARTITIONS * BATCH_RECORDS }, (_, index) => {
        const [partition, place] = [index % PARTITIONS, first + Math.floor(index / PARTITIONS)];
        return {
          partition,
          key: `${partition}`,
          value: valueOf(partition, place),
          headers: { [PLACE_HEADER]: `${place}` },
        };
      });
      await producer.send({ topic: TOPIC, acks: -1, messages });
      if (first % (8 * BATCH_RECORDS) === 0) await until("brokers delete uploaded segments", hasSpace, { stepMs: 250 });
    }
    await until("brokers delete uploaded segments", hasSpace, { stepMs: 250 });
  } finally {
    await producer.disconnect();
  }
  if (peakBytes > VOLUME_BYTES) throw new Error(`a volume had ${megabytes(peakBytes)}`);
  return peakBytes;
}

async function remoteBytes({ kubeconfigFile }: Kube): Promise<number> {
  const where = ["--cluster", `${CLUSTER.namespace}/${CLUSTER.name}`, "--kubeconfig", kubeconfigFile];
  const listed = await runToEnd(process.execPath, [command, "topics", "list", "--output", "json", ...where]);
  const topics = JSON.parse(listed) as readonly { name: string; remoteBytes?: number | null }[];
  const bytes = topics.find((topic) => topic.name === TOPIC)?.remoteBytes ?? 0;
  if (bytes < 2 * VOLUME_BYTES) throw new Error(`tidemark topics list reports ${megabytes(bytes)} in the store`);
  return bytes;
}

async function readBack(bootstrap: string): Promise<void> {
  const next = Array.from({ length: PARTITIONS }, () => 0);
  let fault: string | null = null;
  await readTopic({ bootstrap, topic: TOPIC }, ({ n, key, value }) => {
    const partition = Number(key);
    if (n !== next[partition] || !value.equals(valueOf(partition, n))) {
      fault ??= `partition ${partition} has a wrong record (${n}) instead of record ${next[partition]}`;
    }
    next[partition] = n + 1;
  });
  if (fault !== null) throw new Error(fault);
  if (next.some((count) => count !== RECORDS)) throw new Error(`read ${next.join(", ")} of ${RECORDS} records each`);
}

/** The new replica has less than the history, and every record is read while the lost node is still away. */
async function loseDisk(context: Context, bootstrap: string): Promise<string> {
  const { kube } = context;
  const broker = (await context.partitions(TOPIC, CLUSTER))[0]?.leader ?? 0;
  let copiedBytes = 0;
  await replaceLostDisk(context, { cluster: CLUSTER, broker }, async () => {
    await kube.condition("Cluster", CLUSTER, { type: "FullyReplicated" });
    copiedBytes = await usedBytes(kube, broker);
    if (copiedBytes > VOLUME_BYTES / 2) throw new Error(`the new replicas have ${megabytes(copiedBytes)}`);
    await readBack(bootstrap);
  });
  return `broker ${broker} was in sync with ${megabytes(copiedBytes)} on its new volume`;
}

async function keepsStore(context: Context): Promise<void> {
  const { kube } = context;
  await context.patch(`tmc/${CLUSTER.name}`, CLUSTER.namespace, { spec: { objectStore: null } });
  await kube.condition("Cluster", CLUSTER, { type: "Stalled", reason: "ObjectStoreInUse" });
  await kube.condition("Cluster", CLUSTER, { type: "ObjectStoreReady" });
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  const store = await startBridgedStore();
  try {
    await start(context, store.endpoint);
    const bootstrap = await context.bootstrap(CLUSTER);
    const peakBytes = await write(context, bootstrap);
    const sizes = `${megabytes(await remoteBytes(kube))} in the store, at most ${megabytes(peakBytes)} on a volume`;
    const replaced = await loseDisk(context, bootstrap);
    await keepsStore(context);
    return `${sizes}; ${replaced}; all ${PARTITIONS * RECORDS} records read back in order`;
  } finally {
    await kube.kubectl(["delete", "namespace", CLUSTER.namespace, "--ignore-not-found", "--wait=false"]);
    await store.stop();
  }
}
