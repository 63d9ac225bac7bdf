import type { V1ServiceSpec } from "@kubernetes/client-node";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { BALANCER_CLASS_ANNOTATION } from "../../../specs/naming.ts";
import { externalServicesOf } from "../../../specs/services.ts";

/** Services for outside of all these clusters: what somebody is told an address of stays while they are told it. */
export function outsideServicesOf(clusters: ReadonlySet<ClusterResource>, brokers: number): KubernetesObject[] {
  const ids = Array.from({ length: brokers }, (_, broker) => broker);
  const all = [...clusters].flatMap((cluster) => externalServicesOf(cluster, ids));
  // A load balancer or node port stays while its listener waits for TLSRoutes, which can use any type of Service.
  return [...Map.groupBy(all, ({ metadata }) => metadata.name).values()].map(
    (versions) => versions.find((service) => typeOf(service) !== "ClusterIP") ?? versions[0]!,
  );
}

const typeOf = ({ spec }: KubernetesObject): string | undefined => (spec as V1ServiceSpec).type;
const classOf = ({ metadata }: KubernetesObject): string | undefined =>
  metadata.annotations?.[BALANCER_CLASS_ANNOTATION];
const isBalanced = (service: KubernetesObject): boolean => typeOf(service) === "LoadBalancer";

/** Those that are there with another class of load balancers than is asked for: it is given once, at their making. */
export const reclassedServices = (
  wanted: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
): KubernetesObject[] =>
  present.filter((service) => {
    const next = wanted.find(({ metadata }) => metadata.name === service.metadata.name);
    return next !== undefined && isBalanced(next) && isBalanced(service) && classOf(next) !== classOf(service);
  });
