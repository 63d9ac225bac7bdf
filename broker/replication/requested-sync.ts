import type { BrokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";

/**
 * Whether a sync that the leader requests is for a transaction. The other syncs precede the end of a reassignment, or a
 * replica's entry into the ISR. They may cover a whole backlog, so their duration is no evidence of a slow disk.
 */
export const isSyncForCommit = (row: PartitionRow, replica: BrokerId): boolean =>
  row.isr.includes(replica) && row.adding.length + row.removing.length === 0 && row.awaitsSync === undefined;
