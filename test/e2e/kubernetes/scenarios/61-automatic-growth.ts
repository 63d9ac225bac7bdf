import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { LIMITED_CLASS } from "../infrastructure/switches.ts";
import { claimsOf, PATIENTLY, reported } from "../volumes.ts";

export const name = "volumes grow automatically while a producer writes three times their size";

const SIZE_MIB = 128;
const RECORD_BYTES = 2 ** 19;
const RECORDS = (3 * SIZE_MIB * 2 ** 20) / RECORD_BYTES;
/** Until the first size is written. Its last quarter then lasts for 32 s; reports and polling take about 10 s. */
const PAUSE_MS = 500;
const TOPIC = "filling";

const cluster = { namespace: "growing", name: "small" };
const storage = {
  storageClass: LIMITED_CLASS,
  size: `${SIZE_MIB}Mi`,
  maxSize: "2Gi",
  pvcAnnotations: { "example.com/backup": "daily" },
};

/** The producer never retries, so one rejected write fails the scenario. */
async function produce(context: Context): Promise<void> {
  const kafka = new Kafka({ brokers: [await context.bootstrap(cluster)], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ retry: { retries: 0 }, createPartitioner: Partitioners.DefaultPartitioner });
  const messages = [{ value: randomBytes(RECORD_BYTES) }];
  await producer.connect();
  try {
    for (let offset = 0; offset < RECORDS; offset++) {
      const [response] = await producer.send({ topic: TOPIC, acks: -1, messages });
      assert.equal(response?.baseOffset, String(offset), `record ${offset} has offset ${response?.baseOffset}`);
      if (offset < RECORDS / 3) await sleep(PAUSE_MS);
    }
  } finally {
    await producer.disconnect();
  }
}

async function changeMetadata(context: Context): Promise<void> {
  const change = { pvcLabels: { team: "shop" }, pvcAnnotations: null };
  await context.patch(`cluster/${cluster.name}`, cluster.namespace, { spec: { storage: change } });
  const isApplied = async (): Promise<boolean> =>
    (await claimsOf(context, cluster)).every(
      ({ metadata }) =>
        metadata?.labels?.["team"] === "shop" && metadata.annotations?.["example.com/backup"] === undefined,
    );
  await until("the PVCs have the new label, and not the old annotation", isApplied, PATIENTLY);
  await reported(context, cluster, { type: "Reconciled" });
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  await kube.makeNamespace(cluster.namespace);
  try {
    const spec = { replicas: 3, security: "Open", storage };
    await kube.apply(customResource("Cluster", cluster, spec));
    await reported(context, cluster, { type: "Reconciled" });
    await context.makeTopic(TOPIC, cluster, { partitions: 1 });
    const processes = await kube.brokerProcesses(cluster);
    await produce(context);
    await reported(context, cluster, { type: "StorageResized", says: /Every volume has size 1Gi\./ });
    await changeMetadata(context);
    assert.equal(await kube.brokerProcesses(cluster), processes, "a broker restarted");
    const query = { namespace: cluster.namespace, fieldSelector: "reason=ExpandingVolumes" };
    const { items: events } = await kube.core.listNamespacedEvent(query);
    assert.equal(events.length, 1, `${events.length} Events report an expansion`);
    return `${3 * SIZE_MIB} MiB without an error or a restart; ${events[0]?.message}`;
  } finally {
    await kube.core.deleteNamespace({ name: cluster.namespace });
  }
}
