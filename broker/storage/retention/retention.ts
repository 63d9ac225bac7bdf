import type { Offset } from "#base/ids.ts";
import type { LogConfig } from "../log-config.ts";

/** One segment as retention sees it. */
export interface RetentionSegment {
  readonly sizeBytes: number;
  /**
   * Greatest timestamp of its records; −1 when it holds none or none is known: then it goes with those behind it, and
   * when it was written long ago.
   */
  readonly maxTimestampMs: number;
  /** When it was written last, where no timestamp is known; null: it was not looked up. */
  readonly modifiedMs?: number | null;
  /** Offset after its last record. */
  readonly endOffset: Offset;
}

export interface RetentionLimits {
  /** −1 = for ever. */
  readonly retentionMs: number;
  /** −1 = without bound. */
  readonly retentionBytes: number;
  /** Segments with uncommitted records do not count towards `retentionBytes`, as in RemoteRetention. */
  readonly isTiered?: boolean;
  readonly logStart: Offset;
  readonly highWatermark: Offset;
  readonly nowMs: number;
}

export interface ExpiryOptions {
  readonly highWatermark: Offset;
  readonly nowMs: number;
  /** The records below this offset are known to be deleted. */
  readonly deletedEnd?: Offset;
  /** `retention.ms` and `retention.bytes` do not apply, as on the follower of a tiered topic. */
  readonly isDeletedOnly?: boolean;
  readonly producerIdExpirationMs?: number;
}

interface RetentionMoment extends Pick<ExpiryOptions, "highWatermark" | "nowMs" | "isDeletedOnly"> {
  readonly logStart: Offset;
  /** The max timestamp in the object store, if records exist only there; otherwise −1. */
  readonly remoteMs?: number;
}

/** As a topic's settings say: without `delete` in `cleanup.policy`, records go by the log start alone. */
export function retentionLimits(
  { deletesOld, retentionMs, retentionBytes, tiering }: LogConfig,
  { logStart, highWatermark, nowMs, isDeletedOnly = false, remoteMs = -1 }: RetentionMoment,
): RetentionLimits {
  const applies = deletesOld && !isDeletedOnly;
  // A log start above a local segment also deletes the records that are only in the store, which may be newer.
  const hasNewerRemote = remoteMs >= 0 && nowMs - remoteMs <= retentionMs;
  return {
    retentionMs: applies && !hasNewerRemote ? retentionMs : -1,
    retentionBytes: applies ? retentionBytes : -1,
    isTiered: tiering !== null,
    logStart,
    highWatermark,
    nowMs,
  };
}

/**
 * How many segments, oldest first, may go: those that are too old, those without which `retentionBytes` are still left,
 * and those wholly below the log start. A segment with a record at or above the high watermark never goes. The active
 * segment (the last) counts as any other; a log that deletes it rolls first.
 * Source: Kafka's retention.ms and retention.bytes.
 */
export function deletableSegments(segments: readonly RetentionSegment[], limits: RetentionLimits): number {
  const count = Math.max(tooOld(segments, limits), tooMuch(segments, limits), belowStart(segments, limits.logStart));
  const committed = prefixLength(segments, (segment) => segment.endOffset <= limits.highWatermark);
  return Math.min(count, committed);
}

function tooOld(segments: readonly RetentionSegment[], limits: RetentionLimits): number {
  if (limits.retentionMs < 0) return 0;
  const isTooOld = ({ maxTimestampMs }: RetentionSegment): boolean =>
    limits.nowMs - maxTimestampMs > limits.retentionMs;
  const prefix = segments.slice(0, prefixLength(segments, isTooOld));
  // One without a time is as old as those behind it, which compaction may have left nothing else of.
  return (
    prefix.findLastIndex((segment) => (segment.maxTimestampMs >= 0 ? true : wasWrittenBefore(segment, limits))) + 1
  );
}

/** As Kafka takes the file's time where the records have none. */
const wasWrittenBefore = ({ modifiedMs }: RetentionSegment, { nowMs, retentionMs }: RetentionLimits): boolean =>
  typeof modifiedMs === "number" && nowMs - modifiedMs > retentionMs;

function tooMuch(segments: readonly RetentionSegment[], limits: RetentionLimits): number {
  if (limits.retentionBytes < 0) return 0;
  const counted = limits.isTiered ? segments.filter(({ endOffset }) => endOffset <= limits.highWatermark) : segments;
  let excessBytes = counted.reduce((sum, segment) => sum + segment.sizeBytes, 0) - limits.retentionBytes;
  return prefixLength(segments, (segment) => {
    excessBytes -= segment.sizeBytes;
    return segment.sizeBytes > 0 && excessBytes >= 0;
  });
}

const belowStart = (segments: readonly RetentionSegment[], logStart: Offset): number =>
  // The active segment stays for this reason: a log that starts at its end is an empty one, not one to roll.
  prefixLength(segments.slice(0, -1), (segment) => segment.endOffset <= logStart);

function prefixLength<T>(list: readonly T[], holds: (item: T) => boolean): number {
  const index = list.findIndex((item) => !holds(item));
  return index < 0 ? list.length : index;
}
