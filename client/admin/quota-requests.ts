import { TidemarkError } from "#base/errors.ts";
import { type QuotaChange, quotaProblem, type QuotaRow } from "#contract/quotas.ts";
import { describeClientQuotas } from "#protocol/apis/48-describe-client-quotas.ts";
import { alterClientQuotas } from "#protocol/apis/49-alter-client-quotas.ts";
import type { AdminClient } from "./admin-client.ts";

/** The quotas of every entity that has any. */
export async function quotasOf(client: AdminClient): Promise<QuotaRow[]> {
  const { entries } = await client.request(describeClientQuotas, { components: [], strict: false });
  return (entries ?? []).map(({ entity, values }) => ({
    entity: Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName])),
    values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

/** Sets and removes quotas of one entity. @throws TidemarkError BAD_INPUT for a change that every cluster rejects. */
export async function alterQuotas(client: AdminClient, change: QuotaChange): Promise<void> {
  const problem = quotaProblem(change);
  if (problem !== null) throw new TidemarkError("BAD_INPUT", problem);
  const entity = Object.entries(change.entity).map(([entityType, entityName]) => ({ entityType, entityName }));
  const ops = Object.entries(change.values).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }));
  await client.request(alterClientQuotas, { entries: [{ entity, ops }], validateOnly: false });
}
