import type { ReadLog } from "../clients/log-reader.ts";
import type { LoggedRecord } from "./logged-record.ts";
import type { MissedTombstones } from "./missed-tombstones.ts";

/** What a restore must make of one partition. */
export interface ExpectedLog {
  readonly topic: string;
  readonly partition: number;
  readonly logStart: number;
  readonly endOffset: number;
  /** Ascending, from `logStart` to `endOffset`. */
  readonly records: readonly LoggedRecord[];
  /** By offset, for the records of transactions that had ended: whether they were committed. */
  readonly outcomes: ReadonlyMap<number, boolean>;
  readonly isCompacted: boolean;
  /** A coordinator appends to the log, and deletes its older records. */
  readonly isInternal: boolean;
  /** The keys of transactions that have lost a record. Compaction may have seen another outcome. */
  readonly doubtfulKeys: ReadonlySet<string | null>;
  /** The deleted records that a leader still had when it uploaded them. */
  readonly missedTombstones: MissedTombstones;
}

export const nameOfLog = ({ topic, partition }: { topic: string; partition: number }): string =>
  `${topic}-${partition}`;

/** By offset: how the markers among `records` end the transactions before them. */
export function outcomesOf(records: readonly LoggedRecord[]): Map<number, boolean> {
  const outcomes = new Map<number, boolean>();
  const nextMarkers = new Map<number, boolean>();
  for (const { offset, producerId, isCommitMarker, isTransactional } of records.toReversed()) {
    if (isCommitMarker !== null) nextMarkers.set(producerId, isCommitMarker);
    const outcome = isTransactional ? nextMarkers.get(producerId) : undefined;
    if (outcome !== undefined) outcomes.set(offset, outcome);
  }
  return outcomes;
}

/** Also has the outcomes of the transactions that were open at the restore point, and that the restore has ended. */
export function restoredOutcomesOf(expected: ExpectedLog, read: ReadLog): Map<number, boolean> {
  const appended = [...read.records.values()].filter(({ offset }) => offset >= expected.endOffset);
  return new Map([...outcomesOf([...expected.records, ...appended]), ...expected.outcomes]);
}

/**
 * A restored partition has the records that its leader had committed at the restore point, with their offsets and
 * leader epochs, and after them only transaction markers. Null, or the first difference.
 */
export function restoredRecordsProblem(expected: ExpectedLog, read: ReadLog): string | null {
  const { logStart, endOffset, isInternal } = expected;
  if (isInternal ? read.logStart < logStart : read.logStart !== logStart) {
    return `starts at ${read.logStart} instead of ${logStart}`;
  }
  if (read.endOffset < endOffset) return `ends at ${read.endOffset} instead of ${endOffset}`;
  const offsets = new Set(expected.records.map(({ offset }) => offset));
  for (const { offset, isCommitMarker } of read.records.values()) {
    const isAllowed = offset < endOffset ? offsets.has(offset) : isInternal || isCommitMarker !== null;
    if (!isAllowed) return `has a record at ${offset}, where the restore point has none`;
  }
  for (const record of expected.records) {
    const problem = record.offset < read.logStart ? null : recordProblem(expected, read, record);
    if (problem !== null) return `${problem} at offset ${record.offset}`;
  }
  return expected.isCompacted ? compactionProblem(expected, read) : null;
}

function recordProblem(expected: ExpectedLog, read: ReadLog, record: LoggedRecord): string | null {
  const found = read.records.get(record.offset);
  if (found === undefined) return expected.isCompacted ? null : "lacks the record";
  if (found.leaderEpoch !== record.leaderEpoch) {
    return `has a record of leader epoch ${found.leaderEpoch} instead of ${record.leaderEpoch}`;
  }
  if (found.content !== record.content || found.producerId !== record.producerId) return "has another record";
  const isCommitted = expected.outcomes.get(record.offset);
  if (isCommitted === undefined || isCommitted === found.isVisible) return null;
  return isCommitted ? "hides a committed record" : "shows an aborted record";
}

/** A consumer that reads the whole partition ends with the same value for each key. */
function compactionProblem(expected: ExpectedLog, read: ReadLog): string | null {
  const { records, doubtfulKeys, missedTombstones } = expected;
  const outcomes = restoredOutcomesOf(expected, read);
  const [last, lastRead] = [new Map<string | null, LoggedRecord>(), new Map<string | null, LoggedRecord>()];
  for (const record of records) {
    if (record.isCommitMarker !== null) continue;
    const found = read.records.get(record.offset);
    const isOpen = record.isTransactional && !outcomes.has(record.offset);
    if (isOpen && found?.isVisible !== true) continue;
    if (!record.isTransactional || outcomes.get(record.offset) !== false) last.set(record.key, record);
    if (found?.isVisible === true) lastRead.set(record.key, record);
  }
  for (const [key, record] of last) {
    const found = lastRead.get(key);
    if (doubtfulKeys.has(key) || found === record || (record.isTombstone && found?.isTombstone !== false)) continue;
    if (found !== undefined && missedTombstones.get(record.offset)?.includes(found.offset) === true) continue;
    const what = found === undefined ? "no record" : `the older record at ${found.offset}`;
    return `has ${what} of key ${key}, whose last ${record.isTombstone ? "tombstone" : "value"} is at ${record.offset}`;
  }
  return null;
}
