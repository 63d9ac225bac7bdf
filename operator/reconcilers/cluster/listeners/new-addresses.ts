import { listenersOf } from "../../../specs/broker-json.ts";
import { isExternal } from "../../../specs/services.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";

/**
 * Brokers whose pods are so new that clients may still have the previous pod's IP address cached. Stopping another
 * broker now would move leaders to them, and writes would stall until the caches expire. External listeners are not
 * affected: their Services keep their addresses.
 */
export function brokersWithNewAddresses({ cluster, pods, settings, nowMs }: ClusterObserved): number[] {
  if (settings.clientDnsCacheMs === 0 || listenersOf(cluster).every(isExternal)) return [];
  // For a ready pod, `waitsSinceMs` is when it got its network.
  const recent = pods.filter((pod) => pod.isReady && nowMs - pod.waitsSinceMs < settings.clientDnsCacheMs);
  return recent.map(({ broker }) => broker);
}
