import { quantityOf } from "../../../resources/quantity.ts";

/* The API server gives the cause of a rejection only in its message. */

/** Whether an expansion was rejected because the StorageClass does not allow any. */
export const lacksExpansion = (refusal: string | undefined): boolean =>
  refusal?.includes("must support resize") === true;

export const exceedsQuota = (refusal: string | undefined): boolean => refusal?.includes("exceeded quota") === true;

/** Such a rejection says nothing about the real request. */
export const rejectsDryRuns = (refusal: string): boolean => /dry.?run/i.test(refusal);

export interface QuotaShortage {
  /** As in a ResourceQuota, for example `requests.storage`. */
  readonly resource: string;
  readonly requested: number;
  /** Negative if the usage is above the limit. */
  readonly available: number;
}

/** The resources that a ResourceQuota lacks. Empty for any other rejection. */
export function quotaShortagesOf(refusal: string): QuotaShortage[] {
  const lists = /exceeded quota: \S+, requested: (\S+), used: (\S+), limited: (\S+)$/.exec(refusal)?.slice(1) ?? [];
  const [requested, used, limited] = lists.map(amountsIn);
  return [...(requested ?? [])].map(([resource, amount]) => ({
    resource,
    requested: amount,
    available: (limited?.get(resource) ?? 0) - (used?.get(resource) ?? 0),
  }));
}

/** @param list  such as `persistentvolumeclaims=1,requests.storage=10Gi`. */
function amountsIn(list: string): Map<string, number> {
  const pairs = list.split(",").map((pair) => pair.split("="));
  return new Map(pairs.map(([resource = "", quantity = ""]) => [resource, quantityOf(quantity) ?? 0]));
}
