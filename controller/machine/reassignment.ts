import type { BrokerId } from "#base/ids.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { placementOf, PLACEMENTS } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { hasLeader } from "./state.ts";
import { hasSpareLeader } from "./surplus-copies.ts";

export const isReassigning = ({ adding, removing }: PartitionRow): boolean => adding.length + removing.length > 0;

/** The assignment that a partition has, or is being reassigned to. The preferred leader comes first. */
export const targetOf = (row: PartitionRow): BrokerId[] =>
  row.replicas.filter((id) => PLACEMENTS[placementOf(row, id)].isTarget);

/** The assignment that a partition has, or reverts to when its reassignment is cancelled. */
export const originalOf = (row: PartitionRow): BrokerId[] =>
  row.replicas.filter((id) => PLACEMENTS[placementOf(row, id)].isOriginal);

/**
 * Whether every replica of the target is in sync. Only a leadership transfer may remain. While a replica of the target
 * is damaged, no replica is removed: the repair may need it.
 */
export const isTargetInSync = (row: PartitionRow): boolean =>
  isReassigning(row) &&
  hasLeader(row) &&
  targetOf(row).every((broker) => row.isr.includes(broker) && (row.removing.length === 0 || !isDamaged(row, broker)));

/** Whether only a leadership transfer to the target keeps the leader from being removed. */
export const mustHandOver = (row: PartitionRow): boolean =>
  row.removing.includes(row.leader) && (isTargetInSync(row) || hasSpareLeader(row));
