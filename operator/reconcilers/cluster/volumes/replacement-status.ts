import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { RETIRE_ANNOTATION } from "../../../specs/naming.ts";
import { type ConditionState, condition, conditionOf } from "../../conditions.ts";
import { isStuck } from "../../summary.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import type { ScalePlan } from "../plans/scale-plan.ts";
import type { SpreadPlan } from "../plans/spread-plan.ts";
import { claimOfBroker, retiredNodesOf } from "./outdated-volumes.ts";
import type { ReplacementPlan } from "./replacement-plan.ts";

/** Whether the stored status shows a volume replacement. */
export const wasReplacing = (cluster: ClusterResource): boolean =>
  ["ReplacingVolumes", "VolumeReplacementBlocked"].includes(conditionOf(cluster, "Progressing")?.reason ?? "");

/** The condition Progressing during a replacement. The scale plan knows why temporary brokers cannot be removed. */
export function replacementProgressOf({
  replacement,
  scale,
}: {
  replacement: ReplacementPlan;
  scale: ScalePlan;
}): ConditionState | null {
  const [own, scaling] = [replacement.conditionState, scale.conditionState];
  if (own === null || scaling === null || !isStuck(scaling)) return own;
  return condition("False", "VolumeReplacementBlocked", `${own.message} ${scaling.message}`);
}

/** A rebalance would fill the temporary brokers. The returning replicas restore the spread instead. */
export function spreadDuring({ conditionState }: ReplacementPlan, spread: SpreadPlan): SpreadPlan {
  if (conditionState === null || !spread.isRebalanceDue) return spread;
  const message = "Replicas that share a rack or a node are moved apart by the end of the volume replacement.";
  return { isRebalanceDue: false, conditionState: condition("False", "WaitingForReturn", message) };
}

/**
 * `status.retiringNodes`: the listed nodes that have existed since they were listed. It distinguishes a node that was
 * removed from a mistyped name, also after an operator failover.
 */
export function retiringNodesFieldOf({ cluster, nodes }: ClusterObserved): { retiringNodes?: string[] } {
  const stored = cluster.status?.["retiringNodes"];
  const seen = new Set<unknown>([...(Array.isArray(stored) ? stored : []), ...(nodes.seenRetiredNodes ?? [])]);
  const retiringNodes = retiredNodesOf(cluster).filter((name) => seen.has(name));
  return retiringNodes.length === 0 ? {} : { retiringNodes };
}

const NAMES_LISTED_MAX = 10;
const listed = (names: readonly string[]): string => names.slice(0, NAMES_LISTED_MAX).join(", ");

/** The condition NodesRetired: whether the listed nodes can be drained. Null without such nodes. */
export function nodesRetiredOf(observed: ClusterObserved, replacement: ReplacementPlan): ConditionState | null {
  const { cluster, nodes, unread } = observed;
  const names = retiredNodesOf(cluster);
  if (names.length === 0) return null;
  const { all, retiredClaims, lostClaims = [], unlocatedClaims = [] } = nodes;
  if (all === null || unread.has("PersistentVolumeClaim") || unread.has("Pod")) {
    return condition("Unknown", "VolumesNotReadable", "The nodes of the volumes are unknown; see Progressing.");
  }
  const { retiringNodes = [] } = retiringNodesFieldOf(observed);
  const unknown = names.filter((name) => !retiringNodes.includes(name));
  if (unknown.length > 0) {
    const message = `Node ${listed(unknown)} does not exist. Correct ${RETIRE_ANNOTATION}, or remove the name.`;
    return condition("False", "NodeNotFound", message);
  }
  const removed = names.filter((name) => !all.some((node) => node.name === name));
  if (removed.length > 0 && lostClaims.length > 0) {
    const problem = `Node ${listed(removed)} was removed, and the volume of ${listed(lostClaims)} matches no Node`;
    return condition("False", "NodeNotFound", `${problem}; see Degraded.`);
  }
  if (retiredClaims.size > 0 || replacement.conditionState !== null) {
    const remaining =
      retiredClaims.size > 0
        ? `${retiredClaims.size} local volumes remain on retired nodes`
        : "The replacement is not complete";
    return condition("False", "ReplacingVolumes", `${remaining}; see Progressing.`);
  }
  if (unlocatedClaims.length > 0) {
    const message = `The node of the local volume of ${listed(unlocatedClaims)} is unknown until its pod is scheduled.`;
    return condition("Unknown", "VolumesNotReadable", message);
  }
  const message = "No broker has a local volume on the retired nodes. They can be drained.";
  return condition("True", "Retired", `${message}${remainingBrokersNote(observed, names)}`);
}

/** Says what the operator assumes about the storage of the brokers that still run on the retired nodes. */
function remainingBrokersNote(observed: ClusterObserved, retired: readonly string[]): string {
  const remaining = observed.pods.filter(({ node }) => retired.includes(node));
  if (remaining.length === 0) return "";
  if (observed.cluster.spec.storage?.ephemeral === true) return " Storage is ephemeral: evicted brokers restart empty.";
  const classes = new Set(remaining.map(({ broker }) => claimOfBroker(observed, broker)?.storageClass || '""'));
  return (
    ` The operator assumes that StorageClass ${listed([...classes])} has network volumes, which move with their pods.` +
    " If they are local, add the class to spec.storage.localStorageClasses before you drain."
  );
}
