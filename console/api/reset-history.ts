/* The resets of one group, oldest first, and the changes that undo them. */
import type { OffsetChange, Place } from "./groups.ts";

export interface PastReset {
  readonly atMs: number;
  readonly changes: readonly OffsetChange[];
  /** False if the outcome is unknown: each partition then has either its `from` or its `to`. */
  readonly isConfirmed: boolean;
}

const keyOf = ({ topic, partition }: Place): string => `${topic}/${partition}`;

/** The index of the oldest reset after which only resets have moved the offsets. */
export function seriesStart(resets: readonly PastReset[]): number {
  const left = new Map<string, { readonly index: number; readonly offsets: readonly (string | null)[] }>();
  let start = 0;
  for (const [index, { changes, isConfirmed }] of resets.entries()) {
    for (const change of changes) {
      const { from, to } = change;
      const earlier = left.get(keyOf(change));
      if (earlier?.offsets.includes(from) === false) start = Math.max(start, earlier.index + 1);
      left.set(keyOf(change), { index, offsets: isConfirmed ? [to] : [from, to] });
    }
  }
  return start;
}

/**
 * The changes that restore the offsets from before the first of `resets`.
 * @param partitions  The group's current offsets, which show whether an unconfirmed reset was applied.
 */
export function undoOf(
  resets: readonly PastReset[],
  partitions: readonly (Place & { readonly committed: string | null })[],
): OffsetChange[] {
  const committed = new Map(partitions.map((one) => [keyOf(one), one.committed]));
  const undo = new Map<string, OffsetChange>();
  for (const { changes, isConfirmed } of resets) {
    for (const { topic, partition, from, to } of changes) {
      const key = keyOf({ topic, partition });
      const isApplied = isConfirmed || (committed.get(key) ?? null) !== from;
      const { to: original } = undo.get(key) ?? { to: from };
      undo.set(key, { topic, partition, from: isApplied ? to : from, to: original });
    }
  }
  return [...undo.values()];
}
