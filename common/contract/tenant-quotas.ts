import {
  type QuotaEntity,
  quotaEntityKey,
  type QuotaKey,
  type QuotaRow,
  type Quotas,
  type QuotaValues,
} from "./quotas.ts";

/*
 * Quotas of a User outside its Cluster's namespace. The administrator's quotas take precedence, key by key: the User
 * neither replaces one that was set for its user, nor exceeds a default or the namespace's ceiling.
 */

/** The stored quotas that concern one user, whatever client id it uses. */
export interface CurrentQuotas {
  readonly quotas: QuotaValues;
  /** Keys of `quotas` that a tenant's User set. */
  readonly managedQuotaKeys?: readonly QuotaKey[] | undefined;
  /** What applies to the user for keys that it has no quota for. */
  readonly defaultQuotas?: QuotaValues;
}

/** Lowest precedence first (KIP-55). Quotas of named client ids are missing: a client chooses its id. */
const DEFAULTS: readonly QuotaEntity[] = [{ "client-id": null }, { user: null }, { user: null, "client-id": null }];

export function currentQuotasOf(quotas: Quotas, user: string): CurrentQuotas {
  const rowOf = (entity: QuotaEntity): QuotaRow | undefined => quotas.get(quotaEntityKey(entity));
  const own = rowOf({ user });
  const defaultQuotas: QuotaValues = Object.assign({}, ...DEFAULTS.map((entity) => rowOf(entity)?.values));
  return { quotas: own?.values ?? {}, managedQuotaKeys: own?.managedKeys, defaultQuotas };
}

export const keysOf = (...all: readonly QuotaValues[]): QuotaKey[] =>
  [...new Set(all.flatMap((values) => Object.keys(values)))].sort() as QuotaKey[];

export const withoutKeys = (values: QuotaValues, keys: readonly string[]): QuotaValues =>
  Object.fromEntries(Object.entries(values).filter(([key]) => !keys.includes(key)));

/** The quotas that a tenant's user gets, and which of them are its User's. */
export function tenantQuotas(
  { quotas, managedQuotaKeys = [], defaultQuotas = {} }: CurrentQuotas,
  { requested, ceilings }: { requested: QuotaValues; ceilings: QuotaValues },
): Required<Omit<QuotaRow, "entity">> {
  const ofAdministrator = withoutKeys(quotas, managedQuotaKeys);
  const managedKeys = keysOf(requested, ceilings).filter((key) => ofAdministrator[key] === undefined);
  // A user's own quota takes precedence over a default, so a higher one would raise the default.
  const lowest = (key: QuotaKey): number =>
    Math.min(...[requested, ceilings, defaultQuotas].map((values) => values[key] ?? Number.POSITIVE_INFINITY));
  const values = { ...ofAdministrator, ...Object.fromEntries(managedKeys.map((key) => [key, lowest(key)])) };
  return { values, managedKeys };
}
