import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { type KeptSources, sourcesIn } from "../../../specs/policy-sources.ts";
import { accessRulesAt, accessRulesOf } from "../../../specs/protection.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";

/**
 * A NetworkPolicy applies at once, but authentication and authorization change only with a roll. So no port gets a new
 * source while a broker runs with other rules than the spec.
 * @param served  the Cluster with the listeners that its brokers get.
 */
export function keptSourcesOf(served: ClusterResource, { others, pods, configMap }: ClusterObserved): KeptSources {
  const name = namesOf(served.metadata.name).networkPolicy;
  const present = others.find(({ kind, metadata }) => kind === "NetworkPolicy" && metadata.name === name);
  const desired = accessRulesOf(served);
  const hashes = new Set(pods.map(({ configHash = null }) => configHash));
  const isChanging = hashes.values().some((hash) => (accessRulesAt(configMap, hash) ?? desired) !== desired);
  return (port) => (isChanging && present !== undefined ? sourcesIn(present, port) : undefined);
}
