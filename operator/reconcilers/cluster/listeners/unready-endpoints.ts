import type { Action } from "../actions/actions.ts";
import type { BrokerPod } from "../observation/pods.ts";

/**
 * A sidecar that fails in every pod would leave the bootstrap Services without endpoints, although the brokers serve.
 * Until a pod is ready again, the Services that these actions apply include the pods that are not ready.
 */
export function withUnreadyEndpoints(actions: readonly Action[], pods: readonly BrokerPod[]): readonly Action[] {
  const hasEndpoints = pods.some(({ isReady, isTerminating }) => isReady && !isTerminating);
  if (hasEndpoints || pods.every(({ unreadySidecar }) => unreadySidecar === undefined)) return actions;
  return actions.map((action) => {
    if (action.kind !== "apply" || action.object.kind !== "Service") return action;
    const spec = { ...(action.object["spec"] as object), publishNotReadyAddresses: true };
    return { ...action, object: { ...action.object, spec } };
  });
}
