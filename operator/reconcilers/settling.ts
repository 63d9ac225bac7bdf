import type { KubernetesObject } from "../ports/kubernetes.ts";
import type { ClusterResource } from "../specs/custom-resources.ts";
import { conditionOf, type ConditionState, hasBeenReady } from "./conditions.ts";
import { momentOf } from "../resources/timestamp.ts";

/** Resources that are applied together reach the operator in any order. */
const GRACE_MS = 30_000;

/** Reasons that end without a person once the Cluster, or a Topic that was applied with the resource, is there. */
const OF_ORDER: ReadonlySet<string> = new Set([
  "ClusterNotFound",
  "AccessNotAllowed",
  "NobodyLogsIn",
  "RegistryDisabled",
]);

/** Reasons of a Cluster's `Ready` before it has served for the first time. */
const STARTING: ReadonlySet<string> = new Set(["Starting", "BrokersStarting", "WaitingForAddress"]);

/** Whether it is too early to call a Topic or User `Stalled`, which Flux treats as a failed deployment. */
export function isSettling(
  ready: ConditionState,
  { resource, cluster, now }: { resource: KubernetesObject; cluster: ClusterResource | null; now: string },
): boolean {
  if (!OF_ORDER.has(ready.reason)) return false;
  const isRecent = (time: string | undefined): boolean =>
    Math.abs((momentOf(now) ?? 0) - (momentOf(time) ?? Number.NEGATIVE_INFINITY)) < GRACE_MS;
  if (isRecent(resource.metadata.creationTimestamp)) return true;
  if (cluster === null) return false;
  const ofCluster = conditionOf(cluster, "Ready");
  if (ofCluster === undefined || (STARTING.has(ofCluster.reason) && !hasBeenReady(cluster))) return true;
  return ofCluster.status === "True" && isRecent(ofCluster.lastTransitionTime);
}
