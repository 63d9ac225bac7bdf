import type { LeaderEpoch } from "#base/ids.ts";
import type { EpochEnd, LogTail } from "#contract/log-tail.ts";

/* Compares the logs of two replicas (docs/adr/0043). A positive result means that `a` should lead, 0 that both may. */

/** From the leader epoch of the last committed record to that of the last record. */
export const epochsOf = ({ earlierEpochs = [], lastEpoch, logEnd }: LogTail): EpochEnd[] => [
  ...earlierEpochs,
  { epoch: lastEpoch, endOffset: logEnd },
];

/** −1 if the log has no record below its high watermark. */
export const committedEpochOf = (tail: LogTail): LeaderEpoch => tail.earlierEpochs?.[0]?.epoch ?? tail.lastEpoch;

export const compareEnds = (a: LogTail, b: LogTail): number => a.lastEpoch - b.lastEpoch || a.logEnd - b.logEnd;

/** Not 0 if exactly one of the logs lacks a record below the high watermark of the other. */
export const compareCommits = (a: LogTail, b: LogTail): number =>
  Number(lacksCommits(b, { of: a })) - Number(lacksCommits(a, { of: b }));

/**
 * Compares two replicas without which no record was committed. The last epoch alone would mislead: a leader that has
 * lost its log end unnoticed appends records of a later epoch in place of committed ones.
 */
export function compareMembers(a: LogTail, b: LogTail): number {
  if (a.highWatermark === undefined || b.highWatermark === undefined) return compareEnds(a, b);
  if (lacksCommits(a, { of: b }) || lacksCommits(b, { of: a })) return compareCommits(a, b) || compareEnds(a, b);
  const committedEnd = Math.max(a.highWatermark, b.highWatermark);
  const above = (tail: LogTail): EpochEnd[] => epochsOf(tail).filter(({ endOffset }) => endOffset > committedEnd);
  const [ofA, ofB] = [above(a), above(b)];
  // The earlier epoch wins where the logs diverge. Had the later epoch committed a record there, the other member
  // would have synced the truncation of its own record before it acknowledged.
  for (let at = 0; at < ofA.length && at < ofB.length; at++) {
    const order = ofB[at]!.epoch - ofA[at]!.epoch || ofA[at]!.endOffset - ofB[at]!.endOffset;
    if (order !== 0) return order;
  }
  return ofA.length - ofB.length;
}

/** Whether a log is known to have every record of `prefix`, and more. */
export const continues = (tail: LogTail, { prefix }: { prefix: LogTail }): boolean =>
  tail.logEnd > prefix.logEnd && hasRecord(tail, { epoch: prefix.lastEpoch, endOffset: prefix.logEnd });

export const hasRecord = (tail: LogTail, { epoch, endOffset }: EpochEnd): boolean =>
  epochsOf(tail).some((own) => own.epoch === epoch && own.endOffset >= endOffset);

function lacksCommits(tail: LogTail, { of: other }: { of: LogTail }): boolean {
  if (other.highWatermark === undefined) return false;
  if (tail.logEnd < other.highWatermark) return true;
  if (tail.highWatermark === undefined) return false;
  const [own, epoch] = [committedEpochOf(tail), committedEpochOf(other)];
  // A log lists no epoch before that of its last committed record, and none whose records retention has removed.
  if (epoch < 0 || epoch < own || (own < 0 && other.highWatermark <= tail.highWatermark)) return false;
  return !hasRecord(tail, { epoch, endOffset: other.highWatermark });
}
