import { assert } from "#base/assert.ts";
import type { AclRow } from "#contract/acls.ts";
import type { CurrentUser, ManagedUser } from "#contract/managed-user.ts";
import { ADMIN_USER, managedPrincipalOf } from "#contract/users.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { TenantStanding } from "../../ports/cluster-overview.ts";
import { hasCertificate, hasPassword, hasSecret, isGroup, usernameOf } from "../../resources/user.ts";
import { aclsOf, aclsWithDefaults } from "../../resources/user-acls.ts";
import { listenersOf } from "../../specs/broker-json.ts";
import type { ClusterResource, UserResource } from "../../specs/custom-resources.ts";
import type { ListenerAccess } from "../../specs/listener-access.ts";
import { aclCountBlocker, nameBlocker } from "./user-requests.ts";
import {
  AWAITS_RESTORE,
  clusterNameOf,
  type ConflictAdvice,
  type ReferenceBlocker,
  referenceBlocker,
} from "../cluster-reference.ts";
import { awaitsCaCertificate } from "../conditions.ts";
import { holderOf } from "../ownership.ts";
import { limitsOf } from "../tenant-limits.ts";
import { type GrantedPermissions, grantedPermissions } from "./user-grants.ts";
import { conflictAdvice, ownershipBlocker } from "./user-ownership.ts";

export interface UserObserved {
  readonly user: UserResource;
  /** Every User that requests this user name in this Cluster, including this User. */
  readonly conflicts: readonly UserResource[];
  readonly cluster: ClusterResource | null;
  /** Null while the cluster's controller is not active. */
  readonly current: CurrentUser | null;
  /** See `ClusterQuestions.awaitsRestore`. */
  readonly awaitsRestore?: boolean;
  /** The result of `lineageOf`; meaningless while `current` is null. */
  readonly lineage: string;
  /** The topics that the ACLs of the User or its user name. */
  readonly topics: ReadonlyMap<string, TopicRow>;
  readonly standing: TenantStanding;
  /** The namespaces of the Cluster's Users. */
  readonly namespacesInUse: () => readonly string[];
  /** How the User's clients connect; null where the Cluster has no such listener, or its address is not known yet. */
  readonly access: ListenerAccess | null;
  /** Security settings were removed from the Cluster's spec but still apply on its brokers, so `access` is wrong. */
  readonly isSecurityRemoved?: boolean;
}

/** Why a User gets no Secret. Its ACLs are applied regardless. */
const listenerBlockers = [
  "ListenerNotFound",
  "WaitingForAddress",
  "WaitingForCertificate",
  "NobodyLogsIn",
  "TokensNotTaken",
  "CertificatesNotSigned",
  "SecurityRemoved",
] as const;
type ListenerBlocker = (typeof listenerBlockers)[number];

/** Why a User cannot be reconciled. */
export type UserBlocker =
  | ReferenceBlocker["reason"]
  | ListenerBlocker
  | "ReservedName"
  | "ControllerNotReady"
  | "WaitingForRestore"
  | "MadeByTool"
  | "OwnedByAnother"
  | "GroupNotAllowed"
  | "InvalidUsername"
  | "TooManyRights";

export const isOfListener = (blocker: UserBlocker): boolean => listenerBlockers.some((one) => one === blocker);

export interface UserPlan {
  readonly blocker: { readonly reason: UserBlocker; readonly message: string; readonly takesOverFrom?: string } | null;
  /** The desired ACLs of the user. */
  readonly acls: readonly AclRow[];
  /** ACLs that the User requests but is not allowed. */
  readonly refused: readonly AclRow[];
  /** The subset of `acls` that denies access to the names of other namespaces. */
  readonly excluded: readonly AclRow[];
}

/**
 * The user's name in Kafka. A User of another namespace gets its namespace and a dot as a prefix. Namespace
 * names cannot contain dots, so users of different namespaces cannot collide.
 */
export function kafkaNameOf(user: UserResource): string {
  const { namespace = "" } = user.metadata;
  const isOfAccount = user.spec.authentication?.type === "ServiceAccount";
  if (isOfAccount || clusterNameOf(user).namespace === namespace) return usernameOf(user);
  // A tenant's group is rejected, and must not conflict with a group of the Cluster's namespace.
  if (isGroup(user.spec)) return `${namespace}.${usernameOf(user)}`;
  const { username = user.metadata.name } = user.spec;
  const whole = username.startsWith(`${namespace}.`) ? username : `${namespace}.${username}`;
  return usernameOf({ ...user, spec: { ...user.spec, username: whole } });
}

/** The limits of a User outside its Cluster's namespace; undefined for one inside. */
export function tenantOf({ user, cluster }: UserObserved): ManagedUser["tenant"] {
  const { namespace = "" } = user.metadata;
  if (cluster === null || namespace === cluster.metadata.namespace) return undefined;
  const { maxQuotas = {} } = limitsOf(cluster, namespace);
  return { maxQuotas };
}

export function planUser(observed: UserObserved): UserPlan {
  const { user, cluster, current, conflicts, lineage } = observed;
  const name = kafkaNameOf(user);
  const blocked = (reason: UserBlocker, message: string): UserPlan => ({
    blocker: { reason, message },
    acls: [],
    refused: [],
    excluded: [],
  });
  const holder = holderOf(conflicts, current?.row?.owner, lineage);
  const adviceOn: ConflictAdvice = ({ owner }) => conflictAdvice(user, owner);
  const referred = referenceBlocker(user, { conflicts, name, cluster, holder, adviceOn });
  if (referred !== null) return { ...blocked(referred.reason, referred.message), blocker: referred };
  assert(cluster !== null, "a resource without a Cluster has a blocker");
  if (name === ADMIN_USER) {
    const secret = `Secret ${cluster.metadata.name}-admin`;
    return blocked(
      "ReservedName",
      `The operator manages user ${name} for the Cluster, with the password in ${secret}.`,
    );
  }
  if (isGroup(user.spec) && tenantOf(observed) !== undefined) {
    const message = `A User of type Group must be in the Cluster's namespace, ${cluster.metadata.namespace}.`;
    return blocked("GroupNotAllowed", message);
  }
  const misnamed = nameBlocker(user.spec, name);
  if (misnamed !== null) return blocked(misnamed.reason, misnamed.message);
  if (current === null) return blocked("ControllerNotReady", "The cluster's controller is not active.");
  if (observed.awaitsRestore === true) return blocked("WaitingForRestore", AWAITS_RESTORE);
  const foreign = ownershipBlocker({ user, name, cluster, current, lineage });
  if (foreign !== null) return blocked(foreign.reason, foreign.message);
  const excess = aclCountBlocker(user.spec, name);
  if (excess !== null) return blocked(excess.reason, excess.message);
  const acls = aclsOf(user.spec, name);
  const { namespace = "" } = user.metadata;
  const { granted, refused, excluded } = permissionsOf(observed, acls);
  // Users of other namespaces get no default transactional ids: the Cluster must grant them.
  const all = namespace === cluster.metadata.namespace ? aclsWithDefaults(user, name) : [...granted, ...excluded];
  return { blocker: hasSecret(user.spec) ? listenerBlocker(observed, cluster) : null, acls: all, refused, excluded };
}

function permissionsOf(observed: UserObserved, acls: readonly AclRow[]): GrantedPermissions {
  const { user, cluster, topics, standing, namespacesInUse } = observed;
  assert(cluster !== null, "a User with ACLs has a Cluster");
  const { namespace = "" } = user.metadata;
  return grantedPermissions({ acls, cluster, namespace, topics, ...standing, namespacesInUse });
}

/** The ACLs that were created for this User resource earlier, and that the Cluster still permits. */
export function keptAcls(observed: UserObserved): AclRow[] {
  const { user, current } = observed;
  assert(current !== null, "a stored user has a controller");
  const principal = managedPrincipalOf(kafkaNameOf(user));
  const acls = current.acls.filter(
    (acl) => acl.principal === principal && acl.isManaged === true && acl.origin !== "exclusion",
  );
  const stored = [...acls, ...(current.row?.conditionalAcls ?? [])].map(({ condition: _, ...acl }) => acl);
  const { granted, excluded } = permissionsOf(observed, stored);
  return [...granted, ...excluded];
}

function listenerBlocker(
  { user, access, isSecurityRemoved = false }: UserObserved,
  cluster: ClusterResource,
): UserPlan["blocker"] {
  const { listener } = user.spec;
  const { name } = cluster.metadata;
  if (isSecurityRemoved) {
    const says = `The spec of Cluster ${name} has lost security settings; see its status.`;
    return { reason: "SecurityRemoved", message: `${says} The Secret is not changed.` };
  }
  if (access === null) {
    const names = listenersOf(cluster).map((one) => one.name);
    if (listener === undefined || names.includes(listener)) {
      return {
        reason: "WaitingForAddress",
        message: `Clients cannot reach Cluster ${name} yet: its Service has no address.`,
      };
    }
    const message = `Cluster ${name} has no listener ${listener}. Its listeners are: ${names.join(", ")}.`;
    return { reason: "ListenerNotFound", message };
  }
  if (awaitsCaCertificate(cluster, access)) {
    return {
      reason: "WaitingForCertificate",
      message: `Cluster ${name} has not published the CA certificate for its clients yet.`,
    };
  }
  if (hasCertificate(user.spec)) {
    if (access.signsCertificates) return null;
    const says = `Listener ${access.listener} of Cluster ${name} does not identify clients by the Cluster's client CA`;
    return {
      reason: "CertificatesNotSigned",
      message: `${says}. Give a listener authentication: {certificates: {}} and no other method.`,
    };
  }
  if (!hasPassword(user.spec)) {
    if (access.accountAudience !== null) return null;
    const says = `Listener ${access.listener} of Cluster ${name} does not accept service account tokens`;
    return { reason: "TokensNotTaken", message: `${says}. Set authentication: {serviceAccounts: {}} on the listener.` };
  }
  if (access.mechanisms.length > 0) return null;
  const says = `Listener ${access.listener} of Cluster ${name} does not authenticate clients`;
  return { reason: "NobodyLogsIn", message: `${says}. Set authentication: {} on the listener.` };
}
