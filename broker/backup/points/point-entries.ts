import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { gapOf } from "../format/coverage.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import type { Covered, PartitionFailure } from "./round-messages.ts";

export interface PointEntries {
  readonly partitions: readonly PartitionBackup[];
  /** One for each partition that has no current entry. */
  readonly failures: readonly PartitionFailure[];
}

export interface EntrySources {
  readonly topics: readonly Pick<TopicRow, "topicId" | "name">[];
  readonly responses: ReadonlyMap<BrokerId, Pick<Covered, "entries" | "failures">>;
  readonly previous: readonly PartitionBackup[];
}

/**
 * Selects the entry of each partition in `rows`. An entry is current only if it is from the row's leader in the row's
 * leader epoch, and has no gap. Any other partition keeps its entry in `previous`.
 */
export function selectEntries(
  rows: readonly PartitionRow[],
  { topics, responses, previous }: EntrySources,
): PointEntries {
  const reported = new Map<string, PartitionBackup | PartitionFailure>();
  for (const [broker, { entries, failures }] of responses) {
    for (const one of [...entries, ...failures]) reported.set(`${broker} ${partitionKey(one)}`, one);
  }
  const names = new Map(topics.map(({ topicId, name }) => [topicId, name]));
  const partitions: PartitionBackup[] = [];
  const failures: PartitionFailure[] = [];
  let earlier: ReadonlyMap<string, PartitionBackup> | undefined;
  for (const row of rows) {
    const outcome = outcomeOf(row, names.get(row.topicId)!, reported.get(`${row.leader} ${partitionKey(row)}`));
    if ("reason" in outcome) {
      failures.push(outcome);
      earlier ??= new Map(previous.map((entry) => [partitionKey(entry), entry]));
      const entry = earlier.get(partitionKey(row));
      if (entry !== undefined) partitions.push(entry);
    } else partitions.push(outcome);
  }
  return { partitions, failures };
}

function outcomeOf(
  { topicId, partition, leader, leaderEpoch, awaitsRestore }: PartitionRow,
  topic: string,
  reported: PartitionBackup | PartitionFailure | undefined,
): PartitionBackup | PartitionFailure {
  const failure = (reason: string, what: string): PartitionFailure => ({
    topicId,
    partition,
    reason,
    message: `partition ${topic}-${partition} ${what}`,
  });
  if (awaitsRestore === true) return failure("Restoring", "is being restored");
  if (leader < 0) return failure("PartitionUnavailable", "is offline");
  if (reported === undefined) return failure("PartitionUnavailable", `has no ready leader on broker ${leader}`);
  if ("reason" in reported) return reported;
  if (reported.leaderEpoch !== leaderEpoch) return failure("LeaderChanged", "has changed its leader");
  const gap = gapOf(reported);
  return gap === null ? reported : failure("CoverageGap", gap);
}
