import { limitsIn, type Tenancy, type TenantLimits } from "#contract/tenancy.ts";
import { quantityBytes } from "../resources/quantity.ts";
import type { TenantLimits as LimitsEntry } from "../resources/tenants.ts";
import { quotasIn } from "../resources/user.ts";
import type { ClusterResource } from "../specs/custom-resources.ts";

const limitsEntryOf = ({ maxStorage, maxQuotas, totalQuotas, ...entry }: LimitsEntry): Tenancy["limits"][number] => ({
  ...entry,
  ...(maxStorage !== undefined && { maxStorageBytes: quantityBytes(maxStorage) }),
  ...(maxQuotas && { maxQuotas: { ...quotasIn({ quotas: maxQuotas }) } }),
  ...(totalQuotas && { totalQuotas: { ...quotasIn({ quotas: totalQuotas }) } }),
});

export function tenancyOf({ metadata, spec }: ClusterResource): Tenancy {
  const { adoption = [], access = [], limits = [] } = spec.allowedNamespaces ?? {};
  const creation = access
    .filter(({ allow = [] }) => allow.includes("Create") || allow.includes("All"))
    .map(({ namespaces, topics = [] }) => ({ namespaces, topics }));
  return { namespace: metadata.namespace ?? "", adoption, creation, limits: limits.map(limitsEntryOf) };
}

export const limitsOf = (cluster: ClusterResource, namespace: string): TenantLimits =>
  limitsIn(tenancyOf(cluster), namespace);
