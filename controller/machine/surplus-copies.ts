import { assert } from "#base/assert.ts";
import type { BrokerId } from "#base/ids.ts";
import { withoutRange } from "#base/offset-ranges.ts";
import { damagedOnAll, damageOf } from "#contract/partition-damage.ts";
import {
  canSpare,
  hasAckedAllCommits,
  isDeclaredLost,
  mayBeAwaited,
  placementOf,
  removedBrokersOf,
} from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { withCurrentStandings } from "./standing/revision.ts";
import { withRecalledCopies } from "./standing/transitions.ts";
import { hasLeader, isAlive, type State } from "./state.ts";

/*
 * A copy that the partition cannot spare takes part in elections, even if no assignment lists it. Such a copy is a
 * `surplus` replica, so elections, waits and repair treat it like any other replica (docs/adr/0011).
 */

const surplusReplicasOf = (row: PartitionRow): BrokerId[] =>
  row.removing.filter((id) => placementOf(row, id) === "surplus");

/** Whether the leader is a surplus replica that could be removed after a leadership transfer. */
export function hasSpareLeader(row: PartitionRow): boolean {
  const surplus = surplusReplicasOf(row);
  return surplus.includes(row.leader) && canSpare(row, surplus);
}

/** The surplus replicas that may be removed now. They keep their copies until the other replicas have synced. */
export function spareReplicasOf(row: PartitionRow): BrokerId[] {
  // The next election may need any copy.
  if (!hasLeader(row)) return [];
  const candidates = surplusReplicasOf(row).filter((id) => id !== row.leader);
  if (candidates.length === 0) return [];
  if (canSpare(row, candidates)) return candidates;
  const remainingIsr = row.isr.filter((id) => !candidates.includes(id));
  if (mayRepairNeedOthers(row, remainingIsr)) return [];
  // The partition is short of replicas, so it spares only those that an election would not need.
  return candidates.filter((id) => !hasAckedAllCommits(row, id));
}

/** Repair may need any other replica, until it has requested the damaged offsets from all of them in vain. */
function mayRepairNeedOthers(row: PartitionRow, remainingIsr: readonly BrokerId[]): boolean {
  assert(remainingIsr.length > 0, "the leader remains in the ISR");
  const unreadable = damagedOnAll(row, remainingIsr);
  const requestedInVain = remainingIsr.flatMap((id) => damageOf(row, id).unavailable ?? []);
  const stillToRequest = requestedInVain.reduce(withoutRange, unreadable);
  return stillToRequest.length > 0;
}

/**
 * Makes the removed brokers of an offline partition replicas again, except absent brokers that are `released`.
 * A broker that healing has replaced must not delay every later election.
 */
export function withRemovedCopies(state: State, row: PartitionRow): PartitionRow {
  const usable = removedBrokersOf(row).filter((id) => !isDeclaredLost(row, id));
  const recalled = usable.filter((id) => isAlive(state, id) || mayBeAwaited(row, id));
  return recalled.length === 0 ? row : withCurrentStandings(row, withRecalledCopies(row, recalled));
}
