import type { BrokerId } from "#base/ids.ts";
import { withoutRange } from "#base/offset-ranges.ts";
import { isSurplus } from "#contract/assignments.ts";
import { isDeclaredLost } from "#contract/declared-lost.ts";
import { damagedOnAll, damageOf } from "#contract/partition-damage.ts";
import { isIntactHolder } from "#contract/removed-copies.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { revised } from "./partition-election.ts";
import { hasLeader, isAlive, type State } from "./state.ts";

/*
 * A copy that the partition cannot spare takes part in elections, even if no assignment lists it. Such a copy is a
 * replica in `removing` and `surplus`, so elections, waits and repair treat it like any other (docs/adr/0011).
 */

const canSpare = (row: PartitionRow, brokers: readonly BrokerId[]): boolean =>
  row.isr.filter((id) => !brokers.includes(id) && isIntactHolder(row, id)).length >= row.minIsr;

/** Whether the leader is a surplus replica that could be removed after a leadership transfer. */
export const hasSpareLeader = (row: PartitionRow): boolean => isSurplus(row, row.leader) && canSpare(row, row.surplus!);

/** The surplus replicas that may be removed now. They keep their copies until the other replicas have synced. */
export function spareReplicasOf(row: PartitionRow): BrokerId[] {
  const surplus = row.removing.filter((id) => isSurplus(row, id) && id !== row.leader);
  if (surplus.length === 0 || !hasLeader(row)) return [];
  if (canSpare(row, surplus)) return surplus;
  const staying = row.isr.filter((id) => !surplus.includes(id));
  // Repair may need any replica, until it has requested the damaged offsets from all of them in vain.
  const requested = staying.flatMap((id) => damageOf(row, id).unavailable ?? []);
  if (requested.reduce(withoutRange, damagedOnAll(row, staying)).length > 0) return [];
  // The last in-sync replicas have every committed record, so only they must stay eligible.
  return surplus.filter((id) => ![...row.isr, ...row.elr, ...row.lost].includes(id));
}

/**
 * Makes the removed brokers of an offline partition replicas again, except absent brokers that were already permitted
 * to delete their copies. A broker that healing has replaced must not delay every later election.
 */
export function withRemovedCopies(state: State, row: PartitionRow): PartitionRow {
  const needed = row.removed.filter((id) => (isAlive(state, id) || isSurplus(row, id)) && !isDeclaredLost(row, id));
  if (needed.length === 0) return row;
  return revised(row, {
    replicas: [...row.replicas, ...needed],
    removing: [...row.removing, ...needed],
    removed: row.removed.filter((id) => !needed.includes(id)),
    surplus: [...(row.surplus ?? []), ...needed],
  });
}
