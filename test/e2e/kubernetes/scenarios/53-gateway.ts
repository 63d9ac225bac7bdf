import { readFileSync } from "node:fs";
import path from "node:path";
import { connect } from "node:tls";
import type { V1Service } from "@kubernetes/client-node";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { parseAllDocuments } from "yaml";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { gatewayCrdOptions, SniGateway } from "../gateway.ts";
import { GROUP } from "../kube.ts";

export const name = "a client reaches every broker through one SNI proxy, and source ranges follow the spec";
export { gatewayCrdOptions as download } from "../gateway.ts";

const example = path.join(import.meta.dirname, "../../../../examples/gateway.yaml");
const namespace = "gateway";
const CLUSTER = { namespace, name: "orders" };
const BALANCED = { namespace, name: "balanced" };
const TOPIC = "orders";
const PARTITIONS = 6;
const RANGE = "10.88.0.0/16";

interface Manifest {
  readonly kind: string;
  readonly metadata: object;
  readonly spec: object;
}

function manifestOf(kind: string, spec: object = {}): Manifest {
  const all = parseAllDocuments(readFileSync(example, "utf8")).map((one) => one.toJS() as Manifest);
  const found = all.find((one) => one.kind === kind);
  if (found === undefined) throw new Error(`the example has no ${kind}`);
  return { ...found, metadata: { ...found.metadata, namespace }, spec: { ...found.spec, ...spec } };
}

/** The namespace enforces the `restricted` profile, so these fields must fit it. */
const podFields = (image: string): object => ({
  env: [{ name: "TZ", value: "UTC" }],
  volumes: [{ name: "scratch", emptyDir: { sizeLimit: "8Mi" } }],
  volumeMounts: [{ name: "scratch", mountPath: "/mnt/scratch" }],
  sidecars: [
    {
      name: "agent",
      image,
      command: ["node", "-e", "process.on('SIGTERM', () => process.exit()); setInterval(() => {}, 1e6)"],
      volumeMounts: [{ name: "scratch", mountPath: "/scratch" }],
    },
  ],
});

async function sharesVolumeWithSidecar({ kube }: Context): Promise<void> {
  const evaluate = (container: string, code: string): Promise<string> =>
    kube.kubectl(["exec", "-n", namespace, `${CLUSTER.name}-broker-0`, "-c", container, "--", "node", "-p", code]);
  await evaluate("broker", "fs.writeFileSync('/mnt/scratch/zone', process.env.TZ)");
  const read = await evaluate("agent", "fs.readFileSync('/scratch/zone', 'utf8')");
  if (read.trim() !== "UTC") throw new Error(`the sidecar read ${read}`);
}

/** A client that has only the User's Secret. All its connections go to the proxy, as with a wildcard DNS record. */
async function clientOf({ kube }: Context, gateway: SniGateway): Promise<Kafka> {
  await kube.condition("User", { namespace, name: "partner" }, { type: "Ready" });
  const { data = {} } = await kube.core.readNamespacedSecret({ namespace, name: "partner-kafka" });
  const read = (key: string): string => Buffer.from(data[key] ?? "", "base64").toString();
  return new Kafka({
    brokers: [read("bootstrap-servers")],
    sasl: { mechanism: "scram-sha-512", username: read("username"), password: read("password") },
    logLevel: logLevel.NOTHING,
    connectionTimeout: 10_000,
    socketFactory: ({ host, port, onConnect }) => {
      if (port !== 443) throw new Error(`${host}:${port} is not the Gateway's port`);
      return connect({ host: "127.0.0.1", port: gateway.port, servername: host, ca: read("ca.crt") }, onConnect);
    },
  });
}

/** Writes to every partition and reads the records back. Only a partition's leader accepts the write. */
async function exchangeRecords(kafka: Kafka): Promise<void> {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: "partner", maxWaitTimeInMs: 500 });
  const messages = Array.from({ length: PARTITIONS }, (_, partition) => ({ partition, value: `record ${partition}` }));
  const unread = new Set(messages.map(({ value }) => value));
  try {
    await Promise.all([producer.connect(), consumer.connect()]);
    await producer.send({ topic: TOPIC, acks: -1, messages });
    await consumer.subscribe({ topic: TOPIC, fromBeginning: true });
    await consumer.run({ eachMessage: ({ message }) => Promise.resolve(void unread.delete(String(message.value))) });
    await until("all records are read back", () => unread.size === 0);
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}

const routeCountIs = (gateway: SniGateway, count: number): Promise<true> =>
  until(`there are ${count} TLSRoutes`, async () => (await gateway.routes()).length === count, { stepMs: 500 });

/** Starts with two brokers and no Gateway API, and ends with three routed brokers. */
async function start(context: Context, gateway: SniGateway, crds: readonly string[]): Promise<void> {
  const { kube } = context;
  const [operator] = await kube.operatorPods(context.operatorNamespace);
  const fields = podFields(operator?.spec?.containers[0]?.image ?? "");
  await kube.apply(manifestOf("Cluster", { ...fields, replicas: 2 }), manifestOf("User"));
  await kube.condition("Cluster", CLUSTER, { type: "RoutesReady", status: "False", reason: "GatewayApiMissing" });
  await kube.kubectl(["apply", "--server-side", ...crds]);
  await kube.kubectl(["wait", "--for=condition=Established", ...crds]);
  await kube.apply(manifestOf("Gateway"));
  for (const { running, replicas } of [
    { running: 0, replicas: 2 },
    { running: 2, replicas: 3 },
  ]) {
    await kube.apply(manifestOf("Cluster", { ...fields, replicas }));
    await routeCountIs(gateway, replicas + 1);
    await kube.condition("Cluster", CLUSTER, { type: "Progressing", status: "False", reason: "WaitingForRoute" });
    if ((await kube.brokerPods(CLUSTER)).length !== running) throw new Error("a broker started without its route");
    await gateway.accept();
    await kube.condition("Cluster", CLUSTER, { type: "Reconciled", limitMs: 240_000 });
  }
}

/** The type and source ranges of each Service that is reachable from outside. */
async function publicServices({ kube }: Context): Promise<string[]> {
  const { items } = await kube.core.listNamespacedService({ namespace });
  return items.flatMap(({ spec: { type, loadBalancerSourceRanges = [] } = {} }) =>
    type === "ClusterIP" ? [] : [[type, ...loadBalancerSourceRanges].join(" ")],
  );
}

/** Changes the listener of a one-broker Cluster, and waits until its two Services have followed. */
async function setListener(context: Context, fields: object, expected: string): Promise<void> {
  const spec = {
    replicas: 1,
    security: "Open",
    storage: { ephemeral: true },
    listeners: [{ name: "cloud", port: 9094, ...fields }],
  };
  await context.kube.apply(customResource("Cluster", BALANCED, spec));
  await context.kube.condition("Cluster", BALANCED, { type: "Reconciled" });
  const isApplied = async (): Promise<boolean> => (await publicServices(context)).join() === `${expected},${expected}`;
  await until(`both Services are ${expected}`, isApplied);
}

/** Claims the source ranges as an operator of 0.7.0 does, and waits until this operator has released them. */
async function addSecondManager({ kube }: Context): Promise<void> {
  const annotation = `${GROUP}/retained-source-ranges`;
  const services = async (): Promise<V1Service[]> =>
    (await kube.core.listNamespacedService({ namespace })).items.filter(({ spec }) => spec?.type === "LoadBalancer");
  for (const { metadata: { name } = {} } of await services()) {
    const metadata = { name, namespace, annotations: { [annotation]: RANGE } };
    const claim = { apiVersion: "v1", kind: "Service", metadata, spec: { loadBalancerSourceRanges: [RANGE] } };
    const options = ["--server-side", "--field-manager=tidemark-operator-retained", "--filename=-"];
    await kube.kubectl(["apply", ...options], JSON.stringify(claim));
  }
  const isReleased = ({ metadata, spec }: V1Service): boolean =>
    metadata?.annotations?.[annotation] === undefined && spec?.loadBalancerSourceRanges?.join() === RANGE;
  await until("the second field manager is released", async () => (await services()).every(isReleased));
}

async function changeSourceRanges(context: Context): Promise<void> {
  const setRanges = (...ranges: string[]): Promise<void> =>
    setListener(
      context,
      { type: "loadbalancer", loadBalancerSourceRanges: ranges },
      ["LoadBalancer", ...ranges].join(" "),
    );
  await setRanges(RANGE);
  await addSecondManager(context);
  await setRanges();
  await setRanges(RANGE);
  await addSecondManager(context);
  await setListener(context, { type: "nodeport" }, "NodePort");
  await setRanges("192.0.2.0/24");
  await setRanges(RANGE);
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  const crds = await gatewayCrdOptions();
  const gateway = new SniGateway(kube, namespace);
  await gateway.listen();
  await kube.makeNamespace(namespace);
  try {
    await start(context, gateway, crds);
    await context.makeTopic(TOPIC, CLUSTER, { partitions: PARTITIONS });
    await exchangeRecords(await clientOf(context, gateway));
    const hosts = [...gateway.forwarded].sort().join(", ");
    if (gateway.forwarded.size !== 4) throw new Error(`the client reached only ${hosts}`);
    await sharesVolumeWithSidecar(context);
    await changeSourceRanges(context);
    return `records through ${hosts}; source ranges were set, changed and removed`;
  } finally {
    gateway.close();
    await kube.core.deleteNamespace({ name: namespace });
    await kube.kubectl(["delete", "--ignore-not-found", ...crds]);
  }
}
