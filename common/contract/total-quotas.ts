import type { QuotaValues } from "./quotas.ts";
import { limitsIn, type Tenancy } from "./tenancy.ts";

/*
 * The byte rates that all users of a tenant share on each broker. The controller does not store them, and they are not
 * client quotas, so no Kafka request lists or changes them. A broker serves clients only after it has registered, and
 * the response to each registration has the rules. Release 0.7.0 neither sends nor reads them.
 */

/** What brokers need of `Tenancy`. */
export interface TotalQuotaRules extends Pick<Tenancy, "namespace"> {
  readonly limits: readonly {
    /** Absent: every tenant. */
    readonly namespaces?: readonly string[] | undefined;
    readonly totalQuotas: Pick<QuotaValues, "producer_byte_rate" | "consumer_byte_rate">;
  }[];
}

/** Replaces the rules of `Registered`. */
export interface TotalQuotasChanged {
  readonly type: "totalQuotasChanged";
  /** Absent: no namespace is a tenant. */
  readonly rules?: TotalQuotaRules | undefined;
}

export function totalQuotaRulesOf(tenancy: Tenancy | null): TotalQuotaRules | undefined {
  if (tenancy === null) return undefined;
  const limits = tenancy.limits.flatMap(({ namespaces, totalQuotas }) =>
    totalQuotas === undefined ? [] : [{ namespaces, totalQuotas }],
  );
  return { namespace: tenancy.namespace, limits };
}

/** Null if the namespace is not a tenant. */
export const totalQuotasIn = (rules: TotalQuotaRules, namespace: string): QuotaValues | null =>
  namespace === rules.namespace
    ? null
    : (limitsIn({ ...rules, adoption: [], creation: [] }, namespace).totalQuotas ?? {});
