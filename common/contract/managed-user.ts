import { type AclRow, aclKey } from "./acls.ts";
import { isInUserRow } from "./conditional-acls.ts";
import { type AclChange, withExclusions } from "./default-ids.ts";
import type { QuotaRow, QuotaValues } from "./quotas.ts";
import { isSameOwner, type ResourceOwner } from "./resource-owner.ts";
import type { SecurityRows } from "./security.ts";
import { type CurrentQuotas, keysOf, tenantQuotas, withoutKeys } from "./tenant-quotas.ts";
import { NO_EXPIRY_MS, managedPrincipalOf, scramMechanismNames, type UserRow, type Verifier } from "./users.ts";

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
  /** Present for a User outside its Cluster's namespace. */
  readonly tenant?: { readonly maxQuotas: QuotaValues };
  /** How long the password before stays valid beside a new one. */
  readonly overlapMs: number;
  readonly saltUid?: string;
  /** The user was restored without its Secret. Clients may have the stored password, so it does not expire. */
  readonly keepsPassword?: boolean;
}

/** What there is of a user: its row, and the rules. Those of other principals matter only for default-ids.ts. */
export interface CurrentUser extends CurrentQuotas {
  readonly row: UserRow | undefined;
  readonly acls: readonly AclRow[];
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
export function changeOfUser(held: CurrentUser, wanted: ManagedUser, nowMs: number): UserChange | null {
  const { name, owner, overlapMs, saltUid, keepsPassword = false } = wanted;
  const verifiers = Object.fromEntries(
    scramMechanismNames.flatMap((mechanism) => {
      const [verifier, before] = [wanted.verifiers[mechanism], held.row?.verifiers[mechanism]];
      return verifier === undefined ? [] : [[mechanism, beside(verifier, before, { overlapMs, nowMs, keepsPassword })]];
    }),
  );
  const hasQuotas = wanted.quotas !== undefined && wanted.tenant === undefined;
  const conditionalAcls = wanted.acls.filter(isInUserRow);
  const row: UserRow = {
    name,
    verifiers,
    owner,
    ...(hasQuotas ? { hasQuotas } : {}),
    ...(saltUid === undefined ? {} : { saltUid }),
    ...(conditionalAcls.length === 0 ? {} : { conditionalAcls }),
  };
  const { acls, removedAcls } = withExclusions(managedPrincipalOf(name), held.acls, changedAcls(held, wanted));
  const isRowSame = held.row !== undefined && isSame(held.row, row);
  const isSecuritySame = isRowSame && acls.length + removedAcls.length === 0;
  const quotas = changedQuotas(held, wanted);
  if (isSecuritySame && quotas.length === 0) return null;
  const rows = { users: isRowSame ? [] : [row], acls, ...(removedAcls.length === 0 ? {} : { removedAcls }) };
  return { security: isSecuritySame ? null : rows, quotas };
}

function changedAcls(held: CurrentUser, wanted: ManagedUser): AclChange {
  const own = held.acls.filter(({ principal }) => principal === managedPrincipalOf(wanted.name));
  const stored = new Map(own.map((acl) => [aclKey(acl), acl]));
  const separate = wanted.acls.filter((acl) => !isInUserRow(acl));
  const wantedKeys = new Set(separate.map(aclKey));
  const isMissing = (acl: AclRow): boolean => {
    const before = stored.get(aclKey(acl));
    const isSameKind = before?.origin === acl.origin && before?.condition?.namespace === acl.condition?.namespace;
    return before === undefined || (before.isManaged === true && !isSameKind);
  };
  return {
    acls: separate.filter(isMissing).map((acl) => ({ ...acl, isManaged: true })),
    removedAcls: own.filter(
      (acl) => acl.isManaged === true && acl.origin !== "exclusion" && !wantedKeys.has(aclKey(acl)),
    ),
  };
}

function changedQuotas(held: CurrentUser, wanted: ManagedUser): QuotaRow[] {
  const { values, managedKeys = [] } = quotasAfter(held, wanted);
  const isSameValues = keysOf(values, held.quotas).every((key) => values[key] === held.quotas[key]);
  if (isSameValues && managedKeys.join() === (held.managedQuotaKeys ?? []).join()) return [];
  return [{ entity: { user: wanted.name }, values, ...(managedKeys.length === 0 ? {} : { managedKeys }) }];
}

function quotasAfter(held: CurrentUser, { quotas, tenant }: ManagedUser): Omit<QuotaRow, "entity"> {
  if (tenant === undefined) return { values: quotas ?? quotasOfTools(held) };
  const requested = quotas ?? {};
  // 0.1.0 did not record who set which key. A value that differs from the User's may be an administrator's.
  const unrecorded = keysOf(requested).filter(
    (key) => held.row?.hasQuotas === true && requested[key] === held.quotas[key],
  );
  const managedQuotaKeys = held.managedQuotaKeys ?? unrecorded;
  return tenantQuotas({ ...held, managedQuotaKeys }, { requested, ceilings: tenant.maxQuotas });
}

/** The quotas that remain without those that the resource set. */
const quotasOfTools = ({ row, quotas, managedQuotaKeys = [] }: CurrentUser): QuotaValues =>
  row?.hasQuotas === true ? {} : withoutKeys(quotas, managedQuotaKeys);

/** What goes with a user whose resource is gone. */
export function removalOfUser(name: string, held: CurrentUser): UserChange {
  const principal = managedPrincipalOf(name);
  const values = quotasOfTools(held);
  const own = held.acls.filter((acl) => acl.principal === principal);
  const removedAcls = own.filter(({ isManaged }) => isManaged === true);
  const leftBy = held.row?.owner?.namespace ?? "";
  const acls = own.filter(({ isManaged }) => isManaged !== true).map((acl) => ({ ...acl, leftBy }));
  return {
    security: { users: [], removedUsers: [name], ...withExclusions(principal, held.acls, { acls, removedAcls }) },
    quotas: keysOf(values).length === keysOf(held.quotas).length ? [] : [{ entity: { user: name }, values }],
  };
}

/**
 * A verifier with the password before it, for as long as that is valid. A login names one salt and one number of rounds
 * before the client sends anything that follows from its password, so both passwords must have the same.
 */
function beside(
  verifier: Verifier,
  before: Verifier | undefined,
  { overlapMs, nowMs, keepsPassword }: { overlapMs: number; nowMs: number; keepsPassword: boolean },
): Verifier {
  if (before === undefined || before.salt !== verifier.salt || before.iterations !== verifier.iterations) {
    return verifier;
  }
  const untilMs = nowMs + overlapMs;
  const { storedKey, serverKey } = before;
  const isUnchanged = storedKey === verifier.storedKey;
  const restored = before.previous?.untilMs === NO_EXPIRY_MS ? before.previous : undefined;
  if (isUnchanged && restored !== undefined) return { ...verifier, previous: restored };
  if (!isUnchanged && keepsPassword) {
    return { ...verifier, previous: restored ?? { storedKey, serverKey, untilMs: NO_EXPIRY_MS } };
  }
  const previous = isUnchanged ? before.previous : { storedKey, serverKey, untilMs };
  if (previous === undefined || previous.untilMs <= nowMs || overlapMs === 0) return verifier;
  return { ...verifier, previous: previous.untilMs <= untilMs ? previous : { ...previous, untilMs } };
}

const isSame = (a: UserRow, b: UserRow): boolean =>
  isSameOwner(a.owner, b.owner) &&
  a.hasQuotas === b.hasQuotas &&
  a.saltUid === b.saltUid &&
  JSON.stringify(a.conditionalAcls) === JSON.stringify(b.conditionalAcls) &&
  scramMechanismNames.every((mechanism) => isSameVerifier(a.verifiers[mechanism], b.verifiers[mechanism]));

const isSameVerifier = (a: Verifier | undefined, b: Verifier | undefined): boolean =>
  a?.storedKey === b?.storedKey &&
  a?.salt === b?.salt &&
  a?.iterations === b?.iterations &&
  a?.previous?.storedKey === b?.previous?.storedKey &&
  a?.previous?.untilMs === b?.previous?.untilMs;
