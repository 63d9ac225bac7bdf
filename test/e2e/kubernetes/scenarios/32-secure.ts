import { readFileSync } from "node:fs";
import path from "node:path";
import { parseAllDocuments } from "yaml";
import { withAdmin } from "../../../harness/clients/with-admin.ts";
import { run as runToEnd, until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import type { Place } from "../kube.ts";
import { adminCredentials, clientOf, type Settings, settingsOf, shownBy, writing } from "../secured-client.ts";

export const name = "production's example is encrypted and closed, and gets a new certificate under load";

const production = path.join(import.meta.dirname, "../../../../examples/production.yaml");
const command = path.join(import.meta.dirname, "../../../../cli/main.ts");
const NAMESPACE = "closed";
const ALIAS = "renewed.example.org";

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: Readonly<Record<string, unknown>>;
}

const LISTENERS = [
  { name: "internal", port: 9092 },
  { name: "balanced", port: 9094, type: "loadbalancer" },
  { name: "ports", port: 9095, type: "nodeport" },
];

/** The example, as small as this machine needs it, and with listeners for outside. */
function manifests(): { cluster: Manifest; topic: Manifest } {
  const [cluster, topic] = parseAllDocuments(readFileSync(production, "utf8")).map((one) => one.toJS() as Manifest);
  if (cluster === undefined || topic === undefined) throw new Error("the example has a Cluster and a Topic");
  const { resources: _, ...spec } = cluster.spec;
  const small = { replicas: 3, brokersPerNode: 1, storage: { ephemeral: true }, listeners: LISTENERS };
  return {
    cluster: { ...cluster, spec: { ...spec, ...small } },
    topic: { ...topic, spec: { ...topic.spec, partitions: 6 } },
  };
}

/** Names in the certificate that a broker shows now. */
const shownNames = (host: string, ca: string): Promise<string> =>
  shownBy({ host, port: 9092, ca }, (socket) => socket.getPeerX509Certificate()?.subjectAltName ?? "");

async function usedByCommand(kubeconfig: string, cluster: string): Promise<void> {
  const tidemark = (args: readonly string[], input = ""): Promise<string> =>
    runToEnd(process.execPath, [command, ...args, "--cluster", cluster, "--kubeconfig", kubeconfig], { input });
  await tidemark(["produce", "orders"], "from outside\n");
  const read = await tidemark(["consume", "orders"]);
  if (read !== "from outside\n") throw new Error(`\`consume\` read ${JSON.stringify(read.slice(0, 100))}`);
}

/** Every address that clients outside are told has a certificate that is valid for it. */
async function connectsFromOutside({ kube }: Context, cluster: Place, settings: Settings): Promise<void> {
  const { listeners = [] } = ((await kube.read("Cluster", cluster))?.status ?? {}) as {
    listeners?: { name: string; bootstrap: string }[];
  };
  const outside = listeners.filter((one) => one.name !== "internal");
  if (outside.length < 2) throw new Error(`only ${outside.length} listeners for outside have an address`);
  for (const { name: listener, bootstrap } of outside) {
    const { brokers } = await withAdmin(clientOf(bootstrap, settings), (admin) => admin.describeCluster());
    for (const { host: told, port } of brokers) {
      const one = clientOf(`${told}:${port}`, settings).admin();
      await one.connect().catch((error: unknown) => {
        throw new Error(`${listener}: a client cannot connect to ${told}: ${String(error)}`);
      });
      await one.disconnect();
    }
  }
}

/** The certificate gets another name, and with it is made anew. */
async function renewedUnderLoad(
  context: Context,
  { cluster, topic, host, settings }: { cluster: Place; topic: string; host: string; settings: Settings },
): Promise<string> {
  const { kube } = context;
  const podsNow = async (): Promise<string> =>
    (await kube.brokerPods(cluster)).map(({ metadata }) => metadata?.uid ?? "").join();
  const before = await podsNow();
  const { ca } = settings.ssl as { ca: string };
  const isEverywhere = async (): Promise<boolean> => {
    const hosts = [0, 1, 2].map((broker) => host.replace("-broker-0.", `-broker-${broker}.`));
    return (await Promise.all(hosts.map((one) => shownNames(one, ca)))).every((names) => names.includes(ALIAS));
  };
  let renewedMs = 0;
  const written = await writing(clientOf(`${host}:9092`, settings), topic, async () => {
    const startedMs = performance.now();
    const [internal, ...others] = LISTENERS;
    const listeners = [{ ...internal, tls: { hosts: [ALIAS] } }, ...others];
    await context.patch(`cluster/${cluster.name}`, cluster.namespace, { spec: { listeners } });
    await until("every broker shows the new certificate", isEverywhere, { limitMs: 60_000, stepMs: 250 });
    renewedMs = performance.now() - startedMs;
  });
  if ((await podsNow()) !== before) throw new Error("brokers were restarted for a new certificate");
  const seconds = (renewedMs / 1000).toFixed(1);
  return `new certificate at all brokers after ${seconds} s, ${written} records meanwhile, no error`;
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  const { cluster: manifest, topic } = manifests();
  const cluster = { namespace: NAMESPACE, name: manifest.metadata.name };
  await kube.makeNamespace(NAMESPACE);
  try {
    const place = (one: Manifest): object => ({ ...one, metadata: { ...one.metadata, namespace: NAMESPACE } });
    await kube.apply(place(manifest), place(topic));
    await kube.condition("Cluster", cluster, { type: "Reconciled", limitMs: 180_000 });
    await kube.condition("Cluster", cluster, { type: "Secured" });
    await kube.condition("Topic", { namespace: NAMESPACE, name: topic.metadata.name }, { type: "Ready" });
    process.stdout.write(
      (await kube.kubectl(["--namespace", NAMESPACE, "get", "clusters"])).replace(/^(?=.)/gm, "        "),
    );
    await usedByCommand(kube.kubeconfigFile, `${NAMESPACE}/${cluster.name}`);

    const host = `${cluster.name}-broker-0.${cluster.name}-brokers.${NAMESPACE}.svc`;
    const settings = settingsOf(await adminCredentials(kube, cluster));
    const isOpen = await context
      .asked(`${host}:9092`, (admin) => admin.listTopics())
      .then(
        () => true,
        () => false,
      );
    if (isOpen) throw new Error("a client without TLS and login was served");
    await connectsFromOutside(context, cluster, settings);
    return await renewedUnderLoad(context, { cluster, topic: topic.metadata.name, host, settings });
  } finally {
    await kube.core.deleteNamespace({ name: NAMESPACE });
  }
}
