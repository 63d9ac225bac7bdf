import { FIRST_OFFSET, type LeaderEpoch, type Offset } from "./ids.ts";

/** The records below `endOffset` in the log of the leader of `epoch`. */
interface LogPrefix {
  readonly epoch: LeaderEpoch;
  readonly endOffset: Offset;
}

/** The part of a prefix that lies below `end`; undefined if that part is empty. */
export function prefixBelow(prefix: LogPrefix | undefined, end: Offset = FIRST_OFFSET): LogPrefix | undefined {
  if (prefix === undefined || prefix.endOffset <= end) return prefix;
  return end === FIRST_OFFSET ? undefined : { epoch: prefix.epoch, endOffset: end };
}
