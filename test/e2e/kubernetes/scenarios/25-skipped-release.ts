import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { UNSUPPORTED_RELEASE } from "../../../harness/releases.ts";
import { killContainer } from "../containers.ts";
import { type Context, PARTITIONS, type Written } from "../context.ts";
import { earlierChart } from "../earlier.ts";
import { isPodReady } from "../kube.ts";
import { Load } from "../load.ts";
import { CHART_VALUES, type Step, stepToInstalled, WAIT } from "../version-changes.ts";

export const name = "an upgrade that skips 0.7.0 leaves a running Cluster alone, and opens a stopped one";

const namespace = "skipped-release";
const CLUSTER = { namespace, name: "old" };
const BROKERS = 3;
const STEP = { limitMs: 120_000, stepMs: 250 };
const resource = customResource("Cluster", CLUSTER, {
  replicas: BROKERS,
  storage: { size: "1Gi", deletionPolicy: "Retain" },
});
/** The old operator must not take over the Cluster of the other scenarios. */
const ONLY_HERE = ["--set", `watchNamespaces={${namespace}}`];
/** No PodDisruptionBudget: the old operator changes it when it shuts down. */
const OWNED = "statefulsets,pods,services,serviceaccounts,configmaps,secrets,persistentvolumeclaims,networkpolicies";
/** A field of the metadata that only a takeover by this version writes. */
const TAKEOVER_FIELD = "checkedEpoch";

interface Listed {
  readonly items: readonly { readonly kind: string; readonly metadata: { readonly name: string } }[];
}

const get = ({ kube }: Context, ...args: string[]): Promise<string> =>
  kube.kubectl(["--namespace", namespace, "get", ...args, "--output=json"]);

/** Each object by name, without the fields that Kubernetes updates. */
async function ownedObjects(context: Context): Promise<Map<string, string>> {
  const { items } = JSON.parse(await get(context, OWNED)) as Listed;
  const written = (key: string, value: unknown): unknown =>
    ["status", "resourceVersion", "managedFields"].includes(key) ? undefined : value;
  return new Map(items.map((item) => [`${item.kind} ${item.metadata.name}`, JSON.stringify(item, written)]));
}

/** Returns once no operator pod of the previous version is left. */
async function changeOperator(context: Context, { args, tag }: Omit<Step, "told">): Promise<void> {
  await context.helm(args);
  const isReplaced = async (): Promise<boolean> => {
    const pods = await context.kube.operatorPods(context.operatorNamespace);
    return (
      pods.length > 0 && pods.every((pod) => isPodReady(pod) && pod.spec?.containers[0]?.image?.endsWith(`:${tag}`))
    );
  };
  await until(`all operator pods run ${tag}`, isReplaced, STEP);
}

async function isDeclined(context: Context, load: Load, installed: Step): Promise<void> {
  const { kube } = context;
  const [objects, processes] = [await ownedObjects(context), await kube.brokerProcesses(CLUSTER)];
  await changeOperator(context, { ...installed, args: [...installed.args, ...ONLY_HERE] });
  await kube.condition("Cluster", CLUSTER, { type: "Ready", status: "False", reason: "UnsupportedUpgrade" });
  const hasEvent = async (): Promise<boolean> =>
    /helm rollback.*failover is off/.test(await get(context, "events", "--field-selector=reason=UnsupportedUpgrade"));
  await until("an Event advises helm rollback", hasEvent, STEP);
  await load.goesOn();
  const after = await ownedObjects(context);
  const changed = [...new Set([...objects.keys(), ...after.keys()])].filter(
    (key) => objects.get(key) !== after.get(key),
  );
  if (changed.length > 0) throw new Error(`the refusal has changed ${changed.join(", ")}`);
  if ((await kube.brokerProcesses(CLUSTER)) !== processes) throw new Error("a broker has restarted");
  if ((await get(context, "metadatashards")).includes(TAKEOVER_FIELD)) throw new Error("the metadata was taken over");
}

/** A restarted broker serves only once a controller has registered it. */
async function hasFailover(context: Context, load: Load): Promise<void> {
  const { kube } = context;
  await kube.condition("Cluster", CLUSTER, { type: "Ready" });
  const leader = (await context.partitions(load.target.topic, CLUSTER))[0]?.leader ?? -1;
  const processes = await kube.brokerProcesses(CLUSTER);
  await killContainer(await kube.brokerPod(CLUSTER, leader));
  await until("the leader has restarted", async () => (await kube.brokerProcesses(CLUSTER)) !== processes, STEP);
  await load.goesOn();
  await until("all brokers are ready", async () => (await kube.brokerPods(CLUSTER)).every(isPodReady), STEP);
}

/** @returns the number of records that were read back. */
async function opensWhenStopped(context: Context, written: Written, installed: Step): Promise<number> {
  const { kube } = context;
  const podCountIs = (count: number): Promise<true> =>
    until(`there are ${count} broker pods`, async () => (await kube.brokerPods(CLUSTER)).length === count, STEP);
  await kube.kubectl(["--namespace", namespace, "delete", "--timeout=60s", `cluster/${CLUSTER.name}`]);
  await podCountIs(0);
  await changeOperator(context, installed);
  await kube.apply({ ...resource, spec: { ...resource.spec, security: "Open" } });
  await podCountIs(BROKERS);
  await killContainer(await kube.activeOperator(context.operatorNamespace));
  await kube.condition("Cluster", CLUSTER, { type: "Ready", limitMs: 180_000 });
  if (!(await get(context, "metadatashards")).includes(TAKEOVER_FIELD)) throw new Error("no takeover is recorded");
  return context.check({ ...written.target, bootstrap: await context.bootstrap(CLUSTER) }, written.ackedOf);
}

export async function run(context: Context): Promise<string> {
  const { kube, release } = context;
  const installed = await stepToInstalled(context, "to this");
  const { chart, tag } = await earlierChart(UNSUPPORTED_RELEASE);
  const values = ["--reset-values", "--set", [`image.tag=${tag}`, ...CHART_VALUES].join(), ...ONLY_HERE];
  await kube.makeNamespace(namespace);
  let read: number | null = null;
  try {
    await changeOperator(context, { args: ["upgrade", release, chart, ...values, ...WAIT], tag });
    await kube.apply(resource);
    await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
    await context.makeTopic("kept", CLUSTER, { deletionPolicy: "Retain" });
    const target = { bootstrap: await context.bootstrap(CLUSTER), topic: "kept", partitions: PARTITIONS };
    const load = await Load.start(target);
    try {
      await isDeclined(context, load, installed);
      await changeOperator(context, { args: ["rollback", release, ...WAIT], tag });
      await hasFailover(context, load);
    } finally {
      await load.stop();
    }
    read = await opensWhenStopped(context, { target, ackedOf: load.ackedOf() }, installed);
  } finally {
    await kube.core.deleteNamespace({ name: namespace });
    if (read === null) await changeOperator(context, installed);
  }
  // The Cluster of the other scenarios has a controller again.
  await context.underLoad(async () => "");
  return `${tag} was declined and served on; helm rollback restored failover; stopped, it opened with ${read} records`;
}
