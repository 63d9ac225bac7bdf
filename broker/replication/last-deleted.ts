import { FIRST_OFFSET, type LeaderEpoch, NO_EPOCH, type Offset } from "#base/ids.ts";
import { type DeletedPrefix, leaderDeletedEnd, prefixBelow } from "#base/log-prefix.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { EpochEnd } from "#contract/log-tail.ts";
import { type EpochLookup, epochBefore } from "./leader-epochs.ts";

/* How a replica knows which records it has deleted: see `LogTail.lastDeleted`, and docs/adr/0043. */

interface DeletingLog extends EpochLookup {
  readonly logStart: Offset;
  readonly damage: { readonly ranges: OffsetRanges };
}

/** Undefined if the log does not have the record before `endOffset`, or may have a wrong leader epoch for it. */
export function recordBefore(log: DeletingLog, endOffset: Offset): EpochEnd | undefined {
  const epoch = epochBefore(log, endOffset);
  const isDamaged = log.damage.ranges.some(({ from, to }) => from < endOffset && endOffset <= to);
  return epoch === NO_EPOCH || isDamaged ? undefined : { epoch, endOffset };
}

/** After a follower's own retention has deleted the records below `offset`. */
export function afterFollowerDeletion(
  log: DeletingLog,
  lastDeleted: DeletedPrefix | undefined,
  offset: Offset,
): DeletedPrefix | undefined {
  const record = recordBefore(log, offset);
  return record && { ...record, followerOnlyFrom: leaderDeletedEnd(lastDeleted) };
}

/** After a leader has deleted the records below `offset`, which the replica may have deleted before. */
export function afterLeaderDeletion(lastDeleted: DeletedPrefix | undefined, offset: Offset): DeletedPrefix | undefined {
  if (lastDeleted?.followerOnlyFrom === undefined || offset <= lastDeleted.followerOnlyFrom) return lastDeleted;
  const { epoch, endOffset } = lastDeleted;
  return offset < endOffset ? { epoch, endOffset, followerOnlyFrom: offset } : { epoch, endOffset };
}

/** The leader epoch that identifies the records below `offset`; undefined unless all are known to be deleted. */
export function deletedEpochBelow(lastDeleted: EpochEnd | undefined, offset: Offset): LeaderEpoch | undefined {
  const isCovered = lastDeleted !== undefined && offset > FIRST_OFFSET && offset <= lastDeleted.endOffset;
  return isCovered ? lastDeleted.epoch : undefined;
}

/** A truncation below the log start frees offsets of deleted records for other records. */
export function lastDeletedAfterTruncation(
  log: DeletingLog,
  lastDeleted: DeletedPrefix | undefined,
): DeletedPrefix | undefined {
  if (lastDeleted === undefined || lastDeleted.endOffset <= log.logStart) return lastDeleted;
  const record = recordBefore(log, log.logStart);
  return record === undefined ? prefixBelow(lastDeleted, log.logStart) : { ...lastDeleted, ...record };
}
