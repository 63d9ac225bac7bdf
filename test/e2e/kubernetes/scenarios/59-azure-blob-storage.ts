import { AZURE_ACCOUNT_KEY } from "#contract/object-store-settings.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { BUCKET } from "../../../harness/object-store/s3-server.ts";
import { AZURE_ACCOUNT, startAzurite } from "../../../harness/object-store/azurite.ts";
import { startBridgedStore } from "../bridged-store.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import type { Kube, Place } from "../kube.ts";

export const name = "a Cluster on Azure Blob Storage reloads its key, is deleted, and restores itself";
export { installAzurite as download } from "../../../harness/object-store/azurite.ts";

const CLUSTER: Place = { namespace: "azure", name: "shop" };
const TOPIC = "orders";
/** The kubelet updates a mounted Secret after up to 90 s, and then the broker retries its probe. */
const LIMIT_MS = 240_000;

interface Azure {
  readonly endpoint: string;
  readonly key: string;
}

async function apply(kube: Kube, { endpoint, key }: Azure, more: object = {}): Promise<void> {
  const credentials = { secretName: "azure" };
  const spec = {
    replicas: 3,
    security: "Open",
    storage: { size: "1Gi", deletionPolicy: "Delete" },
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    config: { "group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1 },
    objectStore: { provider: "Azure", endpoint, account: AZURE_ACCOUNT, bucket: BUCKET, credentials },
    ...more,
  };
  await kube.makeNamespace(CLUSTER.namespace);
  await kube.apply(
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { ...CLUSTER, name: "azure" },
      stringData: { [AZURE_ACCOUNT_KEY]: key },
    },
    customResource("Cluster", CLUSTER, spec),
  );
}

const untilTrue = (kube: Kube, type: string): Promise<unknown> =>
  kube.condition("Cluster", CLUSTER, { type, limitMs: LIMIT_MS });

const inBroker = (kube: Kube, args: readonly string[]): Promise<string> =>
  kube.kubectl(["--namespace", CLUSTER.namespace, "exec", `${CLUSTER.name}-broker-0`, "--", "tidemark", ...args]);

const deleteNamespace = (kube: Kube): Promise<string> =>
  kube.kubectl(["delete", "namespace", CLUSTER.namespace, "--ignore-not-found", "--wait=false"]);

async function startWithWrongKey(kube: Kube, azure: Azure): Promise<void> {
  await apply(kube, { ...azure, key: Buffer.alloc(64, "wrong").toString("base64") });
  await untilTrue(kube, "Ready");
  await kube.condition("Cluster", CLUSTER, { type: "ObjectStoreReady", status: "False", reason: "AccessDenied" });
  const before = await kube.brokerProcesses(CLUSTER);
  await apply(kube, azure);
  await untilTrue(kube, "ObjectStoreReady");
  if ((await kube.brokerProcesses(CLUSTER)) !== before) throw new Error("a broker restarted for the new key");
}

/** @returns the number of restored records. */
async function destroyAndRestore(context: Context, azure: Azure): Promise<number> {
  const { kube } = context;
  const backup = { interval: "1s" };
  await apply(kube, azure, { backup });
  const { target, ackedOf } = await context.write(CLUSTER, TOPIC);
  await untilTrue(kube, "BackupReady");
  const broker = `${CLUSTER.name}-broker-0.${CLUSTER.name}-brokers.${CLUSTER.namespace}.svc:9092`;
  const pin = ["backup", "pin", "written", "--bootstrap", broker];
  await until("a restore point has the records", () => inBroker(kube, pin), { limitMs: 60_000, stepMs: 1000 });
  await deleteNamespace(kube);
  const isGone = async (): Promise<boolean> => (await kube.namespace(CLUSTER.namespace)) === null;
  await until("the namespace is gone", isGone, { limitMs: LIMIT_MS, stepMs: 500 });

  await apply(kube, azure, { backup });
  await kube.condition("Cluster", CLUSTER, { type: "Stalled", reason: "BackupExists", limitMs: LIMIT_MS });
  await apply(kube, azure, { backup: { ...backup, autoRestore: true } });
  for (const type of ["Ready", "Restored", "BackupReady", "FullyReplicated"]) await untilTrue(kube, type);
  await until("the bootstrap Service has endpoints", () => context.partitions(TOPIC, CLUSTER));
  return context.check({ ...target, bootstrap: await context.bootstrap(CLUSTER) }, ackedOf);
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  let key = "";
  const store = await startBridgedStore(async (directory) => {
    const azurite = await startAzurite(directory);
    key = azurite.secret[AZURE_ACCOUNT_KEY]!;
    return azurite;
  });
  try {
    const azure = { endpoint: `${store.endpoint}/${AZURE_ACCOUNT}`, key };
    await startWithWrongKey(kube, azure);
    const parameters = `endpoint=${azure.endpoint}&credentialsDirectory=/etc/tidemark-object-store`;
    await inBroker(kube, ["store", "check", "--quick", `az://${AZURE_ACCOUNT}/${BUCKET}?${parameters}`]);
    return `store check passed in a pod; all ${await destroyAndRestore(context, azure)} records came back`;
  } finally {
    await deleteNamespace(kube);
    await store.stop();
  }
}
