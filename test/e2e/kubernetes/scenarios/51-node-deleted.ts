import { spareNode } from "../../../harness/kubernetes/settings.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { inSyncOnNodes, killForGood, withHealingCluster } from "../healing.ts";
import { nodeOf } from "../kube.ts";

export const name = "replace the volume of a deleted node, then lose a second broker";

const cluster = { namespace: "node-deleted", name: "three" };
const spec = { replicas: 3, storage: { size: "1Gi", replaceLostVolumes: true } };

/** The scenario acts as a cloud does: it deletes the Node of a lost machine, and starts a new one. */
export async function run(context: Context): Promise<string> {
  const { kube, nodes } = context;
  const blocked = (reason: string) => kube.condition("Cluster", cluster, { type: "Healing", status: "False", reason });
  let lost = "";
  try {
    return await withHealingCluster(context, { cluster, spec }, async () => {
      await inSyncOnNodes(context, cluster, 3);
      lost = nodeOf(await kube.brokerPod(cluster, 0));
      await nodes.stop(lost);
      await blocked("NoSpareBroker");
      await kube.core.deleteNode({ name: lost });
      const startedMs = performance.now();
      await blocked("NoSpareNode");
      // With the default delay, Kubernetes has long recreated the pod by the time of the replacement.
      const isPending = async (): Promise<boolean> => nodeOf(await kube.brokerPod(cluster, 0)) === "";
      await until("the new pod of broker 0 is pending", isPending, { limitMs: 180_000, stepMs: 500 });
      await nodes.add(spareNode);
      await inSyncOnNodes(context, cluster, 3);
      const seconds = ((performance.now() - startedMs) / 1000).toFixed(0);
      await kube.condition("Cluster", cluster, { type: "Reconciled" });
      await killForGood(context, cluster, 1);
      await inSyncOnNodes(context, cluster, 2);
      return `three replicas ${seconds} s after ${lost} was deleted; writes continued without broker 1`;
    });
  } finally {
    // The spare node goes first, because it has taken the lost node's address.
    await nodes.delete(spareNode.name);
    if (lost !== "") await nodes.start(lost);
    await kube.condition("Cluster", context.cluster, { type: "Reconciled", limitMs: 240_000 });
  }
}
