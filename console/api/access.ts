import type { AclRow } from "#contract/acls.ts";
import type { DenialAdvice, NeededAcl } from "#contract/denial-advice.ts";
import type { QuotaChange, QuotaRow } from "#contract/quotas.ts";
import type { NoInput } from "./no-input.ts";

export const PASSWORD_LENGTH_MAX = 1024;

export interface PasswordUser {
  readonly user: string;
  readonly mechanisms: readonly string[];
}

/** Users, ACLs and quotas are separate requests, so that a denial of one leaves the others usable. */
export interface AccessApi {
  "access.users": { input: NoInput; output: readonly PasswordUser[] };
  /** `acls` is null if the cluster has no authorizer. */
  "access.acls": { input: NoInput; output: { acls: readonly AclRow[] | null } };
  /** Null if the cluster has no authorizer. */
  "access.explainDenial": { input: NeededAcl; output: DenialAdvice | null };
  "access.quotas": { input: NoInput; output: readonly QuotaRow[] };
  /** With a null password, the server generates one and returns it this once. */
  "access.setPassword": {
    input: { user: string; password: string | null; isNew: boolean };
    output: { generated: string | null };
  };
  "access.deleteUser": { input: { user: string }; output: null };
  /** Each warning says why one of the ACLs matches no client. */
  "access.addAcls": {
    input: { acls: readonly AclRow[] };
    output: { existingCount: number; warnings: readonly string[] };
  };
  "access.removeAcl": { input: { acl: AclRow }; output: null };
  /** A null value removes that quota. Quotas that are not named stay. */
  "access.changeQuotas": { input: Pick<QuotaChange, "entity" | "values">; output: null };
}
