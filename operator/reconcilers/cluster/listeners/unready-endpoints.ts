import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import type { Action } from "../actions/actions.ts";
import { isRunningDemoted } from "../demotion/blocking-demotion.ts";
import type { BrokerPod } from "../observation/pods.ts";

/**
 * A sidecar that fails in every pod would leave the bootstrap Services without endpoints, although the brokers serve.
 * The same applies if only a restarted, demoted broker runs.
 * Until a pod is ready again, the Services that these actions apply include the pods that are not ready.
 */
export function withUnreadyEndpoints(
  actions: readonly Action[],
  pods: readonly BrokerPod[],
  status: ClusterOverview | null,
): readonly Action[] {
  const hasEndpoints = pods.some(({ isReady, isTerminating }) => isReady && !isTerminating);
  const mayServe = (pod: BrokerPod): boolean => pod.unreadySidecar !== undefined || isRunningDemoted(pod, status);
  if (hasEndpoints || !pods.some(mayServe)) return actions;
  return actions.map((action) => {
    if (action.kind !== "apply" || action.object.kind !== "Service") return action;
    const spec = { ...(action.object["spec"] as object), publishNotReadyAddresses: true };
    return { ...action, object: { ...action.object, spec } };
  });
}
