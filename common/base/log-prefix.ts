import { FIRST_OFFSET, type LeaderEpoch, type Offset } from "./ids.ts";

/** A leader epoch, and the offset after its last record. It identifies a prefix of the log of that epoch's leader. */
export interface EpochEnd {
  readonly epoch: LeaderEpoch;
  readonly endOffset: Offset;
}

/** The part of a prefix that lies below `end`; undefined if that part is empty. */
export function prefixBelow(prefix: EpochEnd | undefined, end: Offset = FIRST_OFFSET): EpochEnd | undefined {
  if (prefix === undefined || prefix.endOffset <= end) return prefix;
  return end === FIRST_OFFSET ? undefined : { epoch: prefix.epoch, endOffset: end };
}
