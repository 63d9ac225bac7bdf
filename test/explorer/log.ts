import { FIRST_OFFSET, higherOffset, type LeaderEpoch, lowerOffset, NO_EPOCH, type Offset, offset } from "#base/ids.ts";
import type { DeletedPrefix } from "#base/log-prefix.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { MismatchedFollower } from "../../broker/replication/follower/mismatch.ts";
import {
  afterFollowerDeletion,
  afterLeaderDeletion,
  lastDeletedAfterTruncation,
  recordBefore,
} from "../../broker/replication/last-deleted.ts";
import { LeaderEpochCache } from "../../broker/storage/leader-epoch-cache.ts";

export interface RecordId {
  readonly epoch: LeaderEpoch;
  readonly offset: Offset;
}

/** A replica's segment files. Each record is one batch, and has no content. */
export interface Log {
  /** The leader epoch at each offset; −1 where the segment was removed. */
  readonly epochs: readonly LeaderEpoch[];
  readonly logStart: Offset;
  /** Of `LogTail.lastDeleted`, which is checkpointed with the log start; −1 if unknown. */
  readonly deletedEpoch: LeaderEpoch;
  readonly followerOnlyFrom: Offset | undefined;
  readonly syncedEnd: Offset;
  readonly damagedOffset: Offset | null;
}

export const emptyLog = (logStart: Offset = FIRST_OFFSET, deletedEpoch: LeaderEpoch = NO_EPOCH): Log => ({
  epochs: Array.from({ length: logStart }, () => NO_EPOCH),
  logStart,
  deletedEpoch,
  followerOnlyFrom: undefined,
  syncedEnd: logStart,
  damagedOffset: null,
});

export const endOf = (log: Log): Offset => log.epochs.length as Offset;

export const lastEpochOf = (log: Log): LeaderEpoch => log.epochs.at(-1) ?? NO_EPOCH;

export const copyStartOf = (log: Log): Offset => offset(log.epochs.lastIndexOf(NO_EPOCH) + 1);

export const includes = (records: readonly RecordId[], record: RecordId): boolean =>
  records.some((one) => one.epoch === record.epoch && one.offset === record.offset);

export const has = (log: Log, record: RecordId): boolean =>
  log.epochs[record.offset] === record.epoch && record.offset >= log.logStart;

export const hasIntact = (log: Log, record: RecordId): boolean =>
  has(log, record) && log.damagedOffset !== record.offset;

export const recordsOf = (log: Log): RecordId[] =>
  log.epochs.map((epoch, at) => ({ epoch, offset: offset(at) })).slice(log.logStart);

export const intactRecordsOf = (log: Log, from: number): RecordId[] =>
  recordsOf(log).filter((record) => record.offset >= from && hasIntact(log, record));

export const damagedRangesOf = ({ damagedOffset }: Log): OffsetRanges =>
  damagedOffset === null ? [] : [{ from: damagedOffset, to: offset(damagedOffset + 1) }];

export const synced = (log: Log, end: Offset = endOf(log)): Log => ({
  ...log,
  syncedEnd: higherOffset(log.syncedEnd, end),
});

export function appended(log: Log, epoch: LeaderEpoch, { isFlushed }: { isFlushed?: boolean }): Log {
  const longer = { ...log, epochs: [...log.epochs, epoch] };
  return isFlushed === true ? synced(longer) : longer;
}

export const lastDeletedOf = ({ deletedEpoch, logStart, followerOnlyFrom }: Log): DeletedPrefix | undefined =>
  deletedEpoch === NO_EPOCH ? undefined : { epoch: deletedEpoch, endOffset: logStart, followerOnlyFrom };

const withLastDeleted = (log: Log, lastDeleted: DeletedPrefix | undefined): Log => ({
  ...log,
  deletedEpoch: lastDeleted?.epoch ?? NO_EPOCH,
  followerOnlyFrom: lastDeleted?.followerOnlyFrom,
});

export function truncated(log: Log, end: Offset): Log {
  const rest: Log = {
    ...log,
    epochs: log.epochs.slice(0, end),
    logStart: lowerOffset(log.logStart, end),
    syncedEnd: lowerOffset(log.syncedEnd, end),
    damagedOffset: log.damagedOffset !== null && log.damagedOffset < end ? log.damagedOffset : null,
  };
  if (end >= log.logStart) return rest;
  return withLastDeleted(rest, lastDeletedAfterTruncation(viewOf(rest), lastDeletedOf(log)));
}

/** A leader has deleted the records. */
export function deletedBelow(log: Log, logStart: Offset): Log {
  if (logStart <= log.logStart) return withLastDeleted(log, afterLeaderDeletion(lastDeletedOf(log), logStart));
  return withLastDeleted(startingAt(log, logStart), recordBefore(viewOf(log), logStart));
}

export const expiredOnFollower = (log: Log, logStart: Offset): Log =>
  withLastDeleted(startingAt(log, logStart), afterFollowerDeletion(viewOf(log), lastDeletedOf(log), logStart));

function startingAt(log: Log, logStart: Offset): Log {
  const damagedOffset = log.damagedOffset !== null && log.damagedOffset >= logStart ? log.damagedOffset : null;
  return { ...synced(log, logStart), logStart, damagedOffset };
}

export const withoutDeletedSegments = (log: Log): Log => ({
  ...log,
  epochs: log.epochs.map((epoch, at) => (at < log.logStart ? NO_EPOCH : epoch)),
});

type LogView = MismatchedFollower["log"] & { readonly writtenEnd: Offset };

/** The log as the product's functions read it. @param leaderEpoch  of a leader, whose epoch may have no record yet. */
export function viewOf(log: Log, leaderEpoch: LeaderEpoch = NO_EPOCH): LogView {
  const [copyStart, logEnd] = [copyStartOf(log), endOf(log)];
  const cache = new LeaderEpochCache();
  for (const [at, epoch] of [...log.epochs, leaderEpoch].entries()) cache.assign(epoch, offset(at));
  return {
    copyStart,
    logStart: log.logStart,
    localStart: log.logStart,
    logEnd,
    writtenEnd: logEnd,
    lastEpoch: lastEpochOf(log),
    damage: { ranges: damagedRangesOf(log) },
    compaction: { supersededEnd: FIRST_OFFSET },
    epochAt: (at) => cache.epochAt(at),
    epochStart: (epoch) => cache.startOf(epoch),
    endOffsetFor: (epoch) => cache.endOffsetFor(epoch, { logStart: copyStart, logEnd }),
  };
}
