import { type AclRow, EVERY_USER } from "#contract/acls.ts";
import { userNameOf } from "#contract/matchable.ts";
import type { QuotaEntity, QuotaRow } from "#contract/quotas.ts";
import { principalOf } from "#contract/users.ts";
import type { PasswordUser } from "./access.ts";

/** A principal that has a password, ACLs or quotas. Null: the viewer may not list that part. */
export interface PrincipalRow {
  readonly principal: string;
  readonly mechanisms: readonly string[] | null;
  readonly acls: number | null;
  readonly quotas: number | null;
}

interface Parts {
  readonly users: readonly PasswordUser[] | null;
  readonly acls: readonly AclRow[] | null;
  readonly quotas: readonly QuotaRow[] | null;
}

export const principalLabel = (principal: string): string =>
  principal === EVERY_USER ? "All users" : userNameOf(principal);

/** The user's name; null for a principal of another type. */
export const userOf = (principal: string): string | null =>
  principal.startsWith("User:") ? userNameOf(principal) : null;

/** @param groups  those of `principal`, as far as they are known. */
export const aclAppliesTo = (principal: string, acl: AclRow, groups: readonly string[] = []): boolean =>
  acl.principal === principal || acl.principal === EVERY_USER || groups.includes(acl.principal);

/** The user's own quotas, and the defaults for all users. */
export const quotaAppliesTo = (principal: string, { user }: QuotaEntity): boolean =>
  user === null || (user !== undefined && principalOf(user) === principal);

/** Users who authenticate with a certificate or a token appear only in ACLs and quotas. */
export function principalRows({ users, acls, quotas }: Parts): PrincipalRow[] {
  const passwords = new Map(users?.map(({ user, mechanisms }) => [principalOf(user), mechanisms] as const));
  const aclsOf = Map.groupBy(acls ?? [], ({ principal }) => principal);
  const quotasOf = Map.groupBy(
    (quotas ?? []).filter(({ entity }) => typeof entity.user === "string"),
    ({ entity }) => principalOf(entity.user!),
  );
  const principals = new Set([...passwords.keys(), ...aclsOf.keys(), ...quotasOf.keys()]);
  principals.delete(EVERY_USER);
  return [...principals].sort().map((principal) => ({
    principal,
    mechanisms: users && (passwords.get(principal) ?? []),
    acls: acls && (aclsOf.get(principal)?.length ?? 0),
    quotas: quotas && (quotasOf.get(principal) ?? []).flatMap(({ values }) => Object.keys(values)).length,
  }));
}
