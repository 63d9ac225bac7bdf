import { filledAddress } from "#contract/address-template.ts";
import { type KubernetesObject, kinds } from "../ports/kubernetes.ts";
import { type Listener, listenersOf } from "./broker-json.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { labelsOf, namesOf, ownerOf } from "./naming.ts";

/** A host name that a Gateway routes to a Service. */
export interface Route {
  /** Name of both the TLSRoute and its Service. */
  readonly name: string;
  readonly listener: Listener;
  /** Null for the bootstrap address. */
  readonly broker: number | null;
  readonly host: string;
}

export const hasRoutes = ({ expose }: Listener): boolean => expose?.type === "tlsroute";

/** The routes to the bootstrap Service and to brokers 0 to `brokers` − 1, for each tlsroute listener. */
export function routesOf(cluster: ClusterResource, brokers: number): Route[] {
  const names = namesOf(cluster.metadata.name);
  const ofBroker = (listener: Listener, broker: number): Route => {
    const parts: Record<string, string> = {
      ordinal: String(broker),
      pod: names.pod(broker),
      namespace: namespaceOf(cluster),
    };
    const host = filledAddress(listener.advertisedHost ?? "", (part, placeholder) => parts[part] ?? placeholder);
    return { name: names.brokerListener(listener.name, broker), listener, broker, host };
  };
  return listenersOf(cluster)
    .filter(hasRoutes)
    .flatMap((listener) => [
      { name: names.listener(listener.name), listener, broker: null, host: listener.expose?.bootstrap?.host ?? "" },
      ...Array.from({ length: brokers }, (_, broker) => ofBroker(listener, broker)),
    ]);
}

/** The Service owns the TLSRoute, so an older operator that deletes the Service leaves no route behind. */
export function tlsRouteOf(
  cluster: ClusterResource,
  { name, listener, host }: Route,
  { service, previousHosts }: { service: KubernetesObject; previousHosts: readonly string[] },
): KubernetesObject {
  const { parentRefs, routeAnnotations: annotations } = listener.expose ?? {};
  return {
    apiVersion: kinds.TLSRoute.apiVersion,
    kind: "TLSRoute",
    metadata: {
      name,
      namespace: namespaceOf(cluster),
      labels: labelsOf(cluster.metadata.name),
      ...(annotations && { annotations }),
      ownerReferences: [ownerOf(service)],
    },
    spec: {
      parentRefs,
      hostnames: [...new Set([host, ...previousHosts])],
      rules: [{ backendRefs: [{ name, port: listener.port }] }],
    },
  };
}
