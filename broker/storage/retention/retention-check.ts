import { claimedTimestampOf, maxTimestampOf, modifiedMsOf, type TimedLog } from "../read/log-times.ts";
import { deletableSegments, type RetentionLimits, type RetentionSegment } from "./retention.ts";
import type { Segment } from "../segment.ts";

type Times = Pick<RetentionSegment, "maxTimestampMs" | "modifiedMs">;

/** How many of the oldest segments can be deleted. Timestamps and sizes that justify a deletion are verified first. */
export async function countDeletable(log: TimedLog, limits: RetentionLimits): Promise<number> {
  const { retentionMs, retentionBytes, nowMs } = limits;
  const segments = [...log.segments];
  const totalBytes = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const exceedsSize = retentionBytes >= 0 && totalBytes - segments[0]!.sizeBytes >= retentionBytes;
  const summaries: RetentionSegment[] = [];
  let mayBeOld = retentionMs >= 0;
  for (const [index, segment] of segments.entries()) {
    const { baseOffset, endOffset } = segment;
    const times: Times = mayBeOld
      ? await timesOf(log, { segment, next: segments[index + 1] }, limits)
      : { maxTimestampMs: nowMs };
    mayBeOld &&= nowMs - times.maxTimestampMs > retentionMs;
    const sizeBytes = exceedsSize ? await log.reader.verifiedBytes(segment) : segment.sizeBytes;
    // An empty segment stops retention by size, but one whose records are lost must not.
    summaries.push({ sizeBytes: Math.max(sizeBytes, endOffset > baseOffset ? 1 : 0), endOffset, ...times });
  }
  return deletableSegments(summaries, exceedsSize ? limits : { ...limits, retentionBytes: -1 });
}

async function timesOf(
  log: TimedLog,
  { segment, next }: { segment: Segment; next: Segment | undefined },
  { nowMs, retentionMs }: RetentionLimits,
): Promise<Times> {
  if (segment.endOffset === segment.baseOffset) return { maxTimestampMs: -1 };
  // A wrong timestamp within the retention period only postpones the verification until it has expired.
  const claimedMs = await claimedTimestampOf(segment);
  if (claimedMs <= nowMs && nowMs - claimedMs <= retentionMs) return { maxTimestampMs: claimedMs };
  const { timestampMs, isComplete } = await maxTimestampOf(log, segment);
  if (isComplete && timestampMs >= 0) return { maxTimestampMs: timestampMs };
  const modifiedMs = await modifiedMsOf(log, segment);
  if (isComplete) return { maxTimestampMs: timestampMs, modifiedMs };
  // The damaged records were appended before the last write to the next segment, even if they had a file of their own.
  const nextMs = next === undefined ? null : await modifiedMsOf(log, next);
  return { maxTimestampMs: Math.max(timestampMs, modifiedMs ?? nowMs, nextMs ?? -1) };
}
