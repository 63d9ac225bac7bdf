import type { BrokerId } from "../base/ids.ts";
import { isIntactHolder } from "./replica-standing.ts";
import type { PartitionRow } from "./rows.ts";

/* When a partition can spare the copies of its `removed` brokers (docs/adr/0011). */

/** The in-sync replicas that sync their logs on the leader's request. Departing followers do not. */
export const syncingReplicas = ({ isr, leader, removing }: PartitionRow): BrokerId[] =>
  isr.filter((id) => id === leader || !removing.includes(id));

export const intactHolders = (row: PartitionRow): BrokerId[] =>
  syncingReplicas(row).filter((id) => isIntactHolder(row, id));

/** Why a removed broker must keep its copy, as an administrator reads it. */
export const KEEP_REASONS = {
  offline: "the partition has no leader",
  belowMinIsr: "the partition has fewer than min.insync.replicas intact in-sync replicas",
  unsynced: "the in-sync replicas have not synced the records to disk",
  comparisonDue: "the copy has not been compared with the leader's log",
} as const;

export type KeepReason = keyof typeof KEEP_REASONS;

/** Null if the partition has a leader and at least min ISR intact in-sync replicas. */
export function replicaShortageOf(row: PartitionRow): "offline" | "belowMinIsr" | null {
  if (row.leader < 0) return "offline";
  return intactHolders(row).length < row.minIsr ? "belowMinIsr" : null;
}

/** What a removed broker knows about its copy, beyond the row. */
export interface RemovedCopy {
  /** It has no records, not even pending ones. */
  readonly isEmpty: boolean;
  /** It was compared with the log of the row's leader, and the records that the leader lacks are set aside. */
  readonly isCompared: boolean;
}

/** A copy with records, of which only the row is known. */
export const UNEXAMINED_COPY: RemovedCopy = { isEmpty: false, isCompared: false };

/** Null if a broker that the row lists as `removed` may delete its copy now. Otherwise the first step that remains. */
export function keepReasonOf(row: PartitionRow, copy: RemovedCopy): KeepReason | null {
  if (copy.isEmpty) return null;
  const shortage = replicaShortageOf(row);
  if (shortage !== null) return shortage;
  if (row.awaitsSync === true) return "unsynced";
  return copy.isCompared ? null : "comparisonDue";
}
