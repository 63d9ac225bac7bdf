import { hostProblem } from "./host-range.ts";

/*
 * Access control lists, as Kafka has them (KIP-11, KIP-290): the words are Kafka's, and so are the numbers, which stand
 * in requests and in the bits of "authorized operations".
 */

export const resourceTypes = {
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
  USER: 7,
} as const;

export const operations = {
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15,
} as const;

/** A user who may do one of these may see the resource. What is denied denies nothing else. */
export const impliedBy: { readonly [O in Operation]?: readonly Operation[] } = {
  DESCRIBE: ["DESCRIBE", "READ", "WRITE", "DELETE", "ALTER"],
  DESCRIBE_CONFIGS: ["DESCRIBE_CONFIGS", "ALTER_CONFIGS"],
};

export const patternTypes = { LITERAL: 3, PREFIXED: 4 } as const;
export const permissions = { DENY: 2, ALLOW: 3 } as const;

export type ResourceType = keyof typeof resourceTypes;
export type Operation = keyof typeof operations;
export type PatternType = keyof typeof patternTypes;
export type Permission = keyof typeof permissions;

/** The one resource of type CLUSTER. */
export const CLUSTER_NAME = "kafka-cluster";
/** As the name of a literal pattern: every resource of the type. */
export const EVERY_NAME = "*";
export const EVERY_HOST = "*";
export const EVERY_USER = "User:*";

/** One rule: whom it concerns, on what, and whether it allows or denies. Two that are alike are one. */
export interface AclRow {
  readonly resourceType: ResourceType;
  readonly resourceName: string;
  readonly patternType: PatternType;
  /** "User:alice". */
  readonly principal: string;
  /** An address, a range of them such as 10.0.0.0/8, or "*". */
  readonly host: string;
  readonly operation: Operation;
  readonly permission: Permission;
  /** The User resource that has the principal gave it, and takes it back. Absent: a tool made it. */
  readonly isManaged?: boolean;
  /**
   * Of a managed ACL on transactional ids (default-ids.ts). `default`: the ids that start with the User's name.
   * `namespace`: ids that the Cluster grants to the User's namespace. `exclusion`: takes another User's ids out of the
   * default grant.
   */
  readonly origin?: "default" | "namespace" | "exclusion";
  /** Of an ACL that a tool made for the user of a User that was since deleted: the namespace of that User. */
  readonly leftBy?: string;
  /** The mirror copied it, and removes it when the source does. */
  readonly isMirrored?: boolean;
  /** Of a tenant's ACL on topics. See conditional-acls.ts. */
  readonly condition?: AclCondition;
}

/** The ACL applies only to topics that the namespace created, or that are shared with it. */
export interface AclCondition {
  readonly namespace: string;
  /** The namespace owns this prefix, which covers the ACL. The ACL then also applies to unused names. */
  readonly prefix?: string;
  /** A Topic of the namespace manages the one topic that the ACL names. */
  readonly isOwnTopic?: boolean;
  /** In place of `isOwnTopic` if 0.7.0 must not grant the ACL, because it does not enforce the namespace's limits. */
  readonly isLimitedOwnTopic?: boolean;
}

/** Unique for each rule. Names and principals may hold anything, so the text is JSON. */
export const aclKey = (row: AclRow): string =>
  JSON.stringify([
    resourceTypes[row.resourceType],
    patternTypes[row.patternType],
    row.resourceName,
    row.principal,
    row.host,
    operations[row.operation],
    permissions[row.permission],
  ]);

/** Which rules are meant: null = any. */
export interface AclFilter {
  readonly resourceType: ResourceType | null;
  readonly resourceName: string | null;
  /** MATCH: every rule that concerns the resource of that name, by prefix and "*" too. */
  readonly patternType: PatternType | "MATCH" | null;
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: Operation | null;
  readonly permission: Permission | null;
}

export const filterMatches = (filter: AclFilter, row: AclRow): boolean =>
  isNullOr(filter.resourceType, row.resourceType) &&
  isNullOr(filter.principal, row.principal) &&
  isNullOr(filter.host, row.host) &&
  isNullOr(filter.operation, row.operation) &&
  isNullOr(filter.permission, row.permission) &&
  isPatternMeant(filter, row);

const isNullOr = (wanted: string | null, value: string): boolean => wanted === null || wanted === value;

function isPatternMeant({ patternType, resourceName: name }: AclFilter, row: AclRow): boolean {
  if (patternType !== "MATCH") return isNullOr(patternType, row.patternType) && isNullOr(name, row.resourceName);
  if (name === null || name === row.resourceName) return true;
  return row.patternType === "PREFIXED" ? name.startsWith(row.resourceName) : row.resourceName === EVERY_NAME;
}

const TEXT_LENGTH_MAX = 4096;

/** Null, or what is wrong with a rule that is to be made. Source: Kafka's AclControlManager. */
export function aclProblem({ resourceType, resourceName, principal, host }: AclRow): string | null {
  if ([resourceName, principal, host].some(({ length }) => length > TEXT_LENGTH_MAX)) {
    return `names in an ACL must have at most ${TEXT_LENGTH_MAX} characters`;
  }
  if (resourceName === "") return "the ACL's resource name must not be empty";
  if (resourceType === "CLUSTER" && resourceName !== CLUSTER_NAME) {
    return `a resource of type CLUSTER must be named ${CLUSTER_NAME}`;
  }
  if (!principal.includes(":")) return `principal ${JSON.stringify(principal)} must have the form User:alice`;
  return hostProblem(host);
}
