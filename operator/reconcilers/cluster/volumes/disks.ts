import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";
import type { Claim } from "../plans/storage-plan.ts";
import { claimOfBroker } from "./outdated-volumes.ts";

/** A disk that is fuller needs more space. This is below the thresholds of balancing and of the disk alert. */
export const FULL_SHARE = 0.75;
/** The last report of a broker that has been silent for longer is ignored. */
const SILENCE_MS_MAX = 30_000;

/** A running broker's PVC, and its last report of the file system. */
export interface Disk {
  readonly broker: number;
  readonly claim: Claim;
  readonly totalBytes: number;
  readonly usedBytes: number;
}

/** The bound PVCs of running brokers. Temporary brokers are omitted: one of them may hold several brokers' data. */
export function runningClaims(observed: ClusterObserved): Map<number, Claim> {
  const claims = new Map<number, Claim>();
  for (const { id, isFenced, sessionAgeMs } of activeControllerStatus(observed)?.brokers ?? []) {
    if (isFenced || sessionAgeMs === null || sessionAgeMs > SILENCE_MS_MAX) continue;
    const claim = claimOfBroker(observed, id);
    if (claim === undefined || claim.isPending) continue;
    if (claim.temporaryFor === undefined || id < observed.cluster.spec.replicas) claims.set(id, claim);
  }
  return claims;
}

export function disksAbove(observed: ClusterObserved, share: number): Disk[] {
  const claims = runningClaims(observed);
  return (observed.status?.balancing?.brokers ?? []).flatMap(({ broker, disk }) => {
    const claim = claims.get(broker);
    const isAbove = disk !== null && disk.usedBytes > share * disk.totalBytes;
    return isAbove && claim !== undefined ? { broker, claim, ...disk } : [];
  });
}
