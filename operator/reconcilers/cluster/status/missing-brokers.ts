import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import { momentOf } from "../../../resources/timestamp.ts";
import { conditionOf } from "../../conditions.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { cannotStart, isBindingVolume } from "../observation/pods.ts";
import { replicasOf } from "../plans/stateful-set-plan.ts";

/** The StatefulSet controller creates a pod at once, unless a quota or an admission policy rejects it. */
const POD_CREATION_MS = 30_000;
/** Long enough to attach a volume and pull the image. */
const REGISTRATION_MS = 120_000;

/** Brokers that the StatefulSet and the spec ask for, and that have never registered. */
export function missingBrokers({ cluster, statefulSet }: ClusterObserved, { brokers }: ClusterOverview): number[] {
  const count = Math.min(replicasOf(statefulSet) ?? cluster.spec.replicas, cluster.spec.replicas);
  const registered = new Set<number>(brokers.map(({ id }) => id));
  return Array.from({ length: count }, (_, id) => id).filter((id) => !registered.has(id));
}

/** Kubernetes reports why the pod of one of these brokers cannot start. */
export const isAnyBlocked = ({ pods, nowMs }: ClusterObserved, brokers: readonly number[]): boolean =>
  pods.some((pod) => brokers.includes(pod.broker) && cannotStart(pod) && !isBindingVolume(pod, nowMs));

/** One of these new brokers takes longer to register than in a normal scale-up. */
export function isAnyOverdue({ cluster, pods, unread, nowMs }: ClusterObserved, brokers: readonly number[]): boolean {
  // Degraded keeps its transition time while its status stays False, so the wait for a pod is timed by Progressing.
  const progressing = conditionOf(cluster, "Progressing");
  const scalingSinceMs = progressing?.reason === "ScalingUp" ? momentOf(progressing.lastTransitionTime) : null;
  return brokers.some((id) => {
    const pod = pods.find(({ broker }) => broker === id);
    if (pod !== undefined) return nowMs - pod.waitsSinceMs >= REGISTRATION_MS;
    return nowMs - (scalingSinceMs ?? nowMs) >= (unread.has("Pod") ? REGISTRATION_MS : POD_CREATION_MS);
  });
}
