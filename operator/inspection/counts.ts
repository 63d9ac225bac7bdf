import type { PartitionRow } from "#contract/rows.ts";

/** 1 adds a row to a count, -1 removes it. */
export type Step = 1 | -1;

export function mark(rows: Set<PartitionRow>, row: PartitionRow, step: Step): void {
  if (step === 1) rows.add(row);
  else rows.delete(row);
}
