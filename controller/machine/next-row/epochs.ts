import { type LeaderEpoch, leaderEpoch, NO_BROKER, type PartitionEpoch, partitionEpoch } from "#base/ids.ts";
import { RECOVERY_EPOCHS_AHEAD } from "#contract/damage.ts";
import { compactRow } from "#contract/packed-partitions.ts";
import { hasSurplus } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";

/* The only file that sets the epochs of a partition. A pair (leader epoch, offset) must never identify two records. */

/** The source may still elect leaders, and a client ignores metadata with a lower epoch than one that it has seen. */
export const RESTORE_EPOCHS_AHEAD = 1_000_000;

export const nextLeaderEpoch = (row: PartitionRow): LeaderEpoch => leaderEpoch(row.leaderEpoch + 1);

/**
 * A new leader epoch makes followers and clients reject the old leader. A removal needs one even if the leader stays:
 * if the replica is added again while it is still deleting its data, its earlier reports must be ignored.
 */
export const needsLeaderEpoch = ({ before, after }: { before: PartitionRow; after: PartitionRow }): boolean =>
  after.leader !== before.leader || before.replicas.some((broker) => !after.replicas.includes(broker));

/** @param draft  has the epochs of the committed row, and differs from that row. */
export function withNextEpochs(draft: PartitionRow, options: { startsLeaderEpoch: boolean }): PartitionRow {
  const row = compactRow({
    ...draft,
    leaderEpoch: options.startsLeaderEpoch ? nextLeaderEpoch(draft) : draft.leaderEpoch,
    partitionEpoch: partitionEpoch(draft.partitionEpoch + 1),
  });
  return withoutOutdatedDeletion(withSurplusEpoch(row));
}

/** A controller that loads the row drops `surplus` unless `surplusEpoch` is the partition epoch. */
export const withSurplusEpoch = (row: PartitionRow): PartitionRow =>
  hasSurplus(row) ? { ...row, surplusEpoch: row.partitionEpoch } : row;

/** `missedDeletion` is an instruction to the leader of one epoch. */
function withoutOutdatedDeletion(row: PartitionRow): PartitionRow {
  if (row.missedDeletion === undefined || row.missedDeletion.leaderEpoch === row.leaderEpoch) return row;
  const { missedDeletion: _, ...rest } = row;
  return rest;
}

/** @param sourceEpochMax  of a restored topic: the highest leader epoch in its source. */
export const firstEpochs = (sourceEpochMax?: number): { leaderEpoch: LeaderEpoch; partitionEpoch: PartitionEpoch } => ({
  leaderEpoch: leaderEpoch(sourceEpochMax === undefined ? 0 : sourceEpochMax + RESTORE_EPOCHS_AHEAD),
  partitionEpoch: partitionEpoch(0),
});

/** Recovered metadata may be outdated, so its leader is void, and its epochs continue beyond any that was used. */
export const withRecoveredEpochs = (row: PartitionRow): PartitionRow =>
  withSurplusEpoch({
    ...row,
    leader: NO_BROKER,
    leaderEpoch: leaderEpoch(row.leaderEpoch + RECOVERY_EPOCHS_AHEAD),
    partitionEpoch: partitionEpoch(row.partitionEpoch + RECOVERY_EPOCHS_AHEAD),
  });
