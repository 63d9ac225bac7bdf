import type { Offset } from "#base/ids.ts";
import { cleanableCount, groupSegments } from "../../storage/compaction/compaction-plan.ts";
import type { LogConfig } from "../../storage/log-config.ts";
import { type Manifest, type RemoteSegment, retentionTimeOf } from "../../remote/format/manifest.ts";

/** Retention deletes whole remote segments, so a merged one spans at most this fraction of either retention limit. */
const RETENTION_FRACTION = 1 / 8;

type Listed = Pick<Manifest, "segments" | "endOffset" | "cleanedEnd">;

export interface PlanLimits {
  readonly config: Pick<LogConfig, "deletesOld" | "retentionMs" | "retentionBytes">;
  /** `remote.log.segment.bytes`. */
  readonly segmentBytes: number;
}

/** The remote segments, oldest first, that `min.compaction.lag.ms` allows to compact. */
export function cleanableSegments(
  { segments, endOffset }: Listed,
  limits: { readonly minLagMs: number; readonly nowMs: number },
): RemoteSegment[] {
  // Only stable records are uploaded.
  return segments.slice(0, cleanableCount(segments, { ...limits, lastStableOffset: endOffset }));
}

export const dirtySegments = (segments: readonly RemoteSegment[], cleanedEnd: Offset): RemoteSegment[] =>
  segments.filter(({ endOffset }) => endOffset > cleanedEnd);

/** Splits consecutive remote segments into groups that may each become one remote segment. */
export function groupsOf(segments: readonly RemoteSegment[], limits: PlanLimits): RemoteSegment[][] {
  return periodsOf(segments, limits).flatMap((period) => groupSegments(period, groupBytesOf(limits)));
}

/**
 * The first run of at least `countMin` remote segments that fit into one; null if there is none. No source has more
 * than half of the bytes, so a byte is rewritten only when its remote segment at least doubles.
 */
export function mergeableRun(
  { segments, cleanedEnd }: Listed,
  limits: PlanLimits & { readonly countMin: number },
): RemoteSegment[] | null {
  // A footer below `cleanedEnd` may list an aborted transaction whose marker compaction has removed from the next
  // remote segment. In a merged one, that entry would hide the producer's committed records.
  const uncompacted = segments.filter(({ baseOffset }) => baseOffset >= cleanedEnd);
  for (const group of groupsOf(uncompacted, limits)) {
    let sizeBytes = 0;
    let largestBytes = 0;
    let start = -1;
    for (let at = group.length - 1; at >= 0; at--) {
      sizeBytes += group[at]!.sizeBytes;
      largestBytes = Math.max(largestBytes, group[at]!.sizeBytes);
      if (group.length - at >= limits.countMin && 2 * largestBytes <= sizeBytes) start = at;
    }
    if (start >= 0) return group.slice(start);
  }
  return null;
}

function groupBytesOf({ config: { deletesOld, retentionBytes }, segmentBytes }: PlanLimits): number {
  return deletesOld && retentionBytes >= 0 ? Math.min(segmentBytes, retentionBytes * RETENTION_FRACTION) : segmentBytes;
}

/** The periods are fixed, so that repeated merges cannot keep old records with ever newer ones. */
function periodsOf(segments: readonly RemoteSegment[], { config }: PlanLimits): (readonly RemoteSegment[])[] {
  if (!config.deletesOld || config.retentionMs < 0) return [segments];
  const periodMs = Math.max(1, config.retentionMs * RETENTION_FRACTION);
  const periodOf = (segment: RemoteSegment): number => Math.floor(retentionTimeOf(segment) / periodMs);
  const periods: RemoteSegment[][] = [];
  for (const segment of segments) {
    const last = periods.at(-1);
    if (last !== undefined && periodOf(last[0]!) === periodOf(segment)) last.push(segment);
    else periods.push([segment]);
  }
  return periods;
}
