import type { BrokerId } from "#base/ids.ts";
import { awaitedReplicas, hasFailed } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { hasLeader, isAlive, type State } from "./state.ts";

/** True when no replica is known to have every committed record: the replicas' logs must be compared. */
export const needsComparison = (row: PartitionRow): boolean =>
  !hasLeader(row) && row.isr.length === 0 && row.elr.length === 0;

/**
 * The brokers that an offline partition waits for. While the ISR or ELR has members, one member is enough. Otherwise
 * all `awaitedReplicas` must return. A failed replica has returned when its broker has reopened it.
 */
export function waitsFor(state: State, row: PartitionRow): BrokerId[] {
  if (hasLeader(row)) return [];
  const eligible = [...row.isr, ...row.elr];
  if (eligible.length > 0) return eligible.filter((broker) => !isAlive(state, broker));
  return awaitedReplicas(row).filter((broker) => !canReportEnd(state, row, broker));
}

export const canReportEnd = (state: State, row: PartitionRow, broker: BrokerId): boolean =>
  isAlive(state, broker) && !hasFailed(row, broker);
