import { type AclRow, aclKey, EVERY_HOST, EVERY_NAME, EVERY_USER, impliedBy, type Operation } from "./acls.ts";

/*
 * By default a User may use the transactional ids that start with its name. One name can be a prefix of another, and a
 * producer fences every other producer of the same id. Kafka's patterns have no exceptions, so Deny ACLs take the ids
 * of other Users out of a default grant (ADR 25).
 */

type Pattern = Pick<AclRow, "resourceName" | "patternType">;

const isWildcard = ({ patternType, resourceName }: Pattern): boolean =>
  patternType === "LITERAL" && resourceName === EVERY_NAME;

/** Whether `outer` matches every name that `inner` matches. */
export function patternCovers(outer: Pattern, inner: Pattern): boolean {
  if (isWildcard(outer) || isWildcard(inner)) return isWildcard(outer);
  if (outer.patternType === "PREFIXED") return inner.resourceName.startsWith(outer.resourceName);
  return inner.patternType === "LITERAL" && inner.resourceName === outer.resourceName;
}

const intersects = (a: Pattern, b: Pattern): boolean => patternCovers(a, b) || patternCovers(b, a);

const isDefault = ({ origin }: AclRow): boolean => origin === "default";
export const isIdAcl = ({ resourceType }: AclRow): boolean => resourceType === "TRANSACTIONAL_ID";

/**
 * The ACLs of other principals that decide the exclusions of the user whose ACLs are `own`.
 *
 * @param near  at least the ACLs that match a transactional id with this prefix.
 */
export function relatedIdAcls(own: readonly AclRow[], near: (prefix: string) => readonly AclRow[]): AclRow[] {
  const grant = own.find(isDefault);
  if (grant === undefined) return [];
  return near(grant.resourceName).filter((acl) => acl.principal !== grant.principal && intersects(acl, grant));
}

/** An ACL that somebody wrote on purpose allows it, so the default grant is not what gives the access. */
function isExplicit(acls: readonly AclRow[], wanted: Pattern & { principal: string; operation: Operation }): boolean {
  const enough = ["ALL", ...(impliedBy[wanted.operation] ?? [wanted.operation])];
  return acls.some(
    (acl) =>
      (acl.principal === wanted.principal || acl.principal === EVERY_USER) &&
      acl.permission === "ALLOW" &&
      !isDefault(acl) &&
      enough.includes(acl.operation) &&
      patternCovers(acl, wanted),
  );
}

/** Narrows the ACLs once, where `isExplicit` is asked for each of many overlaps. */
const allowingAcls = (principal: string, acls: readonly AclRow[]): AclRow[] =>
  acls.filter((acl) => (acl.principal === principal || acl.principal === EVERY_USER) && acl.permission === "ALLOW");

/** Ids of another User inside a default grant. */
export interface IdOverlap extends Pattern {
  /** Principal of the other User. */
  readonly principal: string;
}

/** The ids of other Users that the principal's default grant would cover. No overlap lies inside another. */
export function idOverlapsOf(principal: string, acls: readonly AclRow[]): IdOverlap[] {
  const grant = acls.find((acl) => acl.principal === principal && isDefault(acl));
  // A Deny ACL for User:* would also deny the owner of the ids.
  if (grant === undefined || principal === EVERY_USER) return [];
  const related = acls.filter((acl) => isIdAcl(acl) && intersects(acl, grant));
  const isInUse = (other: AclRow): boolean =>
    !isExplicit(related, other) &&
    !related.some(
      (acl) => acl.principal === other.principal && acl.origin === "exclusion" && patternCovers(acl, other),
    );
  const isClaim = (other: AclRow): boolean => {
    if (other.principal === principal) return false;
    if (other.origin === "namespace") return !isWildcard(other);
    if (!isDefault(other) || !patternCovers(grant, other)) return false;
    // Of two Users with the same prefix, the one that has the ids keeps them.
    return other.resourceName !== grant.resourceName || isInUse(other);
  };
  const allowing = allowingAcls(principal, related);
  const claims = related
    .filter(isClaim)
    .map((other): IdOverlap => {
      const { resourceName, patternType } = patternCovers(grant, other) ? other : grant;
      return { resourceName, patternType, principal: other.principal };
    })
    .filter((overlap) => !isExplicit(allowing, { ...overlap, principal, operation: "WRITE" }))
    .sort(widestFirst);
  const overlaps: IdOverlap[] = [];
  for (const claim of claims) {
    const last = overlaps.at(-1);
    if (last === undefined || !patternCovers(last, claim)) overlaps.push(claim);
  }
  return overlaps;
}

/** Sorts a prefix directly before the patterns that it covers. */
function widestFirst(a: IdOverlap, b: IdOverlap): number {
  if (a.resourceName !== b.resourceName) return a.resourceName < b.resourceName ? -1 : 1;
  if (a.patternType !== b.patternType) return a.patternType === "PREFIXED" ? -1 : 1;
  return a.principal < b.principal ? -1 : 1;
}

function exclusionsOf(principal: string, acls: readonly AclRow[]): AclRow[] {
  const allowing = allowingAcls(principal, acls);
  return idOverlapsOf(principal, acls).map(({ resourceName, patternType }) => {
    const pattern = { resourceName, patternType, principal };
    const operation = isExplicit(allowing, { ...pattern, operation: "DESCRIBE" }) ? "WRITE" : "ALL";
    const rule = { host: EVERY_HOST, operation, permission: "DENY", isManaged: true, origin: "exclusion" } as const;
    return { resourceType: "TRANSACTIONAL_ID", ...pattern, ...rule };
  });
}

/** Whether a changed ACL can change the exclusions of another User's default grant. */
function canAffect(changed: AclRow, grant: AclRow): boolean {
  const isClaim = changed.origin === "namespace" && !isWildcard(changed);
  // Any other ACL that is wider than the grant, such as one for all ids, claims nothing from it.
  return isClaim || changed.principal === EVERY_USER ? intersects(changed, grant) : patternCovers(grant, changed);
}

export interface AclChange {
  readonly acls: readonly AclRow[];
  readonly removedAcls: readonly AclRow[];
}

/**
 * Extends a change of one principal's ACLs by the exclusions that follow from it, its own and those of other Users.
 * They are committed together, so no broker ever sees two Users with the same id.
 *
 * @param stored  all ACLs; for an empty change, the principal's own and `relatedIdAcls` are enough.
 */
export function withExclusions(principal: string, stored: readonly AclRow[], change: AclChange): AclChange {
  const after = new Map(stored.filter(isIdAcl).map((acl) => [aclKey(acl), acl]));
  for (const acl of change.removedAcls) after.delete(aclKey(acl));
  for (const acl of change.acls.filter(isIdAcl)) after.set(aclKey(acl), acl);
  const changed = [...change.acls, ...change.removedAcls].filter(isIdAcl);
  const grants = [...after.values()].filter(isDefault);
  // Who keeps a prefix that two Users have depends on the explicit ACLs of both.
  const shared = changed.length === 0 ? undefined : grants.find((acl) => acl.principal === principal)?.resourceName;
  const affected = grants.filter((acl) => acl.resourceName === shared || changed.some((one) => canAffect(one, acl)));
  const [acls, removedAcls] = [[...change.acls], [...change.removedAcls]];
  // The principal comes first: a new User yields to one that has the same prefix already.
  for (const one of new Set([principal, ...affected.map((acl) => acl.principal)])) {
    const current = [...after.values()];
    const wanted = new Map(exclusionsOf(one, current).map((acl) => [aclKey(acl), acl]));
    for (const acl of current) {
      if (acl.principal !== one || acl.origin !== "exclusion" || wanted.has(aclKey(acl))) continue;
      after.delete(aclKey(acl));
      removedAcls.push(acl);
    }
    for (const [key, acl] of wanted) {
      if (after.has(key)) continue;
      after.set(key, acl);
      acls.push(acl);
    }
  }
  return { acls, removedAcls };
}
