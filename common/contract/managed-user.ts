import { type AclRow, aclKey } from "./acls.ts";
import { type AclChange, withExclusions } from "./default-ids.ts";
import { quotaEntityKey, type QuotaRow, type Quotas, type QuotaValues } from "./quotas.ts";
import { isSameOwner, type ResourceOwner } from "./resource-owner.ts";
import type { SecurityRows } from "./security.ts";
import { principalOf, scramMechanismNames, type UserRow, type Verifier } from "./users.ts";

/** All that a User resource gives its user. */
export interface ManagedUser {
  readonly name: string;
  readonly owner: ResourceOwner;
  /** None where the user proves in another way who it is. */
  readonly verifiers: UserRow["verifiers"];
  /** Of this user only. */
  readonly acls: readonly AclRow[];
  /** Absent: the resource leaves them to tools. */
  readonly quotas?: QuotaValues;
  /** How long the password before stays valid beside a new one. */
  readonly overlapMs: number;
}

/** What there is of a user: its row, and the rules. Those of other principals matter only for default-ids.ts. */
export interface HeldUser {
  readonly row: UserRow | undefined;
  readonly acls: readonly AclRow[];
  readonly quotas: QuotaValues;
}

export interface UserChange {
  /** Null: users and rules are as they should be. */
  readonly security: Omit<SecurityRows, "decoyKey"> | null;
  readonly quotas: readonly QuotaRow[];
}

/**
 * What has to change for a user to be as its resource says; null when nothing has to. What the resource gave before and
 * does not any more goes. Rules that tools made stay, and one that is there already stays theirs.
 *
 * @param nowMs  Unix time: brokers compare it with the end of the earlier password.
 */
export function changeOfUser(held: HeldUser, wanted: ManagedUser, nowMs: number): UserChange | null {
  const { name, owner, overlapMs } = wanted;
  const verifiers = Object.fromEntries(
    scramMechanismNames.flatMap((mechanism) => {
      const [verifier, before] = [wanted.verifiers[mechanism], held.row?.verifiers[mechanism]];
      return verifier === undefined ? [] : [[mechanism, beside(verifier, before, { overlapMs, nowMs })]];
    }),
  );
  const row: UserRow = { name, verifiers, owner, ...(wanted.quotas === undefined ? {} : { hasQuotas: true }) };
  const { acls, removedAcls } = withExclusions(principalOf(name), held.acls, changedAcls(held, wanted));
  const isRowSame = held.row !== undefined && isSame(held.row, row);
  const isSecuritySame = isRowSame && acls.length + removedAcls.length === 0;
  const quotas = changedQuotas(held, wanted);
  if (isSecuritySame && quotas.length === 0) return null;
  const rows = { users: isRowSame ? [] : [row], acls, ...(removedAcls.length === 0 ? {} : { removedAcls }) };
  return { security: isSecuritySame ? null : rows, quotas };
}

function changedAcls(held: HeldUser, wanted: ManagedUser): AclChange {
  const own = held.acls.filter(({ principal }) => principal === principalOf(wanted.name));
  const stored = new Map(own.map((acl) => [aclKey(acl), acl]));
  const wantedKeys = new Set(wanted.acls.map(aclKey));
  const isMissing = (acl: AclRow): boolean => {
    const before = stored.get(aclKey(acl));
    return before === undefined || (before.isManaged === true && before.origin !== acl.origin);
  };
  return {
    acls: wanted.acls.filter(isMissing).map((acl) => ({ ...acl, isManaged: true })),
    removedAcls: own.filter(
      (acl) => acl.isManaged === true && acl.origin !== "exclusion" && !wantedKeys.has(aclKey(acl)),
    ),
  };
}

/** Those that the resource gave go when it names none any more. */
function changedQuotas(held: HeldUser, { name, quotas }: ManagedUser): QuotaRow[] {
  const wanted = quotas ?? (held.row?.hasQuotas === true ? {} : held.quotas);
  const keys = Object.keys({ ...wanted, ...held.quotas }) as (keyof QuotaValues)[];
  return keys.every((key) => wanted[key] === held.quotas[key]) ? [] : [{ entity: { user: name }, values: wanted }];
}

/** What goes with a user whose resource is gone. */
export function removalOfUser(name: string, held: HeldUser): UserChange {
  const principal = principalOf(name);
  const removedAcls = held.acls.filter((acl) => acl.isManaged === true && acl.principal === principal);
  return {
    security: { users: [], removedUsers: [name], ...withExclusions(principal, held.acls, { acls: [], removedAcls }) },
    quotas: held.row?.hasQuotas === true ? [{ entity: { user: name }, values: {} }] : [],
  };
}

/** The quotas of a user alone, whatever client id it uses. */
export const quotasOf = (quotas: Quotas, user: string): QuotaValues =>
  quotas.get(quotaEntityKey({ user }))?.values ?? {};

/**
 * A verifier with the password before it, for as long as that is valid. A login names one salt and one number of rounds
 * before the client sends anything that follows from its password, so both passwords must have the same.
 */
function beside(
  verifier: Verifier,
  before: Verifier | undefined,
  { overlapMs, nowMs }: { overlapMs: number; nowMs: number },
): Verifier {
  if (before === undefined || before.salt !== verifier.salt || before.iterations !== verifier.iterations) {
    return verifier;
  }
  const untilMs = nowMs + overlapMs;
  const { storedKey, serverKey } = before;
  const previous = storedKey === verifier.storedKey ? before.previous : { storedKey, serverKey, untilMs };
  if (previous === undefined || previous.untilMs <= nowMs || overlapMs === 0) return verifier;
  return { ...verifier, previous: previous.untilMs <= untilMs ? previous : { ...previous, untilMs } };
}

const isSame = (a: UserRow, b: UserRow): boolean =>
  isSameOwner(a.owner, b.owner) &&
  a.hasQuotas === b.hasQuotas &&
  scramMechanismNames.every((mechanism) => isSameVerifier(a.verifiers[mechanism], b.verifiers[mechanism]));

const isSameVerifier = (a: Verifier | undefined, b: Verifier | undefined): boolean =>
  a?.storedKey === b?.storedKey &&
  a?.salt === b?.salt &&
  a?.iterations === b?.iterations &&
  a?.previous?.storedKey === b?.previous?.storedKey &&
  a?.previous?.untilMs === b?.previous?.untilMs;
