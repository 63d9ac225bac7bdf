import type { SpecContext } from "../../../specs/context.ts";
import { namesOf } from "../../../specs/naming.ts";
import { limitPerNode } from "../../../specs/scheduling.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { claimOfBroker } from "../volumes/outdated-volumes.ts";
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
  return idsBetween(0, presentReplicasOf(observed) ?? 0).some((broker) => {
    if (claimOfBroker(observed, broker)?.isPending !== false) return false;
    const pod = pods.find((one) => one.broker === broker);
    if (pod === undefined) return !overdue.has(`${prefix}-${broker}`);
    const isRecent = pod.isReady || nowMs - pod.waitsSinceMs < RESTART_MS_MAX;
    return isRecent && (pod.isTerminating || pod.node === "");
  });
}

/** Whether no broker may restart in this reconcile. Once the new pod exists, the roll itself waits for it. */
export function isAddingBroker(
  { cluster, statefulSet, memory }: ClusterObserved,
  replacement: ReplacementPlan,
  context: SpecContext,
): boolean {
  if (limitPerNode(cluster) === null) return false;
  const createsClaim = replacement.actions.some(({ kind, key }) => kind === "create" && !memory.refusals.has(key));
  return createsClaim || context.replicas > (replicasOf(statefulSet) ?? 0);
}
