import { NO_EPOCH, type Offset } from "#base/ids.ts";
import { committedEpochOf, contentOf, type EpochEnd, hasRecords, type LogTail } from "#contract/log-tail.ts";
import { isIncomplete, isLastMember } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { originalOf } from "../reassignment.ts";

/*
 * The evidence for the check that the best log has won. It shares no code with log-comparison/, so that one bug cannot
 * both choose and accept a leader. A false alarm would leave the partition offline, so a doubt decides nothing.
 */

type Marked = ReplicaEnd & { readonly highWatermark: Offset };

/**
 * The replicas whose log is better than every other log; none if no log is. Two logs alone prove nothing about the
 * winner: among three, each can lose to another.
 * @param ends  the readable logs of the running replicas.
 */
export function undisputedLogs(row: PartitionRow, ends: readonly ReplicaEnd[]): ReplicaEnd[] {
  for (const { lastEpoch, logEnd } of ends) {
    const equal = ends.filter((end) => end.lastEpoch === lastEpoch && end.logEnd === logEnd);
    const others = ends.filter((end) => !equal.includes(end));
    if (equal.every((end) => others.every((other) => isBetter(row, end, other)))) return equal;
  }
  return [];
}

function isBetter(row: PartitionRow, log: ReplicaEnd, other: ReplicaEnd): boolean {
  if (!hasRecords(log)) return false;
  if (contentOf(other) === "empty") return true;
  if (!isMarked(log) || !isMarked(other) || hasReplacedCommits(other, { of: log })) return false;
  if (!hasCommits(log, { of: other }) || isPrefix(log, { of: other })) return false;
  const [isMember, isOtherMember] = [isLastMember(row, log.broker), isLastMember(row, other.broker)];
  if (isMember !== isOtherMember) return isMember || isPrefix(other, { of: log });
  const hasMoreCommits = !hasCommits(other, { of: log });
  const wereInSync = isMember && originalOf(row).some((broker) => !isIncomplete(row, broker));
  if (wereInSync) return hasMoreCommits || divergesEarlier(log, other);
  if (hasMoreCommits && row.lossyEpoch === undefined) return true;
  return log.lastEpoch === other.lastEpoch ? log.logEnd > other.logEnd : log.lastEpoch > other.lastEpoch;
}

const isMarked = (end: ReplicaEnd): end is Marked => end.highWatermark !== undefined;

const epochEndsOf = (log: LogTail): EpochEnd[] => [
  ...(log.earlierEpochs ?? []),
  { epoch: log.lastEpoch, endOffset: log.logEnd },
];

/** Whether the log reports that its records of `epoch` reach `end`. */
const hasEpochUpTo = (log: LogTail, { epoch, end }: { epoch: number; end: Offset }): boolean =>
  epochEndsOf(log).some((own) => own.epoch === epoch && own.endOffset >= end);

function isPrefix({ lastEpoch, logEnd }: LogTail, { of: longer }: { of: LogTail }): boolean {
  const { lastDeleted, logStart = 0, firstEpochs = [] } = longer;
  const wasDeleted = lastDeleted?.epoch === lastEpoch && Math.min(lastDeleted.endOffset, logStart) >= logEnd;
  const isCommitted = firstEpochs.some(({ epoch, endOffset }) => epoch === lastEpoch && endOffset >= logEnd);
  const isRecent = hasEpochUpTo(longer, { epoch: lastEpoch, end: logEnd });
  return logEnd < longer.logEnd && (wasDeleted || isCommitted || isRecent);
}

/** Whether the log has committed a later epoch at an offset where the other has committed an earlier one. */
const hasReplacedCommits = (log: Marked, { of: other }: { of: Marked }): boolean =>
  log.highWatermark <= other.highWatermark &&
  (committedEpochOf(log) ?? NO_EPOCH) > (committedEpochOf(other) ?? Infinity);

/** False if the log ends below the other's high watermark, or has other records there. */
function hasCommits(log: Marked, { of: other }: { of: Marked }): boolean {
  if (log.logEnd < other.highWatermark) return false;
  const epoch = committedEpochOf(other);
  if (epoch === null || hasEpochUpTo(log, { epoch, end: other.highWatermark })) return true;
  // A log does not report its epochs below its own high watermark.
  return other.highWatermark <= log.highWatermark && epoch <= (committedEpochOf(log) ?? epoch);
}

/** Whether, at the first uncommitted offset where the logs differ, `log` has the earlier epoch or the only record. */
function divergesEarlier(log: Marked, other: Marked): boolean {
  const epochAt = (tail: LogTail, at: number): number =>
    epochEndsOf(tail).find(({ endOffset }) => endOffset > at)?.epoch ?? Infinity;
  const from = Math.max(log.highWatermark, other.highWatermark);
  const boundaries = [...epochEndsOf(log), ...epochEndsOf(other)].map(({ endOffset }) => Math.max(endOffset, from));
  const divergence = Math.min(...[from, ...boundaries].filter((at) => epochAt(log, at) !== epochAt(other, at)));
  return epochAt(log, divergence) < epochAt(other, divergence);
}
