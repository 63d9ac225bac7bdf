import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { clientPortsOf } from "../../../specs/policies.ts";
import { admitsAllOf, type KeptSources, sourcesIn } from "../../../specs/policy-sources.ts";
import { accessRulesAt, accessRulesOf } from "../../../specs/protection.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";

/**
 * A NetworkPolicy applies at once, but authentication and authorization change only with a roll. So no port gets a new
 * source while a broker runs with other rules than the spec.
 * @param served  the Cluster with the listeners that its brokers get.
 */
export function keptSourcesOf(served: ClusterResource, observed: ClusterObserved): KeptSources {
  const { cluster, others, pods, configMap } = observed;
  const name = namesOf(served.metadata.name).networkPolicy;
  const present = others.find(({ kind, metadata }) => kind === "NetworkPolicy" && metadata.name === name);
  const hashes = new Set(pods.map(({ configHash = null }) => configHash));
  const running = [...hashes].flatMap((hash) => accessRulesAt(configMap, hash) ?? []);
  // While new listeners wait for an address or a certificate, the served ones already have the peers of the spec.
  const isChanging = new Set([accessRulesOf(cluster), accessRulesOf(served), ...running]).size > 1;
  return (port) => (isChanging && present !== undefined ? sourcesIn(present, port) : undefined);
}

/** The message of a Warning Event while sources of the spec are not admitted yet; otherwise null. */
export function deferredSourcesWarning(served: ClusterResource, observed: ClusterObserved): string | null {
  const kept = keptSourcesOf(served, observed);
  const ports = clientPortsOf(served).filter(({ port, peers }) => !admitsAllOf(kept(port), peers));
  if (ports.length === 0) return null;
  return (
    `The NetworkPolicy admits new sources to port ${ports.map(({ port }) => port).join(", ")} only once every broker ` +
    "has the spec's listeners, authentication and authorization. Follow the condition Progressing."
  );
}
