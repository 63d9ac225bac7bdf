import type { HealingStatus } from "#contract/healing.ts";
import { type ClusterOverview, vacatedBrokers } from "../../../ports/cluster-overview.ts";
import { type ConditionState, condition, NOT_DECIDING } from "../../conditions.ts";
import type { ReplacePlan } from "../plans/replace-plan.ts";

/** The condition Healing. Its messages have no countdown, which would rewrite the status at every reconcile. */
export function healingOf(status: ClusterOverview | null, replace: ReplacePlan): ConditionState {
  if (status === null) return NOT_DECIDING;
  const { movingPartitions = 0, queuedPartitions = 0, blocked = [], brokers = [] } = status.healing ?? {};
  const reasons = blocked.map(({ message }) => message);
  const remaining = movingPartitions + queuedPartitions;
  if (remaining > 0) {
    const message = `Re-creating replicas of ${remaining} partitions on other brokers.`;
    return condition("True", "RecreatingReplicas", [message, ...reasons].join(" "));
  }
  if (replace.kind === "replace") return condition("True", "ReplacingVolume", replace.message);
  if (replace.kind === "note" && replace.note !== null) {
    return condition("True", "ReplacingVolume", `Replacing the volume of broker ${Number.parseInt(replace.note)}.`);
  }
  if (replace.kind === "pending") {
    const state = replace.conditionState;
    return state.reason === "VolumesNotReadable" ? { ...state, message: [state.message, ...reasons].join(" ") } : state;
  }
  if (blocked[0] !== undefined) return condition("False", blocked[0].reason, reasons.join(" "));
  const afterMs = status.healing?.afterMs ?? null;
  const awaited = brokers.filter(({ replicas }) => replicas > 0).map(({ broker }) => broker);
  if (awaited.length > 0 && afterMs !== null) {
    const message = `Healing starts when broker ${awaited.join(", ")} has been out of sync for ${afterMs / 1000} s.`;
    return condition("False", "WaitingForReturn", message);
  }
  const vacated = vacatedBrokers(status);
  if (vacated.length === 0) return condition("False", "NotNeeded", "No replica needs to be re-created.");
  return condition("False", "Healed", `All replicas of broker ${vacated.join(", ")} were re-created on other brokers.`);
}

/** Adds to the message about a broker that is down what healing does about it, or why it cannot. */
export function withHealing(degraded: ConditionState, healing: ConditionState): ConditionState {
  const isDown = degraded.reason === "BrokerUnreachable" || degraded.reason === "BrokerCannotStart";
  const isOverdue = degraded.reason === "BrokerRestarting" && healing.reason !== "WaitingForReturn";
  if (healing.reason === "NotNeeded" || !(isDown || isOverdue)) return degraded;
  return { ...degraded, message: `${degraded.message} ${healing.message}` };
}

export function healingFieldOf(healing: HealingStatus | undefined): { healing?: object } {
  const { movingPartitions = 0, queuedPartitions = 0, blocked = [] } = healing ?? {};
  const blockedPartitions = blocked.reduce((sum, { partitions }) => sum + partitions, 0);
  if (movingPartitions + queuedPartitions + blockedPartitions === 0) return {};
  return { healing: { movingPartitions, queuedPartitions, blockedPartitions } };
}
