import type { CommittedReading } from "../clients/consumer.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { openTransactions } from "./open-transactions.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/**
 * Whether the replica may know only from a snapshot that the producer's transaction has ended. As in Kafka, it then
 * does not wait for the marker to be committed. The outcome is final: the coordinator stored it before any marker.
 */
function mayHaveSnapshotOfEnd(mirror: ReplicaMirror, producerId: number, reading: CommittedReading): boolean {
  const marker = mirror.batches.find(
    (batch) => batch.isControl && batch.producerId === producerId && batch.baseOffset >= reading.highWatermark,
  );
  // A leader loads no snapshot within its epoch.
  return marker !== undefined && (reading.isOfFollower || marker.leaderEpoch < reading.leaderEpoch);
}

/**
 * The last stable offset never falls within an epoch as one reader sees it at the leader, never passes the first record
 * of an open transaction, and nobody who reads what is committed is shown anything at or above it.
 */
export function stableOffsetAsSeen(facts: Facts) {
  const seen = new Map<string, number>();
  return (partition: PartitionFacts, reading: CommittedReading, end: number): void => {
    const { reader, broker, isOfFollower, leaderEpoch, highWatermark, lastStableOffset, logStart } = reading;
    const where = `as ${reader} saw it at broker ${broker}`;
    const name = `${reader}/${partition.topicId}/${partition.partition}/${leaderEpoch}`;
    const before = isOfFollower ? 0 : (seen.get(name) ?? 0);
    if (lastStableOffset < before) {
      const what = `the last stable offset fell from ${before} to ${lastStableOffset} in epoch ${leaderEpoch}`;
      facts.fail(12, `${partition.name}: ${what}, ${where}`);
    }
    if (!isOfFollower) seen.set(name, lastStableOffset);
    if (lastStableOffset > highWatermark || end > lastStableOffset) {
      const what = `read up to ${end}, stable offset ${lastStableOffset}, mark ${highWatermark}`;
      facts.fail(12, `${partition.name}: ${what}, ${where}`);
    }
    const mirror = partition.mirrors.get(broker);
    // A replica that has cut its log, or lost power, since it answered shows nothing of what it knew.
    if (mirror === undefined || mirror.end < highWatermark || partition.torn.has(broker)) return;
    if (partition.hasLost && (partition.truncatedAtMs.get(broker) ?? -1) >= reading.sentAtMs) return;
    for (const [producerId, firstOffset] of openTransactions(mirror, highWatermark)) {
      // Its first records may have been deleted.
      if (Math.max(firstOffset, logStart) >= lastStableOffset) continue;
      if (mayHaveSnapshotOfEnd(mirror, producerId, reading)) continue;
      const what = `the last stable offset is ${lastStableOffset}, ${where}`;
      facts.fail(12, `${partition.name}: ${what}; producer ${producerId} has a transaction open since ${firstOffset}`);
    }
  };
}
