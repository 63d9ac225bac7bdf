import type { Loads } from "#contract/load.ts";
import { countingNamespaceOf, isTenant } from "#contract/tenancy.ts";
import type { TenantStorage } from "#contract/tenant-storage.ts";
import type { State } from "../machine/state.ts";
import { storedVerdictOf } from "../machine/storage-budget.ts";

/** The sums of a tenant's reported partitions. */
interface TenantLoad {
  /** Times the replication factor. */
  knownBytes: number;
  bytesInPerSecond: number;
  bytesOutPerSecond: number;
  isComplete: boolean;
}

const newLoad = (): TenantLoad => ({ knownBytes: 0, bytesInPerSecond: 0, bytesOutPerSecond: 0, isComplete: true });

/** By namespace, for the wanted namespaces that have topics. An offline partition has its last reported size. */
export function tenantLoadsOf(
  state: State,
  loads: Pick<Loads, "partition">,
  isWanted: (namespace: string) => boolean,
): Map<string, TenantLoad> {
  const tenants = new Map<string, TenantLoad>();
  for (const [namespace, topics] of Map.groupBy(state.topics.values(), countingNamespaceOf)) {
    if (namespace === undefined || !isWanted(namespace)) continue;
    const sum = newLoad();
    for (const row of topics.flatMap(({ topicId }) => state.partitions.get(topicId) ?? [])) {
      const load = loads.partition(row);
      sum.isComplete &&= load !== null;
      if (load === null) continue;
      // The target's size: the extra copies of a reassignment are not the tenant's doing.
      sum.knownBytes += load.sizeBytes * (row.replicas.length - row.removing.length);
      sum.bytesInPerSecond += load.bytesInPerSecond;
      sum.bytesOutPerSecond += load.bytesOutPerSecond;
    }
    tenants.set(namespace, sum);
  }
  return tenants;
}

/** See `ControllerView.tenantStorage`. */
export function tenantStorageOf(state: State, loads: Pick<Loads, "partition">): Map<string, TenantStorage> {
  const isWanted = (namespace: string): boolean => isTenant(state.tenancy, namespace);
  const storage = new Map<string, TenantStorage>();
  if (!state.usages.keys().some(isWanted)) return storage;
  for (const [namespace, { knownBytes, isComplete, ...rates }] of tenantLoadsOf(state, loads, isWanted)) {
    const usedBytes = isComplete ? knownBytes : null;
    storage.set(namespace, { usedBytes, ...rates, verdict: storedVerdictOf(state, namespace) });
  }
  return storage;
}
