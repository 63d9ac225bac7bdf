import type { BrokerId } from "#base/ids.ts";
import { can, SYNCS_REASSIGNMENTS } from "#contract/abilities.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { replicaShortageOf } from "#contract/removed-copies.ts";
import { hasRemovedCopies, placementOf, PLACEMENTS } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { moveThrottleOf } from "#contract/throttles.ts";
import { minIsrOf, minIsrSettingOf, withMinIsr } from "./min-isr.ts";
import { nextLeaderEpoch } from "./partition-election.ts";
import { settleMembership } from "./standing/elr.ts";
import { revised } from "./standing/revision.ts";
import { withoutReplicas, withTarget } from "./standing/transitions.ts";
import { hasLeader, type State } from "./state.ts";
import { hasSpareLeader, spareReplicasOf } from "./surplus-copies.ts";

export const isReassigning = ({ adding, removing }: PartitionRow): boolean => adding.length + removing.length > 0;

/** The assignment that a partition has, or is being reassigned to. The preferred leader comes first. */
export const targetOf = (row: PartitionRow): BrokerId[] =>
  row.replicas.filter((id) => PLACEMENTS[placementOf(row, id)].isTarget);

/** The assignment that a partition has, or reverts to when its reassignment is cancelled. */
export const originalOf = (row: PartitionRow): BrokerId[] =>
  row.replicas.filter((id) => PLACEMENTS[placementOf(row, id)].isOriginal);

/**
 * The row with a new target. Missing replicas are added, and the others are removed once the target is in sync.
 * Replicas that an earlier reassignment was adding and that the new target does not list become `surplus`. A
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
): PartitionRow {
  const fields = { moveCause: undefined, substitutes: undefined, moveThrottle: moveThrottleOf(row), ...move };
  const aimed = { ...withTarget(row, { original: originalOf(row), target }), ...fields };
  const next = sized(inOrder(row, aimed), state);
  return revised(row, completed(row, next, { state }));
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

/**
 * The row without its spare replicas, and after the last step of its reassignment if the entire target is in sync and
 * includes the leader. A departing leader transfers leadership first, so that no record sent with acks=1 is lost.
 *
 * @param before  The committed row that `after` succeeds. If `after` starts a leader epoch, no second one is started.
 */
export function completed(
  before: PartitionRow,
  after: PartitionRow,
  { state, isTargetSynced = false }: { state: State; isTargetSynced?: boolean },
): PartitionRow {
  const row = withoutReplicas(after, spareReplicasOf(after));
  const isDone =
    isTargetInSync(row) &&
    !row.removing.includes(row.leader) &&
    !awaitsUpgrade(state, row) &&
    (isTargetSynced || !awaitsTargetSync(state, row));
  const left = isDone ? withoutReplicas(row, row.removing) : row;
  const next = isDone ? sized({ ...left, adding: [], removing: [] }, state) : left;
  const isSmaller = before.replicas.some((broker) => !next.replicas.includes(broker));
  const isShort = hasRemovedCopies(next) && replicaShortageOf(next) !== null;
  if (!isSmaller && !isShort && next.awaitsSync === undefined) return next;
  // Records are committed up to the moment of a removal, and no sync precedes a cancellation.
  const awaitsSync = (isSmaller || isShort || !isTargetSynced) && canSync(state, next.replicas) ? true : undefined;
  const startsEpoch = isSmaller && next.leaderEpoch <= before.leaderEpoch;
  return { ...next, awaitsSync, leaderEpoch: startsEpoch ? nextLeaderEpoch(before) : next.leaderEpoch };
}
