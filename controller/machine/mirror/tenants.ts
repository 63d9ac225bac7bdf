import type { TopicRow } from "#contract/rows.ts";
import { isGranted, isTenant, type Tenancy } from "#contract/tenancy.ts";

/** The namespace that would receive the source's records only because it has taken the topic's name first. */
export function ungrantedTenant(tenancy: Tenancy | null, { name: topic, owner, madeIn }: TopicRow): string | undefined {
  return [owner?.namespace, madeIn].find(
    (namespace) => isTenant(tenancy, namespace) && !isGranted(tenancy?.adoption ?? [], { namespace, topic }),
  );
}
