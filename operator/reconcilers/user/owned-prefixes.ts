import { ANY_NAME, commonPrefixesIn, PLACEHOLDER, prefixesIn, type Tenancy } from "#contract/tenancy.ts";
import type { ClusterResource } from "../../specs/custom-resources.ts";
import { admitsUnnamed, knownTenantsOf } from "../cluster-reference.ts";
import { tenancyOf } from "../tenant-limits.ts";

export interface PrefixClaim {
  readonly cluster: ClusterResource;
  readonly namespace: string;
  /** See `TenantStanding`. */
  readonly heldPrefixes: readonly string[];
  /** The namespaces of the Cluster's Users. */
  readonly namespacesInUse: () => readonly string[];
}

/** The tenant's prefixes that no other tenant can match, and those that it used before an overlap began. */
export function ownedPrefixesOf({ cluster, namespace, heldPrefixes, namespacesInUse }: PrefixClaim): string[] {
  const tenancy = tenancyOf(cluster);
  const prefixesOfOthers = (namespaces: readonly string[]): string[] =>
    namespaces
      .filter((other) => other !== namespace && other !== tenancy.namespace)
      .flatMap((other) => prefixesIn(tenancy, other));
  const isOverlapped = (prefix: string): boolean => {
    const named = [...namespacesInUse(), ...tenancy.limits.flatMap(({ namespaces = [] }) => namespaces)];
    const known = prefixesOfOthers(knownTenantsOf(cluster, named));
    const possible = admitsUnnamed(cluster) ? prefixesOfOthers(namespacesReaching(tenancy, { prefix, namespace })) : [];
    // A possible tenant with a shorter prefix does not count: any Cluster could get a namespace named dlq.
    return (
      known.some((other) => prefix.startsWith(other)) ||
      [...known, ...possible].some((other) => other.startsWith(prefix))
    );
  };
  return prefixesIn(tenancy, namespace).filter(
    (prefix) => prefix !== ANY_NAME && (heldPrefixes.includes(prefix) || !isOverlapped(prefix)),
  );
}

/** If any future namespace would get a prefix inside `prefix`, one of these would. */
function namespacesReaching(tenancy: Tenancy, { prefix, namespace }: { prefix: string; namespace: string }): string[] {
  const spelled = commonPrefixesIn(tenancy).flatMap((template) => {
    const [start = ""] = /^[-a-z0-9]*/.exec(prefix.slice(Math.max(0, template.indexOf(PLACEHOLDER)))) ?? [];
    return [`${start}x`, ...Array.from(start, (_, at) => start.slice(0, at + 1))];
  });
  return [`${namespace}x`, ...spelled];
}
