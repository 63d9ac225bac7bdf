import { NO_BROKER } from "#base/ids.ts";
import type { PartitionName } from "#contract/control.ts";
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
}

export function electionCountsOf(before: State, changes: readonly Change[]): ElectionCounts {
  let elected = 0;
  let offline = 0;
  const unclean: PartitionName[] = [];
  for (const change of changes) {
    if (change.kind !== "partition") continue;
    const { row } = change;
    const old = partitionOf(before, row);
    if (old === null) continue;
    const isLossy = row.lossyEpoch !== undefined && row.lossyEpoch !== old.lossyEpoch;
    if (isLossy) unclean.push({ topicId: row.topicId, partition: row.partition });
    if (old.leaderEpoch === row.leaderEpoch) continue;
    if (row.leader === NO_BROKER) offline++;
    else elected++;
  }
  return { elected, offline, unclean };
}
