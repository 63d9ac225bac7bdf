import { partitionKey } from "#base/ids.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { storedEnds } from "./invariant-10-synced-batches.ts";
import type { Invariant } from "./invariant.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";

/** A fault has destroyed the broker's copy of these batches, and a power loss could have left the same bytes. */
export function noteTearLike(partition: PartitionFacts, broker: number, batches: readonly MirroredBatch[]): void {
  const offsets = partition.tearLike.getOrInsertComputed(broker, () => new Set());
  for (const { baseOffset } of batches) offsets.add(baseOffset);
}

/** The controller counts a replica that reports only a tear as having every acknowledged record. */
export function tearsLoseNothing(facts: Facts): Invariant {
  const check = (partition: PartitionFacts, broker: number): void => {
    const fail = (what: string): void => facts.fail(1, `${partition.name}: broker ${broker} reports a tear, ${what}`);
    const mirror = partition.mirrors.get(broker);
    if (partition.isDeleted || facts.isVolatile(partition.topicId)) return;
    if (partition.provenEnds.has(broker)) return fail("but its log ends below its checkpointed high watermark");
    if (!facts.syncing.syncsEveryRecord(partition) || !partition.members.includes(broker)) return;
    if (mirror === undefined) return fail("but has no log");
    let { end } = mirror;
    while (end > mirror.start && partition.isMissing(broker, end - 1)) end--;
    if (end >= partition.committed.length || partition.tearLike.get(broker)?.has(end) === true) return;
    fail(`but has lost the committed records from offset ${end} on`);
  };
  return {
    // Recovery knows that no write below its checkpoint's synced end or high watermark was torn.
    processStarted(broker) {
      for (const { tearLike, mirrors } of facts.partitions.values()) {
        const [offsets, mirror] = [tearLike.get(broker), mirrors.get(broker)];
        if (offsets === undefined || mirror === undefined) continue;
        const { syncedEnd, highWatermark } = storedEnds(mirror);
        for (const offset of offsets) if (offset < Math.max(syncedEnd, highWatermark)) offsets.delete(offset);
      }
    },
    brokerSaid(broker, message) {
      // Further registrations of a process repeat the first.
      if (message.type !== "register" || facts.registered.has(broker)) return;
      const damaged = new Set(message.damaged.map(partitionKey));
      for (const name of message.torn ?? []) {
        facts.counters.tornLogs++;
        if (!damaged.has(partitionKey(name))) facts.fail(1, `broker ${broker} reports a torn log as intact`);
        check(facts.partition(name.topicId, name.partition), broker);
      }
    },
  };
}
