import { FIRST_OFFSET, type LeaderEpoch, NO_EPOCH, type Offset } from "../base/ids.ts";
import type { DeletedPrefix, EpochEnd } from "../base/log-prefix.ts";

export type { EpochEnd };

/** The end of a replica's log. */
export interface LogTail {
  /** `NO_EPOCH` if the log has no records. */
  readonly lastEpoch: LeaderEpoch;
  readonly logEnd: Offset;
  /** Absent if the broker cannot list the leader epochs above it. */
  readonly highWatermark?: Offset | undefined;
  /**
   * The leader epochs before `lastEpoch` that end at or above the high watermark, oldest first. Absent: none. If no
   * record is below the high watermark, the first entry has `NO_EPOCH`, and ends where the records start.
   */
  readonly earlierEpochs?: readonly EpochEnd[] | undefined;
  /** The checkpointed high watermark, if recovery found that the log ends below it. */
  readonly missingEnd?: Offset | undefined;
  /** The records below this offset are known to be deleted. Absent: 0. */
  readonly logStart?: Offset | undefined;
  /**
   * Identifies the records that the replica has deleted: below `endOffset`, they are those in the log of the leader of
   * `epoch`. That is the leader epoch of the last of them, or a later one. It says nothing about the offsets from
   * `logStart` on. Absent: unknown, as before version 0.7.0.
   */
  readonly lastDeleted?: DeletedPrefix | undefined;
  /**
   * The first leader epochs from the log start on, oldest first, as far as they end below `highWatermark`. Without a
   * high watermark, as far as they precede a damaged end. The list may stop earlier.
   */
  readonly firstEpochs?: readonly EpochEnd[] | undefined;
  /** The end of the intact batches that recovery found after a gap, and has set aside. Absent: none. */
  readonly strandedEnd?: Offset | undefined;
  /** The broker cannot open the log, or is still writing it, so the other fields mean nothing. */
  readonly isUnreadable?: boolean | undefined;
}

export type LogContent =
  /** The log ends at offset 0. It never had a record, or the replica has lost its directory. */
  | "empty"
  /** The log has an end offset, but no leader epoch: its records were deleted, or lost above the log start. */
  | "emptied"
  | "withRecords";

export function contentOf(tail: LogTail): LogContent {
  if (tail.logEnd === FIRST_OFFSET) return "empty";
  return hasRecords(tail) ? "withRecords" : "emptied";
}

/** False for an empty log, and for an emptied log. */
export const hasRecords = (tail: LogTail): boolean => tail.lastEpoch !== NO_EPOCH;

/**
 * The leader epoch of the last record below the high watermark; null if the log has no such record. Without a high
 * watermark, the leader epoch of the last record.
 */
export function committedEpochOf(tail: LogTail): LeaderEpoch | null {
  const epoch = tail.earlierEpochs?.[0]?.epoch ?? tail.lastEpoch;
  return epoch === NO_EPOCH ? null : epoch;
}
