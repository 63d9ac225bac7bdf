import { until } from "../../harness/kubernetes/shell.ts";
import type { Context } from "./context.ts";
import { isPodReady, nodeOf, type Place } from "./kube.ts";

const OUT_OF_SERVICE = "node.kubernetes.io/out-of-service";
const STEP_LIMIT_MS = 240_000;

/**
 * Loses a broker's node, and replaces the broker's volume as the condition `Degraded` says. `whileLost` runs once the
 * broker is ready on another node; the lost node returns afterwards.
 * @returns the name of the lost node.
 */
export async function replaceLostDisk(
  { kube, nodes }: Context,
  { cluster, broker }: { cluster: Place; broker: number },
  whileLost: () => Promise<void>,
): Promise<string> {
  const before = await kube.brokerPod(cluster, broker);
  const lost = nodeOf(before);
  await nodes.stop(lost);
  try {
    const unreachable = { type: "Degraded", reason: "BrokerUnreachable" };
    const { status } = await kube.condition("Cluster", cluster, unreachable);
    const message = status?.conditions?.find(({ type }) => type === "Degraded")?.message ?? "";
    const [annotation] = message.match(/tidemark\.dev\/replace-broker="?[^" ]+"?/) ?? [];
    if (annotation === undefined) throw new Error(`the condition does not say how to replace the volume: ${message}`);
    const where = ["--namespace", cluster.namespace, "annotate", "--overwrite"];
    await kube.kubectl([...where, `cluster/${cluster.name}`, annotation.replaceAll('"', "")]);
    await kube.kubectl(["taint", "node", lost, `${OUT_OF_SERVICE}=lost:NoExecute`]);
    const isElsewhere = async (): Promise<boolean> => {
      const pod = await kube.brokerPod(cluster, broker);
      return pod.metadata?.uid !== before.metadata?.uid && nodeOf(pod) !== lost && isPodReady(pod);
    };
    await until(`broker ${broker} is Ready on another node`, isElsewhere, { limitMs: STEP_LIMIT_MS, stepMs: 500 });
    await whileLost();
  } finally {
    await nodes.start(lost);
    await kube.kubectl(["taint", "node", lost, `${OUT_OF_SERVICE}-`]).catch(() => "it was not tainted yet");
  }
  return lost;
}
