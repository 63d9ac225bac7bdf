import type { RestoreTarget } from "#contract/backup.ts";
import type { OfferRestore } from "#contract/backup-control.ts";
import { isObjectStoreError, type ObjectStore } from "#ports/object-store.ts";
import { isBackupError } from "../catalog/backup-error.ts";
import { type ResolvedPoint, resolveTarget } from "../catalog/resolve.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import { checkRestorable } from "../catalog/restorable.ts";

export interface OfferOptions {
  readonly target: RestoreTarget;
  readonly pinName: string;
  readonly nowMs: number;
}

/**
 * Finds, checks and pins the restore point of a new cluster. Rejects with an error that `failureOf` describes.
 * Expiry deletes a restore point before its objects, so the pin fails if one was deleted after the check.
 */
export async function prepareOffer(
  store: ObjectStore,
  options: OfferOptions,
): Promise<{ readonly offer: OfferRestore; readonly backup: StoredBackup }> {
  const resolved = await pinnedOrResolved(store, options);
  const { backup, ref, point, metadata, warnings, keptUntilMs, lost } = await checkRestorable(resolved, options.target);
  const isPinned = await backup.pin(options.pinName, point).then(
    () => true,
    (error: unknown) => {
      // Read-only credentials or a full bucket must not prevent a restore.
      if (!isObjectStoreError(error) || error.reason === "Unavailable") throw error;
      return false;
    },
  );
  const withHistory = point.partitions.filter(({ history }) => history !== null);
  const offer: OfferRestore = {
    kind: "offerRestore",
    point: ref,
    isPartial: point.outdated.length > 0 || lost !== undefined,
    unpinnedUntilMs: isPinned ? null : keptUntilMs,
    warnings,
    metadata,
    leaderEpochMax: point.partitions.reduce((max, { leaderEpoch }) => Math.max(max, leaderEpoch), 0),
    topicsWithHistory: [...new Set(withHistory.map(({ topicId }) => topicId))],
    lost,
  };
  return { offer, backup };
}

export const isAccessDenied = (error: unknown): boolean => isObjectStoreError(error) && error.reason === "AccessDenied";

/** An earlier attempt's restore point takes precedence, because the controller may still receive its offer. */
export async function pinnedOrResolved(
  store: ObjectStore,
  { target, pinName, nowMs }: OfferOptions,
): Promise<ResolvedPoint> {
  try {
    const pinned = await resolveTarget(store, { ...target, timeMs: undefined, name: pinName }, nowMs);
    // Only the target itself gives the warnings of how the restore point differs from it. It may have expired by now.
    const selected = await resolveTarget(store, target, nowMs).catch((error: unknown) => {
      if (!isBackupError(error)) throw error;
      return pinned;
    });
    if (selected.point.id === pinned.point.id) return selected;
    const warning = `an earlier attempt chose this restore point; the same request now selects ${selected.point.id}`;
    return { ...pinned, warnings: [...pinned.warnings, warning] };
  } catch (error) {
    if (!isBackupError(error) || error.reason !== "PointNotFound") throw error;
    return await resolveTarget(store, target, nowMs);
  }
}
