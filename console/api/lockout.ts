/* Whether a change of ACLs takes away the viewer's own permission to change ACLs, so that it cannot be undone. */
import { type AclRow, aclKey, CLUSTER_NAME, EVERY_HOST, EVERY_NAME, EVERY_USER } from "#contract/acls.ts";
import { ADMIN_PRINCIPAL, isGroupPrincipal } from "#contract/users.ts";

const isOnCluster = ({ resourceType, resourceName, patternType }: AclRow): boolean =>
  resourceType === "CLUSTER" &&
  (patternType === "PREFIXED"
    ? CLUSTER_NAME.startsWith(resourceName)
    : [CLUSTER_NAME, EVERY_NAME].includes(resourceName));

/** The console may not know the viewer's groups, so any group may be one of them. The admin user has no token. */
const mayBeOwnGroup = (acl: AclRow, principal: string): boolean =>
  isGroupPrincipal(acl.principal) && principal !== ADMIN_PRINCIPAL;

const concerns = (acl: AclRow, principal: string): boolean =>
  isOnCluster(acl) && (acl.principal === principal || acl.principal === EVERY_USER || mayBeOwnGroup(acl, principal));

const grantsAlter = (acl: AclRow, principal: string): boolean =>
  concerns(acl, principal) && acl.permission === "ALLOW" && (acl.operation === "ALTER" || acl.operation === "ALL");

interface Access {
  readonly acls: readonly AclRow[];
  readonly principal: string;
}

/** The address that brokers see is not known, so another ACL counts only if it covers the hosts of the removed one. */
export function removalLocksOut(removed: AclRow, { acls, principal }: Access): boolean {
  const replaces = (other: AclRow): boolean =>
    grantsAlter(other, principal) &&
    (!isGroupPrincipal(other.principal) || other.principal === removed.principal) &&
    aclKey(other) !== aclKey(removed) &&
    [EVERY_HOST, removed.host].includes(other.host);
  return grantsAlter(removed, principal) && !acls.some(replaces);
}

/**
 * A viewer who changes ACLs without an ACL that allows it is a superuser, to whom no denial applies. The exception is
 * Apache Kafka with `allow.everyone.if.no.acl.found`, until the cluster resource gets its first ACL.
 */
export function additionLocksOut(added: readonly AclRow[], { acls, principal }: Access): boolean {
  const grants = (acl: AclRow): boolean => grantsAlter(acl, principal);
  const denies = (acl: AclRow): boolean =>
    concerns(acl, principal) && acl.permission === "DENY" && ["ALL", "ALTER", "DESCRIBE"].includes(acl.operation);
  if (acls.some(isOnCluster)) return acls.some(grants) && added.some(denies);
  return principal !== ADMIN_PRINCIPAL && added.some(isOnCluster) && !added.some(grants);
}

/** Whether brokers allow the viewer to manage ACLs although no ACL does. `operations` are those on the cluster. */
export const isSuperuser = (operations: readonly string[], { acls, principal }: Access): boolean =>
  operations.includes("ALTER") && !acls.some((acl) => grantsAlter(acl, principal));
