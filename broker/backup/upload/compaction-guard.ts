import { FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import { lastOffsetDeltaOf, recordsCountOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import type { BackupTerm } from "./backup-term.ts";

/*
 * The log cleaner does not wait for backup. If it removed a tombstone or a marker above the uploaded offsets, the
 * backup would keep the old value, or an open transaction, forever. The cleaner removes either only
 * `delete.retention.ms` after a run that has removed those records, so backup is safe for as long as a consumer is.
 */

/** Says until when an upload may continue with compacted batches. */
export interface CompactionGuard {
  /** No run that counts from an earlier time has compacted the records that follow the uploaded ones. */
  readonly sinceMs: number;
  readonly deleteRetentionMs: number;
  /** `LogCompaction.rewrites` at that time; −1 if it is unknown. */
  readonly rewrites: number;
}

/** Accepts no compacted batch. */
export const EXPIRED_GUARD: CompactionGuard = { sinceMs: Number.NEGATIVE_INFINITY, deleteRetentionMs: 0, rewrites: -1 };

/** For an upload that continues nothing, or nothing that the log cleaner has passed. */
export function newGuard({ context, replica }: BackupTerm): CompactionGuard {
  const { runningSinceMs, rewrites } = replica.log.compaction;
  const { deleteRetentionMs } = replica.config;
  return { sinceMs: runningSinceMs ?? context.clock.now(), deleteRetentionMs, rewrites };
}

/** For records that were committed after `sinceMs` by another broker's clock. Half the time is left for clock skew. */
export function guardSince({ replica }: BackupTerm, sinceMs: number): CompactionGuard {
  return { sinceMs, deleteRetentionMs: replica.config.deleteRetentionMs / 2, rewrites: -1 };
}

/**
 * Records below this offset may have been removed in favour of other records below it. A follower does not know how far
 * the batches that it copied were compacted, so this is at least the start of the leader epoch.
 */
export function compactedEnd({ replica, epochStart }: BackupTerm): Offset {
  const { supersededEnd } = replica.log.compaction;
  return replica.config.isCompacted || supersededEnd > 0 ? higherOffset(supersededEnd, epochStart) : FIRST_OFFSET;
}

/** Grows when compaction removes records in either tier. NaN during a run, which counts a rewrite before its effect. */
export function compactionMark({ replica: { log } }: BackupTerm): number {
  return log.compaction.runningSinceMs === null ? log.compaction.rewrites + (log.remote?.cleanedEnd ?? 0) : Number.NaN;
}

/** The guard of an upload that has reached `end`. */
export function renewedGuard(term: BackupTerm, guard: CompactionGuard, end: Offset): CompactionGuard {
  const compacted = compactedEnd(term);
  // A repair may bring batches that another replica has compacted at any time.
  if (compacted > 0 && term.replica.log.damage.firstFrom(end) !== undefined) return EXPIRED_GUARD;
  return compacted <= end ? newGuard(term) : guard;
}

/** Whether compacted batches that were just read at `from` still have every tombstone and marker that matters. */
export function acceptsCompacted(term: BackupTerm, guard: CompactionGuard, from: Offset): boolean {
  const { log, config } = term.replica;
  if (compactedEnd(term) <= from || guard.rewrites === log.compaction.rewrites) return true;
  return term.context.clock.now() < guard.sinceMs + Math.min(guard.deleteRetentionMs, config.deleteRetentionMs);
}

/** Whether a batch has fewer records than offsets. */
export function hasCompactedBatch(views: readonly Uint8Array[]): boolean {
  for (const view of views) {
    for (let at = 0; at < view.length; at += sizeBytesOf(view, at)) {
      if (recordsCountOf(view, at) <= lastOffsetDeltaOf(view, at)) return true;
    }
  }
  return false;
}
