import type { BrokerId } from "#base/ids.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { mayLead } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Move } from "./decision.ts";
import { partitionsWhere, hasLeader, isAlive, isAvailable, isShuttingDown, type State } from "./state.ts";

export const moveOf = (row: PartitionRow, target: BrokerId): Move => ({
  topicId: row.topicId,
  partition: row.partition,
  leader: row.leader,
  leaderEpoch: row.leaderEpoch,
  target,
});

export const canTakeOver = (state: State, row: PartitionRow, broker: BrokerId): boolean =>
  broker !== row.leader && row.isr.includes(broker) && mayLead(row, broker) && acceptsLeadership(state, row, broker);

/** A demoted broker takes over only from a leader that is shutting down, and only if no other replica can. */
function acceptsLeadership(state: State, row: PartitionRow, broker: BrokerId): boolean {
  if (isAvailable(state, broker)) return true;
  if (!isAlive(state, broker) || isShuttingDown(state, broker) || !isShuttingDown(state, row.leader)) return false;
  return !row.isr.some((member) => isAvailable(state, member) && mayLead(row, member));
}

/** The intact in-sync replicas that can take over from the leader, in assignment order. */
export const intactSuccessors = (state: State, row: PartitionRow): BrokerId[] =>
  row.replicas.filter((replica) => canTakeOver(state, row, replica) && !isDamaged(row, replica));

export const hasDamagedLeader = (row: PartitionRow): boolean => isDamaged(row, row.leader);

/** The alternative moves from a damaged leader to an intact replica, the best first. None if all are damaged. */
export function movesFromDamaged(state: State, row: PartitionRow): Move[] {
  if (!hasDamagedLeader(row)) return [];
  return intactSuccessors(state, row).map((replica) => moveOf(row, replica));
}

/** Whether a partition is led by the first replica of its assignment, or could be. */
export type PreferredStanding =
  { readonly kind: "leads" } | { readonly kind: "notAvailable" } | { readonly kind: "couldLead"; readonly move: Move };

export function preferredStanding(state: State, row: PartitionRow): PreferredStanding {
  const preferred = row.replicas[0]!;
  if (row.leader === preferred) return { kind: "leads" };
  const isPossible = hasLeader(row) && canTakeOver(state, row, preferred) && !isDamaged(row, preferred);
  return isPossible ? { kind: "couldLead", move: moveOf(row, preferred) } : { kind: "notAvailable" };
}

/** Leaderships to give back to preferred leaders. */
export function movesToPreferred(state: State): Move[] {
  const moves: Move[] = [];
  for (const { row } of partitionsWhere(state, ({ leader, replicas }) => leader !== replicas[0])) {
    const standing = preferredStanding(state, row);
    if (standing.kind === "couldLead") moves.push(standing.move);
  }
  return moves;
}
