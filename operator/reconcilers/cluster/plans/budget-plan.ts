import type { V1PodDisruptionBudgetStatus } from "@kubernetes/client-node";
import {
  type ClusterOverview,
  type DemotedBroker,
  demotedReplicaHosts,
  vacatedBrokers,
} from "../../../ports/cluster-overview.ts";
import { type Json, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { type Budget, budgetIn, podsNamedIn } from "../../../specs/disruption-budget.ts";
import type { BrokerPod } from "../observation/pods.ts";
import type { SharingObserved } from "../observation/shared-nodes.ts";

export interface BudgetInput {
  /** The PodDisruptionBudget as last observed. */
  readonly present: KubernetesObject | null;
  /** The retirement budget as last observed. */
  readonly retirementBudget: KubernetesObject | null;
  /** The brokers that have, or may have, a local volume on a retired node. */
  readonly retiringBrokers: readonly number[];
  /** See `brokersAwaitingNodes`. */
  readonly awaitingNodes: ReadonlySet<number>;
  /** Replicas of the StatefulSet. */
  readonly brokers: number;
  readonly pods: readonly BrokerPod[];
  /** Null while the controller is not active. */
  readonly status: ClusterOverview | null;
  readonly sharing: SharingObserved;
  /** A roll is about to delete a pod that is ready. */
  readonly isRestarting: boolean;
  /** See `brokersWithNewAddresses`. */
  readonly newAddresses: readonly number[];
  /** Wall clock. */
  readonly nowMs: number;
}

export interface BudgetPlan {
  readonly budget: Budget;
  /** Names of the pods that the retirement budget selects. Without any, that budget is deleted. */
  readonly protectedPods: readonly string[];
  /**
   * Write the budget only if the object still has this resourceVersion. Every eviction that the budget admits changes
   * the version, so the write fails if the plan has missed an eviction.
   */
  readonly ifVersion: string | undefined;
  /** False while an eviction may be in progress that the roll has not seen. */
  readonly mayRestart: boolean;
}

/** A pod that has not been ready for this long is not merely restarting. */
const RESTART_MS_MAX = 60_000;

const isStuck = (pod: BrokerPod, nowMs: number): boolean =>
  !pod.isReady && (pod.waitsFor === "Unschedulable" || nowMs - pod.waitsSinceMs >= RESTART_MS_MAX);

const statusOf = (present: KubernetesObject | null): Partial<Json<V1PodDisruptionBudgetStatus>> =>
  present?.["status"] ?? {};

/** A vacated broker that waits for a node would take the place of an evicted pod, which then could not return. */
const omittedBrokers = ({ status, awaitingNodes }: BudgetInput): number[] =>
  vacatedBrokers(status).filter((id) => !awaitingNodes.has(id));

/** Plans the brokers' PodDisruptionBudget. docs/adr/0037 explains why each transition is safe. */
export function planBudget(all: BudgetInput): BudgetPlan {
  const { present, sharing } = all;
  const vacatedIds = omittedBrokers(all).filter((id) => id < all.brokers);
  const vacated = all.pods.filter(({ broker }) => vacatedIds.includes(broker)).map(({ name }) => name);
  const input = { ...all, pods: all.pods.filter(({ name }) => !vacated.includes(name)) };
  const before = present === null ? null : budgetIn(present);
  const wasExempt = before?.exempt ?? [];
  const version = present?.metadata.resourceVersion;
  const { protectedPods, ...retirement } = planRetirement(input, before);
  const plan = (budget: Partial<Budget>, rest: Partial<BudgetPlan> = {}): BudgetPlan => ({
    budget: { maxUnavailable: 0, exempt: [], vacated, sharedNodes: sharing.nodes, ...retirement, ...budget },
    protectedPods,
    ifVersion: undefined,
    mayRestart: true,
    ...rest,
  });
  // A roll deletes pods without the eviction API, so it blocks evictions first.
  if (input.isRestarting) {
    const isEvicting = input.pods.some((pod) => pod.isTerminating || isDisrupted(pod, present));
    return isEvicting || wasExempt.length > 0 ? plan({}, { mayRestart: false }) : plan({}, { ifVersion: version });
  }
  const exempt = exemptPods(input).filter((pod) => !protectedPods.includes(pod));
  // Evictions of exempt pods leave no trace in the budget: block all evictions before any other pod may go.
  if (wasExempt.length > 0) return plan(exempt.every((pod) => wasExempt.includes(pod)) ? { exempt } : {});
  if (exempt.length > 0 && isStatusCurrent(input, before)) return plan({ exempt }, { ifVersion: version });
  // A demoted broker counts as unavailable, but Kubernetes does not know that while its pod is ready.
  if (input.newAddresses.length > 0 || demotedReplicaHosts(input.status).length > 0) return plan({});
  return plan({ maxUnavailable: maxUnavailableOf(input) });
}

/** A pod leaves one budget only after it was observed in the other, so that it is never without a budget. */
function planRetirement(
  input: BudgetInput,
  before: Budget | null,
): Pick<BudgetPlan, "protectedPods"> & Pick<Budget, "retiring" | "availableRetiringCount"> {
  const { pods, retiringBrokers, retirementBudget, nowMs } = input;
  // A broker that is catching up, or is demoted, runs although its pod is not ready.
  const isRunning = (pod: BrokerPod): boolean =>
    !isStuck(pod, nowMs) || input.status?.brokers.some(({ id, isFenced }) => id === pod.broker && !isFenced) === true;
  const desired = pods.filter((pod) => retiringBrokers.includes(pod.broker) && isRunning(pod)).map(({ name }) => name);
  const selected = retirementBudget === null ? [] : podsNamedIn(retirementBudget);
  const retiring = desired.filter((name) => selected.includes(name));
  return {
    protectedPods: [...new Set([...desired, ...(before?.retiring ?? [])])].sort(),
    retiring,
    availableRetiringCount: availablePods(input).filter(({ name }) => retiring.includes(name)).length,
  };
}

/**
 * 0 while a partition cannot lose another replica. The exception: all missing replicas are on one broker whose pod is
 * not ready. Kubernetes counts that pod as the unavailable one, and evicts no other. Also 0 without an active
 * controller, because nothing would move the leaders of an evicted broker.
 */
function maxUnavailableOf({ status, pods }: BudgetInput): 0 | 1 {
  if (status === null) return 0;
  const missing = new Set<number>(status.urgentlyMissed);
  const isAwayAlone = missing.size === 1 && pods.some((pod) => !pod.isReady && missing.has(pod.broker));
  return missing.size === 0 || isAwayAlone ? 1 : 0;
}

const isDisrupted = ({ name }: BrokerPod, present: KubernetesObject | null): boolean =>
  Object.hasOwn(statusOf(present).disruptedPods ?? {}, name);

const availablePods = ({ pods, present }: BudgetInput): BrokerPod[] =>
  pods.filter((pod) => pod.isReady && !pod.isTerminating && !isDisrupted(pod, present));

/** False if Kubernetes knows of an unavailable pod that the operator's watch has not shown yet. */
function isStatusCurrent(input: BudgetInput, before: Budget | null): boolean {
  const { observedGeneration, currentHealthy = 0 } = statusOf(input.present);
  const selected = availablePods(input).filter(({ name }) => before?.retiring?.includes(name) !== true);
  return observedGeneration === input.present?.metadata.generation && currentHealthy >= selected.length;
}

/**
 * The pods of the one node that has unavailable or demoted brokers, as far as min ISR allows. Only if waiting does not
 * help: an evicted pod with a local volume stays unschedulable until the drain is over, and a demotion can last until
 * the node is repaired.
 */
function exemptPods(input: BudgetInput): string[] {
  const { pods, status, sharing, nowMs } = input;
  if (status === null) return [];
  const demoted = demotedReplicaHosts(status);
  if (demoted.length === 0 && !pods.some((pod) => isStuck(pod, nowMs))) return [];
  const unavailable = new Set(Array.from({ length: input.brokers }, (_, id) => id));
  for (const { broker } of availablePods(input)) unavailable.delete(broker);
  for (const { id, isShuttingDown } of status.brokers) if (isShuttingDown && id < input.brokers) unavailable.add(id);
  for (const id of omittedBrokers(input)) unavailable.delete(id);
  for (const { id } of demoted) unavailable.add(id);
  const leaving = evictableOnSharedNode(sharing, unavailable) ?? evictableDemoted(demoted, unavailable);
  // An offline partition's last records may be in a pod that is not ready. Unscheduled pods need no exemption.
  const isNeeded = (pod: BrokerPod): boolean =>
    (!pod.isReady && status.partitions.offline.count > 0) ||
    status.brokers.some(
      ({ id, isFenced, lastIntactCopies }) => id === pod.broker && !isFenced && lastIntactCopies.count > 0,
    ) ||
    demoted.some(
      ({ id, dependent, underReplicated }) => id === pod.broker && dependent.count + underReplicated.count > 0,
    );
  return pods.filter((pod) => leaving.has(pod.broker) && !isNeeded(pod)).map(({ name }) => name);
}

/** Null unless the unavailable brokers are on one shared node, and can stop together. */
function evictableOnSharedNode(sharing: SharingObserved, unavailable: ReadonlySet<number>): Set<number> | null {
  if (sharing.partitions === null) return null;
  const leaving = new Set(unavailable);
  const node = Object.values(sharing.nodes).find((ids) => [...leaving].every((id) => ids.includes(id)));
  const { evictionLimits } = sharing.partitions;
  const keepsMinIsr = (): boolean =>
    evictionLimits.every(({ brokers, spare }) => brokers.filter((id) => leaving.has(id)).length <= spare);
  if (node === undefined || leaving.size === 0 || !keepsMinIsr()) return null;
  for (const id of node.filter((one) => !leaving.has(one))) {
    leaving.add(id);
    if (!keepsMinIsr()) leaving.delete(id);
  }
  return leaving;
}

/** Exempt pods can be evicted together. So if several brokers are demoted, only those that are in no ISR qualify. */
function evictableDemoted(demoted: readonly DemotedBroker[], unavailable: ReadonlySet<number>): Set<number> {
  const isOtherUnavailable = unavailable.size > demoted.length;
  if (isOtherUnavailable) return new Set();
  return new Set(demoted.filter(({ affected }) => demoted.length === 1 || affected.count === 0).map(({ id }) => id));
}
