import type { PartitionRow } from "#contract/rows.ts";
import { withSurplusEpoch } from "./next-row/epochs.ts";
import { withCurrentStandings, withoutStaleSurplus } from "./standing/revision.ts";
import { isSameRow } from "./standing/row-comparison.ts";
import type { BrokerRecord, StoredState } from "./state.ts";

/*
 * Gives the rows that any version has stored the shape that the rules expect. A controller keeps the fields that it
 * does not know while it changes the others, so such a field may no longer apply to its row. Unknown fields survive.
 *
 * The store and the brokers keep the old row until its next change. So this only drops fields that no longer apply,
 * and a broker must not rely on their absence.
 */

export const normalizedState = (stored: StoredState): StoredState => ({
  ...stored,
  brokers: stored.brokers.map(normalizedBroker),
  partitions: stored.partitions.map(normalizedRow),
});

/** @returns the same object if the row needs no change. */
export function normalizedRow(stored: PartitionRow): PartitionRow {
  const row = withoutStaleSurplus(stored);
  const current = withCurrentStandings(row, row);
  return current === row || isSameRow(current, row) ? row : withSurplusEpoch(current);
}

/** The oldest records lack `isDraining`. A controller of version 0.4.0 kept `replacement` when it ended the drain. */
function normalizedBroker(record: BrokerRecord): BrokerRecord {
  if (record.isDraining) return record;
  const { replacement: _, ...rest } = record;
  return { ...rest, isDraining: false };
}
