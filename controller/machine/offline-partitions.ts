import type { BrokerId } from "#base/ids.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { isIncomplete } from "./elr.ts";
import { hasLeader, isAlive, type State } from "./state.ts";

/** True when no replica is known to have every committed record: the replicas' logs must be compared. */
export const needsComparison = (row: PartitionRow): boolean =>
  !hasLeader(row) && row.isr.length === 0 && row.elr.length === 0;

/**
 * The brokers that an offline partition waits for. While the ISR or ELR has members, one member is enough. Otherwise
 * all replicas that lost their page cache must return. If every member has an empty or damaged disk, all replicas must
 * return: one that left the ISR earlier may have the only copy of older records. A failed replica has returned when
 * its broker has reopened it.
 */
export function waitsFor(state: State, row: PartitionRow): BrokerId[] {
  if (hasLeader(row)) return [];
  const eligible = [...row.isr, ...row.elr];
  if (eligible.length > 0) return eligible.filter((broker) => !isAlive(state, broker));
  const needed = row.lost.every((broker) => isIncomplete(row, broker)) ? row.replicas : row.lost;
  return needed.filter((broker) => !canReportEnd(state, row, broker));
}

export const canReportEnd = (state: State, row: PartitionRow, broker: BrokerId): boolean =>
  isAlive(state, broker) && !hasFailed(row, broker);
