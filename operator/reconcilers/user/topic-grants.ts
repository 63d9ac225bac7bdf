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

/** Whether a Topic of the namespace manages a topic that the namespace created, within its prefixes. */
function isOwnTopic({ cluster, namespace }: TenantTopics, { name: topic, owner, madeIn }: TopicRow): boolean {
  const isCreator = owner?.namespace === namespace && madeIn === namespace;
  return isCreator && isWithinPrefixes(tenancyOf(cluster), { namespace, topic });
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

const topicOf = ({ topics }: TenantTopics, { patternType, resourceName }: AclRow): TopicRow | undefined =>
  patternType === "LITERAL" ? topics.get(resourceName) : undefined;

/** Whether the ACL needs no condition, so that brokers of every version apply it. */
export function isOfOwnTopic(tenant: TenantTopics, acl: AclRow): boolean {
  const topic = acl.resourceType === "TOPIC" ? topicOf(tenant, acl) : undefined;
  if (topic === undefined || !isOwnTopic(tenant, topic)) return false;
  return !canEvadeLimits(acl.operation, limitsIn(tenancyOf(tenant.cluster), tenant.namespace));
}

/** Returns a function that gives the condition under which the tenant may have an ACL, or null if it may not. */
export function conditionsOf(tenant: TenantTopics): (acl: AclRow) => AclCondition | null {
  const { namespace } = tenant;
  let owned: readonly string[] | undefined;
  return (acl) => {
    if (acl.resourceType !== "TOPIC" || !tenant.areLimitsEnforced) return null;
    const [topic, access] = [topicOf(tenant, acl), { namespace, operation: acl.operation }];
    if (topic !== undefined && !isOpenTo(topic, access)) return null;
    owned ??= ownedPrefixesOf(tenant);
    const prefix = owned.find((one) => acl.resourceName.startsWith(one));
    if (prefix !== undefined) return { namespace, prefix };
    return topic !== undefined && (isOwnTopic(tenant, topic) || isShared(topic, access)) ? { namespace } : null;
  };
}
