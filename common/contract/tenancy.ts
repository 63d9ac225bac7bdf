import type { QuotaValues } from "./quotas.ts";
import type { TopicRow } from "./rows.ts";

/* What a Cluster permits its tenants (docs/adr/0094). In every name, {namespace} stands for the tenant. */

export interface Range {
  readonly min?: number;
  readonly max?: number;
}

export interface SettingLimit extends Range {
  readonly key: string;
  readonly values?: readonly string[];
}

export interface TenantLimits {
  /** Absent: `DEFAULT_PREFIXES`, for new names only. */
  readonly topicPrefixes?: readonly string[];
  readonly maxPartitions?: number;
  readonly replicationFactor?: Range;
  readonly topicConfig?: readonly SettingLimit[];
  readonly maxStorageBytes?: number;
  /** Of each user. */
  readonly maxQuotas?: QuotaValues;
  /** Of all users together, on each broker. */
  readonly totalQuotas?: QuotaValues;
}

interface ForNamespaces {
  /** Absent: every tenant. */
  readonly namespaces?: readonly string[] | undefined;
}

/** Names, or prefixes that end with `*`. */
interface TopicGrant extends ForNamespaces {
  readonly topics: readonly string[];
}

/** The operator gives the controller these rules. The controller does not store them. */
export interface Tenancy {
  /** The Cluster's namespace. Every other one is a tenant. */
  readonly namespace: string;
  readonly adoption: readonly TopicGrant[];
  /** The topics on which `access` grants Create. */
  readonly creation: readonly TopicGrant[];
  readonly limits: readonly (TenantLimits & ForNamespaces)[];
}

export const PLACEHOLDER = "{namespace}";
const DEFAULT_PREFIXES: readonly string[] = [`${PLACEHOLDER}.`, `dlq.${PLACEHOLDER}.`];
/** In `topicPrefixes`: permits every name, and grants no prefix. */
export const ANY_NAME = "*";

export const expand = (name: string, namespace: string): string => name.replaceAll(PLACEHOLDER, namespace);

export const isTenant = (tenancy: Tenancy | null, namespace: string | undefined): namespace is string =>
  tenancy !== null && namespace !== undefined && namespace !== tenancy.namespace;

/** The namespace against whose limits a topic counts. A retained topic counts until it is deleted or adopted. */
export const countingNamespaceOf = ({ owner, madeIn }: TopicRow): string | undefined => owner?.namespace ?? madeIn;

/**
 * Each limit, quota and topic setting comes from the first entry that sets it. Entries that name the namespace take
 * precedence over those for all namespaces. The Cluster's own namespace has no limits.
 */
export function limitsIn(tenancy: Tenancy | null, namespace: string): TenantLimits {
  if (tenancy === null || namespace === tenancy.namespace) return {};
  const entries = [
    ...tenancy.limits.filter(({ namespaces }) => namespaces?.includes(namespace) === true),
    ...tenancy.limits.filter(({ namespaces }) => namespaces === undefined),
  ].reverse();
  const { namespaces: _, ...limits }: Tenancy["limits"][number] = Object.assign({}, ...entries);
  const quotas = (field: "maxQuotas" | "totalQuotas"): QuotaValues =>
    Object.assign({}, ...entries.map((entry) => entry[field]));
  const settings = new Map(entries.flatMap(({ topicConfig = [] }) => [...Map.groupBy(topicConfig, ({ key }) => key)]));
  return {
    ...limits,
    ...(limits.topicPrefixes && { topicPrefixes: limits.topicPrefixes.map((one) => expand(one, namespace)) }),
    ...(limits.topicConfig && { topicConfig: [...settings.values()].flat() }),
    ...(limits.maxQuotas && { maxQuotas: quotas("maxQuotas") }),
    ...(limits.totalQuotas && { totalQuotas: quotas("totalQuotas") }),
  };
}

/** The prefixes of a tenant's new topics, which may include `ANY_NAME`. */
export const prefixesIn = (tenancy: Tenancy, namespace: string): readonly string[] =>
  limitsIn(tenancy, namespace).topicPrefixes ?? DEFAULT_PREFIXES.map((prefix) => expand(prefix, namespace));

/** The prefixes of a tenant that no entry names, with the placeholder. */
export const commonPrefixesIn = (tenancy: Tenancy): readonly string[] => prefixesIn(tenancy, PLACEHOLDER);

export interface TenantTopic {
  readonly namespace: string;
  readonly topic: string;
}

export const hasPrefix = (prefixes: readonly string[], topic: string): boolean =>
  prefixes.some((prefix) => prefix === ANY_NAME || topic.startsWith(prefix));

/** False for a topic outside the tenant's explicit `topicPrefixes`, even if the tenant created it. */
export function isWithinPrefixes(tenancy: Tenancy, { namespace, topic }: TenantTopic): boolean {
  const { topicPrefixes } = limitsIn(tenancy, namespace);
  return topicPrefixes === undefined || hasPrefix(topicPrefixes, topic);
}

export function isGranted(grants: readonly TopicGrant[], { namespace, topic }: TenantTopic): boolean {
  const matches = (name: string): boolean =>
    name.endsWith("*") ? topic.startsWith(name.slice(0, -1)) : topic === name;
  return grants.some(
    ({ namespaces, topics }) =>
      (namespaces?.includes(namespace) ?? true) && topics.some((name) => matches(expand(name, namespace))),
  );
}
