import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { prefixBelow } from "#base/log-prefix.ts";
import type { PartitionLog } from "../../partition-log.ts";
import type { Checkpoint, PreviousRun } from "../../recovery/decide/stored-log.ts";
import type { PartitionCheckpoint } from "../checkpoint-format.ts";
import type { DataFolder } from "../data-folder.ts";

/** How far the last use of the data directory vouches for one log. `isUnchecked`: the log may be incomplete. */
export function previousRunOf(
  directory: Pick<DataFolder, "cleanStopOf" | "hasLostCheckpoints" | "hasPageCache" | "hasIoErrorMark">,
  { wasOpened, checkpoint }: { wasOpened: boolean; checkpoint: PartitionCheckpoint | null },
): Pick<PreviousRun, "isCleanStart" | "hasPageCache" | "hasFailed"> & { isUnchecked: boolean } {
  const isUnchecked = directory.hasLostCheckpoints && checkpoint?.isVerified !== true;
  return {
    isUnchecked,
    isCleanStart: directory.cleanStopOf !== null && wasOpened && !isUnchecked,
    hasPageCache: directory.hasPageCache && wasOpened,
    hasFailed: directory.hasIoErrorMark,
  };
}

/** What recovery is given. An unverified offset is dropped if nothing in the log could show that it is wrong. */
export function checkpointForRecovery(stored: PartitionCheckpoint): Checkpoint {
  if (stored.isVerified) return stored;
  const logStart = hasImpossibleStart(stored) ? FIRST_OFFSET : stored.logStart;
  // The topic id is known only if no older version has changed this partition's offsets.
  const isStartVerified = stored.isStartConfirmed && stored.topicId !== null;
  return { ...stored, logStart, cleanedEnd: FIRST_OFFSET, isStartVerified };
}

/** A replica hides only committed records, and stores a log start only after a flush. */
export const hasImpossibleStart = (stored: PartitionCheckpoint): boolean =>
  !stored.isVerified &&
  !stored.isStartConfirmed &&
  stored.logStart > Math.max(stored.highWatermark, stored.recoveryPoint);

/**
 * The checkpoint of a log that has just been recovered. It is stored before anything is appended: after a crash, an
 * older one could call new records committed that are not.
 */
export function checkpointAfterRecovery(log: PartitionLog, stored: PartitionCheckpoint | null): PartitionCheckpoint {
  // Only committed records are uploaded, and the checkpoint may be older than a restart of the log.
  const uploadedEnd = log.remote?.endOffset ?? FIRST_OFFSET;
  return {
    topicId: log.topicId,
    recoveryPoint: log.recoveryPoint,
    syncedEnd: log.syncedEnd,
    logStart: log.logStart,
    highWatermark: higherOffset(stored === null ? FIRST_OFFSET : highWatermarkOf(log, stored), uploadedEnd),
    missingEnd: stored === null ? undefined : missingEndOf(log, stored),
    cleanedEnd: log.compaction.cleanedEnd,
    isVerified: true,
    isStartConfirmed: log.logStart === FIRST_OFFSET || (stored !== null && isStartConfirmed(log, stored)),
    // A log that starts elsewhere was reset or truncated after the checkpoint. The stored log start can be below the
    // last deleted record, because it waits for a sync. Other records may then take the offsets between the two.
    lastDeleted: stored?.logStart === log.logStart ? prefixBelow(stored.lastDeleted, log.logStart) : undefined,
  };
}

/** An unverified high watermark is used only if the log ends exactly there. Otherwise the leader supplies it again. */
function highWatermarkOf({ logEnd }: PartitionLog, { highWatermark, isVerified }: PartitionCheckpoint): Offset {
  if (isVerified) return lowerOffset(highWatermark, logEnd);
  return highWatermark === logEnd ? logEnd : FIRST_OFFSET;
}

/** The proof that committed records are missing must outlast further restarts, until an election has used it. */
export function missingEndOf(
  { logEnd }: Pick<PartitionLog, "logEnd">,
  stored: Pick<PartitionCheckpoint, "highWatermark" | "missingEnd" | "isVerified">,
): Offset | undefined {
  const committedEnd = higherOffset(stored.highWatermark, stored.missingEnd ?? FIRST_OFFSET);
  return stored.isVerified && logEnd < committedEnd ? committedEnd : undefined;
}

function isStartConfirmed(log: PartitionLog, stored: PartitionCheckpoint): boolean {
  if (stored.isStartConfirmed) return log.logStart <= stored.logStart;
  // A verified checkpoint may have copied its log start from the first segment, so the two are no independent sources.
  if (stored.isVerified || stored.logStart !== log.logStart) return false;
  return stored.logStart === (log.sizeBytes > 0 ? log.copyStart : stored.recoveryPoint);
}
