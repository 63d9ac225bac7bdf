import { unlessBad } from "../../remote/format/bad-object.ts";
import type { ListedPoint, StoredBackup } from "../catalog/stored-backup.ts";
import { parsePointId } from "../format/backup-keys.ts";
import type { RestorePoint } from "../format/restore-point.ts";

/** Covers the time between an upload and the restore point that names it, and the skew between brokers' clocks. */
export const SETTLE_MAX_MS = 600_000;
/** The longest time between two passes of expiry, unless nothing is left to expire. */
export const PERIOD_MAX_MS = 3_600_000;
/** One page of a list has the restore points of this time, even at the shortest interval. */
const FIRST_SPAN_MS = 60_000;

/** The backup coordinator's newest restore point. */
export interface CurrentPoint {
  readonly pointId: string;
  /** The time of the last round that wrote it, or found that it still covers everything. */
  readonly confirmedMs: number;
}

/**
 * What expiry must keep. An object that a partition's entry has dropped is never named again. So the restore points
 * after `oldest` name only what `oldest` names, and what was uploaded later.
 */
export interface Retained {
  /** The oldest restore point of the window. It is complete. */
  readonly oldest: RestorePoint;
  /** `oldest`, the current restore point, and the pinned ones. */
  readonly points: readonly RestorePoint[];
  /** By the store's clock. A restore point of the window names an older object only if `oldest` does. */
  readonly settledMs: number;
}

/** The last complete restore point at or before `cutoffMs` that all later ones continue; null if there is none. */
export async function oldestKept(
  backup: StoredBackup,
  { cutoffMs, current }: { readonly cutoffMs: number; readonly current: CurrentPoint },
): Promise<ListedPoint | null> {
  let newer: ListedPoint | null = null;
  for await (const point of backup.points(cutoffMs)) {
    if (!point.isPartial) {
      if (point.id === current.pointId) return point;
      newer ??= await firstAfter(backup, { cutoffMs, current });
      // A deposed coordinator's late restore point is valid, but no leader has continued from it.
      if (newer !== null && (await unlessBad(backup.readListed(newer)))?.previous === point.id) return point;
    }
    newer = point;
  }
  return null;
}

/** A list goes back in time, so this starts ever further after `cutoffMs`. */
async function firstAfter(
  backup: StoredBackup,
  { cutoffMs, current }: { readonly cutoffMs: number; readonly current: CurrentPoint },
): Promise<ListedPoint | null> {
  const newestMs = parsePointId(current.pointId)!.timeMs;
  for (let spanMs = FIRST_SPAN_MS; ; spanMs *= 4) {
    let first: ListedPoint | null = null;
    for await (const point of backup.points(cutoffMs + spanMs)) {
      if (point.timeMs <= cutoffMs) break;
      first = point;
    }
    if (first !== null || cutoffMs + spanMs >= newestMs) return first;
  }
}
