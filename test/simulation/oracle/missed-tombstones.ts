import { everWritten, placeOf } from "./compacted-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { entryIn } from "./entry-in.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/*
 * A replica that trails by more than `delete.retention.ms` copies a placeholder instead of a tombstone, and keeps the
 * deleted key (docs/adr/0018). As a leader it serves that key, and so it backs it up.
 */

/** By the offset of a tombstone: the offsets of the older records of its key that are left. */
export type MissedTombstones = ReadonlyMap<number, readonly number[]>;

/** Only tombstones that expired elsewhere count, because a replica's own cleaner must remove older records first. */
export function missedTombstonesOf(facts: Facts, partition: PartitionFacts, mirror: ReplicaMirror): MissedTombstones {
  const missed = new Map<number, number[]>();
  const held = new Map<string, number[]>();
  for (const record of everWritten(partition, mirror, mirror.start)) {
    const content = facts.contents.record(record.id);
    if (content === undefined) continue;
    const [older, place] = [entryIn(held, content.key, () => []), placeOf(record)];
    if (mirror.idAt(record.offset) === record.id) older.push(record.offset);
    else if (partition.expired.has(place) && partition.tombstoneRemovers.get(place)?.has(mirror.broker) !== true) {
      missed.set(record.offset, [...older]);
    }
  }
  return missed;
}
