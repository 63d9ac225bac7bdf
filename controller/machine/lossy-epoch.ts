import { hasRemovedCopies } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";

/**
 * Clears `lossyEpoch` once no broker's log has records that the election discarded: all replicas are in sync, and every
 * removed broker has set its records aside (docs/adr/0053).
 */
export function settledLoss(row: PartitionRow): Pick<PartitionRow, "lossyEpoch"> {
  if (row.lossyEpoch === undefined || hasRemovedCopies(row) || row.awaitsStore === true) return {};
  return row.replicas.every((replica) => row.isr.includes(replica)) ? { lossyEpoch: undefined } : {};
}
