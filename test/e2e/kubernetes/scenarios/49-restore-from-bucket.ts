import { Kafka, logLevel } from "kafkajs";
import { topicOffsets } from "../../../harness/clients/admin-offsets.ts";
import { withAdmin } from "../../../harness/clients/with-admin.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { ACCESS_KEY, BUCKET } from "../../../harness/object-store/s3-server.ts";
import { saveObjects } from "../backup.ts";
import { startBridgedStore } from "../bridged-store.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import type { Kube, Place } from "../kube.ts";

export const name = "a namespace is deleted with its volumes, and restored from the bucket by one file";
export { installSeaweedFs as download } from "../../../harness/object-store/seaweedfs.ts";

const SOURCE: Place = { namespace: "backed-up", name: "shop" };
const COPY: Place = { namespace: "backed-up-copy", name: "copy" };
const TOPIC = "orders";
const USER = "app";
const GROUP_ID = "readers";
const RECORDS = Array.from({ length: 1000 }, (_, index) => `record ${index}`);
const COMMITTED = 400;
const LIMIT_MS = 150_000;

const bucketAt = (endpoint: string, prefix: string): object => ({
  endpoint,
  bucket: BUCKET,
  prefix,
  forcePathStyle: true,
  credentials: { secretName: "s3" },
});

/** Everything of one namespace. The Topic and the User come first, so they exist before the restore begins. */
function manifestOf(cluster: Place, spec: object): object[] {
  const { namespace } = cluster;
  const clusterRef = { name: cluster.name };
  const access = [{ topics: [TOPIC], groups: [GROUP_ID], roles: ["Producer", "Consumer"] }];
  return [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { namespace, name: "s3" },
      stringData: { AWS_ACCESS_KEY_ID: ACCESS_KEY.accessKeyId, AWS_SECRET_ACCESS_KEY: ACCESS_KEY.secretAccessKey },
    },
    customResource("Topic", { namespace, name: TOPIC }, { clusterRef, partitions: 1 }),
    customResource("User", { namespace, name: USER }, { clusterRef, access }),
    customResource("Cluster", cluster, {
      storage: { size: "1Gi", deletionPolicy: "Delete" },
      resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
      config: { "group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1 },
      ...spec,
    }),
  ];
}

interface Clients {
  readonly admin: Kafka;
  readonly app: Kafka;
  readonly appPassword: string;
}

/** The clients read the CA and their passwords once. */
async function clientsOf(kube: Kube, { namespace, name }: Place): Promise<Clients> {
  const trust = await kube.core.readNamespacedConfigMap({ namespace, name: `${name}-ca` });
  const loginIn = async (secret: string) => {
    const { data = {} } = await kube.core.readNamespacedSecret({ namespace, name: secret });
    const read = (key: string): string => Buffer.from(data[key] ?? "", "base64").toString();
    return { mechanism: "scram-sha-256", username: read("username"), password: read("password") } as const;
  };
  const [admin, app] = [await loginIn(`${name}-admin`), await loginIn(`${USER}-kafka`)];
  const common = {
    brokers: [`${name}-broker-0.${name}-brokers.${namespace}.svc:9092`],
    ssl: { ca: trust.data?.["ca.crt"] ?? "" },
    logLevel: logLevel.NOTHING,
    connectionTimeout: 10_000,
  };
  return {
    admin: new Kafka({ ...common, sasl: admin }),
    app: new Kafka({ ...common, sasl: app }),
    appPassword: app.password,
  };
}

async function allReady(kube: Kube, cluster: Place): Promise<void> {
  const ready = { type: "Ready", limitMs: LIMIT_MS };
  await kube.condition("Cluster", cluster, ready);
  await kube.condition("Topic", { ...cluster, name: TOPIC }, ready);
  await kube.condition("User", { ...cluster, name: USER }, ready);
}

/** An ACL that no User has, so only the backup can bring it back. */
const TOOL_ACL = {
  resourceType: 2,
  resourceName: "audit",
  resourcePatternType: 3,
  principal: `User:${USER}`,
  host: "*",
  operation: 3,
  permissionType: 3,
};

async function fill({ admin, app }: Clients): Promise<void> {
  const producer = app.producer({ allowAutoTopicCreation: false });
  await producer.connect();
  await producer.send({ topic: TOPIC, acks: -1, messages: RECORDS.map((value) => ({ value })) });
  await producer.disconnect();
  await withAdmin(admin, async (one) => {
    await one.setOffsets({ groupId: GROUP_ID, topic: TOPIC, partitions: [{ partition: 0, offset: `${COMMITTED}` }] });
    await one.createAcls({ acl: [TOOL_ACL] });
  });
}

/** Changes once a second, so that the status has a restore point that is later than all that was written. */
async function backedUp(kube: Kube, { admin }: Clients): Promise<void> {
  // The status has whole seconds.
  const writtenMs = Date.now() + 1000;
  let changes = 0;
  const isCovered = async (): Promise<boolean> => {
    const partitions = [{ partition: 0, offset: `${changes++}` }];
    await withAdmin(admin, (one) => one.setOffsets({ groupId: "clock", topic: TOPIC, partitions }));
    const where = ["--namespace", SOURCE.namespace, "get", `tmc/${SOURCE.name}`];
    return Date.parse(await kube.kubectl([...where, "--output=jsonpath={.status.backup.to}"])) > writtenMs;
  };
  await until("status.backup covers the records", isCovered, { limitMs: LIMIT_MS, stepMs: 1000 });
  await kube.condition("Cluster", SOURCE, { type: "BackupReady" });
}

async function read(app: Kafka, first: number): Promise<void> {
  const consumer = app.consumer({ groupId: GROUP_ID, allowAutoTopicCreation: false, maxWaitTimeInMs: 200 });
  const records: string[] = [];
  try {
    await consumer.connect();
    await consumer.subscribe({ topic: TOPIC, fromBeginning: true });
    await consumer.run({
      autoCommit: false,
      eachMessage: async ({ message }) => void records.push(`${message.offset} ${String(message.value)}`),
    });
    if (first !== COMMITTED) consumer.seek({ topic: TOPIC, partition: 0, offset: `${first}` });
    await until(`${TOPIC} is read to its end`, () => records.length >= RECORDS.length - first);
  } finally {
    await consumer.disconnect();
  }
  const expected = RECORDS.map((value, offset) => `${offset} ${value}`).slice(first);
  if (records.join() !== expected.join()) throw new Error(`read ${records.length} records from "${records[0]}" on`);
}

/** The group continues at its committed offset, every record has its offset, and the ACL is there. */
async function check({ admin, app }: Clients): Promise<void> {
  await read(app, COMMITTED);
  await read(app, 0);
  const { resources } = await withAdmin(admin, (one) => one.describeAcls(TOOL_ACL));
  if (resources.length !== 1) throw new Error("the ACL that a tool created is missing");
}

async function deleteNamespace(kube: Kube, { namespace }: Place): Promise<void> {
  await kube.kubectl(["delete", "namespace", namespace, "--ignore-not-found", "--wait=false"]);
  const isGone = async (): Promise<boolean> => (await kube.namespace(namespace)) === null;
  await until(`namespace ${namespace} is gone`, isGone, { limitMs: LIMIT_MS, stepMs: 500 });
}

async function resumeRetention(kube: Kube, cluster: Place): Promise<void> {
  const { status } = await kube.condition("Cluster", cluster, { type: "RetentionPaused" });
  const message = status?.conditions?.find(({ type }) => type === "RetentionPaused")?.message ?? "";
  const annotation = /tidemark\.dev\/resume-retention=\w+/.exec(message)?.[0] ?? "";
  await kube.kubectl(["--namespace", cluster.namespace, "annotate", `tmc/${cluster.name}`, annotation]);
  await kube.condition("Cluster", cluster, { type: "RetentionPaused", status: "False" });
}

/** Another namespace, name and number of brokers, without saved Secrets or a store, and Secure only by default. */
async function restoreCopy(context: Context, restore: object, before: Clients): Promise<void> {
  const { kube } = context;
  await kube.apply(...manifestOf(COPY, { replicas: 1, restore }));
  await allReady(kube, COPY);
  const clients = await clientsOf(kube, COPY);
  if (clients.appPassword === before.appPassword) throw new Error("the User has its old password without its Secret");
  await check(clients);
  await kube.condition("Cluster", COPY, { type: "Restored" });
}

/** The manifests still have `spec.restore`, whose source lacks the record that is written here. */
async function repeatDisaster(context: Context, manifests: readonly object[], { admin, app }: Clients): Promise<void> {
  const { kube } = context;
  const producer = app.producer({ allowAutoTopicCreation: false });
  await producer.connect();
  await producer.send({ topic: TOPIC, acks: -1, messages: [{ value: "after the restore" }] });
  await producer.disconnect();
  await deleteNamespace(kube, SOURCE);
  await kube.apply(...manifests);
  await kube.condition("Cluster", SOURCE, { type: "Stalled", reason: "BackupExists", limitMs: LIMIT_MS });
  await context.patch(`tmc/${SOURCE.name}`, SOURCE.namespace, { spec: { backup: { autoRestore: true } } });
  await allReady(kube, SOURCE);
  const [end] = await withAdmin(admin, (one) => topicOffsets(one, TOPIC));
  if (end?.high !== `${RECORDS.length + 1}`) throw new Error(`${TOPIC} ends at ${end?.high} after the second restore`);
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  const store = await startBridgedStore();
  try {
    const source = bucketAt(store.endpoint, "first");
    const secured = { replicas: 3, security: "Secure", backup: { interval: "1s" } };
    await kube.apply(...manifestOf(SOURCE, { ...secured, objectStore: source }));
    await allReady(kube, SOURCE);
    const clients = await clientsOf(kube, SOURCE);
    await fill(clients);
    await backedUp(kube, clients);
    const secrets = (await saveObjects(kube, SOURCE.namespace, ["secrets"])).filter(
      ({ metadata }) => metadata.labels?.["app.kubernetes.io/managed-by"] === "tidemark-operator",
    );
    await deleteNamespace(kube, SOURCE);

    const spec = { ...secured, objectStore: bucketAt(store.endpoint, "second"), restore: { source } };
    const [namespace = {}, ...objects] = manifestOf(SOURCE, spec);
    const startedMs = performance.now();
    await kube.apply(namespace, ...secrets, ...objects);
    await allReady(kube, SOURCE);
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    await check(clients);
    await kube.condition("Cluster", SOURCE, { type: "Restored" });
    await kube.condition("Cluster", SOURCE, { type: "BackupReady" });
    await resumeRetention(kube, SOURCE);
    await restoreCopy(context, { source }, clients);
    await repeatDisaster(context, [namespace, ...secrets, ...objects], clients);
    return `Ready ${seconds} s after the apply, clients unchanged; without Secrets: new passwords, same ACLs`;
  } finally {
    await kube.kubectl(["delete", "namespace", SOURCE.namespace, COPY.namespace, "--ignore-not-found", "--wait=false"]);
    await store.stop();
  }
}
