import { higherOffset, lowerOffset } from "#base/ids.ts";
import type { LostRange } from "#contract/backup.ts";
import type { PartitionBackup } from "./restore-point.ts";

export type Hole = Pick<LostRange, "from" | "to" | "manifestSequence">;

/** What a restore loads of an entry. Its tail has no lost offsets, and neither has its log start. */
export interface IntactEntry extends PartitionBackup {
  /** The lost offsets above the log start, ascending. */
  readonly holes: readonly Hole[];
}

/** `lost` ascends. The end offset stays, so that no offset is used twice and committed offsets remain valid. */
export function intactPartOf(entry: PartitionBackup, lost: readonly Hole[]): IntactEntry {
  let { logStart, history, tail } = entry;
  for (const { from, to, manifestSequence: sequence } of lost) {
    if (sequence !== undefined)
      history &&= { ...history, manifest: { ...history.manifest, sequence }, endOffset: from };
    if (from <= logStart) logStart = higherOffset(logStart, to);
    tail = tail
      .flatMap((run) => [
        { ...run, to: lowerOffset(run.to, from) },
        { ...run, from: higherOffset(run.from, to) },
      ])
      .filter((run) => run.from < run.to);
  }
  return { ...entry, logStart, history, tail, holes: lost.filter(({ from, to }) => to > logStart && to > from) };
}

/** A manifest cannot skip offsets, so such a history is loaded like the tail instead of served from the source. */
export const hasHoleInHistory = ({ holes, history }: IntactEntry): boolean =>
  holes.some(({ from }) => from < (history?.endOffset ?? 0));
