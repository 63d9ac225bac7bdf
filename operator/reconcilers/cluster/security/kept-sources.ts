import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { KeptSources } from "../../../specs/policies.ts";
import { protectionOf } from "../../../specs/protection.ts";
import { type RunningProtection, unsecuredPortsOf } from "./running-protection.ts";

/** The API's own form: the client library renames `from`. */
interface PolicySpec {
  readonly ingress?: readonly { readonly from?: readonly object[]; readonly ports?: readonly { port?: unknown }[] }[];
}

/**
 * A NetworkPolicy applies at once, but authentication only after the roll. Until then a port keeps its present sources.
 * @param served  the Cluster with the listeners that its brokers get.
 * @param observed.others  includes the present NetworkPolicy, if there is one.
 */
export function keptSourcesOf(
  served: ClusterResource,
  observed: { readonly others: readonly KubernetesObject[]; readonly hold: { readonly running: RunningProtection } },
): KeptSources {
  const name = namesOf(served.metadata.name).networkPolicy;
  const present = observed.others.find(({ kind, metadata }) => kind === "NetworkPolicy" && metadata.name === name);
  const { ingress = [] } = (present?.["spec"] ?? {}) as PolicySpec;
  const kept = unsecuredPortsOf(observed.hold.running, protectionOf(served)).flatMap(({ port }) => {
    const from = ingress.find(({ ports }) => ports?.some((one) => one.port === port))?.from;
    return from === undefined ? [] : [[port, from] as const];
  });
  return new Map(kept);
}
