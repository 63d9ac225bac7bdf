import { higherOffset, type LeaderEpoch, lowerOffset, NO_OFFSET, type Offset } from "#base/ids.ts";
import { covers, type OffsetRanges } from "#base/offset-ranges.ts";
import type { ConflictVerdict, LogConflict } from "#contract/log-conflict.ts";
import type { EpochEnd } from "../../storage/leader-epoch-cache.ts";
import { isCompleteIn } from "../completeness.ts";
import { type EpochLookup, epochBefore } from "../leader-epochs.ts";
import { historyStart } from "../log-history.ts";

/** The leader's side of a log conflict. */
export interface LeaderInConflict {
  readonly log: EpochLookup & { endOffsetFor(epoch: LeaderEpoch): EpochEnd };
  readonly damaged: OffsetRanges;
  /** The log start that followers are sent. */
  readonly logStart: Offset;
  readonly highWatermark: Offset;
  /** Log end at the start of the leader epoch. */
  readonly epochStart: Offset;
  readonly completeFromEpoch: LeaderEpoch;
  /** Of the row; −1 if it has none. */
  readonly lossyEpoch: LeaderEpoch;
  /** The follower's log has been a prefix of the leader's in this leader epoch. */
  readonly hasFollowed: boolean;
}

/**
 * Whose log wins (docs/adr/0043). The follower's does only if it has every record that is or may be committed here.
 * @returns null if the follower must first hide records that were deleted: its next report says that it has.
 */
export function conflictVerdict(leader: LeaderInConflict, conflict: LogConflict): ConflictVerdict | null {
  if (leader.hasFollowed || isCompleteIn(conflict.firstEpoch, leader)) return "neverCommitted";
  // Only this leader has written in its epoch, and no broker in a later one.
  if (conflict.lastEpoch >= conflict.leaderEpoch) return "superseded";
  const commonEnd = commonEndOf(leader, conflict);
  const hasOthers = leader.highWatermark > commonEnd || mayHaveInheritedCommits(leader, conflict, commonEnd);
  if (hasOthers && !isOnlyDamageInDispute(leader, conflict, commonEnd)) return "superseded";
  return leader.logStart > conflict.logStart ? null : "resigned";
}

/** The offset up to which the two logs are the same; −1 if the report does not show it. */
function commonEndOf({ log, logStart, lossyEpoch }: LeaderInConflict, conflict: LogConflict): Offset {
  const { from, epochBefore: epoch, firstEpoch, lastEpoch } = conflict;
  if (from <= historyStart(log)) return from;
  // A follower that has missed a lossy election may have deleted other records than the leader has at those offsets.
  if (epoch < 0)
    return lastEpoch < lossyEpoch && epochBefore(log, from) !== firstEpoch ? lowerOffset(from, logStart) : from;
  const end = log.endOffsetFor(epoch);
  return end.epoch === epoch ? lowerOffset(from, end.endOffset) : NO_OFFSET;
}

/** A new leader's high watermark lags: an earlier leader may have committed any record below the epoch's start. */
function mayHaveInheritedCommits(
  { log, epochStart }: LeaderInConflict,
  conflict: LogConflict,
  commonEnd: Offset,
): boolean {
  if (epochStart <= commonEnd) return false;
  // The follower would have those records if they were committed.
  if (isCompleteIn(log.epochAt(commonEnd), conflict)) return false;
  // They are the uncommitted end of an older copy if the follower has committed records of a later epoch there.
  return !(conflict.isCommitted && epochBefore(log, epochStart) < conflict.firstEpoch);
}

/**
 * The leader cannot read any of the records that it would defend, and considers them older than the follower's. They
 * are the follower's records: the leader has lost the start of their epoch with them.
 */
function isOnlyDamageInDispute(leader: LeaderInConflict, conflict: LogConflict, commonEnd: Offset): boolean {
  const to = higherOffset(leader.highWatermark, leader.epochStart);
  return covers(leader.damaged, { from: commonEnd, to }) && epochBefore(leader.log, to) < conflict.firstEpoch;
}
