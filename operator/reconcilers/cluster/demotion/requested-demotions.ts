import { isPaused } from "../../../specs/custom-resources.ts";
import { demotionRequests, unregisteredIds } from "../../../specs/demotion-requests.ts";
import { type ConditionState, condition, NOT_DECIDING } from "../../conditions.ts";
import { type Action, ask, demotionKey } from "../actions/actions.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";

export function demotionActions(observed: ClusterObserved): Action[] {
  const brokers = activeControllerStatus(observed)?.brokers ?? [];
  const requests = demotionRequests(observed.cluster.spec.demotedBrokers ?? [], brokers);
  return requests.map((request) => ask(demotionKey(request.broker), request));
}

/** The condition DemotionsApplied. Null if `spec.demotedBrokers` is empty, and all its demotions have ended. */
export function demotionsAppliedOf(observed: ClusterObserved): ConditionState | null {
  const { cluster, memory, hold } = observed;
  const { demotedBrokers: desired = [], replicas } = cluster.spec;
  const pending = demotionActions(observed);
  if (desired.length + pending.length === 0) return null;
  const status = activeControllerStatus(observed);
  if (status === null) return NOT_DECIDING;
  const rejections = [...new Set(pending.flatMap(({ key }) => memory.refusals.get(key) ?? []))];
  const unregistered = unregisteredIds(desired, status.brokers);
  const unknown = unregistered.filter((id) => id >= replicas);
  if (unknown.length > 0) {
    const problem = `Broker ${unknown.join(", ")} does not exist; the highest id is ${replicas - 1}.`;
    return condition("False", "BrokerNotFound", [problem, "Correct spec.demotedBrokers.", ...rejections].join(" "));
  }
  if (rejections.length > 0) {
    return condition("False", "DemotionRejected", `spec.demotedBrokers is not applied. ${rejections.join(" ")}`);
  }
  if (pending.length > 0) {
    const heldReason = isPaused(cluster) ? "Paused" : hold.conditionState?.reason;
    if (heldReason !== undefined) return condition("False", heldReason, "The spec is not applied; see Progressing.");
    return condition("False", "Applying", "spec.demotedBrokers is being applied.");
  }
  if (unregistered.length > 0) {
    return condition("False", "WaitingForBrokers", `Broker ${unregistered.join(", ")} is demoted when it registers.`);
  }
  return condition("True", "Applied", `Broker ${desired.join(", ")} is demoted.`);
}
