import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { hashOf } from "../../../specs/hash.ts";
import { SPEC_HASH_ANNOTATION } from "../../../specs/naming.ts";
import { type Route, routesOf, tlsRouteOf } from "../../../specs/tls-routes.ts";
import type { ConditionState } from "../../conditions.ts";
import { type Action, apply, identityOf } from "../actions/actions.ts";
import { routeStateOf, routesReadyOf, unappliedRoute } from "../listeners/route-status.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";

export interface RoutePlan {
  readonly desired: readonly KubernetesObject[];
  /** The routes that no Gateway has accepted in their desired form. */
  readonly unaccepted: readonly Route[];
  /** `RoutesReady`; null without a tlsroute listener. */
  readonly conditionState: ConditionState | null;
}

const byName = (objects: readonly KubernetesObject[]): ReadonlyMap<string, KubernetesObject> =>
  new Map(objects.map((object) => [object.metadata.name, object]));

/** The TLSRoutes of the desired listeners, for brokers 0 to `brokers` − 1. */
export function planRoutes(observed: ClusterObserved, brokers: number): RoutePlan {
  const routes = routesOf(observed.cluster, brokers);
  if (routes.length === 0) return { desired: [], unaccepted: [], conditionState: null };
  const { objects, failure } = observed.routes;
  const [services, present] = [byName(observed.services), byName(objects)];
  const planned = routes.map((route) => {
    const [service, current] = [services.get(route.name), present.get(route.name)];
    if (service === undefined || failure !== null) return { route, object: null, ...unappliedRoute(route.name) };
    const object = tlsRouteOf(observed.cluster, route, {
      service,
      previousHosts: hostsInUse(observed, route, current),
    });
    const isApplied = current?.metadata.annotations?.[SPEC_HASH_ANNOTATION] === hashOf(object);
    return { route, object, ...(isApplied ? routeStateOf(current) : unappliedRoute(route.name)) };
  });
  return {
    desired: planned.flatMap(({ object }) => object ?? []),
    unaccepted: planned.filter(({ isAccepted }) => !isAccepted).map(({ route }) => route),
    conditionState: routesReadyOf(planned, failure),
  };
}

/** After `hostTemplate` has changed, a broker advertises its previous host until it restarts. */
function hostsInUse(observed: ClusterObserved, route: Route, current: KubernetesObject | undefined): readonly string[] {
  if (route.broker === null) return [];
  const { hostnames = [] } = (current?.["spec"] ?? {}) as { hostnames?: readonly string[] };
  const status = activeControllerStatus(observed);
  if (status === null) return hostnames;
  const endpoints = status.brokers.find(({ id }) => id === route.broker)?.endpoints ?? [];
  const advertised = endpoints.find(({ listener }) => listener === route.listener.name)?.host;
  return hostnames.filter((host) => host === advertised);
}

/**
 * The number of brokers that may run. A new broker waits for its routes, or it would lead partitions that clients
 * cannot reach. A broker that has a pod never waits, so a Gateway's failure cannot shrink a recreated StatefulSet.
 */
export function routableBrokers({ unaccepted }: RoutePlan, pods: ClusterObserved["pods"]): number {
  const existing = Math.max(0, ...pods.map(({ broker }) => broker + 1));
  return Math.min(...unaccepted.flatMap(({ broker }) => (broker !== null && broker >= existing ? [broker] : [])));
}

/** The routes of a listener that brokers still serve are kept. */
export function routeActions(
  { cluster, routes }: ClusterObserved,
  { desired }: RoutePlan,
  { served, brokers }: { served: ClusterResource; brokers: number },
): Action[] {
  const kept = new Set([cluster, served].flatMap((one) => routesOf(one, brokers)).map(({ name }) => name));
  const deletions = routes.objects
    .filter(({ metadata }) => !kept.has(metadata.name))
    .map(
      (route): Action => ({
        kind: "delete",
        key: `TLSRoute ${route.metadata.name}`,
        object: identityOf(route),
        says: `Deleted TLSRoute ${route.metadata.name}, which the spec no longer requires.`,
      }),
    );
  return [...desired.map(apply), ...deletions];
}
