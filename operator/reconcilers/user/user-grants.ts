import { type AclRow, aclKey, EVERY_HOST, impliedBy, type Operation, type ResourceType } from "#contract/acls.ts";
import { isInUserRow, USER_ROW_ACLS_MAX } from "#contract/conditional-acls.ts";
import { isIdAcl, patternCovers } from "#contract/default-ids.ts";
import { PLACEHOLDER } from "#contract/tenancy.ts";
import type { NamespaceGrant } from "../../resources/permissions.ts";
import { kafkaEnumName, patternOf } from "../../resources/user-acls.ts";
import type { ClusterResource } from "../../specs/custom-resources.ts";
import { knownTenantsOf } from "../cluster-reference.ts";
import { conditionsOf, type TenantTopics } from "./topic-grants.ts";

export interface RequestedPermissions extends TenantTopics {
  readonly acls: readonly AclRow[];
}

export interface GrantedPermissions {
  readonly granted: readonly AclRow[];
  readonly refused: readonly AclRow[];
  /** Deny ACLs for the names of other namespaces that lie inside a granted prefix. */
  readonly excluded: readonly AclRow[];
}

/** What follows the placeholder can continue the name of a namespace: team-* covers team-b-*. */
const AMBIGUOUS = /\{namespace\}[-a-z0-9*]/;
/** What an entry without `allow` grants on topics. On groups and transactional ids it grants every operation. */
const DEFAULT_TOPIC_OPERATIONS: readonly Operation[] = ["READ", "WRITE", "DESCRIBE"];

/**
 * What a User may have of the rights that it asks for. In its Cluster's own namespace that is everything. A User of
 * another namespace may have its own and shared topics, and what `spec.allowedNamespaces.access` names.
 * Its Deny ACLs are always kept: without one, its Allow ACLs and those of `User:*` would give more than it asked for.
 */
export function grantedPermissions(asked: RequestedPermissions): GrantedPermissions {
  const { acls, cluster, namespace } = asked;
  if (namespace === cluster.metadata.namespace) return { granted: acls, refused: [], excluded: [] };
  const grants = grantsOf(cluster, namespace);
  const conditionOf = conditionsOf(asked);
  const ofOthers = namesOfLongerNamespaces(asked);
  const [granted, excluded] = [new Map<string, AclRow>(), new Map<string, AclRow>()];
  const tryGrant = (acl: AclRow, entries: readonly NamespaceGrant[]): boolean => {
    const covering = entries
      .filter((grant) => isOperationIn(grant, acl))
      .flatMap((grant) => namesOf(grant, acl.resourceType))
      .filter((name) => patternCovers(expand(name, namespace), acl));
    const isCertain = covering.some((name) => !AMBIGUOUS.test(name));
    const foreign = isCertain ? [] : ofOthers.filter(({ resourceType }) => resourceType === acl.resourceType);
    if (covering.length === 0 || foreign.some((other) => patternCovers(other, acl))) return false;
    granted.set(aclKey(acl), withOrigin(acl));
    for (const other of foreign.filter((one) => patternCovers(acl, one))) {
      const deny: AclRow = {
        ...other,
        principal: acl.principal,
        host: EVERY_HOST,
        operation: "ALL",
        permission: "DENY",
      };
      excluded.set(aclKey(deny), deny);
    }
    return true;
  };
  const refused: AclRow[] = [];
  const withoutAllow = grants.filter(({ allow }) => allow === undefined);
  const ungranted: AclRow[] = [];
  for (const acl of acls) {
    if (acl.permission === "DENY") granted.set(aclKey(acl), acl);
    else if (!tryGrant(acl, grants)) ungranted.push(acl);
  }
  let room = USER_ROW_ACLS_MAX;
  for (const acl of ungranted) {
    const condition = conditionOf(acl);
    const conditional = condition === null ? null : { ...acl, condition };
    // An exclusion would deny the ACL, so the User must not be Ready.
    const isExcluded = excluded.values().some((deny) => deny.resourceType === "TOPIC" && patternCovers(deny, acl));
    if (conditional === null || isExcluded || (isInUserRow(conditional) && room-- <= 0)) refused.push(acl);
    else granted.set(aclKey(acl), conditional);
  }
  // The clients of a User that requests All can still produce and consume.
  for (const acl of ungranted.filter(
    ({ resourceType, operation }) => resourceType === "TOPIC" && operation === "ALL",
  )) {
    if (!withoutAllow.some((grant) => covers(grant, { acl, namespace }))) continue;
    for (const operation of DEFAULT_TOPIC_OPERATIONS) tryGrant({ ...acl, operation }, withoutAllow);
  }
  return { granted: [...granted.values()], refused, excluded: [...excluded.values()] };
}

const covers = (grant: NamespaceGrant, { acl, namespace }: { acl: AclRow; namespace: string }): boolean =>
  namesOf(grant, acl.resourceType).some((name) => patternCovers(expand(name, namespace), acl));

const grantsOf = (cluster: ClusterResource, namespace: string): NamespaceGrant[] =>
  (cluster.spec.allowedNamespaces?.access ?? []).filter(
    ({ namespaces }) => namespaces === undefined || namespaces.includes(namespace),
  );

const expand = (name: string, namespace: string) => patternOf(name.replaceAll(PLACEHOLDER, namespace));

type Resources = Pick<AclRow, "resourceType" | "resourceName" | "patternType">;

/** What the placeholder grants to the allowed namespaces whose names start with this namespace's name. */
function namesOfLongerNamespaces({ cluster, namespace, namespacesInUse }: RequestedPermissions): Resources[] {
  const templatesOf = (one: string) =>
    grantsOf(cluster, one).flatMap((grant) =>
      (["TOPIC", "GROUP", "TRANSACTIONAL_ID"] as const).flatMap((resourceType) =>
        namesOf(grant, resourceType).flatMap((name) => (name.includes(PLACEHOLDER) ? { resourceType, name } : [])),
      ),
    );
  if (!templatesOf(namespace).some(({ name }) => AMBIGUOUS.test(name))) return [];
  return knownTenantsOf(cluster, namespacesInUse())
    .filter((other) => other !== namespace && other.startsWith(namespace))
    .flatMap((other) => templatesOf(other).map(({ resourceType, name }) => ({ resourceType, ...expand(name, other) })));
}

/** Marks the ids that the User produces with, so that no default grant of another User covers them. */
function withOrigin(acl: AclRow): AclRow {
  const isWriting = acl.permission === "ALLOW" && (acl.operation === "WRITE" || acl.operation === "ALL");
  return isIdAcl(acl) && isWriting ? { ...acl, origin: "namespace" } : acl;
}

function namesOf({ topics = [], groups = [], transactionalIds = [] }: NamespaceGrant, type: ResourceType) {
  if (type === "TOPIC") return topics;
  if (type === "GROUP") return groups;
  return type === "TRANSACTIONAL_ID" ? transactionalIds : [];
}

function isOperationIn({ allow }: NamespaceGrant, { operation, resourceType }: AclRow): boolean {
  if (allow === undefined) return resourceType !== "TOPIC" || DEFAULT_TOPIC_OPERATIONS.includes(operation);
  if (allow.includes("All")) return true;
  const enough: readonly string[] = impliedBy[operation] ?? [operation];
  return allow.some((one) => enough.includes(kafkaEnumName(one)));
}
