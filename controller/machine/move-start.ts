import type { BrokerId } from "#base/ids.ts";
import { changesAssignment } from "#contract/assignments.ts";
import type { Substitute } from "#contract/healing.ts";
import { isSameList } from "#contract/packed-partitions.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { clusterGuard, partitionGuard } from "./healing-guards.ts";
import { arrivingOf, canReceive, departingOf, isDraining, isReplacing, type PlannedMove } from "./planned-moves.ts";
import { isReassigning, targetOf } from "./reassignment.ts";
import { retargeted } from "./retargeting.ts";
import { hasLeader, isAlive, isDemoted, partitionOf, type State } from "./state.ts";

/** The partition's row with the move started; null if the move is outdated or not possible now. */
export function startedRow(state: State, move: PlannedMove): PartitionRow | null {
  const row = partitionOf(state, move.partition);
  if (row === null || !isSameList(targetOf(row), move.from) || !mayStart(state, row, move)) return null;
  // A drain that changes a running reassignment does not take it over from an administrator or from healing.
  const keepsCause = changesAssignment(row) && (row.moveCause === undefined || row.moveCause === "healing");
  const moveCause = keepsCause ? row.moveCause : move.cause;
  const next = retargeted(row, move.target, state, { moveCause, substitutes: substitutesAfter(state, row, move) });
  return next === row ? null : next;
}

function mayStart(state: State, row: PartitionRow, move: PlannedMove): boolean {
  const departing = departingOf(move);
  const copies = move.target.filter((id) => !row.replicas.includes(id));
  if (!copies.every((id) => canReceive(state, id))) return false;
  const isReplacedTarget = (id: BrokerId): boolean => row.adding.includes(id) && row.moveCause === move.cause;
  const isCorrection = departing.length > 0 && departing.every(isReplacedTarget);
  if (move.cause === "healing") {
    if (partitionGuard(state, row) !== null) return false;
    if (isCorrection && copies.length === 0) return arrivingOf(move).every((id) => row.isr.includes(id));
    // The replica may have been in sync since the plan, which restarts its wait.
    if (row.partitionEpoch !== move.partitionEpoch) return false;
    return clusterGuard(state) === null && !departing.some((id) => row.isr.includes(id));
  }
  if (!hasLeader(row)) return false;
  if (isCorrection) return true;
  if (move.cause === "drain") return departing.some((id) => isDraining(state, id));
  // A move cannot complete while a broker of its target is down or demoted.
  return !isReassigning(row) && move.target.every((id) => isAlive(state, id) && !isDemoted(state, id));
}

/** Tracks which replica substitutes for which broker, through any sequence of automatic moves. */
function substitutesAfter(state: State, row: PartitionRow, move: PlannedMove): Substitute[] {
  const replaced = new Map(row.substitutes?.map(({ broker, replaces }) => [broker, replaces]));
  const isPlanned = (owner: BrokerId): boolean =>
    isReplacing(state, owner) || row.substitutes?.some((one) => one.replaces === owner && one.isPlanned) === true;
  const arriving = arrivingOf(move);
  for (const [index, departing] of departingOf(move).entries()) {
    // A broker that goes down while it receives its share gets that share later.
    const isOwed = move.cause === "healing" || (move.cause === "rebalance" && !isAlive(state, departing));
    const owner = replaced.get(departing) ?? (isOwed || isReplacing(state, departing) ? departing : undefined);
    const successor = arriving[index];
    if (owner !== undefined && successor !== undefined) replaced.set(successor, owner);
  }
  // If A substitutes for B, and B now substitutes for C, then A substitutes for C.
  for (const [broker, owner] of replaced) {
    const next = replaced.get(owner);
    if (next === undefined || !move.target.includes(broker) || !move.target.includes(owner)) continue;
    replaced.set(broker, next);
    replaced.delete(owner);
  }
  return [...replaced].map(([broker, replaces]) => ({
    broker,
    replaces,
    ...(isPlanned(replaces) && { isPlanned: true }),
  }));
}
