import { shellCommand } from "#base/shell-command.ts";
import type { CurrentUser } from "#contract/managed-user.ts";
import type { ResourceOwner } from "#contract/resource-owner.ts";
import { hasRestoredPassword, principalOf, type UserRow } from "#contract/users.ts";
import type { KubernetesObject, ObjectName } from "../../ports/kubernetes.ts";
import { issuersOf } from "../../resources/security.ts";
import type { ClusterResource, UserResource } from "../../specs/custom-resources.ts";
import { hasOwner } from "../../specs/user-secret.ts";
import type { Advice } from "../cluster-reference.ts";
import { isBound } from "../ownership.ts";

export interface OwnershipBlocker {
  readonly reason: "MadeByTool" | "OwnedByAnother" | "ReservedName";
  readonly message: string;
}

interface Claim {
  readonly user: UserResource;
  /** The user's name in Kafka. */
  readonly name: string;
  readonly cluster: ClusterResource;
  readonly current: CurrentUser;
  readonly lineage: string;
}

/** Why a User must not own the Kafka user of its name; null if it may. */
export function ownershipBlocker(claim: Claim): OwnershipBlocker | null {
  const { user, name, cluster, current, lineage } = claim;
  const isTenant = user.metadata.namespace !== cluster.metadata.namespace;
  if (current.row === undefined) return isTenant ? principalInUse(claim) : null;
  const { owner } = current.row;
  if (owner === undefined) {
    const next = `Delete it (\`${shellCommand(["users", "delete"], [name])}\`), or choose another username.`;
    return { reason: "MadeByTool", message: `User ${name} was created with a tool, not by a User resource. ${next}` };
  }
  // An owner that still exists has caused a ResourceConflict, so this User is its renamed or re-created successor.
  if (owner.namespace === user.metadata.namespace) return null;
  const isRestored = !isBound(owner, lineage);
  // The Cluster's namespace may have another name after a restore.
  if (isRestored && !isTenant) return null;
  const whose = `The Kafka user is owned by User ${owner.namespace}/${owner.name}`;
  const message =
    isRestored || owner.deletionPolicy === "Retain"
      ? `${whose}, and is kept for that namespace. Choose another username.`
      : `${whose}. The operator is checking whether that resource still exists.`;
  return { reason: "OwnedByAnother", message };
}

/**
 * A principal that authenticates by token or certificate has no stored user, and its name may start with a namespace
 * and a dot: john.doe. A tenant that created this user would get the principal's access.
 */
function principalInUse({ user, name, cluster, current }: Claim): OwnershipBlocker | null {
  // The namespace's pods can authenticate as its service accounts in any case.
  if (user.spec.authentication?.type === "ServiceAccount") return null;
  const principal = principalOf(name);
  if (cluster.spec.authorization?.superUsers?.includes(principal) === true) {
    return { reason: "ReservedName", message: `${principal} is a superuser of the Cluster. Choose another username.` };
  }
  const prefix = prefixInNamespace({ user, cluster, name });
  if (prefix !== undefined) {
    const next =
      'Have an administrator choose an oauth.prefix such as "sso:", or list the namespace in allowedNamespaces.';
    return { reason: "ReservedName", message: `Names that start with ${prefix} belong to OAuth tokens. ${next}` };
  }
  const hasAccess = current.acls.some(
    (acl) => acl.principal === principal && acl.permission === "ALLOW" && acl.leftBy !== user.metadata.namespace,
  );
  if (!hasAccess) return null;
  const next = "Choose another username, or have an administrator remove them until this User is Ready.";
  return { reason: "MadeByTool", message: `${principal} already has ACLs that a tool created. ${next}` };
}

/**
 * With the OAuth prefix `sso.`, a User of namespace `sso` could take any person's name, and lock the person out with a
 * password or a Deny. An administrator who lists that namespace by name has given it these names on purpose.
 */
function prefixInNamespace({ user, cluster, name }: Pick<Claim, "user" | "cluster" | "name">): string | undefined {
  if (cluster.spec.allowedNamespaces?.names?.includes(user.metadata.namespace ?? "") === true) return undefined;
  return issuersOf(cluster.spec)
    .map(({ prefix = "" }) => prefix)
    .find((prefix) => prefix.startsWith(`${user.metadata.namespace}.`) && name.startsWith(prefix));
}

/**
 * Whether this User is the owner under another resource name. A user is never handed over to another namespace: the
 * old password would get the new namespace's ACLs.
 */
export const isRenamed = ({ metadata }: UserResource, owner: Pick<ResourceOwner, "namespace" | "name">): boolean =>
  metadata.namespace === owner.namespace && metadata.name !== owner.name;

/** Tells a User that waits for the user of `owner` what deleting that owner would do. */
export function conflictAdvice(user: UserResource, owner: ObjectName): Advice {
  const isSuccessor = isRenamed(user, owner);
  const text = isSuccessor
    ? "Delete that User to hand the user over, or delete this User to change nothing."
    : "A user is not handed over to another namespace: deleting that User revokes its access, unless it has " +
      "deletionPolicy: Retain. Delete that User, or choose another username.";
  return { text, isSuccessor };
}

/** Whether the stored user comes from a restore, and this User has yet to adopt it. */
const isAdopting = (user: UserResource, row: UserRow | undefined, lineage: string): boolean =>
  row?.owner !== undefined && row.owner.uid !== user.metadata.uid && !isBound(row.owner, lineage);

/**
 * The uid from which the salt of the user's passwords is derived. It stays through restores and renames, so that
 * clients stay connected. It changes when a User is deleted and created again, which ends the old password at once.
 */
export function saltUidOf(user: UserResource, row: UserRow | undefined, lineage: string): string {
  const { uid = "" } = user.metadata;
  const owner = row?.owner;
  const isKept = owner !== undefined && (owner.uid === uid || isRenamed(user, owner) || isAdopting(user, row, lineage));
  return isKept ? (row?.saltUid ?? row?.owner?.uid ?? uid) : uid;
}

/** Whether the user was restored without the Secret that had its password, so that the operator generates another. */
export function isSecretLost(
  observed: Pick<Claim, "user" | "lineage"> & { current: CurrentUser | null; secret: KubernetesObject | null },
): boolean {
  const { user, current, lineage, secret } = observed;
  if (user.spec.passwordSecretRef !== undefined) return false;
  // A restored Secret has no owner. One that has was generated before the metadata was recovered.
  if (isAdopting(user, current?.row, lineage)) return secret === null || hasOwner(secret);
  // The operator stopped between adopting the user and writing the Secret.
  return secret === null && user.status?.["binding"] === undefined && hasRestoredPassword(current?.row);
}
