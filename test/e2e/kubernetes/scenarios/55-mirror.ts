import assert from "node:assert/strict";
import path from "node:path";
import { customResource } from "../../../harness/custom-resource.ts";
import { run as runToEnd, until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { GROUP, type Kube } from "../kube.ts";

export const name = "a secured Cluster mirrors another; one topic is promoted as declared, one after the source's loss";

const NAMESPACE = "mirrored";
const SOURCE = { namespace: NAMESPACE, name: "old" };
const TARGET = { namespace: NAMESPACE, name: "new" };
const TOPICS = ["orders", "payments"] as const;
const RECORD_COUNT = 1000;
const SECURED = { replicas: 1, storage: { ephemeral: true }, security: "Secure" };
const KINDS = "deployment,service,networkpolicy,secret,serviceaccount,pod";
const SELECTOR = "app.kubernetes.io/component=mirror";

const resource = (kind: string, name: string, spec: object): object =>
  customResource(kind, { namespace: NAMESPACE, name }, spec);

function tidemark({ kubeconfigFile }: Kube, cluster: { name: string }, args: string[], input = ""): Promise<string> {
  const command = path.join(import.meta.dirname, "../../../../cli/main.ts");
  const place = ["--cluster", `${NAMESPACE}/${cluster.name}`, "--kubeconfig", kubeconfigFile];
  return runToEnd(process.execPath, [command, ...args, ...place], { input });
}

/** Each record with its partition, offset and timestamp. */
const recordsOf = (kube: Kube, cluster: { name: string }, topic: string): Promise<string> =>
  tidemark(kube, cluster, ["consume", topic, "--count", String(RECORD_COUNT), "--json"]);

async function mirroringIs(kube: Kube, status: string, reason: string): Promise<string> {
  const cluster = await kube.condition("Cluster", TARGET, { type: "Mirroring", status, reason });
  return cluster.status?.conditions?.find(({ type }) => type === "Mirroring")?.message ?? "";
}

/** The source's user may only read. The mirror's Secret has the CA as a file of its own. */
async function createSource(kube: Kube): Promise<void> {
  const clusterRef = { name: SOURCE.name };
  const access = [
    { topics: ["*"], allow: ["Read", "DescribeConfigs"] },
    { groups: ["*"], allow: ["Describe"] },
  ];
  await kube.apply(
    resource("Cluster", SOURCE.name, SECURED),
    resource("User", "reader", { clusterRef, access }),
    ...TOPICS.map((topic) => resource("Topic", topic, { clusterRef, partitions: 1 })),
  );
  await kube.condition("Cluster", SOURCE, { type: "Ready" });
  await kube.condition("User", { namespace: NAMESPACE, name: "reader" }, { type: "Ready" });
  for (const name of TOPICS) await kube.condition("Topic", { namespace: NAMESPACE, name }, { type: "Ready" });
}

async function putSecret(kube: Kube, wrongPassword?: string): Promise<void> {
  const { data = {} } = await kube.core.readNamespacedSecret({ namespace: NAMESPACE, name: "reader-kafka" });
  const text = (key: string): string => Buffer.from(data[key] ?? "", "base64").toString();
  const properties = [
    "security.protocol=SASL_SSL",
    "ssl.truststore.type=PEM",
    "ssl.truststore.location=ca.crt",
    `sasl.mechanism=${text("sasl.mechanism")}`,
    `sasl.jaas.config=${text("sasl.jaas.config").replace(text("password"), wrongPassword ?? "$&")}`,
  ];
  const stringData = { "client.properties": properties.join("\n"), "ca.crt": text("ca.crt") };
  await kube.apply({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { namespace: NAMESPACE, name: "source" },
    stringData,
  });
}

async function fill(kube: Kube, topic: string): Promise<string> {
  const lines = Array.from({ length: RECORD_COUNT }, (_, index) => `${topic} ${index}\n`);
  await tidemark(kube, SOURCE, ["produce", topic], lines.join(""));
  return recordsOf(kube, SOURCE, topic);
}

const objectsOf = (kube: Kube, kinds: string, selector: string): Promise<string> =>
  kube.kubectl(["--namespace", NAMESPACE, "get", kinds, `--selector=${selector}`, "--output=name"]);

const areGone = (kube: Kube, kinds: string, selector: string): Promise<unknown> =>
  until(`${selector} is gone`, async () => (await objectsOf(kube, kinds, selector)).trim() === "", {
    limitMs: 90_000,
    stepMs: 500,
  });

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  const setMirror = (mirror: object | null) => context.patch(`tmc/${TARGET.name}`, NAMESPACE, { spec: { mirror } });
  const produce = (topic: string): Promise<string> => tidemark(kube, TARGET, ["produce", topic], "here\n");
  const brokerUid = async (): Promise<string | undefined> => (await kube.brokerPod(TARGET, 0)).metadata?.uid;
  await kube.makeNamespace(NAMESPACE);
  const source = { bootstrapServers: [`${SOURCE.name}-bootstrap.${NAMESPACE}.svc:9092`], secretName: "source" };
  await kube.apply(resource("Cluster", TARGET.name, { ...SECURED, mirror: { source, shards: 2 } }));
  await createSource(kube);
  await kube.condition("Cluster", TARGET, { type: "Ready" });
  const before = await brokerUid();
  await mirroringIs(kube, "False", "SecretMissing");

  await putSecret(kube, "not-the-password");
  const [orders, payments] = await Promise.all(TOPICS.map((topic) => fill(kube, topic)));
  assert.doesNotMatch(await mirroringIs(kube, "False", "SourceConfigInvalid"), /not-the-password/);
  await putSecret(kube);
  await mirroringIs(kube, "True", "CaughtUp");
  await assert.rejects(produce("orders"), /mirror/);

  await setMirror({ promote: ["orders"] });
  const isWritable = async (): Promise<boolean> => (await produce("orders")) !== null;
  await until("the declared promotion has made orders writable", isWritable, { limitMs: 90_000, stepMs: 1000 });
  assert.equal(await recordsOf(kube, TARGET, "orders"), orders);

  // The source's storage is ephemeral, so its records go with its pod.
  await kube.kubectl(["--namespace", NAMESPACE, "delete", `tmc/${SOURCE.name}`, "--wait=false"]);
  await areGone(kube, "statefulset", `${GROUP}/cluster=${SOURCE.name}`);
  await kube.kubectl([
    "--namespace",
    NAMESPACE,
    "delete",
    `pod/${SOURCE.name}-broker-0`,
    "--now",
    "--ignore-not-found",
  ]);
  await assert.rejects(produce("payments"), /mirror/);
  await tidemark(kube, TARGET, ["mirror", "promote", "payments", "--force", "--yes"]);
  await produce("payments");
  assert.equal(await recordsOf(kube, TARGET, "payments"), payments);
  await mirroringIs(kube, "False", "Promoted");

  await setMirror(null);
  await areGone(kube, KINDS, SELECTOR);
  const after = await kube.condition("Cluster", TARGET, { type: "Reconciled" });
  assert.doesNotMatch(JSON.stringify(after.status), /Mirroring/);
  assert.doesNotMatch(await tidemark(kube, TARGET, ["users", "list"]), /system:mirror/);
  assert.equal(await brokerUid(), before, "the broker was restarted");
  await kube.core.deleteNamespace({ name: NAMESPACE });
  return `${TOPICS.length * RECORD_COUNT} records with the same offsets and timestamps, no broker restarted`;
}
