/* Whether a change of ACLs takes away the viewer's own permission to change ACLs, so that it cannot be undone. */
import { type AclRow, aclKey, CLUSTER_NAME, EVERY_HOST, EVERY_NAME, EVERY_USER } from "#contract/acls.ts";

const isOnCluster = ({ resourceType, resourceName, patternType }: AclRow): boolean =>
  resourceType === "CLUSTER" &&
  (patternType === "PREFIXED" ? CLUSTER_NAME.startsWith(resourceName) : [CLUSTER_NAME, EVERY_NAME].includes(resourceName));

const concerns = (acl: AclRow, principal: string): boolean =>
  isOnCluster(acl) && (acl.principal === principal || acl.principal === EVERY_USER);

const grantsAlter = (acl: AclRow, principal: string): boolean =>
  concerns(acl, principal) && acl.permission === "ALLOW" && (acl.operation === "ALTER" || acl.operation === "ALL");

interface Access {
  readonly acls: readonly AclRow[];
  readonly principal: string;
}

/** The address that brokers see is not known, so another ACL counts only if it covers the hosts of the removed one. */
export function removalLocksOut(removed: AclRow, { acls, principal }: Access): boolean {
  const replaces = (other: AclRow): boolean =>
    grantsAlter(other, principal) && aclKey(other) !== aclKey(removed) && [EVERY_HOST, removed.host].includes(other.host);
  return grantsAlter(removed, principal) && !acls.some(replaces);
}

/** A viewer who changes ACLs without an ACL that allows it is a superuser, to whom no denial applies. */
export const additionLocksOut = (added: AclRow, { acls, principal }: Access): boolean =>
  concerns(added, principal) &&
  added.permission === "DENY" &&
  ["ALL", "ALTER", "DESCRIBE"].includes(added.operation) &&
  acls.some((acl) => grantsAlter(acl, principal));
