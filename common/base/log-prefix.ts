import { FIRST_OFFSET, type LeaderEpoch, lowerOffset, type Offset } from "./ids.ts";

/** A leader epoch, and the offset after its last record. It identifies a prefix of the log of that epoch's leader. */
export interface EpochEnd {
  readonly epoch: LeaderEpoch;
  readonly endOffset: Offset;
}

/** The prefix that a replica has deleted. */
export interface DeletedPrefix extends EpochEnd {
  /** No leader is known to have deleted the records from this offset on. Absent: a leader has deleted all of them. */
  readonly followerOnlyFrom?: Offset | undefined;
}

/** The part of a prefix that lies below `end`; undefined if that part is empty. */
export function prefixBelow(prefix: DeletedPrefix | undefined, end: Offset = FIRST_OFFSET): DeletedPrefix | undefined {
  if (prefix === undefined || prefix.endOffset <= end) return prefix;
  return end === FIRST_OFFSET ? undefined : { ...prefix, endOffset: end };
}

/** The offset below which a leader is known to have deleted the prefix. */
export const leaderDeletedEnd = (prefix: DeletedPrefix | undefined): Offset =>
  prefix === undefined ? FIRST_OFFSET : lowerOffset(prefix.followerOnlyFrom ?? prefix.endOffset, prefix.endOffset);
