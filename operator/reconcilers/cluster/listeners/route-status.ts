import { type Failed, type KubernetesObject, kinds } from "../../../ports/kubernetes.ts";
import type { Condition } from "../../../resources/conditions.ts";
import { GATEWAY_GROUP, type ParentRef } from "../../../resources/listener-expose.ts";
import { type ConditionState, condition } from "../../conditions.ts";

export interface RouteState {
  /** At least one Gateway accepts the route. */
  readonly isAccepted: boolean;
  readonly problems: readonly ConditionState[];
}

interface RouteParts {
  readonly spec?: { readonly parentRefs?: readonly ParentRef[] };
  readonly status?: {
    readonly parents?: readonly { readonly parentRef: ParentRef; readonly conditions?: readonly Condition[] }[];
  };
}

export const unappliedRoute = (name: string): RouteState => ({
  isAccepted: false,
  problems: [condition("Unknown", "RoutePending", `TLSRoute ${name} is not applied yet.`)],
});

/** What the Gateways report about the current generation of a TLSRoute. */
export function routeStateOf(route: KubernetesObject): RouteState {
  const { name, namespace: own = "", generation } = route.metadata;
  const { spec, status } = route as RouteParts;
  const textOf = ({ kind = "Gateway", namespace = own, name: parent }: ParentRef): string =>
    `${kind} ${namespace}/${parent}`;
  // Some controllers omit the section or the port when they copy the reference.
  const isAbout = (reported: ParentRef, { group = GATEWAY_GROUP, ...wanted }: ParentRef): boolean =>
    textOf(reported) === textOf(wanted) &&
    (reported.group ?? group) === group &&
    (["sectionName", "port"] as const).every((key) => !reported[key] || !wanted[key] || reported[key] === wanted[key]);
  const states = (spec?.parentRefs ?? []).map((parent) => {
    const conditions = (status?.parents ?? [])
      .flatMap((one) => (isAbout(one.parentRef, parent) ? (one.conditions ?? []) : []))
      .filter(({ observedGeneration = generation }) => observedGeneration === generation);
    return parentStateOf(conditions, { parent: textOf(parent), route: `TLSRoute ${name}` });
  });
  return { isAccepted: states.some((one) => one.isAccepted), problems: states.flatMap((one) => one.problems) };
}

function parentStateOf(
  conditions: readonly Condition[],
  { parent, route }: { parent: string; route: string },
): RouteState {
  const find = (type: string, status: Condition["status"]): Condition | undefined =>
    conditions.find((one) => one.type === type && one.status === status);
  if (find("Accepted", "True") !== undefined) {
    const unresolved = find("ResolvedRefs", "False");
    if (unresolved === undefined) return { isAccepted: true, problems: [] };
    const message = `${parent} cannot resolve the Service of ${route} (${unresolved.reason}: ${unresolved.message}).`;
    return { isAccepted: true, problems: [condition("False", "RefsNotResolved", message)] };
  }
  const rejected = find("Accepted", "False");
  if (rejected === undefined || rejected.reason === "Pending") {
    const message = `${parent} has not accepted ${route} yet. Check that the Gateway exists and its controller runs.`;
    return { isAccepted: false, problems: [condition("Unknown", "RoutePending", message)] };
  }
  const message =
    `${parent} rejects ${route} (${rejected.reason}: ${rejected.message}). ` +
    "Check parentRefs, and the hostname and allowedRoutes of the Gateway's listener.";
  return { isAccepted: false, problems: [condition("False", "RouteNotAccepted", message)] };
}

function unlistedRoutes({ kind, message }: Failed): ConditionState {
  if (kind === "notFound") {
    const missing = `The API server does not serve TLSRoute in ${kinds.TLSRoute.apiVersion}.`;
    return condition("False", "GatewayApiMissing", `${missing} Install the CRDs of Gateway API 1.5 or later.`);
  }
  if (kind !== "refused") return condition("Unknown", "RoutePending", `Listing TLSRoutes failed: ${message}`);
  const next = "Allow the operator to list, create, patch and delete tlsroutes.";
  return condition("False", "ObjectRefused", `${message}. ${next}`);
}

/** The condition `RoutesReady`. */
export function routesReadyOf(states: readonly RouteState[], failure: Failed | null): ConditionState {
  if (failure !== null) return unlistedRoutes(failure);
  const unready = states.filter(({ problems }) => problems.length > 0);
  const problems = unready.flatMap((one) => one.problems);
  const first = problems.find(({ status }) => status === "False") ?? problems[0];
  if (first === undefined) return condition("True", "Accepted", `All ${states.length} TLSRoutes are accepted.`);
  return { ...first, message: `${unready.length} of ${states.length} TLSRoutes are not ready. ${first.message}` };
}
