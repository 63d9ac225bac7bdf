import type { V1ServiceSpec } from "@kubernetes/client-node";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { SOURCE_RANGES_ANNOTATION } from "../../../specs/naming.ts";
import type { Action } from "../actions/actions.ts";

const specOf = ({ spec }: KubernetesObject): V1ServiceSpec => spec as V1ServiceSpec;

/**
 * Gives each Service's `loadBalancerSourceRanges` a second field manager. An operator of 0.1.0 applies the Service
 * without the field, which would otherwise open the load balancer to all sources. These actions must precede the
 * Service's own apply, because its type cannot change while the field is retained.
 */
export function sourceRangeActions(
  wanted: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
): Action[] {
  const rangesByName = new Map(wanted.map((one) => [one.metadata.name, specOf(one).loadBalancerSourceRanges ?? []]));
  return present.flatMap((service): Action[] => {
    const { name, namespace = "", uid = "", annotations } = service.metadata;
    const { type, loadBalancerSourceRanges: current = [] } = specOf(service);
    const ranges = rangesByName.get(name);
    if (ranges === undefined || type !== "LoadBalancer") return [];
    const text = ranges.join();
    // An edit of the field takes it away from both managers.
    const isEdited = text !== "" && current.join() !== text;
    if ((annotations?.[SOURCE_RANGES_ANNOTATION] ?? "") === text && !isEdited) return [];
    const released = { apiVersion: "v1", kind: "Service", metadata: { name, namespace, uid } };
    const retained = {
      ...released,
      metadata: { ...released.metadata, annotations: { [SOURCE_RANGES_ANNOTATION]: text } },
      spec: { loadBalancerSourceRanges: ranges },
    };
    return [{ kind: "retain", key: `Service ${name}`, object: text === "" ? released : retained }];
  });
}
