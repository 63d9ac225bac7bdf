import { isTidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { hasCompactionDeadline } from "../log-config.ts";
import type { LogCore } from "../log-core.ts";
import { claimedTimestampOf, modifiedMsOf } from "../read/log-times.ts";
import { type Segment, segmentHolding } from "../segment.ts";
import { rollIfRoom } from "./spare-room.ts";

export interface LocalRetentionOptions {
  readonly nowMs: number;
  readonly highWatermark: Offset;
  /** Every segment counts as expired, whatever `local.retention.*` says. */
  readonly isShortOfSpace: boolean;
}

/** See PartitionLog.localRetentionEnd. */
export async function localRetentionEnd(log: LogCore, options: LocalRetentionOptions): Promise<Offset> {
  const expiredEnd = await expiredEndOf(log, options);
  if (expiredEnd === log.ends.logEnd || isAllDeleted(log) || hasErasedRecords(log)) await rollIfDue(log);
  const remote = log.tiers?.remote;
  if (remote === undefined || log.turns.isCutting) return log.localStart;
  const end = boundaryBelow(log, lowerOffset(lowerOffset(expiredEnd, options.highWatermark), remote.endOffset));
  return higherOffset(higherOffset(end, remote.cleanedEnd), log.localStart);
}

/** The highest end of a segment that is at most `offset`. */
const boundaryBelow = ({ ends, segments }: LogCore, offset: Offset): Offset =>
  offset >= ends.logEnd ? ends.logEnd : (segmentHolding(segments, offset)?.baseOffset ?? FIRST_OFFSET);

/** A follower applies no total retention, so nothing else closes an active segment that the leader has deleted. */
const isAllDeleted = ({ ends, config }: LogCore): boolean => config.tiering !== null && ends.logStart === ends.logEnd;

/** The active segment still has records that the store has compacted, and `max.compaction.lag.ms` bounds their life. */
const hasErasedRecords = ({ config, tiers, active }: LogCore): boolean =>
  hasCompactionDeadline(config) && tiers !== null && active.baseOffset < tiers.remote.cleanedEnd;

/**
 * An active segment that has expired is closed, so that it is uploaded and can be dropped while appends continue. While
 * an earlier segment waits for its upload, another roll would only add small files.
 */
async function rollIfDue(log: LogCore): Promise<void> {
  const isDue = (): boolean => {
    const { active, config, tiers, segments } = log;
    const uploadedEnd = tiers?.remote.endOffset ?? FIRST_OFFSET;
    if (active.baseOffset < uploadedEnd || isAllDeleted(log)) return true;
    return config.tiering?.isCopyDisabled === false && (active.baseOffset === uploadedEnd || segments.length === 1);
  };
  if (!log.turns.isCutting && isDue()) await rollIfRoom(log, isDue);
}

/** The end of the oldest segments that have expired locally. The store has a copy, so nothing is verified first. */
async function expiredEndOf(log: LogCore, { nowMs, isShortOfSpace }: LocalRetentionOptions): Promise<Offset> {
  const { tiering } = log.config;
  if (tiering === null || log.isClosed || log.failure !== null) return FIRST_OFFSET;
  if (isShortOfSpace) return log.ends.logEnd;
  const { localRetentionMs, localRetentionBytes } = tiering;
  const find = async (): Promise<Offset> => {
    const segments = log.isClosed ? [] : [...log.segments];
    let keptBytes = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    let end = FIRST_OFFSET;
    for (const segment of segments) {
      const { endOffset, sizeBytes } = segment;
      keptBytes -= sizeBytes;
      const isSurplus = sizeBytes === 0 || (localRetentionBytes >= 0 && keptBytes >= localRetentionBytes);
      if (!isSurplus && (localRetentionMs < 0 || (await ageMsOf(log, segment, nowMs)) <= localRetentionMs)) break;
      end = endOffset;
    }
    return end;
  };
  try {
    return await log.turns.run(find);
  } catch (error) {
    // The scrub reports files that cannot be read, and a failed log has told its listener.
    if (!isTidemarkError(error) && error !== log.failure) throw error;
    return FIRST_OFFSET;
  }
}

/** Timestamps that lie in the future, or are missing, are replaced by the time of the last write. */
async function ageMsOf(log: LogCore, segment: Segment, nowMs: number): Promise<number> {
  if (segment.writtenBytes < segment.sizeBytes) return 0;
  const timestampMs = await claimedTimestampOf(segment);
  if (timestampMs >= 0 && timestampMs <= nowMs) return nowMs - timestampMs;
  return nowMs - ((await modifiedMsOf(log, segment)) ?? nowMs);
}
