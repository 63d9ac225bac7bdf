import { type BrokerId, type LeaderEpoch, leaderEpoch, NO_BROKER } from "#base/ids.ts";
import { hasFailed, isDamaged } from "#contract/partition-damage.ts";
import { isUncompared } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type Membership, membershipOf, settleMembership } from "./standing/elr.ts";
import { revised } from "./standing/revision.ts";

/** What an election needs to know about the brokers. */
export interface Circumstances {
  isAlive(broker: BrokerId): boolean;
  /** Whether the broker is shutting down or demoted. It is then elected only if no other replica can lead. */
  isLeaving(broker: BrokerId): boolean;
  /** Elected, if it can lead, instead of the first replica in assignment order. */
  readonly successor?: BrokerId | undefined;
}

export const nextLeaderEpoch = (row: PartitionRow): LeaderEpoch => leaderEpoch(row.leaderEpoch + 1);

/**
 * Computes a partition's row from a new membership and the live brokers. The leader stays if it can. Otherwise a
 * live member of the ISR leads: the `successor`, or else the first one. If the ISR is empty, an ELR member leads as the
 * only in-sync replica. Otherwise the partition is offline, and log comparison takes over. Intact replicas are
 * preferred to damaged ones. Members that are `uncompared` are skipped.
 *
 * @returns the row to commit; the same object when nothing changes.
 */
export function elect(row: PartitionRow, membership: Membership, circumstances: Circumstances): PartitionRow {
  const members = membershipOf(membership);
  const { isr, elr } = members;
  if (isr.includes(row.leader) && circumstances.isAlive(row.leader)) return revised(row, members);
  const candidates = (isr.length > 0 ? isr : elr).filter((broker) => !isUncompared(row, broker));
  const leader = firstAlive(row, candidates, circumstances);
  if (leader !== null) {
    const led = isr.length > 0 ? members : settleMembership({ ...row, ...members }, { isr: [leader] });
    return revised(row, { leader, leaderEpoch: nextLeaderEpoch(row), ...led });
  }
  // A new epoch, so that followers and clients reject the old leader.
  const epoch = row.leader === NO_BROKER ? row.leaderEpoch : nextLeaderEpoch(row);
  return revised(row, { leader: NO_BROKER, leaderEpoch: epoch, ...members });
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
