import type { BrokerId } from "#base/ids.ts";
import { areSameRanges, type OffsetRanges } from "#base/offset-ranges.ts";
import { type DamagedReplica, REPORTED_RANGES_MAX, type ReplicaDamage } from "#contract/damage.ts";
import { damageOf } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";

/* Updates the damaged and failed replicas in a partition's row. */

/** `row.damaged` without the brokers that are not replicas. */
export function damageOfReplicas(row: PartitionRow): PartitionRow["damaged"] {
  const entries = row.damaged?.filter(({ broker }) => row.replicas.includes(broker));
  if (entries?.length === row.damaged?.length) return row.damaged;
  return entries?.length === 0 ? undefined : entries;
}

/** `row.damaged` with this state of one replica; returns the same array if nothing changes. */
export function withDamage(row: PartitionRow, broker: BrokerId, damage: ReplicaDamage): PartitionRow["damaged"] {
  const ranges = bounded(damage.ranges);
  const unavailable = bounded(damage.unavailable ?? []);
  const { failure } = damage;
  const known = damageOf(row, broker);
  const isKnown =
    areSameRanges(known.ranges, ranges) &&
    areSameRanges(known.unavailable ?? [], unavailable) &&
    known.failure === failure;
  if (isKnown) return row.damaged;
  const failureEpoch = failure === known.failure ? known.failureEpoch : row.leaderEpoch;
  const entries: DamagedReplica[] = (row.damaged ?? []).filter((entry) => entry.broker !== broker);
  if (ranges.length > 0 || failure !== undefined) {
    entries.push({
      broker,
      ranges,
      ...(unavailable.length === 0 ? {} : { unavailable }),
      ...(failure === undefined ? {} : { failure }),
      ...(failure === undefined || failureEpoch === undefined ? {} : { failureEpoch }),
    });
  }
  return entries.length === 0 ? undefined : entries.sort((a, b) => a.broker - b.broker);
}

/** The last range covers all that do not fit. */
function bounded(ranges: OffsetRanges): OffsetRanges {
  return ranges
    .slice(0, REPORTED_RANGES_MAX)
    .map(({ from, to }, at) => ({ from, to: at === REPORTED_RANGES_MAX - 1 ? ranges.at(-1)!.to : to }));
}
