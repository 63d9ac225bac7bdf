import { type AclRow, aclKey, type Operation } from "./acls.ts";
import type { TopicRow, TopicShares } from "./rows.ts";
import type { Security } from "./security.ts";

/*
 * A tenant's ACLs on its prefix and on shared topics depend on the topic's row, so the commit that creates a topic or
 * ends a share also closes the topic. They are stored in the user's row, where release 0.7.0 ignores them: a broker
 * that cannot evaluate the condition grants nothing (docs/adr/0094).
 */

/** The ACL on a Topic's own topic is stored with the unconditional ones, because 0.7.0 grants it too. */
export const isInUserRow = ({ condition }: AclRow): boolean => condition !== undefined && condition.isOwnTopic !== true;

/** Of one user, whose row has to fit into a MetadataShard. */
export const USER_ROW_ACLS_MAX = 200;

const SHARED_OPERATIONS: Readonly<Record<keyof TopicShares, readonly Operation[]>> = {
  read: ["READ", "DESCRIBE", "DESCRIBE_CONFIGS"],
  write: ["WRITE", "DESCRIBE", "DESCRIBE_CONFIGS"],
};

interface Access {
  readonly namespace: string;
  readonly operation: Operation;
}

const isSharedFor = (kind: keyof TopicShares, shares: TopicShares, { namespace, operation }: Access): boolean =>
  shares[kind]?.includes(namespace) === true && SHARED_OPERATIONS[kind].includes(operation);

export const isShared = ({ shares, owner }: TopicRow, access: Access): boolean =>
  // Release 0.7.0 leaves the shares in the row of a topic that loses its owner.
  shares !== undefined &&
  owner !== undefined &&
  (isSharedFor("read", shares, access) || isSharedFor("write", shares, access));

/** Whether a namespace's conditional ACLs apply to an existing topic. */
export const isOpenTo = (topic: TopicRow, access: Access): boolean =>
  topic.madeIn === access.namespace || isShared(topic, access);

export const isSameShares = (a: TopicShares | undefined, b: TopicShares | undefined): boolean =>
  String(a?.read ?? []) === String(b?.read ?? []) && String(a?.write ?? []) === String(b?.write ?? []);

/** Every ACL by `aclKey`, with the conditional ones. An unconditional ACL replaces a conditional one with its key. */
export function allAclsOf({ acls, users }: Security): ReadonlyMap<string, AclRow> {
  const conditional = [...users.values().flatMap(({ conditionalAcls = [] }) => conditionalAcls)];
  if (conditional.length === 0) return acls;
  return new Map([...conditional.map((acl) => [aclKey(acl), acl] as const), ...acls]);
}
