import { matchesAny } from "#contract/name-patterns.ts";
import type { Tenancy } from "#contract/mirror.ts";
import type { TopicRow } from "#contract/rows.ts";

export const isTenant = (tenancy: Tenancy | undefined, namespace: string | undefined): namespace is string =>
  tenancy !== undefined && namespace !== undefined && namespace !== tenancy.namespace;

/** The namespace that would receive the source's records only because it has taken the topic's name first. */
export function ungrantedTenant(tenancy: Tenancy | undefined, { name, owner, madeIn }: TopicRow): string | undefined {
  const isGranted = (namespace: string): boolean =>
    (tenancy?.adoption ?? []).some((grant) => grant.namespace === namespace && matchesAny(grant.topics, name));
  return [owner?.namespace, madeIn].find((namespace) => isTenant(tenancy, namespace) && !isGranted(namespace));
}
