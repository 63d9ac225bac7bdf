import type { Offset } from "#base/ids.ts";
import type { EpochEnd } from "../../storage/leader-epoch-cache.ts";

export interface DivergentFollower {
  readonly logStart: Offset;
  readonly logEnd: Offset;
  readonly highWatermark: Offset;
  /** The end, in the follower's log, of the greatest epoch that is not above the epoch that the leader sent. */
  readonly ownEnd: EpochEnd;
}

/** `isLoss`: records that were committed here are truncated. Only an election outside ISR and ELR can cause that. */
export interface Cut {
  readonly offset: Offset;
  readonly isLoss: boolean;
}

/**
 * Where a follower truncates its log, given the greatest epoch that it shares with the leader and that epoch's end
 * offset on the leader. A follower without a record of that epoch truncates to the end of its next lower epoch and asks
 * the leader again. It never truncates to the high watermark: records above it may be committed, and records below it
 * may differ. Source: KIP-101, KIP-279.
 */
export function truncationPoint(follower: DivergentFollower, leaderEnd: EpochEnd): Cut {
  const { ownEnd, logEnd, logStart, highWatermark } = follower;
  let offset = logStart;
  if (ownEnd.epoch === leaderEnd.epoch) {
    offset = ownEnd.endOffset < leaderEnd.endOffset ? ownEnd.endOffset : leaderEnd.endOffset;
  } else if (ownEnd.epoch >= 0) {
    offset = ownEnd.endOffset;
  }
  if (offset > logEnd) offset = logEnd;
  if (offset < logStart) offset = logStart;
  return { offset, isLoss: offset < highWatermark };
}
