import { FIRST_OFFSET, higherOffset, type LeaderEpoch, type Offset } from "#base/ids.ts";
import type { EpochEnd } from "../../storage/leader-epoch-cache.ts";
import { historyStart, type LogHistory } from "../log-history.ts";

/** What a leader answers to a follower that opens with (last epoch, log end). */
export type Alignment =
  /** The follower's log is a prefix of the leader's: pushing starts at its end. */
  | { readonly kind: "aligned" }
  /** It is not: `end` is the greatest epoch not above the follower's that the leader has, and where it ends. */
  | { readonly kind: "diverged"; readonly end: EpochEnd }
  /** Nothing in common is left: the follower empties its log and starts where a copy of the leader's begins. */
  | { readonly kind: "restart"; readonly copyStart: Offset };

export interface LeaderLogView {
  /** Of the first record that is still there, in either tier. */
  readonly copyStart: Offset;
  readonly logStart: Offset;
  readonly logEnd: Offset;
  /** Of the first record that is left, or of the leader's own epoch when none is. */
  readonly firstEpoch: LeaderEpoch;
  readonly lastEpoch: LeaderEpoch;
  endOffsetFor(epoch: LeaderEpoch): EpochEnd;
}

export function logViewOf(log: LogHistory, leaderEpoch: LeaderEpoch): LeaderLogView {
  const first = historyStart(log);
  return {
    copyStart: first,
    logStart: log.logStart,
    logEnd: log.logEnd,
    firstEpoch: log.logEnd > first ? log.epochAt(first) : leaderEpoch,
    lastEpoch: leaderEpoch,
    endOffsetFor: (epoch) => log.endOffsetFor(epoch),
  };
}

/**
 * The highest offset at which a follower's empty log may continue, although the leader still has earlier records. Each
 * replica applies retention at its own time, and a new leader may have missed a deletion.
 *
 * Nothing is committed without an electable follower, so that follower has had the records that the leader has
 * committed or inherited, and has deleted them. It must not start over: if it were elected meanwhile, it would reuse
 * their offsets. Any other follower may have missed a lossy election.
 */
export function emptyEndMaxOf(
  { epochStart }: { readonly epochStart: Offset },
  { highWatermark, isElectable }: { readonly highWatermark: Offset; readonly isElectable: boolean },
): Offset {
  return isElectable ? higherOffset(highWatermark, epochStart) : FIRST_OFFSET;
}

/**
 * Compares an opening follower's log with the leader's (KIP-101, KIP-279).
 * @param follower  `emptyEndMax`: see `emptyEndMaxOf`.
 */
export function alignmentOf(
  leader: LeaderLogView,
  follower: { readonly lastEpoch: LeaderEpoch; readonly logEnd: Offset; readonly emptyEndMax?: Offset },
): Alignment {
  const { copyStart, logEnd } = leader;
  const restart: Alignment = { kind: "restart", copyStart };
  if (follower.logEnd < copyStart) return restart;
  if (follower.lastEpoch < 0) {
    // The follower never gets the records below its log end, and would hide them as a leader.
    const deletedEnd = higherOffset(leader.logStart, follower.emptyEndMax ?? FIRST_OFFSET);
    return follower.logEnd <= deletedEnd ? { kind: "aligned" } : restart;
  }
  // All that the leader had of the follower's epochs is deleted: nobody can tell whether the follower's end was right.
  if (follower.lastEpoch < leader.firstEpoch) return restart;
  const end = leader.endOffsetFor(follower.lastEpoch);
  // Above everything the leader knows: the comparison goes on from the leader's newest epoch.
  if (end.epoch < 0) return { kind: "diverged", end: { epoch: leader.lastEpoch, endOffset: logEnd } };
  if (end.epoch === follower.lastEpoch && follower.logEnd <= end.endOffset) return { kind: "aligned" };
  return { kind: "diverged", end };
}
