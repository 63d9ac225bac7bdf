import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { BALANCER_CLASS_ANNOTATION } from "../../../specs/naming.ts";
import { externalServicesOf } from "../../../specs/services.ts";

/** Services for outside of all these clusters: what somebody is told an address of stays while they are told it. */
export function outsideServicesOf(clusters: ReadonlySet<ClusterResource>, brokers: number): KubernetesObject[] {
  const ids = Array.from({ length: brokers }, (_, broker) => broker);
  const all = [...clusters].flatMap((cluster) => externalServicesOf(cluster, ids));
  const seen = new Set<string>();
  return all.filter(({ metadata: { name } }) => !seen.has(name) && seen.add(name));
}

const classOf = ({ metadata }: KubernetesObject): string | undefined =>
  metadata.annotations?.[BALANCER_CLASS_ANNOTATION];
const isBalanced = ({ spec }: KubernetesObject): boolean => (spec as { type?: string }).type === "LoadBalancer";

/** Those that are there with another class of load balancers than is asked for: it is given once, at their making. */
export const reclassedServices = (
  wanted: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
): KubernetesObject[] =>
  present.filter((service) => {
    const next = wanted.find(({ metadata }) => metadata.name === service.metadata.name);
    return next !== undefined && isBalanced(next) && isBalanced(service) && classOf(next) !== classOf(service);
  });
