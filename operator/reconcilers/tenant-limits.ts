import { limitsIn, type Tenancy, type TenantLimits } from "#contract/tenancy.ts";
import type { ClusterControl } from "../ports/cluster-control.ts";
import type { KubernetesObject } from "../ports/kubernetes.ts";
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

/** How soon a resource that `awaitsLimits` is reconciled again. */
export const LIMITS_MS = 500;

/** One edit can allow a namespace and limit it, and the reconciler of the Cluster may be the last to see that edit. */
export async function awaitsLimits(
  resource: KubernetesObject,
  { cluster, control }: { cluster: ClusterResource | null; control: ClusterControl | null },
): Promise<boolean> {
  if (cluster === null || control === null || resource.metadata.namespace === cluster.metadata.namespace) return false;
  const generation = await control.read("limitsGeneration");
  return generation !== null && generation !== cluster.metadata.generation;
}
