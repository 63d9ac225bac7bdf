import { type BrokerId, FIRST_OFFSET } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";

/*
 * A compacted log that has lost its end lacks, for some keys, both the newest record and those that compaction removed
 * for it. As a follower it is emptied and copied again (docs/adr/0018).
 */

interface CompactedReplica {
  readonly topic: string;
  readonly row: PartitionRow;
  readonly log: PartitionLog;
  lowerHighWatermark(): Promise<void>;
}

/** `later`: the leader is damaged, and this log may hold the only intact copy of those records. */
export function whenToCopyAgain({ row, log }: CompactedReplica, me: BrokerId): "never" | "now" | "later" {
  if (row.leader < 0 || row.leader === me || !log.compaction.hasHole) return "never";
  return isDamaged(row, row.leader) ? "later" : "now";
}

export async function emptyForCopy(replica: CompactedReplica, logger: Logger): Promise<void> {
  const { topic, row, log } = replica;
  const fields = { topic, partition: row.partition, logEnd: log.logEnd, supersededEnd: log.compaction.supersededEnd };
  logger.warn("compacted log lost its tail; deleting the local log and replicating it from the leader", fields);
  await log.resetTo(FIRST_OFFSET);
  await replica.lowerHighWatermark();
}
