import { type BrokerId, type LeaderEpoch, leaderEpoch, NO_BROKER, partitionEpoch } from "#base/ids.ts";
import { isSurplus } from "#contract/assignments.ts";
import { withCurrentDeclarations } from "#contract/declared-lost.ts";
import { isUncompared } from "#contract/election-wait.ts";
import { compactRow, isSameList, NO_BROKERS } from "#contract/packed-partitions.ts";
import { hasFailed, isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { moveThrottleOf } from "#contract/throttles.ts";
import { damageOfReplicas } from "./damage.ts";
import { type Membership, settleMembership } from "./elr.ts";
import { withCurrentLossCheck } from "./log-comparison/current-loss-check.ts";

/** What an election needs to know about the brokers. */
export interface Circumstances {
  isAlive(broker: BrokerId): boolean;
  /** Whether the broker is shutting down or demoted. It is then elected only if no other replica can lead. */
  isLeaving(broker: BrokerId): boolean;
  /** Elected, if it can lead, instead of the first replica in assignment order. */
  readonly successor?: BrokerId | undefined;
}

export const nextLeaderEpoch = (row: PartitionRow): LeaderEpoch => leaderEpoch(row.leaderEpoch + 1);

/** The changed row with its next partition epoch, or the same object when nothing differs. */
export function revised(row: PartitionRow, changed: Partial<Omit<PartitionRow, "partitionEpoch">>): PartitionRow {
  const merged = withCurrentDeclarations(row, { ...row, ...changed });
  const next = tidied(withCurrentLossCheck(row, withCurrentMove(withCurrentComparison(merged))));
  const isSame =
    next.leader === row.leader &&
    next.leaderEpoch === row.leaderEpoch &&
    next.minIsr === row.minIsr &&
    next.synced === row.synced &&
    next.damaged === row.damaged &&
    next.lossyEpoch === row.lossyEpoch &&
    next.lossCheck === row.lossCheck &&
    next.missingEnd === row.missingEnd &&
    next.missedDeletion === row.missedDeletion &&
    next.moveCause === row.moveCause &&
    next.moveThrottle === row.moveThrottle &&
    next.substitutes?.length === row.substitutes?.length &&
    next.awaitsSync === row.awaitsSync &&
    next.awaitsStore === row.awaitsStore &&
    next.awaitsRestore === row.awaitsRestore &&
    isSameList(next.replicas, row.replicas) &&
    isSameList(next.adding, row.adding) &&
    isSameList(next.removing, row.removing) &&
    isSameList(next.removed, row.removed) &&
    isSameList(next.surplus ?? NO_BROKERS, row.surplus ?? NO_BROKERS) &&
    isSameList(next.isr, row.isr) &&
    isSameList(next.elr, row.elr) &&
    isSameList(next.lost, row.lost) &&
    isSameList(next.declaredLost ?? NO_BROKERS, row.declaredLost ?? NO_BROKERS) &&
    isSameList(next.uncompared ?? NO_BROKERS, row.uncompared ?? NO_BROKERS) &&
    isSameList(next.incomplete ?? NO_BROKERS, row.incomplete ?? NO_BROKERS);
  if (isSame) return row;
  const epoch = partitionEpoch(row.partitionEpoch + 1);
  return compactRow({ ...next, partitionEpoch: epoch, ...(next.surplus === undefined ? {} : { surplusEpoch: epoch }) });
}

/** Omits the fields of moves that do not apply to the row's assignment. */
function withCurrentMove(row: PartitionRow): PartitionRow {
  if (!("moveCause" in row || "moveThrottle" in row || "substitutes" in row || "surplus" in row)) return row;
  const {
    moveCause,
    moveThrottle: _,
    substitutes: listed = [],
    surplus: _surplus,
    surplusEpoch: _epoch,
    ...rest
  } = row;
  const surplus = [...row.removing, ...(row.awaitsSync === true ? row.removed : [])].filter((id) => isSurplus(row, id));
  const moveThrottle = moveThrottleOf(row);
  const isTarget = (broker: BrokerId): boolean => row.replicas.includes(broker) && !row.removing.includes(broker);
  const substitutes = listed.filter(({ broker, replaces }) => isTarget(broker) && !isTarget(replaces));
  return {
    ...rest,
    ...(moveCause === undefined || row.adding.length + row.removing.length === 0 ? {} : { moveCause }),
    ...(moveThrottle === undefined ? {} : { moveThrottle }),
    ...(substitutes.length === 0 ? {} : { substitutes }),
    ...(surplus.length === 0 ? {} : { surplus }),
  };
}

/** Omits the fields of log comparison that do not apply to the row's leader and members. */
function withCurrentComparison(row: PartitionRow): PartitionRow {
  if (!("uncompared" in row || "missingEnd" in row || "missedDeletion" in row || "knownLoss" in row)) return row;
  const { uncompared: _, missingEnd, missedDeletion, knownLoss, ...rest } = row;
  const isEligible = (broker: BrokerId): boolean => row.isr.includes(broker) || row.elr.includes(broker);
  const uncompared = row.replicas.filter((broker) => isEligible(broker) && isUncompared(row, broker));
  return {
    ...rest,
    ...(uncompared.length === 0 ? {} : { uncompared }),
    ...(missingEnd === undefined || row.leader !== NO_BROKER ? {} : { missingEnd }),
    ...(missedDeletion?.leaderEpoch === row.leaderEpoch ? { missedDeletion } : {}),
    ...(knownLoss !== undefined && knownLoss.lossyEpoch === row.lossyEpoch ? { knownLoss } : {}),
  };
}

/** Omits the empty optional fields, so that the rows of healthy partitions share one shape. */
function tidied(row: PartitionRow): PartitionRow {
  const mayWait = "awaitsStore" in row || "awaitsRestore" in row || "awaitsSync" in row;
  if (!("damaged" in row || "lossyEpoch" in row || "incomplete" in row || mayWait)) return row;
  const { damaged: _, lossyEpoch, incomplete: listed, awaitsStore, awaitsRestore, awaitsSync, ...rest } = row;
  const damaged = damageOfReplicas(row);
  // An offline row keeps every entry, so that a recovered row stays recognizable when a disk is replaced.
  const incomplete = (row.leader === NO_BROKER ? row.replicas : row.lost).filter((broker) => listed?.includes(broker));
  return {
    ...rest,
    ...(damaged === undefined ? {} : { damaged }),
    ...(lossyEpoch === undefined ? {} : { lossyEpoch }),
    ...(incomplete.length === 0 ? {} : { incomplete }),
    ...(awaitsStore === undefined ? {} : { awaitsStore }),
    ...(awaitsRestore === undefined ? {} : { awaitsRestore }),
    ...(awaitsSync === undefined || row.removed.length === 0 ? {} : { awaitsSync }),
  };
}

/**
 * Computes a partition's row from a new membership and the live brokers. The leader stays if it can. Otherwise a
 * live member of the ISR leads: the `successor`, or else the first one. If the ISR is empty, an ELR member leads as the
 * only in-sync replica. Otherwise the partition is offline, and log comparison takes over. Intact replicas are
 * preferred to damaged ones. Members that are `uncompared` are skipped.
 *
 * @returns the row to commit; the same object when nothing changes.
 */
export function elect(row: PartitionRow, membership: Membership, circumstances: Circumstances): PartitionRow {
  const { isr, elr, lost } = membership;
  if (isr.includes(row.leader) && circumstances.isAlive(row.leader)) return revised(row, { isr, elr, lost });
  const candidates = (isr.length > 0 ? isr : elr).filter((broker) => !isUncompared(row, broker));
  const leader = firstAlive(row, candidates, circumstances);
  if (leader !== null) {
    const members =
      isr.length > 0 ? { isr, elr, lost } : settleMembership({ ...row, isr, elr, lost }, { isr: [leader] });
    return revised(row, { leader, leaderEpoch: nextLeaderEpoch(row), ...members });
  }
  // A new epoch, so that followers and clients reject the old leader.
  const epoch = row.leader === NO_BROKER ? row.leaderEpoch : nextLeaderEpoch(row);
  return revised(row, { leader: NO_BROKER, leaderEpoch: epoch, isr, elr, lost });
}

function firstAlive(
  row: PartitionRow,
  members: readonly BrokerId[],
  { isAlive, isLeaving, successor }: Circumstances,
): BrokerId | null {
  const alive = row.replicas.filter((broker) => members.includes(broker) && isAlive(broker) && !hasFailed(row, broker));
  const staying = alive.filter((broker) => !isLeaving(broker));
  const candidates = staying.length > 0 ? staying : alive;
  if (successor !== undefined && candidates.includes(successor)) return successor;
  return candidates.find((broker) => !isDamaged(row, broker)) ?? candidates[0] ?? null;
}
