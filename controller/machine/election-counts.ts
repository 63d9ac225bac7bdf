import { NO_BROKER } from "#base/ids.ts";
import type { PartitionName } from "#contract/control.ts";
import { lossResultOf } from "#contract/loss-check.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "./changes.ts";
import { partitionOf, type State } from "./state.ts";

/** What the changes of a commit mean for leadership, for logs and counters. */
export interface ElectionCounts {
  /** Partitions that got a leader, or whose leader goes on in a new leader epoch. */
  readonly elected: number;
  /** Partitions that lost their leader and wait. */
  readonly offline: number;
  /** Partitions in which acknowledged records may be lost. */
  readonly unclean: readonly PartitionName[];
  /** Partitions whose lossy election has turned out to have lost nothing. */
  readonly lossless: readonly PartitionName[];
}

/** A new `lossyEpoch`, or a loss in a partition that was reported to have lost nothing: its alert has cleared. */
export const isLossy = ({ before, after }: { before: PartitionRow; after: PartitionRow }): boolean =>
  (after.lossyEpoch !== undefined && after.lossyEpoch !== before.lossyEpoch) ||
  (lossResultOf(before) === "none" && after.lossCheck?.result === "possible");

export const isProvenLossless = ({ before, after }: { before: PartitionRow; after: PartitionRow }): boolean =>
  before.lossCheck?.result === "pending" && after.lossCheck?.result === "none";

export function electionCountsOf(before: State, changes: readonly Change[]): ElectionCounts {
  let elected = 0;
  let offline = 0;
  const unclean: PartitionName[] = [];
  const lossless: PartitionName[] = [];
  for (const change of changes) {
    if (change.kind !== "partition") continue;
    const { row } = change;
    const old = partitionOf(before, row);
    if (old === null) continue;
    if (isLossy({ before: old, after: row })) unclean.push({ topicId: row.topicId, partition: row.partition });
    if (isProvenLossless({ before: old, after: row }))
      lossless.push({ topicId: row.topicId, partition: row.partition });
    if (old.leaderEpoch === row.leaderEpoch) continue;
    if (row.leader === NO_BROKER) offline++;
    else elected++;
  }
  return { elected, offline, unclean, lossless };
}
