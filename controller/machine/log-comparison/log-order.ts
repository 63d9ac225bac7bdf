import { FIRST_OFFSET, lowerOffset, type Offset } from "#base/ids.ts";
import { prefixBelow } from "#base/log-prefix.ts";
import { committedEpochOf, type EpochEnd, hasRecords, type LogTail } from "#contract/log-tail.ts";

/* Compares the logs of two replicas (docs/adr/0043). A positive result means that `a` should lead, 0 that both may. */

/** A log with records wins over an emptied or empty log. Then the later last epoch wins, and then the higher end. */
export function compareEnds(a: LogTail, b: LogTail): number {
  if (hasRecords(a) && hasRecords(b)) return a.lastEpoch - b.lastEpoch || a.logEnd - b.logEnd;
  if (hasRecords(a)) return 1;
  if (hasRecords(b)) return -1;
  return a.logEnd - b.logEnd;
}

/** Not 0 if exactly one of the logs lacks a record below the high watermark of the other. */
export const compareCommits = (a: LogTail, b: LogTail): number =>
  Number(lacksCommits(b, { of: a })) - Number(lacksCommits(a, { of: b }));

export const haveHighWatermarks = (a: LogTail, b: LogTail): boolean =>
  a.highWatermark !== undefined && b.highWatermark !== undefined;

/** Whether both logs report a high watermark, and neither lacks a record below that of the other. */
export const agreeOnCommits = (a: LogTail, b: LogTail): boolean =>
  haveHighWatermarks(a, b) && !lacksCommits(a, { of: b }) && !lacksCommits(b, { of: a });

/** A log wins over its prefix, and the earlier epoch wins where the logs diverge. The logs must `agreeOnCommits`. */
export function compareAboveCommits(a: LogTail, b: LogTail): number {
  const committedEnd = Math.max(a.highWatermark!, b.highWatermark!);
  const above = (tail: LogTail): EpochEnd[] => epochsOf(tail).filter(({ endOffset }) => endOffset > committedEnd);
  const [ofA, ofB] = [above(a), above(b)];
  for (let at = 0; at < ofA.length && at < ofB.length; at++) {
    const order = ofB[at]!.epoch - ofA[at]!.epoch || ofA[at]!.endOffset - ofB[at]!.endOffset;
    if (order !== 0) return order;
  }
  return ofA.length - ofB.length;
}

/** Whether a log is known to have every record of `prefix`, and more. */
export const continues = (tail: LogTail, { prefix }: { prefix: LogTail }): boolean =>
  tail.logEnd > prefix.logEnd && containsEnd(tail, { of: prefix });

/**
 * Whether a log is known to contain the last record of another log. If the other log has no records, the log must have
 * none below the other's end, and no committed record.
 */
export function containsEnd(tail: LogTail, { of: other }: { of: LogTail }): boolean {
  // An emptied log has nothing to add, and its retention may have had an outdated config.
  const epochs = hasRecords(tail) ? [...oldEpochsOf(tail), ...epochsOf(tail)] : epochsOf(tail);
  return reaches(epochs, { epoch: other.lastEpoch, endOffset: other.logEnd });
}

/**
 * The offset below which a log is known to have, or to have had, the very records that the other log has deleted. Two
 * logs that have one leader epoch in common are prefixes of the log of that epoch's leader.
 */
export function provenDeletedEnd(tail: LogTail, { by: other }: { by: LogTail }): Offset {
  const { lastDeleted, logStart = FIRST_OFFSET } = other;
  if (lastDeleted === undefined) return FIRST_OFFSET;
  // Without a high watermark, the last epoch may be that of a damaged end.
  const lastEpochs = tail.highWatermark === undefined ? [] : epochsOf(tail);
  const ownEnd =
    [...oldEpochsOf(tail), ...lastEpochs].findLast((own) => own.epoch === lastDeleted.epoch)?.endOffset ?? FIRST_OFFSET;
  return [ownEnd, lastDeleted.endOffset, logStart].reduce(lowerOffset);
}

/** From the leader epoch of the last committed record to that of the last record. */
export const epochsOf = ({ earlierEpochs = [], lastEpoch, logEnd }: LogTail): EpochEnd[] => [
  ...earlierEpochs,
  { epoch: lastEpoch, endOffset: logEnd },
];

/** The leader epochs of the deleted records, and the first of those that end below the high watermark. */
function oldEpochsOf({ lastDeleted, logStart, firstEpochs = [] }: LogTail): readonly EpochEnd[] {
  const deleted = prefixBelow(lastDeleted, logStart);
  return deleted === undefined ? firstEpochs : [deleted, ...firstEpochs];
}

const reaches = (epochs: readonly EpochEnd[], { epoch, endOffset }: EpochEnd): boolean =>
  epochs.some((own) => own.epoch === epoch && own.endOffset >= endOffset);

/** Whether a log is known to lack a record below the high watermark of the other log. */
function lacksCommits(tail: LogTail, { of: other }: { of: LogTail }): boolean {
  if (other.highWatermark === undefined) return false;
  if (tail.logEnd < other.highWatermark) return true;
  // The log is long enough, so only the leader epochs can show that it has other records at those offsets.
  if (tail.highWatermark === undefined) return false;
  const otherEpoch = committedEpochOf(other);
  if (otherEpoch === null) return false;
  // A log lists no epoch before that of its last committed record, and none whose records retention has removed.
  const ownEpoch = committedEpochOf(tail);
  const isUnlisted = ownEpoch === null ? other.highWatermark <= tail.highWatermark : otherEpoch < ownEpoch;
  if (isUnlisted) return false;
  return !reaches(epochsOf(tail), { epoch: otherEpoch, endOffset: other.highWatermark });
}
