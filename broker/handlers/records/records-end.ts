/* Finds where a partition's records end, before the markers, aborted batches and empty batches that may follow them. */
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { ReadableBatches } from "#protocol/records/readable-batches.ts";
import { baseOffsetOf, batchPositions, lastOffsetOf, recordsCountOf } from "#protocol/records/record-batch.ts";
import type { HostedReplica } from "../../replication/hosted-replica.ts";

type Isolation = "stable" | "highWatermark";

/** Offsets without a record for consumers. `to` is exclusive. */
interface Gap {
  readonly from: number;
  readonly to: number;
  /** A record is known to precede the gap. */
  readonly isComplete: boolean;
}

/** The offsets of one step grow to this number, so that a large aborted transaction takes few reads. */
const SPAN_MAX = 4096;
const READ_BYTES = 64 * 1024;

/** The latest results. Committed batches do not change within a leader epoch, so all groups and clients share them. */
const known = new WeakMap<HostedReplica, { readonly epoch: LeaderEpoch } & { [isolation in Isolation]?: Gap }>();

interface Search {
  readonly readsCommitted: boolean;
  /** The search stops at this offset. */
  readonly from: number;
  /** The search stops when this is false, and the next search continues it. */
  readonly hasTime: () => boolean;
}

/**
 * An offset from which there is no record up to the last stable offset, or up to the high watermark. It directly
 * follows a record, unless the search has stopped early or the log cannot be read now.
 */
export async function findRecordsEnd(replica: HostedReplica, search: Search): Promise<Offset> {
  const { lastStableOffset, highWatermark, leaderEpoch: epoch } = replica;
  const upTo = search.readsCommitted || lastStableOffset === highWatermark ? "stable" : "highWatermark";
  const end = upTo === "stable" ? lastStableOffset : highWatermark;
  const results = known.get(replica)?.epoch === epoch ? known.get(replica)! : { epoch };
  known.set(replica, results);
  const before = results[upTo];
  const { log } = replica;
  // Only the first search of a leader epoch reads a log without transactions, which may end with an older marker.
  if (!log.producers.hasMarkers && before !== undefined && before.to < end) return end;
  let gap: Gap = { from: end, to: end, isComplete: false };
  for (let span = 1; ; span = Math.min(4 * span, SPAN_MAX)) {
    if (before !== undefined && !gap.isComplete && before.from <= gap.from && gap.from <= before.to) {
      gap = { ...before, to: end };
    }
    // A download from the object store is worth its cost only if the log is known to have markers.
    const floor = Math.max(search.from, log.logStart, log.producers.hasMarkers ? 0 : log.localStart);
    if (gap.isComplete || gap.from <= floor || !search.hasTime()) break;
    const longer = await extended(replica, gap, {
      from: Math.max(floor, gap.from - span),
      upTo,
      hasTime: search.hasTime,
    });
    if (longer === null) break;
    gap = longer;
  }
  if (gap.isComplete || gap.from < end) results[upTo] = gap;
  return gap.from as Offset;
}

/** Reads the batches from `from` to the gap. Null if they cannot be read now, or not in time. */
async function extended(
  replica: HostedReplica,
  gap: Gap,
  { from, upTo, hasTime }: Pick<Search, "from" | "hasTime"> & { readonly upTo: Isolation },
): Promise<Gap | null> {
  let result = { ...gap, from };
  for (let next = from; next < gap.from;) {
    if (next > from && !hasTime()) return null;
    // A read returns at least one batch.
    const maxBytes = gap.from - next === 1 ? 1 : READ_BYTES;
    const read = await replica.read(next as Offset, { maxBytes, upTo, isUncounted: true });
    if (read.kind === "refused" || read.chunks.length === 0) return null;
    const readable = new ReadableBatches(read.aborted);
    for (const chunk of read.chunks) {
      for (const at of batchPositions(chunk)) {
        next = lastOffsetOf(chunk, at) + 1;
        const hasRecords = readable.has(chunk, at) && recordsCountOf(chunk, at) > 0;
        const baseOffset = baseOffsetOf(chunk, at);
        if (hasRecords && baseOffset < gap.from) result = { ...gap, from: next, isComplete: true };
        else if (!result.isComplete && baseOffset < result.from) result = { ...result, from: baseOffset };
      }
    }
  }
  return result;
}
