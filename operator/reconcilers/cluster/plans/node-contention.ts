import type { SpecContext } from "../../../specs/context.ts";
import { namesOf } from "../../../specs/naming.ts";
import { limitPerNode } from "../../../specs/scheduling.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { cannotStart } from "../observation/pods.ts";
import { claimOfBroker, retirementHolds } from "../volumes/outdated-volumes.ts";
import type { ReplacementPlan } from "../volumes/replacement-plan.ts";
import { idsBetween } from "../volumes/replacement-step.ts";
import { presentReplicasOf, replicasOf } from "./stateful-set-plan.ts";

/*
 * Where a node has a limit of brokers, a new pod can take the place of a restarting broker. With a local volume, that
 * broker then never starts again. So new brokers and restarts take turns.
 */

/** A broker that is away for longer has a fault, and new brokers may be needed to heal its partitions. */
const RESTART_MS_MAX = 60_000;

/** Whether no broker may be added now. */
export function isBrokerRestarting(observed: ClusterObserved): boolean {
  const { cluster, pods, overdue, nowMs } = observed;
  if (limitPerNode(cluster) === null) return false;
  const prefix = namesOf(cluster.metadata.name).statefulSet;
  const holds = retirementHolds(observed);
  const isRolling = new Set(pods.map(({ revision }) => revision)).size > 1;
  return idsBetween(0, presentReplicasOf(observed) ?? 0).some((broker) => {
    if (claimOfBroker(observed, broker)?.isPending !== false) return false;
    const pod = pods.find((one) => one.broker === broker);
    if (pod === undefined) return !overdue.has(`${prefix}-${broker}`);
    // A rollback or a corrected pod template restarts this broker again.
    if (isRolling && pod.node !== "" && cannotStart(pod) && !holds.has(broker)) return true;
    const isRecent = pod.isReady || nowMs - pod.waitsSinceMs < RESTART_MS_MAX;
    return isRecent && (pod.isTerminating || pod.node === "");
  });
}

/**
 * Whether no broker may restart now, because a pod with a new volume is about to look for a node. Once that pod exists,
 * the roll itself waits for it.
 */
export function isPlacingBroker(
  observed: ClusterObserved,
  replacement: ReplacementPlan,
  context: SpecContext,
): boolean {
  const { cluster, statefulSet, status, memory } = observed;
  if (limitPerNode(cluster) === null) return false;
  const changesClaim = replacement.actions.some(
    (action) =>
      (action.kind === "create" || (action.kind === "delete" && action.successor && action.isPostponed !== true)) &&
      !memory.refusals.has(action.key),
  );
  const isLosingVolume = (status?.brokers ?? []).some(
    (broker) => broker.replacement?.volume !== undefined && claimOfBroker(observed, broker.id)?.isTerminating === true,
  );
  return changesClaim || isLosingVolume || context.replicas > (replicasOf(statefulSet) ?? 0);
}
