import assert from "node:assert/strict";
import { customResource } from "../../../harness/custom-resource.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { GROUP, isPodReady } from "../kube.ts";
import { claimsOf, PATIENTLY, reported, switchResizer } from "../volumes.ts";

export const name = "rescue the volume of a deleted PVC, and correct a size that is too large";

const cluster = { namespace: "rescued", name: "one" };
const spec = { replicas: 1, security: "Open", storage: { size: "1Gi" } };
const UNREPLICATED = { partitions: 1, replicationFactor: 1, config: {} };
const CLUSTER = `cluster/${cluster.name}`;
const POD = `${cluster.name}-broker-0`;

async function deleteAndRescue(context: Context): Promise<void> {
  const { kube } = context;
  const kubectl = (...args: string[]): Promise<string> => kube.kubectl(["--namespace", cluster.namespace, ...args]);
  const boundVolume = async (): Promise<string | undefined> => (await claimsOf(context, cluster))[0]?.spec?.volumeName;
  const volume = await boundVolume();
  const patchVolume = (fields: object): Promise<string> =>
    context.patch(`pv/${volume}`, cluster.namespace, { spec: fields });
  const before = await kube.brokerPod(cluster, 0);

  await kubectl("delete", "pvc", `data-${POD}`, "--wait=false");
  await reported(context, cluster, { type: "Degraded", reason: "ClaimDeleted", says: new RegExp(`data-${POD}`) });
  await kubectl("annotate", CLUSTER, `${GROUP}/restarted-at=${new Date().toISOString()}`);
  await reported(context, cluster, { type: "Progressing", status: "False", reason: "ClaimDeleted" });
  await reported(context, cluster, { type: "Stalled", reason: "ClaimDeleted" });
  const pod = await kube.brokerPod(cluster, 0);
  assert(isPodReady(pod) && pod.metadata?.uid === before.metadata?.uid, "the roll restarted the broker");

  await patchVolume({ persistentVolumeReclaimPolicy: "Retain" });
  await kubectl("annotate", CLUSTER, `${GROUP}/pause-reconciliation=true`);
  await reported(context, cluster, { type: "ReconciliationPaused" });
  await kubectl("delete", "statefulset", `${cluster.name}-broker`, "--cascade=orphan");
  await kubectl("delete", "pod", POD);
  await patchVolume({ claimRef: { uid: null } });
  await kubectl("annotate", CLUSTER, `${GROUP}/pause-reconciliation-`);

  await until("the broker is ready", async () => isPodReady(await kube.brokerPod(cluster, 0)), PATIENTLY);
  await reported(context, cluster, { type: "Reconciled" });
  assert.equal(await boundVolume(), volume, "the new PVC is bound to another volume");
  await patchVolume({ persistentVolumeReclaimPolicy: "Delete" });
}

async function correctSize(context: Context): Promise<void> {
  const resize = (size: string): Promise<string> =>
    context.patch(CLUSTER, cluster.namespace, { spec: { storage: { size } } });
  const isLowered = async (): Promise<boolean> =>
    (await claimsOf(context, cluster))[0]?.spec?.resources?.requests?.["storage"] === "2Gi";
  await switchResizer(context, "fail");
  try {
    await resize("200Ti");
    await reported(context, cluster, { type: "StorageResized", status: "False", reason: "ResizeFailed" });
    await resize("2Gi");
    await until("the PVC requests 2Gi", isLowered, PATIENTLY);
  } finally {
    await switchResizer(context, "on");
  }
  await reported(context, cluster, { type: "StorageResized" });
  const capacity = (await claimsOf(context, cluster))[0]?.status?.capacity?.["storage"];
  assert.equal(capacity, "2Gi", `the volume has ${capacity}`);
  await reported(context, cluster, { type: "Reconciled" });
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  await kube.makeNamespace(cluster.namespace);
  try {
    await kube.apply(customResource("Cluster", cluster, spec));
    await reported(context, cluster, { type: "Reconciled" });
    const { target, ackedOf } = await context.write(cluster, "single", { spec: UNREPLICATED });
    await deleteAndRescue(context);
    await correctSize(context);
    return `the roll waited, and the only replica kept its ${await context.check(target, ackedOf)} records`;
  } finally {
    await kube.core.deleteNamespace({ name: cluster.namespace });
  }
}
