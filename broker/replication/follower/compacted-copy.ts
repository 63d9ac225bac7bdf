import { type BrokerId, FIRST_OFFSET } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { lostFrom } from "../discard-rule.ts";
import type { ComparedReplica } from "../log-store.ts";
import type { RecordKeeper } from "./record-keeper.ts";

/*
 * A compacted log that has lost its end lacks, for some keys, both the newest record and those that compaction removed
 * for it. As a follower it is emptied and copied again (docs/adr/0018).
 */

interface CompactedReplica extends ComparedReplica {
  readonly row: PartitionRow;
  lowerHighWatermark(): Promise<void>;
}

/** `later`: the leader is damaged, and this log may hold the only intact copy of those records. */
export function whenToCopyAgain({ row, log }: CompactedReplica, me: BrokerId): "never" | "now" | "later" {
  if (row.leader < 0 || row.leader === me || !log.compaction.hasHole) return "never";
  return isDamaged(row, row.leader) ? "later" : "now";
}

/** False, without a change, if the records of a late replica could not be set aside. */
export async function emptyForCopy(
  replica: CompactedReplica,
  { logger, keeper }: { logger: Logger; keeper: RecordKeeper },
  isWanted: () => boolean,
): Promise<boolean> {
  const { topic, row, log } = replica;
  const from = lostFrom(replica, row);
  if (from !== null && !(await keeper.keep(replica, { from, isWanted }))) return false;
  const fields = { topic, partition: row.partition, logEnd: log.logEnd, supersededEnd: log.compaction.supersededEnd };
  logger.warn("compacted log lost its tail; deleting the local log and replicating it from the leader", fields);
  await log.resetTo(FIRST_OFFSET);
  await replica.lowerHighWatermark();
  return true;
}
