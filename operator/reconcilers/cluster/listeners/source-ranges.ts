import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { SOURCE_RANGES_ANNOTATION } from "../../../specs/naming.ts";
import { type Action, identityOf } from "../actions/actions.ts";

/**
 * Releases the `loadBalancerSourceRanges` that an operator up to 0.7.0 has claimed with a second field manager. The
 * annotation goes with the claim. These actions must precede a Service's own apply: until then, the ranges cannot be
 * removed and the type cannot change.
 */
export function sourceRangeReleases(
  wanted: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
): Action[] {
  const names = new Set(wanted.map(({ metadata }) => metadata.name));
  return present
    .filter(
      ({ metadata }) => names.has(metadata.name) && metadata.annotations?.[SOURCE_RANGES_ANNOTATION] !== undefined,
    )
    .map((service) => ({
      kind: "releaseRetained",
      key: `source ranges of Service ${service.metadata.name}`,
      object: identityOf(service),
    }));
}
