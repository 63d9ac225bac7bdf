import { instantText } from "#base/instant.ts";
import { CLOCK_SKEW_MS_MAX } from "#contract/backup.ts";
import type { ListedPoint, StoredBackup } from "./stored-backup.ts";

/*
 * The times of restore points always ascend. After a clock was set back, the coordinator therefore counts them up by
 * one millisecond each, until the clock has caught up. The store's modification times are a second clock. They decide
 * only if the cluster's clock is known to have been wrong, because the store's may be wrong, or the bucket a copy.
 */

/** Covers a wrong time zone on a machine whose clock also dates the files of a store directory. */
const SEARCH_MS = 86_400_000;
/** A restore point that is older than the requested time by more than this gets a warning. */
const GAP_MS = 60_000;

export interface TimeBound {
  /** The time in the id of the last restore point that was taken at or before the requested time is at most this. */
  readonly timeMs: number;
  readonly warnings: readonly string[];
}

/** Amazon S3 truncates modification times to seconds. */
const storedByMs = ({ modifiedMs }: ListedPoint): number => (modifiedMs % 1000 === 0 ? modifiedMs + 999 : modifiedMs);

const isAhead = (point: ListedPoint): boolean => point.timeMs - point.modifiedMs > CLOCK_SKEW_MS_MAX;

/** Translates a requested time into the times that restore points carry, and says if the two may differ. */
export async function timeBoundOf(
  backup: StoredBackup,
  { timeMs, nowMs }: { timeMs: number; nowMs: number },
): Promise<TimeBound> {
  let [isClockWrong, isDoubtful] = [false, false];
  // Both are the last restore point at or before the time: by the store's clock, and by the cluster's.
  let byStore: ListedPoint | null = null;
  let byCluster: ListedPoint | null = null;
  let newer: ListedPoint | null = null;
  for await (const point of backup.points(await searchStart(backup, timeMs))) {
    const isCounted =
      newer?.timeMs === point.timeMs + 1 && Math.abs(newer.timeMs - newer.modifiedMs) > CLOCK_SKEW_MS_MAX;
    isClockWrong ||= isCounted || point.timeMs > nowMs + CLOCK_SKEW_MS_MAX;
    isDoubtful ||= isClockWrong || isAhead(point);
    if (byCluster !== null) break;
    if (point.timeMs <= timeMs) byCluster = point;
    else if (isAhead(point) && storedByMs(point) <= timeMs) byStore ??= point;
    newer = point;
  }
  // A time in the future can only have been copied from a listing.
  if (isClockWrong && byStore !== null && timeMs <= nowMs) {
    const stored = `restore point ${byStore.id} was stored at ${instantText(byStore.modifiedMs)}`;
    return {
      timeMs: byStore.timeMs,
      warnings: [`the cluster's clock was ahead, so the store's clock was used: ${stored}`],
    };
  }
  if (isDoubtful) {
    const other = byStore === null ? "" : `; by the store's clock, the last one at that time is ${byStore.id}`;
    const doubt = "a clock of the cluster or the store was wrong, so restore points may carry wrong times";
    return { timeMs, warnings: [`${doubt}; check the restored data${other}`] };
  }
  if (byCluster === null || timeMs - byCluster.timeMs <= GAP_MS) return { timeMs, warnings: [] };
  const gap = `no restore point was written between ${instantText(byCluster.timeMs)} and ${instantText(timeMs)}`;
  return { timeMs, warnings: [`${gap}; any changes in that time are not restored`] };
}

/** Restore points that follow a later, correctly dated one need not be listed, however long the window is. */
async function searchStart(backup: StoredBackup, timeMs: number): Promise<number> {
  const newest = await backup.newestPoint({ allowPartial: true });
  for (let spanMs = SEARCH_MS; newest !== null && timeMs + spanMs < newest.timeMs; spanMs *= 2) {
    const point = await backup.newestPoint({ timeMs: timeMs + spanMs, allowPartial: true });
    if (point !== null && point.timeMs > timeMs && !isAhead(point)) return point.timeMs;
  }
  return Infinity;
}
