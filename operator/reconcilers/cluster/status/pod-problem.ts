import { namesOf } from "../../../specs/naming.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { type BrokerPod, cannotStart, isPermanentlyStuck, sidecarProblemOf } from "../observation/pods.ts";
import type { ReplacePlan } from "../plans/replace-plan.ts";

type ObservedParts = Pick<ClusterObserved, "pods" | "cluster" | "claims">;

export const firstSidecarProblem = (pods: ClusterObserved["pods"]): string | undefined =>
  pods.map(sidecarProblemOf).find((problem) => problem !== null);

/** The reason that Kubernetes reports for a pod that does not start. */
export function podProblem(observed: ObservedParts): string {
  const { pods } = observed;
  const pod = pods.find((one) => !one.isRunning && one.waitsFor !== null);
  if (pod === undefined) return ` ${firstSidecarProblem(pods) ?? ""}`.trimEnd();
  const why = pod.waitsMessage === "" ? "" : ` (${pod.waitsMessage})`;
  return ` Pod ${pod.name} is waiting: ${pod.waitsFor}${why}.${volumeProblem(observed, pod)}`;
}

/** A sentence about the pod's unbound PVC, or "". The scheduler's message names neither its class nor its size. */
export function volumeProblem({ cluster, claims }: ObservedParts, pod: BrokerPod): string {
  const pending = claims.find(({ isPending, name }) => isPending && name.endsWith(pod.name));
  const storageClass = pending?.storageClass ?? cluster.spec.storage?.storageClass ?? "the default";
  const advice = `check the size ${pending?.requested} and StorageClass ${storageClass}`;
  return pending === undefined ? "" : ` PVC ${pending.name} is waiting for a volume; ${advice}.`;
}

export const withPodProblem = (state: ConditionState, observed: ObservedParts): ConditionState =>
  observed.pods.some(cannotStart) ? { ...state, message: `${state.message}${podProblem(observed)}` } : state;

/**
 * Makes the Cluster Stalled while a broker's pod cannot be created or started, whichever operation waits for it. Null
 * if Kubernetes or the operator may still resolve the problem.
 */
export function stalledPodOf(observed: ClusterObserved, replace: ReplacePlan): ConditionState | null {
  const { cluster, pods, overdue, volumes, nowMs } = observed;
  const stalled = (message: string): ConditionState => ({
    ...condition("True", "BrokerCannotStart", message),
    needsAdministrator: true,
  });
  const { statefulSet } = namesOf(cluster.metadata.name);
  const missing = [...overdue].filter((name) => name.startsWith(`${statefulSet}-`));
  if (missing.length > 0) {
    return stalled(
      `StatefulSet ${statefulSet} does not create pod ${missing.join(", ")}. See the StatefulSet's Events.`,
    );
  }
  const isBlocked =
    replace.kind === "pending" && !["VolumeLost", "ReplacingVolume"].includes(replace.conditionState.reason);
  const isReplacing = cluster.spec.storage?.replaceLostVolumes === true && !isBlocked;
  const recovering = isReplacing ? volumes.lost.map(({ broker }) => broker) : [];
  const stuck = pods.find((pod) => isPermanentlyStuck(pod, nowMs) && !recovering.includes(pod.broker));
  if (stuck === undefined) return null;
  return stalled(`Broker ${stuck.broker} cannot start.${podProblem({ ...observed, pods: [stuck] })}`);
}
