import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { quotaEntityKey, quotaProblem, type QuotaChange, type QuotaRow, type QuotaValues } from "#contract/quotas.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";

/** Entities get other quotas: each change as a whole, or not at all. What nobody has can be taken away. */
export function decideQuotasAlterRequested(
  { quotas }: State,
  { request }: Extract<Event, { kind: "quotasAlterRequested" }>,
): Decision {
  const altered = new Map<string, QuotaRow>();
  const changes = request.changes.map((change): Outcome => {
    const errorMessage = quotaProblem(change);
    if (errorMessage !== null) return { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage };
    const key = quotaEntityKey(change.entity);
    const { values: before = {}, managedKeys: managed = [] } = altered.get(key) ?? quotas.get(key) ?? {};
    const values = changed(before, change);
    // A key that an administrator sets is no longer the tenant's, even if its value stays.
    const managedKeys = change.replaces === true ? [] : managed.filter((one) => change.values[one] === undefined);
    if (!isSame(before, values) || managedKeys.length < managed.length) {
      altered.set(key, { entity: change.entity, values, ...(managedKeys.length === 0 ? {} : { managedKeys }) });
    }
    return { errorCode: kafkaErrors.NONE, errorMessage: null };
  });
  const answer = { kind: "admin", response: { kind: "alterQuotas", changes } } as const;
  if (altered.size === 0 || request.validateOnly) return decided([], answer);
  return decided([{ kind: "quotas", rows: [...altered.values()] }], answer);
}

function changed(before: QuotaValues, { values, replaces = false }: QuotaChange): QuotaValues {
  const all = Object.entries({ ...(replaces ? {} : before), ...values });
  return Object.fromEntries(all.filter(([, value]) => value !== null)) as QuotaValues;
}

function isSame(a: QuotaValues, b: QuotaValues): boolean {
  const keys = Object.keys({ ...a, ...b }) as (keyof QuotaValues)[];
  return keys.every((key) => a[key] === b[key]);
}
