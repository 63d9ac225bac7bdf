import { FIRST_OFFSET, higherOffset, type LeaderEpoch, lowerOffset, type Offset } from "#base/ids.ts";
import { covers, type OffsetRanges } from "#base/offset-ranges.ts";
import type { LogConflict } from "#contract/log-conflict.ts";
import { lossResultOf } from "#contract/loss-check.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { EpochEnd } from "../../storage/leader-epoch-cache.ts";
import { isCompleteIn } from "../completeness.ts";
import { type DiscardedLog, keptFrom, lostFrom } from "../discard-rule.ts";
import { epochBefore } from "../leader-epochs.ts";
import { historyStart, type LogHistory } from "../log-history.ts";
import type { LeaderClaim } from "../transport/frames.ts";
import { type Cut, truncationPoint } from "./truncation.ts";

/* What a follower does if its log is not a prefix of the leader's. */

/** The leader's response. */
export type Mismatch = { readonly claim: LeaderClaim } & (
  | { readonly outcome: "diverged"; readonly end: EpochEnd }
  | { readonly outcome: "restart"; readonly logStart: Offset; readonly deletedEpoch?: LeaderEpoch | undefined }
);

export interface MismatchedFollower extends DiscardedLog {
  readonly row: PartitionRow;
  readonly completeness: { readonly completeFromEpoch: LeaderEpoch };
  readonly log: DiscardedLog["log"] &
    LogHistory & {
      readonly damage: { readonly ranges: OffsetRanges };
      readonly compaction: { readonly supersededEnd: Offset };
    };
}

export interface Truncation extends Cut {
  /** The records from this offset on are set aside first; null if none are. */
  readonly keepFrom: Offset | null;
  /** The records below `offset` are known to be the leader's. */
  readonly isPrefixCommon: boolean;
}

/** `offset` is the new log end. After `restart`, it is also the log start. */
export function truncationOf(follower: MismatchedFollower, mismatch: Mismatch): Truncation {
  const { log, row, highWatermark } = follower;
  if (mismatch.outcome === "restart") {
    const offset = mismatch.logStart;
    const keepFrom = keptFrom(follower, row, { commonEnd: FIRST_OFFSET, deletedEnd: offset });
    return { offset, isLoss: offset < highWatermark, keepFrom, isPrefixCommon: false };
  }
  const ownEnd = log.endOffsetFor(mismatch.end.epoch);
  const cut = truncationPoint({ logStart: historyStart(log), logEnd: log.logEnd, highWatermark, ownEnd }, mismatch.end);
  const isPrefixCommon = ownEnd.epoch === mismatch.end.epoch;
  // This truncation empties a compacted log, although the next comparison could find an earlier divergence.
  const commonEnd = cut.offset < log.compaction.supersededEnd && !isPrefixCommon ? FIRST_OFFSET : cut.offset;
  return { ...cut, keepFrom: keptFrom(follower, row, { commonEnd, deletedEnd: FIRST_OFFSET }), isPrefixCommon };
}

/**
 * The conflict that the controller must resolve before the follower truncates (docs/adr/0043); null if there is none.
 * The report may get the follower elected, so the follower first deletes its records below `deletedEnd`.
 */
export function conflictOf(
  follower: MismatchedFollower,
  mismatch: Mismatch,
): { conflict: LogConflict; deletedEnd: Offset } | null {
  const { log, row, highWatermark } = follower;
  const { claim } = mismatch;
  // The leader has deleted every offset that is committed here.
  if (mismatch.outcome === "restart" && highWatermark < mismatch.logStart) return null;
  const { offset, isPrefixCommon } = truncationOf(follower, mismatch);
  const from = mismatch.outcome === "restart" ? offset : lowerOffset(offset, mismatch.end.endOffset);
  const first = higherOffset(from, historyStart(log));
  // Nothing readable is removed, and the leader epochs of a damaged end may be wrong.
  if (first >= log.logEnd || covers(log.damage.ranges, { from: first, to: log.logEnd })) return null;
  const [firstEpoch, lastEpoch] = [log.epochAt(first), epochBefore(log, log.logEnd)];
  const isCommitted = highWatermark > first;
  // A follower that is behind the leader's log start could not hide the deleted records if it were elected.
  if (!isCommitted && (isCompleteIn(firstEpoch, claim) || highWatermark < claim.logStart)) return null;
  const deletedEnd = lowerOffset(claim.logStart, from);
  // The leader may have deleted other records at these offsets. The truncation sets the follower's records aside.
  if (!isPrefixCommon && (lostFrom(follower, row) ?? deletedEnd) < deletedEnd) return null;
  const { topicId, partition, leaderEpoch } = row;
  const { completeFromEpoch } = follower.completeness;
  const epochs = { leaderEpoch, epochBefore: epochBefore(log, from), firstEpoch, lastEpoch, completeFromEpoch };
  const logStart = higherOffset(log.logStart, deletedEnd);
  return { conflict: { topicId, partition, from, logStart, isCommitted, ...epochs }, deletedEnd };
}

/** Whether a truncation that needs no conflict shows a loss that the row's loss check does not report. */
export function disprovesLossCheck(follower: MismatchedFollower, mismatch: Mismatch): boolean {
  if ((lossResultOf(follower.row) ?? "possible") === "possible") return false;
  // The leader epochs of damaged records may be wrong.
  if (follower.log.damage.ranges.length > 0) return false;
  const { isLoss, keepFrom } = truncationOf(follower, mismatch);
  return isLoss && keepFrom !== null;
}
