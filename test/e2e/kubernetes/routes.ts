import type { V1Pod, V1Service } from "@kubernetes/client-node";
import { ClusterApi } from "./infrastructure/api.ts";
import { isPodReady } from "./kube.ts";

/** The address of a node, by destination. */
export type Routes = ReadonlyMap<string, string>;

/** Every node has a /24 for its pods. */
function podRoutes(pods: readonly V1Pod[]): [string, string][] {
  return pods.flatMap(({ status: { podIP, hostIP } = {} }): [string, string][] =>
    podIP && hostIP && podIP !== hostIP ? [[podIP.replace(/\d+$/, "0/24"), hostIP]] : [],
  );
}

/** The nodes of a Service's ready pods or, until one is ready, of all its pods. */
function backendsOf({ metadata, spec }: V1Service, pods: readonly V1Pod[]): string[] {
  const selector = Object.entries(spec?.selector ?? {});
  const selected = pods.filter(
    (pod) =>
      pod.metadata?.namespace === metadata?.namespace &&
      selector.every(([key, value]) => pod.metadata?.labels?.[key] === value),
  );
  const ready = selected.filter(isPodReady);
  return (ready.length > 0 ? ready : selected).flatMap(({ status }) => status?.hostIP ?? []);
}

/**
 * Routes to pods and load balancers. With `externalTrafficPolicy: Local`, only a node with an endpoint accepts a load
 * balancer's traffic. Such a route stays while it works, because a change resets the connections.
 */
export function routesTo(pods: readonly V1Pod[], services: readonly V1Service[], current: Routes): Routes {
  const routes = new Map(podRoutes(pods));
  for (const service of services) {
    const address = service.status?.loadBalancer?.ingress?.[0]?.ip;
    if (address === undefined) continue;
    const backends = backendsOf(service, pods);
    const node = backends.find((backend) => backend === current.get(address)) ?? backends[0];
    if (node !== undefined) routes.set(address, node);
  }
  return routes;
}

/** Passes new and changed routes to `replace`, one call at a time, until the process exits. */
export function followRoutes(kubeconfigFile: string, replace: (routes: Routes) => Promise<void>): void {
  const api = new ClusterApi(kubeconfigFile);
  let current: Routes = new Map();
  let updating = Promise.resolve();
  const update = async (): Promise<void> => {
    const wanted = routesTo(pods.list(), services.list(), current);
    const changed = new Map([...wanted].filter(([destination, node]) => current.get(destination) !== node));
    if (changed.size > 0) await replace(changed);
    current = wanted;
  };
  const onChange = (): void => {
    updating = updating.then(update).catch((error: unknown) => void process.stderr.write(`routes: ${error}\n`));
  };
  const pods = api.watched("/api/v1/pods", () => api.core.listPodForAllNamespaces(), onChange);
  const services = api.watched("/api/v1/services", () => api.core.listServiceForAllNamespaces(), onChange);
}
