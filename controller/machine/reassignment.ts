import type { BrokerId } from "#base/ids.ts";
import { withoutRange } from "#base/offset-ranges.ts";
import { can, SYNCS_REASSIGNMENTS } from "#contract/abilities.ts";
import { damagedOnAll, damageOf, isDamaged } from "#contract/partition-damage.ts";
import { replicaShortageOf } from "#contract/removed-copies.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { moveThrottleOf } from "#contract/throttles.ts";
import { settleMembership } from "./elr.ts";
import { minIsrOf, minIsrSettingOf, withMinIsr } from "./min-isr.ts";
import { nextLeaderEpoch, revised } from "./partition-election.ts";
import { hasLeader, type State } from "./state.ts";

export const isReassigning = ({ adding, removing }: PartitionRow): boolean => adding.length + removing.length > 0;

/** The assignment that a partition has, or is being reassigned to. The preferred leader comes first. */
export const targetOf = ({ replicas, removing }: PartitionRow): BrokerId[] =>
  replicas.filter((broker) => !removing.includes(broker));

/** The assignment that a partition has, or reverts to when its reassignment is cancelled. */
export const originalOf = ({ replicas, adding }: PartitionRow): BrokerId[] =>
  replicas.filter((broker) => !adding.includes(broker));

/**
 * Removes replicas from the assignment. The partition gets a new leader epoch even when its leader stays: if a replica
 * is added again while it is still deleting its data, its earlier reports must be ignored.
 */
function withoutReplicas(row: PartitionRow, out: readonly BrokerId[]): PartitionRow {
  if (out.length === 0) return row;
  const stays = (broker: BrokerId): boolean => !out.includes(broker);
  return {
    ...row,
    replicas: row.replicas.filter(stays),
    adding: row.adding.filter(stays),
    removing: row.removing.filter(stays),
    isr: row.isr.filter(stays),
    elr: row.elr.filter(stays),
    lost: row.lost.filter(stays),
    removed: [...row.removed, ...out.filter((broker) => !row.removed.includes(broker))].sort((a, b) => a - b),
  };
}

/** Why a partition cannot get the requested target. */
export type RetargetProblem =
  /** The leader would be removed immediately. It must transfer leadership first. */
  | "leaderWouldGo"
  /** The partition is offline, so no remaining replica is known to have every record. */
  | "nobodyWouldBeLeft"
  /** A replica that would be removed immediately may have the only intact copy of some records. */
  | "repairPending";

/**
 * The row with a new target. Missing replicas are added, and surplus replicas are removed once the target is in sync.
 * Replicas that an earlier reassignment was adding and that the new target does not list are removed immediately. A
 * cancellation is a reassignment with the original assignment as its target.
 *
 * @param target  ≥ 1 brokers, each once. Source: KIP-455.
 * @param move  A running reassignment keeps its throttle unless `move` has that field.
 */
export function retargeted(
  row: PartitionRow,
  target: readonly BrokerId[],
  state: State,
  move: Pick<PartitionRow, "moveCause" | "moveThrottle" | "substitutes"> = {},
): PartitionRow | RetargetProblem {
  const original = originalOf(row);
  const dropped = row.adding.filter((broker) => !target.includes(broker));
  if (dropped.includes(row.leader)) return "leaderWouldGo";
  // An eligible replica may return without its unsynced records, and log comparison then needs every other copy.
  if (dropped.length > 0 && !hasLeader(row)) return "nobodyWouldBeLeft";
  if (dropped.length > 0 && mayHoldOnlyCopy(row, dropped)) return "repairPending";
  const adding = target.filter((broker) => !original.includes(broker));
  const removing = original.filter((broker) => !target.includes(broker));
  const base = withoutReplicas(row, dropped);
  const removed = base.removed.filter((broker) => !target.includes(broker));
  const fields = { moveCause: undefined, substitutes: undefined, moveThrottle: moveThrottleOf(row), ...move };
  const aimed = { ...base, replicas: [...target, ...removing], adding, removing, removed, ...fields };
  const next = sized(inOrder(row, aimed), state);
  return revised(row, completed(row, next, { state }));
}

/**
 * Whether repair may still need replicas that were being added. A replica that is stuck behind a range which no replica
 * could supply is not needed, so its reassignment can be cancelled.
 */
function mayHoldOnlyCopy(row: PartitionRow, out: readonly BrokerId[]): boolean {
  const staying = row.isr.filter((broker) => !out.includes(broker));
  const unavailable = staying.flatMap((broker) => damageOf(row, broker).unavailable ?? []);
  const atRisk = damagedOnAll(row, staying);
  const isIntactMember = (broker: BrokerId): boolean =>
    (row.isr.includes(broker) || row.elr.includes(broker)) && !isDamaged(row, broker);
  return (out.some(isIntactMember) ? atRisk : unavailable.reduce(withoutRange, atRisk)).length > 0;
}

/** Membership in assignment order, as `settleMembership` returns it. */
function inOrder(before: PartitionRow, after: PartitionRow): PartitionRow {
  const members = { ...before, replicas: after.replicas };
  return { ...after, ...settleMembership(members, { isr: before.isr }) };
}

function sized(row: PartitionRow, state: State): PartitionRow {
  const minIsr = minIsrOf(minIsrSettingOf(state, state.topics.get(row.topicId)!), row);
  return minIsr === row.minIsr ? row : withMinIsr(row, minIsr);
}

/**
 * Whether every replica of the target is in sync. Only a leadership transfer may remain. While a replica of the target
 * is damaged, no replica is removed: the repair may need it.
 */
export const isTargetInSync = (row: PartitionRow): boolean =>
  isReassigning(row) &&
  hasLeader(row) &&
  targetOf(row).every((broker) => row.isr.includes(broker) && (row.removing.length === 0 || !isDamaged(row, broker)));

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

/**
 * The row after the last step of its reassignment, if that step is possible: the entire target is in sync and includes
 * the leader. A departing leader transfers leadership first, so that not even a record sent with acks=1 is lost.
 *
 * @param before  The committed row that `after` succeeds. If `after` starts a leader epoch, no second one is started.
 */
export function completed(
  before: PartitionRow,
  after: PartitionRow,
  { state, isTargetSynced = false }: { state: State; isTargetSynced?: boolean },
): PartitionRow {
  const isDone =
    isTargetInSync(after) &&
    !after.removing.includes(after.leader) &&
    !awaitsUpgrade(state, after) &&
    (isTargetSynced || !awaitsTargetSync(state, after));
  const left = isDone ? withoutReplicas(after, after.removing) : after;
  const next = isDone ? sized({ ...left, adding: [], removing: [] }, state) : left;
  const isSmaller = before.replicas.some((broker) => !next.replicas.includes(broker));
  const isShort = next.removed.length > 0 && replicaShortageOf(next) !== null;
  if (!isSmaller && !isShort && next.awaitsSync === undefined) return next;
  // Records are committed up to the moment of a removal, and no sync precedes a cancellation.
  const awaitsSync = (isSmaller || isShort || !isTargetSynced) && canSync(state, next.replicas) ? true : undefined;
  const startsEpoch = isSmaller && next.leaderEpoch <= before.leaderEpoch;
  return { ...next, awaitsSync, leaderEpoch: startsEpoch ? nextLeaderEpoch(before) : next.leaderEpoch };
}
