import type { LeaderEpoch, Offset } from "#base/ids.ts";
import {
  baseOffsetOf,
  batchEnd,
  hasValidCrc,
  lastOffsetDeltaOf,
  lastOffsetOf,
  leaderEpochOf,
  MAGIC_V2,
  magicOf,
  newestTimestampOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import type { BatchPlace, RollLimits, Segment } from "../segment.ts";

export type FollowerAppend =
  { readonly kind: "appended" } | { readonly kind: "corrupt"; readonly reason: string } | { readonly kind: "gap" };

export const placeOf = (bytes: Uint8Array, at: number): BatchPlace => ({
  lastOffset: lastOffsetOf(bytes, at),
  maxTimestampMs: newestTimestampOf(bytes, at),
  sizeBytes: sizeBytesOf(bytes, at),
});

/** The end of the whole batches from `start` on that `segment` can take. The log must roll for the next batch. */
export function runEnd(
  bytes: Uint8Array,
  { start, segment, limits, nowMs }: { start: number; segment: Segment; limits: RollLimits; nowMs: number },
): number {
  let at = start;
  while (at < bytes.length) {
    const place = placeOf(bytes, at);
    if (segment.mustRollFor(place, { limits, nowMs, pendingBytes: at - start })) break;
    at += place.sizeBytes;
  }
  return at;
}

/** What is wrong with batches from a leader for a log that ends at `logEnd` in epoch `epoch`; null when nothing is. */
export function faultOfRun(bytes: Uint8Array, log: { logEnd: Offset; epoch: LeaderEpoch }): FollowerAppend | null {
  let next: number = log.logEnd;
  let { epoch } = log;
  for (let at = 0; at < bytes.length;) {
    const end = batchEnd(bytes, at, bytes.length);
    if (end < 0) return { kind: "corrupt", reason: "the batch is truncated" };
    if (magicOf(bytes, at) !== MAGIC_V2) return { kind: "corrupt", reason: `unsupported magic ${magicOf(bytes, at)}` };
    if (!hasValidCrc(bytes, at)) return { kind: "corrupt", reason: "the checksum is wrong" };
    if (lastOffsetDeltaOf(bytes, at) < 0)
      return { kind: "corrupt", reason: "the last offset is below the base offset" };
    if (baseOffsetOf(bytes, at) !== next) return { kind: "gap" };
    if (leaderEpochOf(bytes, at) < epoch) return { kind: "corrupt", reason: "the leader epoch decreases" };
    epoch = leaderEpochOf(bytes, at);
    next = lastOffsetOf(bytes, at) + 1;
    at = end;
  }
  return null;
}
