import type { Tenancy } from "#contract/mirror.ts";
import type { TenantLimits } from "../resources/tenants.ts";
import type { ClusterResource } from "../specs/custom-resources.ts";

export type NamespaceLimits = Omit<TenantLimits, "namespaces">;

const expand = (name: string, namespace: string): string => name.replaceAll("{namespace}", namespace);

/**
 * The limits of one namespace. Each limit comes from the first entry that sets it, and entries that name the namespace
 * take precedence over those for all namespaces. The Cluster's own namespace has none.
 */
export function limitsOf(cluster: ClusterResource, namespace: string): NamespaceLimits {
  if (namespace === cluster.metadata.namespace) return {};
  const all = cluster.spec.allowedNamespaces?.limits ?? [];
  const entries = [
    ...all.filter(({ namespaces }) => namespaces?.includes(namespace) === true),
    ...all.filter(({ namespaces }) => namespaces === undefined),
  ].reverse();
  const { namespaces: _, topicPrefixes, maxQuotas, ...rest }: TenantLimits = Object.assign({}, ...entries);
  return {
    ...rest,
    ...(topicPrefixes === undefined ? {} : { topicPrefixes: topicPrefixes.map((one) => expand(one, namespace)) }),
    ...(maxQuotas === undefined ? {} : { maxQuotas: Object.assign({}, ...entries.map((one) => one.maxQuotas)) }),
  };
}

export const hasAllowedPrefix = ({ topicPrefixes }: NamespaceLimits, topic: string): boolean =>
  topicPrefixes === undefined || topicPrefixes.some((prefix) => topic.startsWith(prefix));

export const tenancyOf = ({ metadata, spec }: ClusterResource): Tenancy => ({
  namespace: metadata.namespace ?? "",
  adoption: (spec.allowedNamespaces?.adoption ?? []).flatMap(({ namespaces, topics }) =>
    namespaces.map((namespace) => ({ namespace, topics: topics.map((name) => expand(name, namespace)) })),
  ),
});

/** Whether `spec.allowedNamespaces.adoption` lets Topics of this namespace adopt the topic. */
export function isAdoptionGranted(
  cluster: ClusterResource,
  { namespace, topic }: { namespace: string; topic: string },
): boolean {
  const matches = (name: string): boolean =>
    name.endsWith("*") ? topic.startsWith(name.slice(0, -1)) : topic === name;
  return (cluster.spec.allowedNamespaces?.adoption ?? []).some(
    ({ namespaces, topics }) =>
      namespaces.includes(namespace) && topics.some((name) => matches(expand(name, namespace))),
  );
}
