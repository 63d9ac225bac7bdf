import { FIRST_OFFSET, lowerOffset, type Offset } from "#base/ids.ts";
import { withSegments } from "../../remote/upload/draft-state.ts";
import { commonEnd } from "../../remote/upload/log-agreement.ts";
import type { BundleRun, History, PartitionBackup } from "../format/restore-point.ts";
import type { BackupTerm } from "./backup-term.ts";
import { type CompactionGuard, compactedEnd, EXPIRED_GUARD, guardSince } from "./compaction-guard.ts";
import { type KnownHistory, putManifest, unreadHistory } from "./manifests.ts";
import { tailBelow } from "./tail-state.ts";

/** A partition's entry in the previous restore point. */
export interface PreviousEntry {
  readonly entry: PartitionBackup;
  /** When its end offset was taken; null if the entry is older than the restore point. */
  readonly timeMs: number | null;
}

/** The stored records that a new leader builds on. */
export interface Continuation {
  readonly history: KnownHistory | null;
  readonly tail: readonly BundleRun[];
  /** An earlier leader has deleted the records below this offset, even if this replica still has them. */
  readonly logStartMin: Offset;
  readonly guard: CompactionGuard;
}

const NOTHING: Continuation = { history: null, tail: [], logStartMin: FIRST_OFFSET, guard: EXPIRED_GUARD };

/** The part of the previous entry that agrees with the leader's log. Rejects with ObjectStoreError. */
export async function continueFrom(term: BackupTerm, previous: PreviousEntry | null): Promise<Continuation> {
  if (previous === null) return NOTHING;
  const { entry, timeMs } = previous;
  const agreedEnd = commonEnd(term.replica.log, { ...entry, id: entry });
  if (agreedEnd < entry.endOffset) return await commonPrefix(term, entry, agreedEnd);
  return {
    history: entry.history && unreadHistory(entry.history, entry.logStart),
    tail: entry.tail,
    logStartMin: entry.logStart,
    guard: timeMs === null ? EXPIRED_GUARD : guardSince(term, timeMs),
  };
}

async function commonPrefix(term: BackupTerm, entry: PartitionBackup, agreedEnd: Offset): Promise<Continuation> {
  const fields = { ...term.names, commonEnd: agreedEnd, backupEnd: entry.endOffset };
  term.context.logger.warn("the backup has records that the leader lacks; later restore points omit them", fields);
  // The stored batches may have been compacted in favour of the records that were lost.
  if (term.replica.config.isCompacted || compactedEnd(term) > 0) return NOTHING;
  const tail = tailBelow(entry.tail, agreedEnd);
  if (entry.history === null) return { ...NOTHING, tail };
  const historyEnd = await settledEnd(term, agreedEnd);
  // Below its first leader epoch, the entry does not say whether the log agrees.
  const isCompared = agreedEnd > (entry.epochs[0]?.startOffset ?? agreedEnd);
  if (isCompared && entry.history.endOffset <= historyEnd) {
    return { ...NOTHING, history: unreadHistory(entry.history, entry.logStart), tail };
  }
  return { ...NOTHING, history: await shortened(term, entry.history, historyEnd) };
}

/**
 * A footer states the outcome of its transactions. A transaction that has lost its marker may end differently now, so
 * no remote segment may reach into it.
 */
async function settledEnd(term: BackupTerm, agreedEnd: Offset): Promise<Offset> {
  const { log, lastStableOffset } = term.replica;
  const aborted = agreedEnd < log.logEnd ? await log.abortedBetween(agreedEnd, log.logEnd) : [];
  term.check();
  const stableEnd = lowerOffset(agreedEnd, lastStableOffset);
  return aborted.reduce((end, { firstOffset }) => lowerOffset(end, firstOffset), stableEnd);
}

async function shortened(term: BackupTerm, history: History, endMax: Offset): Promise<KnownHistory | null> {
  // Tiered storage shortens its own manifests.
  if (history.manifest.generation !== term.context.generation) return null;
  const manifest = await term.context.manifests.read(term.replica, history.manifest);
  if (typeof manifest === "string") return null;
  const end = lowerOffset(endMax, commonEnd(term.replica.log, manifest));
  const segments = manifest.segments.filter(({ endOffset }) => endOffset <= end);
  return segments.length === 0 ? null : await putManifest(term, withSegments(manifest, segments), EXPIRED_GUARD);
}
