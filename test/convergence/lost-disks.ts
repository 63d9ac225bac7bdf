import type { VolumeWorld } from "../../operator/reconcilers/cluster/volumes/testing/volume-world.ts";

const isRunning = ({ nodes }: VolumeWorld, broker: number): boolean =>
  nodes.pods.some((pod) => pod.broker === broker && pod.isReady && !pod.isTerminating);

/**
 * Permits the deletion of a broker's volume.
 * @returns false if the volume may have an only copy, or another volume is still being replaced.
 */
export function abandonVolume(world: VolumeWorld, broker: number): boolean {
  const { brokers, nodes, destroyed } = world;
  const hasOtherCopies = brokers.rows.every(({ isr }) => isr.some((id) => id !== broker && isRunning(world, id)));
  if (!hasOtherCopies || destroyed.size > 0) return false;
  destroyed.add(broker);
  nodes.failedVolumes.add(nodes.claim(broker)!.volume);
  return true;
}

/** @returns whether the disk has failed. Only the disk of a running broker does, and only if no record is lost. */
export function failDisk(world: VolumeWorld, broker: number): boolean {
  const isRegistered = world.brokers.inspector
    .overview()
    .brokers.some(({ id, isFenced }) => id === broker && !isFenced);
  if (!isRunning(world, broker) || !isRegistered || !abandonVolume(world, broker)) return false;
  world.setPod(`shop-broker-${broker}`, "CrashLoopBackOff");
  return true;
}

export function deleteClaimAndPod({ nodes }: VolumeWorld, broker: number): void {
  nodes.deleteClaim(broker);
  nodes.deletePod(broker);
}
