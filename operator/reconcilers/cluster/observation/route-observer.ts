import { type Failed, type Kubernetes, type KubernetesObject, objectNameOf } from "../../../ports/kubernetes.ts";
import { listenersOf } from "../../../specs/broker-json.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { labelsOf } from "../../../specs/naming.ts";
import { isExternal } from "../../../specs/services.ts";
import { hasRoutes } from "../../../specs/tls-routes.ts";

export interface RoutesObserved {
  readonly objects: readonly KubernetesObject[];
  /** Why TLSRoutes cannot be listed. */
  readonly failure: Failed | null;
}

/** Lists one Cluster's TLSRoutes. They are not watched, because their CRD may be installed at any time, or never. */
export class RouteObserver {
  readonly #kubernetes: Kubernetes;
  /** Whether an earlier spec may have left TLSRoutes; null before the first list. */
  #mayExist: boolean | null = null;

  constructor(kubernetes: Kubernetes) {
    this.#kubernetes = kubernetes;
  }

  async observe(cluster: ClusterResource): Promise<RoutesObserved> {
    const listeners = listenersOf(cluster);
    const isWanted = listeners.some(hasRoutes);
    // A TLSRoute is garbage-collected with its Service, so only a listener with its own Services can have one.
    if (!isWanted && !(this.#mayExist ?? listeners.some(isExternal))) return { objects: [], failure: null };
    const { namespace, name } = objectNameOf(cluster);
    const outcome = await this.#kubernetes.list("TLSRoute", { namespace, labels: labelsOf(name) });
    const objects = outcome.kind === "done" ? outcome.value : [];
    this.#mayExist = isWanted || objects.length > 0 || outcome.kind === "unreachable";
    return { objects, failure: outcome.kind === "done" ? null : outcome };
  }
}
