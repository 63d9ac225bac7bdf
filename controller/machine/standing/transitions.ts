import { assert } from "#base/assert.ts";
import type { BrokerId } from "#base/ids.ts";
import { NO_BROKERS } from "#contract/packed-partitions.ts";
import { brokersWithCopies, isDeclaredLost, isIncomplete, isLastMember } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { settleMembership } from "./elr.ts";

/*
 * The transitions of common/contract/replica-standing.ts; elr.ts has those that follow from a change of the ISR. Each
 * returns a draft, which `nextRow` turns into the next row. `checkStandings` asserts the result before it is committed.
 */

type Brokers = readonly BrokerId[];

const without = (brokers: Brokers, out: Brokers): BrokerId[] => brokers.filter((broker) => !out.includes(broker));

/* Placement */

/** The target's brokers become `assigned` or `adding`. Other replicas become `removing` if original, else `surplus`. */
export function withTarget(
  row: PartitionRow,
  { original, target }: { original: Brokers; target: Brokers },
): PartitionRow {
  const removing = without(row.replicas, target);
  return {
    ...row,
    replicas: [...target, ...removing],
    adding: without(target, original),
    removing,
    removed: without(row.removed, target),
    surplus: without([...(row.surplus ?? []), ...removing], original),
  };
}

/** Replicas become `retained`, and `released` when `awaitsSync` ends. */
export function withoutReplicas(row: PartitionRow, out: Brokers): PartitionRow {
  if (out.length === 0) return row;
  return {
    ...row,
    replicas: without(row.replicas, out),
    adding: without(row.adding, out),
    removing: without(row.removing, out),
    isr: without(row.isr, out),
    elr: without(row.elr, out),
    lost: without(row.lost, out),
    removed: [...row.removed, ...without(out, row.removed)].sort((a, b) => a - b),
    surplus: [...(row.surplus ?? []), ...out],
  };
}

/** `retained` and `released` brokers become `surplus` replicas. */
export function withRecalledCopies(row: PartitionRow, brokers: Brokers): PartitionRow {
  assert(without(brokers, row.removed).length === 0, "only the copy of a removed broker is recalled");
  return {
    ...row,
    replicas: [...row.replicas, ...brokers],
    removing: [...row.removing, ...brokers],
    removed: without(row.removed, brokers),
    surplus: [...(row.surplus ?? []), ...brokers],
  };
}

/** `retained` and `released` brokers become `none`: they have deleted their copies, or have left the cluster. */
export const withoutRemovedCopies = (row: PartitionRow, brokers: Brokers): PartitionRow => ({
  ...row,
  removed: without(row.removed, brokers),
});

/* Eligibility */

/** Records can be committed without the last members, so they become `outOfSync`. */
export const withoutLastMembers = (row: PartitionRow): PartitionRow => ({ ...row, elr: [], lost: [] });

/** The leader may have taken records from the object store that the ELR lacks, so `eligible` replicas become `lost`. */
export const withOutdatedElr = (row: PartitionRow): PartitionRow => ({
  ...row,
  elr: [],
  lost: row.replicas.filter((broker) => isLastMember(row, broker)),
});

/** After a lossy election, only these replicas are last members. The election has compared their logs. */
export const withComparedMembers = (row: PartitionRow, logs: { equal: Brokers; different: Brokers }): PartitionRow => ({
  ...row,
  elr: logs.equal,
  lost: logs.different,
  uncompared: undefined,
});

/** Brokers outside the ISR become `declaredLost`. They count as having empty disks. */
export const withDeclaredLoss = (row: PartitionRow, brokers: Brokers): PartitionRow => ({
  ...row,
  ...settleMembership(row, { isr: row.isr, gone: brokers }),
  declaredLost: brokersWithCopies(row).filter((broker) => brokers.includes(broker) || isDeclaredLost(row, broker)),
});

/** A `declaredLost` replica has set its copy aside, and becomes `outOfSync`. */
export function withCopySetAside(row: PartitionRow, broker: BrokerId): PartitionRow {
  assert(isDeclaredLost(row, broker), "only a copy that was declared lost is reported as set aside");
  return { ...row, declaredLost: without(row.declaredLost ?? [], [broker]) };
}

/** After a recovery of the metadata, every replica is `lost` and incomplete. */
export const withUnknownStandings = (row: PartitionRow): PartitionRow => ({
  ...row,
  isr: NO_BROKERS,
  elr: NO_BROKERS,
  // This ends `declaredLost`: the broker may have rejoined since, and may have the only copy of newer records.
  lost: row.replicas,
  // The last ISR is unknown, so any replica may lack any record.
  incomplete: row.replicas,
  // A removed broker may have become a replica again, so old metadata must not make it delete its copy.
  removed: NO_BROKERS,
});

/* Doubts */

/** The replica has crashed. It stays uncompared only while it is in the ISR or ELR, and does not lead. */
export const withUncompared = (row: PartitionRow, broker: BrokerId): PartitionRow => ({
  ...row,
  uncompared: [...(row.uncompared ?? []), broker],
});

/** An uncompared replica has found a torn write at its log end. It stays torn while it is uncompared. */
export const withTorn = (row: PartitionRow, broker: BrokerId): PartitionRow => ({
  ...row,
  torn: [...(row.torn ?? []), broker],
});

/** A leader or the controller has found every committed record in these logs. */
export const withCompared = (row: PartitionRow, brokers: Brokers): PartitionRow => ({
  ...row,
  uncompared: without(row.uncompared ?? [], brokers),
});

/** These replicas become incomplete. While the partition has a leader, only `lost` replicas stay incomplete. */
export const withIncomplete = (row: PartitionRow, brokers: Brokers): PartitionRow => ({
  ...row,
  incomplete: row.replicas.filter((broker) => brokers.includes(broker) || isIncomplete(row, broker)),
});
