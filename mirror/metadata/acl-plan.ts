import { type AclRow, aclKey, EVERY_NAME, EVERY_USER } from "#contract/acls.ts";
import { matchesAny } from "#contract/name-patterns.ts";

type Pattern = Pick<AclRow, "patternType" | "resourceName">;

export interface AclFacts {
  readonly source: readonly AclRow[];
  /** The target's ACLs that a mirror has copied. */
  readonly copied: readonly AclRow[];
  /** The target's topics. `local` has those that are neither mirrored nor promoted from this source. */
  readonly topics: Readonly<Record<"mirrored" | "promoted" | "local", readonly string[]>>;
  /** `local` has the groups that only the target has. */
  readonly groups: Readonly<Record<"patterns" | "source" | "local", readonly string[]>>;
}

export interface AclPlan {
  readonly acls: readonly AclRow[];
  readonly removedAcls: readonly AclRow[];
  readonly skipped: readonly { readonly acl: AclRow; readonly reason: string }[];
  /** Write grants that the source has removed, and that stay in the target. */
  readonly kept: readonly AclRow[];
}

const isWildcard = (pattern: Pattern): boolean =>
  pattern.patternType === "LITERAL" && pattern.resourceName === EVERY_NAME;

const matches = (pattern: Pattern, name: string): boolean =>
  pattern.patternType === "PREFIXED"
    ? name.startsWith(pattern.resourceName)
    : isWildcard(pattern) || name === pattern.resourceName;

const covers = (outer: Pattern, inner: Pattern): boolean =>
  matches(outer, inner.resourceName) &&
  (isWildcard(outer) || outer.patternType === "PREFIXED" || inner.patternType === "LITERAL");

const matchesSome = (pattern: Pattern, names: readonly string[]): boolean =>
  names.some((name) => matches(pattern, name));

/** Whether the ACL concerns what is mirrored. Transactional ids follow the principals that may use its topics. */
function isSelected(acl: AclRow, { topics, groups }: AclFacts, principals: ReadonlySet<string>): boolean {
  switch (acl.resourceType) {
    case "TOPIC":
      return matchesSome(acl, topics.mirrored);
    case "GROUP":
      return [acl.resourceName, ...groups.source].some((id) => matches(acl, id) && matchesAny(groups.patterns, id));
    case "TRANSACTIONAL_ID":
      if (acl.principal === EVERY_USER) return principals.size > 0;
      return principals.has(acl.principal) || principals.has(EVERY_USER);
    default:
      return true;
  }
}

/** Why a selected ACL must not be copied, or null. */
function obstacleOf(acl: AclRow, { topics, groups }: AclFacts): string | null {
  const { resourceType } = acl;
  if (isWildcard(acl) || !["TOPIC", "GROUP", "TRANSACTIONAL_ID"].includes(resourceType)) return "it is cluster-wide";
  const locals = resourceType === "TOPIC" ? topics.local : resourceType === "GROUP" ? groups.local : [];
  const local = locals.find((name) => matches(acl, name));
  return local === undefined ? null : `it matches the local ${resourceType.toLowerCase()} ${local}`;
}

/** Omitting a Deny would widen the access that the copied Allows give, so it is narrowed to their resources. */
function denialsWithin(allows: readonly AclRow[], denial: AclRow): AclRow[] {
  return allows.flatMap((allow) => {
    const isOtherUser =
      ![allow.principal, denial.principal].includes(EVERY_USER) && allow.principal !== denial.principal;
    if (allow.resourceType !== denial.resourceType || isOtherUser) return [];
    if (covers(denial, allow)) return [{ ...denial, patternType: allow.patternType, resourceName: allow.resourceName }];
    return covers(allow, denial) ? [denial] : [];
  });
}

const principalsOf = (acls: readonly AclRow[], topics: readonly string[]): Set<string> =>
  new Set(acls.filter((acl) => acl.resourceType === "TOPIC" && matchesSome(acl, topics)).map((acl) => acl.principal));

/** Those of `acls` that allow or deny Write, without their other operations. */
const writesOf = (acls: readonly AclRow[], permission: AclRow["permission"]): AclRow[] =>
  acls
    .filter((acl) => acl.permission === permission && acl.resourceType !== "GROUP")
    .flatMap((acl) => (acl.operation === "WRITE" || acl.operation === "ALL" ? [{ ...acl, operation: "WRITE" }] : []));

/**
 * The changes that make the copied ACLs follow the source, with two exceptions. Users remove the source's Write grants
 * to fence its producers, who need them in the target. And the ACLs of promoted topics belong to the target, as do the
 * other ACLs of their principals.
 */
export function planAcls(facts: AclFacts): AclPlan {
  const { source, copied, topics } = facts;
  const principals = principalsOf([...source, ...copied], topics.mirrored);
  const selected = source.filter((acl) => isSelected(acl, facts, principals));
  const judged = selected.map((acl) => ({ acl, reason: obstacleOf(acl, facts) }));
  const safe = new Set(judged.flatMap(({ acl, reason }) => (reason === null ? [acl] : [])));

  const sourceKeys = new Set(source.map(aclKey));
  const moved = principalsOf(copied, topics.promoted);
  const followed = copied.filter((acl) => {
    const hasMoved = acl.resourceType === "TOPIC" ? matchesSome(acl, topics.promoted) : moved.has(acl.principal);
    return !hasMoved && isSelected(acl, facts, principals);
  });
  const revoked = followed.filter((acl) => !sourceKeys.has(aclKey(acl)));
  const kept = writesOf(revoked, "ALLOW");
  // Without its Deny, a kept grant would allow what the source never did.
  const keptDenials = writesOf(revoked, "DENY").filter((denial) => denialsWithin(kept, denial).length > 0);

  const allows = [...safe, ...copied].filter(({ permission }) => permission === "ALLOW");
  const denials = source.filter((acl) => acl.permission === "DENY" && !safe.has(acl));
  const narrowed = denials.flatMap((denial) => denialsWithin(allows, denial));
  const wanted = new Map([...safe, ...kept, ...keptDenials, ...narrowed].map((acl) => [aclKey(acl), acl]));
  const copiedKeys = new Set(copied.map(aclKey));
  return {
    acls: [...wanted].flatMap(([key, acl]) => (copiedKeys.has(key) ? [] : [acl])),
    removedAcls: revoked.filter((acl) => !wanted.has(aclKey(acl))),
    skipped: judged.flatMap(({ acl, reason }) => (reason === null ? [] : [{ acl, reason }])),
    kept,
  };
}
