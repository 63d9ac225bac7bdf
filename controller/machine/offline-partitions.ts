import type { BrokerId } from "#base/ids.ts";
import { type ElectionWait, electionWaitOf } from "#contract/election-wait.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import { isDeclaredLost } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { hasLeader, isAlive, type State } from "./state.ts";

/** True when no replica is known to have every committed record: the replicas' logs must be compared. */
export const needsComparison = (row: PartitionRow): boolean =>
  !hasLeader(row) && row.isr.length === 0 && row.elr.length === 0;

/**
 * What the offline partitions of `state` wait for. A failed replica has returned when its broker has reopened it.
 * @param unreadable  the running brokers that cannot open the partition's log.
 */
export function waitsOf(
  state: State,
  unreadable: (row: PartitionRow) => readonly BrokerId[] = () => [],
): (row: PartitionRow) => ElectionWait {
  return (row) => {
    const absent = unreadable(row);
    const isPresent = (broker: BrokerId): boolean => canReportEnd(state, row, broker) && !absent.includes(broker);
    return electionWaitOf(row, isPresent);
  };
}

export const canReportEnd = (state: State, row: PartitionRow, broker: BrokerId): boolean =>
  isAlive(state, broker) && !hasFailed(row, broker) && !isDeclaredLost(row, broker);
