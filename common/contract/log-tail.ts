import type { LeaderEpoch, Offset } from "../base/ids.ts";

/** A leader epoch, and the offset after its last record. */
export interface EpochEnd {
  readonly epoch: LeaderEpoch;
  readonly endOffset: Offset;
}

/** The end of a replica's log. An empty log has `lastEpoch` −1 and `logEnd` 0. */
export interface LogTail {
  readonly lastEpoch: LeaderEpoch;
  readonly logEnd: Offset;
  /** Absent from brokers of version 0.1.0, and if the broker cannot list the leader epochs above it. */
  readonly highWatermark?: Offset | undefined;
  /** The leader epochs before `lastEpoch` that end at or above the high watermark, oldest first. Absent: none. */
  readonly earlierEpochs?: readonly EpochEnd[] | undefined;
  /** The checkpointed high watermark, if recovery found that the log ends below it. */
  readonly missingEnd?: Offset | undefined;
  /** The records below this offset are known to be deleted. Absent: 0. */
  readonly logStart?: Offset | undefined;
  /** The end of the intact batches that recovery found after a gap, and has set aside. Absent: none. */
  readonly strandedEnd?: Offset | undefined;
  /** The broker cannot open the log, or is still writing it, so the other fields mean nothing. */
  readonly isUnreadable?: boolean | undefined;
}
