import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import type { Replica } from "../../replication/replica.ts";
import { bytesBetween } from "../../storage/bytes-between.ts";
import type { Segment } from "../../storage/segment.ts";

/** The stable records that are not in the store. */
export interface Backlog {
  readonly from: Offset;
  /** Where uploads may go to: the last stable offset, or less with `remote.copy.lag.*`. */
  readonly to: Offset;
  /** The end of the last closed local segment within the backlog; `from` if there is none. */
  readonly closedEnd: Offset;
  /** See `bytesBetween`. */
  readonly sizeBytes: number;
}

export interface BacklogOptions {
  /** The end of the remote segments. */
  readonly uploadedEnd: Offset;
  readonly nowMs: number;
  /** How long the leader has known the oldest record of the backlog. */
  readonly ageMs: number;
  readonly ignoresLag: boolean;
}

export function backlogOf(replica: Replica, options: BacklogOptions): Backlog {
  const { log, config } = replica;
  const from = higherOffset(options.uploadedEnd, log.logStart);
  const stableEnd = config.tiering?.isCopyDisabled === false ? replica.lastStableOffset : from;
  if (stableEnd <= from) return { from, to: from, closedEnd: from, sizeBytes: 0 };
  const first = log.segments.findLastIndex(({ baseOffset }) => baseOffset <= from);
  const segments = log.segments.slice(Math.max(0, first));
  const to = options.ignoresLag ? stableEnd : lowerOffset(stableEnd, lagEnd(replica, segments, options));
  if (to <= from) return { from, to: from, closedEnd: from, sizeBytes: 0 };
  const closedEnd = higherOffset(from, segments.findLast(({ baseOffset }) => baseOffset <= to)?.baseOffset ?? from);
  return { from, to, closedEnd, sizeBytes: bytesBetween(segments, { from, to }) };
}

/** The end of the local segments that have reached either lag. Source: KIP-1241. */
function lagEnd({ log, config }: Replica, segments: readonly Segment[], { nowMs, ageMs }: BacklogOptions): Offset {
  const { copyLagMs = 0, copyLagBytes = 0 } = config.tiering ?? {};
  if (copyLagMs === 0 || copyLagBytes === 0) return log.logEnd;
  let newerBytes = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  for (const { baseOffset, sizeBytes, maxTimestamp } of segments) {
    newerBytes -= sizeBytes;
    const timestampMs = maxTimestamp?.timestampMs ?? -1;
    // A timestamp in the future must not keep the segment on the disk.
    const segmentAgeMs = timestampMs >= 0 && timestampMs <= nowMs ? nowMs - timestampMs : ageMs;
    const isReached = (copyLagMs > 0 && segmentAgeMs >= copyLagMs) || (copyLagBytes > 0 && newerBytes >= copyLagBytes);
    if (!isReached) return baseOffset;
  }
  return log.logEnd;
}
