import { NO_BROKER } from "#base/ids.ts";
import type { PartitionName } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "./changes.ts";
import { partitionOf, type State } from "./state.ts";

/** What the changes of a commit mean for leadership, for logs and counters. */
export interface ElectionCounts {
  /** Partitions that got a leader, or whose leader goes on in a new leader epoch. */
  readonly elected: number;
  /** Partitions that lost their leader and wait. */
  readonly offline: number;
  /** Partitions with a new `lossyEpoch`: acknowledged records may be lost. */
  readonly unclean: readonly PartitionName[];
  /** Partitions whose lossy election has turned out to have lost nothing. */
  readonly lossless: readonly PartitionName[];
}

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
    const isLossy = row.lossyEpoch !== undefined && row.lossyEpoch !== old.lossyEpoch;
    if (isLossy) unclean.push({ topicId: row.topicId, partition: row.partition });
    if (isProvenLossless({ before: old, after: row }))
      lossless.push({ topicId: row.topicId, partition: row.partition });
    if (old.leaderEpoch === row.leaderEpoch) continue;
    if (row.leader === NO_BROKER) offline++;
    else elected++;
  }
  return { elected, offline, unclean, lossless };
}
