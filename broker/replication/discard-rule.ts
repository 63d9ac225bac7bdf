import { assert } from "#base/assert.ts";
import {
  FIRST_OFFSET,
  higherOffset,
  type LeaderEpoch,
  lowerOffset,
  NO_EPOCH,
  type Offset,
  plusRecords,
} from "#base/ids.ts";
import { anyLossBefore, bothLosses, type KnownLoss, lossOf, NO_LOSS } from "#contract/known-loss.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { EpochEnd } from "../storage/leader-epoch-cache.ts";
import type { PartitionLog } from "../storage/partition-log.ts";

/* Which records a broker must set aside before it deletes them (docs/adr/0053). */

/** Consecutive records of one leader epoch. `to` is exclusive. */
export interface EpochRange {
  readonly epoch: LeaderEpoch;
  readonly from: Offset;
  readonly to: Offset;
}

/** The result of a comparison with the leader's log. */
export interface Comparison {
  /** Below this offset, the leader's log has or had the same records. */
  readonly commonEnd: Offset;
  /** The leader has deleted its own records below this offset. */
  readonly deletedEnd: Offset;
}

export interface DiscardedLog {
  readonly log: Pick<PartitionLog, "localStart" | "logEnd" | "lastEpoch" | "epochAt" | "epochStart">;
  readonly highWatermark: Offset;
  /** See ComparedReplica. */
  readonly alignedEpoch: LeaderEpoch;
}

/**
 * The rule for followers, removed replicas and pending copies: a possibly committed record is kept, unless the leader
 * has that record or has deleted that very record.
 * @returns the first offset to keep; null if the whole range may be discarded.
 */
function firstToKeep(
  { epoch, from, to }: EpochRange,
  { commonEnd, deletedEnd }: Comparison,
  { highWatermark, loss }: { highWatermark: Offset; loss: KnownLoss },
): Offset | null {
  const precedesLoss = epoch < loss.lossyEpoch;
  // A replica's high watermark lags, and only a leader that has lost nothing proves a record to be uncommitted.
  const committedEnd = precedesLoss ? to : lowerOffset(to, highWatermark);
  // New records reuse the offsets of lost ones, so the leader's log start says nothing about a lost record.
  const survivedEnd = epoch <= loss.keptEpoch ? loss.keptEnd : FIRST_OFFSET;
  const provenDeletedEnd = precedesLoss ? lowerOffset(deletedEnd, survivedEnd) : deletedEnd;
  const discardableEnd = higherOffset(commonEnd, provenDeletedEnd);
  const first = higherOffset(from, discardableEnd);
  return first < committedEnd ? first : null;
}

/** The offset from which a replica must set its log aside; null if it may discard all of it. */
export function keptFrom(replica: DiscardedLog, row: PartitionRow, comparison: Comparison): Offset | null {
  const { log, highWatermark, alignedEpoch } = replica;
  const partitionLoss = lossOf(row);
  const { lossyEpoch } = partitionLoss;
  const lastIssuedEpoch = lastIssuedEpochOf(log, row);
  // The records of a log that has matched a leader's log since the lossy election have all survived that election.
  const hasMatchedSinceLoss = alignedEpoch >= lossyEpoch || lastIssuedEpoch >= lossyEpoch;
  // `lossyEpoch` stays, because the log's older records may be committed even above its high watermark.
  const lossThatSparedThisLog: KnownLoss = { ...NO_LOSS, lossyEpoch };
  const loss = hasMatchedSinceLoss ? lossThatSparedThisLog : partitionLoss;
  // Records with a damaged epoch count as older than the lossy election, unless earlier records rule that out.
  const assumedEpoch = Math.max(lastIssuedEpoch, lossyEpoch - 1) as LeaderEpoch;
  const oldestFirst = epochRangesOf(log, comparison.commonEnd).toReversed();
  for (const range of oldestFirst) {
    const epoch = isIssued(range.epoch, row) ? range.epoch : assumedEpoch;
    const first = firstToKeep({ ...range, epoch }, comparison, { highWatermark, loss });
    if (first === null) continue;
    assert(first >= log.localStart && first < log.logEnd, "the first record to keep is in the local log");
    return first;
  }
  return null;
}

/** A leader epoch that the controller has not issued is damaged. The log of a removed replica may have one. */
const isIssued = (epoch: LeaderEpoch, row: PartitionRow): boolean => epoch <= row.leaderEpoch;

function lastIssuedEpochOf(log: DiscardedLog["log"], row: PartitionRow): LeaderEpoch {
  const latestFirst = [log.lastEpoch, ...epochRangesOf(log).map(({ epoch }) => epoch)];
  return latestFirst.find((epoch) => isIssued(epoch, row)) ?? NO_EPOCH;
}

/** The first record that a lossy election may have taken from the partition; null if the log has none. */
export const lostFrom = (replica: DiscardedLog, row: PartitionRow): Offset | null =>
  keptFrom(replica, row, { commonEnd: FIRST_OFFSET, deletedEnd: replica.log.logEnd });

/** Whether a batch of a pending copy must be reported. Such a copy has no high watermark. */
export const mustKeepBatch = (batch: EpochRange, comparison: Comparison, loss: KnownLoss): boolean =>
  firstToKeep(batch, comparison, { highWatermark: FIRST_OFFSET, loss }) !== null;

/**
 * The losses that a pending copy may be affected by.
 * @param seen  those of earlier rows; null for the copy of an earlier process, which may have missed a row.
 */
export const lossSince = (seen: KnownLoss | null, row: PartitionRow): KnownLoss =>
  bothLosses(seen ?? anyLossBefore(row.leaderEpoch), lossOf(row));

/** Compares the records of `epoch` with a leader's responses to OffsetForLeaderEpoch and, after that, ListOffsets. */
export function comparisonOf(epoch: LeaderEpoch, { end, logStart }: { end: EpochEnd; logStart: Offset }): Comparison {
  // A leader returns its log start as the end of any epoch that precedes its records, even one that it never had.
  const isProven = end.epoch === epoch && end.endOffset > logStart;
  return { commonEnd: isProven ? end.endOffset : FIRST_OFFSET, deletedEnd: logStart };
}

/** The leader epochs that have local records at or above `first`, the latest epoch first. */
export function epochRangesOf(log: DiscardedLog["log"], first: Offset = FIRST_OFFSET): EpochRange[] {
  const ranges: EpochRange[] = [];
  for (let to = log.logEnd; to > higherOffset(first, log.localStart);) {
    const epoch = log.epochAt(plusRecords(to, -1));
    const from = higherOffset(log.epochStart(epoch) ?? FIRST_OFFSET, log.localStart);
    ranges.push({ epoch, from, to });
    to = from;
  }
  return ranges;
}
