import type { BrokerId } from "#base/ids.ts";
import { can, SYNCS_REASSIGNMENTS } from "#contract/abilities.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { placementOf, PLACEMENTS } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { hasLeader, type State } from "./state.ts";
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

/**
 * Whether replicas are removed only after the leader has reported that the target has synced its logs. Otherwise a
 * power loss on the target could lose records of any age. Brokers before version 0.3.0 cannot sync on request.
 * Healing waits for their upgrade, because no administrator has asked for the removal.
 */
export const awaitsTargetSync = (state: State, row: PartitionRow): boolean =>
  row.removing.length > 0 && (row.moveCause === "healing" || canSync(state, targetOf(row)));

/** Whether a reassignment waits for a sync that a broker of its target is too old to confirm. */
export const awaitsUpgrade = (state: State, row: PartitionRow): boolean =>
  awaitsTargetSync(state, row) && !canSync(state, targetOf(row));

export const canSync = (state: State, brokers: readonly BrokerId[]): boolean =>
  brokers.every((id) => can(state.brokers.get(id) ?? {}, SYNCS_REASSIGNMENTS));
