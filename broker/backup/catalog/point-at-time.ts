import { instantText } from "#base/instant.ts";
import { CLOCK_SKEW_MS_MAX } from "#contract/backup.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import { normalDelayMs, restoreAlike } from "../format/point-gaps.ts";
import type { ListedPoint, StoredBackup } from "./stored-backup.ts";

/*
 * The times of restore points always ascend. After a clock was set back, the coordinator therefore counts them up by
 * one millisecond each, until the clock has caught up. The store's modification times are a second clock. They decide
 * only if the cluster's clock is known to have been wrong, because the store's may be wrong, or the bucket a copy.
 */

/** Covers a wrong time zone on a machine whose clock also dates the files of a store directory. */
const SEARCH_MS = 86_400_000;

interface TimeQuery {
  readonly timeMs: number;
  readonly nowMs: number;
  /** From the running source, before this call: its newest restore point has every change before this time. */
  readonly coveredMs?: number | undefined;
}

export interface TimeBound {
  /** The time in the id of the last restore point that was taken at or before the requested time is at most this. */
  readonly timeMs: number;
  readonly warnings: readonly string[];
}

/** Amazon S3 truncates modification times to seconds. */
const storedByMs = ({ modifiedMs }: ListedPoint): number => (modifiedMs % 1000 === 0 ? modifiedMs + 999 : modifiedMs);

const isAhead = (point: ListedPoint): boolean => point.timeMs - point.modifiedMs > CLOCK_SKEW_MS_MAX;

/** Translates a requested time into the times that restore points carry, and says if the two may differ. */
export async function timeBoundOf(backup: StoredBackup, { timeMs, nowMs, coveredMs }: TimeQuery): Promise<TimeBound> {
  let [isClockWrong, isDoubtful] = [false, false];
  // Both are the last restore point at or before the time: by the store's clock, and by the cluster's.
  let byStore: ListedPoint | null = null;
  let byCluster: ListedPoint | null = null;
  let newer: ListedPoint | null = null;
  let successor: ListedPoint | null = null;
  for await (const point of backup.points(await searchStart(backup, timeMs))) {
    const isCounted =
      newer?.timeMs === point.timeMs + 1 && Math.abs(newer.timeMs - newer.modifiedMs) > CLOCK_SKEW_MS_MAX;
    isClockWrong ||= isCounted || point.timeMs > nowMs + CLOCK_SKEW_MS_MAX;
    isDoubtful ||= isClockWrong || isAhead(point);
    if (byCluster !== null) break;
    if (point.timeMs <= timeMs) [byCluster, successor] = [point, newer];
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
  const gap = byCluster && (await gapWarning(backup, { selected: byCluster, successor }, { timeMs, nowMs, coveredMs }));
  return { timeMs, warnings: gap === null ? [] : [gap] };
}

/** Null if the selected restore point lacks no more than the changes of one interval before the requested time. */
async function gapWarning(
  backup: StoredBackup,
  { selected, successor }: { selected: ListedPoint; successor: ListedPoint | null },
  { timeMs, coveredMs = 0 }: TimeQuery,
): Promise<string | null> {
  if (timeMs === selected.timeMs) return null;
  const point = await unlessBad(backup.readListed(selected));
  const next = successor && (await unlessBad(backup.readListed(successor)));
  const state = `this restores the state of ${instantText(selected.timeMs)}`;
  if (point !== null && next?.previous === point.id) {
    if (restoreAlike(point, next)) return null;
    if (next.gaps !== undefined) {
      const gap = next.gaps.find(({ fromMs, toMs }) => fromMs < timeMs && toMs === next.timeMs);
      if (gap === undefined) return null;
      const span = `between ${instantText(gap.fromMs)} and ${instantText(gap.toMs)}`;
      const cause = `no restore point was written ${span}, although the cluster changed`;
      return `${instantText(timeMs)} is in a gap of the backup: ${cause}; ${state}`;
    }
  }
  const completeMs = successor === null ? Math.max(selected.timeMs, coveredMs) : selected.timeMs;
  if (timeMs - completeMs <= normalDelayMs(point ?? {})) return null;
  const gap = `no restore point was written between ${instantText(selected.timeMs)} and ${instantText(timeMs)}`;
  return `${gap}, so the cluster was idle, stopped or not backed up; ${state}, without any later changes`;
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
