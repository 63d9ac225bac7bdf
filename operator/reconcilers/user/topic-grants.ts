import type { AclCondition, AclRow, Operation } from "#contract/acls.ts";
import { isOpenTo, isShared } from "#contract/conditional-acls.ts";
import type { TopicRow } from "#contract/rows.ts";
import { isWithinPrefixes, limitsIn, type TenantLimits } from "#contract/tenancy.ts";
import type { TenantStanding } from "../../ports/cluster-overview.ts";
import { tenancyOf } from "../tenant-limits.ts";
import { ownedPrefixesOf, type PrefixClaim } from "./owned-prefixes.ts";

/* The ACLs on topics that a tenant's User may have without an entry in `access` (docs/adr/0094). */

export interface TenantTopics extends PrefixClaim, TenantStanding {
  /** The topics that the User's ACLs name. */
  readonly topics: ReadonlyMap<string, TopicRow>;
}

/** Through a broker of 0.7.0, which does not tell the controller who asks. */
function canEvadeLimits(
  operation: Operation,
  { maxPartitions, replicationFactor, topicConfig }: TenantLimits,
): boolean {
  if (operation === "ALTER") return maxPartitions !== undefined;
  if (operation === "ALTER_CONFIGS") return topicConfig !== undefined;
  return (
    (operation === "ALL" || operation === "CREATE") && (maxPartitions ?? replicationFactor ?? topicConfig) !== undefined
  );
}

/** Returns a function that gives the condition under which the tenant may have an ACL, or null if it may not. */
export function conditionsOf(tenant: TenantTopics): (acl: AclRow) => AclCondition | null {
  const { namespace, topics } = tenant;
  const tenancy = tenancyOf(tenant.cluster);
  const limits = limitsIn(tenancy, namespace);
  const isOwnTopic = ({ name: topic, owner, madeIn }: TopicRow): boolean =>
    owner?.namespace === namespace && madeIn === namespace && isWithinPrefixes(tenancy, { namespace, topic });
  let ownedPrefixes: readonly string[] | undefined;
  return ({ resourceType, resourceName, patternType, operation }) => {
    if (resourceType !== "TOPIC") return null;
    const topic = patternType === "LITERAL" ? topics.get(resourceName) : undefined;
    const isOwn = topic !== undefined && isOwnTopic(topic);
    if (isOwn && !canEvadeLimits(operation, limits)) return { namespace, isOwnTopic: true };
    if (!tenant.areLimitsEnforced || (topic !== undefined && !isOpenTo(topic, { namespace, operation }))) return null;
    ownedPrefixes ??= ownedPrefixesOf(tenant);
    const prefix = ownedPrefixes.find((one) => resourceName.startsWith(one));
    if (isOwn) return { namespace, ...(prefix !== undefined && { prefix }), isLimitedOwnTopic: true };
    if (prefix !== undefined) return { namespace, prefix };
    return topic !== undefined && isShared(topic, { namespace, operation }) ? { namespace } : null;
  };
}
