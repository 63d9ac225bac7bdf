import type { PartitionRow } from "#contract/rows.ts";

/** 1 adds a row to a count, -1 removes it. */
export type Step = 1 | -1;

/** How often each key occurs. A key that does not occur is absent. */
export class Counts<Key> extends Map<Key, number> {
  step(key: Key, step: Step): void {
    const count = (this.get(key) ?? 0) + step;
    if (count === 0) this.delete(key);
    else this.set(key, count);
  }
}

export function mark(rows: Set<PartitionRow>, row: PartitionRow, step: Step): void {
  if (step === 1) rows.add(row);
  else rows.delete(row);
}
