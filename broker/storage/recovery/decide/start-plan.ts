import { assert } from "#base/assert.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset, offset } from "#base/ids.ts";
import { CUT_NAME } from "../../files/file-names.ts";
import { droppedEnd, hasFailed, type StoredLog, unissuedTail, wasClosed } from "./stored-log.ts";

/** Where a log must start, and how much of it is trusted without a scan. */
export interface StartPlan {
  /** The segments from this offset up to the first one are missing, and become a damaged range. Null: none are. */
  readonly lostFrom: Offset | null;
  /** Below this everything was synced, with indexes and producer state, whatever happened since. */
  readonly trusted: Offset;
  /** Below this offset an unreadable batch is damage, and not a write that never reached the disk. */
  readonly syncedEnd: Offset;
  /** See `wasClosed`. */
  readonly isClean: boolean;
  /** A write or fsync is known to have failed, so the tail is written again before the scan; see `rewriteTail`. */
  readonly mustRewrite: boolean;
}

export type PlannedLog = StoredLog & StartPlan;

export function planStart(log: StoredLog): StartPlan {
  const lostFrom = lostStart(log);
  const trusted = trustedEndOf(log, { hasLostSegments: lostFrom !== null });
  const syncedEnd = higherOffset(trusted, recordedSyncedEndOf(log));
  const isClean = wasClosed(log, log.lastBase);
  assert(lostFrom === null || lostFrom < log.firstBase, "the missing segments precede the first segment");
  return { lostFrom, trusted, syncedEnd, isClean, mustRewrite: hasFailed(log) && !isClean };
}

/** Each of three sources proves that the log was flushed up to an offset, so the highest offset counts. */
function trustedEndOf(log: StoredLog, { hasLostSegments }: { hasLostSegments: boolean }): Offset {
  const byCheckpoint = validRecoveryPointOf(log);
  // The checkpoint may be older than the last move of the local log start, which has flushed the log up to there.
  const byRemoteState = droppedEnd(log.tiers);
  // A tiered log is flushed before its first segments are dropped. This snapshot is written at that time.
  const hasSnapshotOfDrop = hasLostSegments && log.isTiered && log.snapshots.includes(log.firstBase);
  const bySnapshot = hasSnapshotOfDrop ? log.firstBase : FIRST_OFFSET;
  return higherOffset(byCheckpoint, higherOffset(byRemoteState, bySnapshot));
}

/** The checkpointed recovery point covers neither batches of an unissued epoch nor offsets that were truncated. */
function validRecoveryPointOf(log: StoredLog): Offset {
  const checkpointed = log.checkpoint?.recoveryPoint ?? FIRST_OFFSET;
  const unissuedFrom = unissuedTail(log)?.from ?? checkpointed;
  const truncatedFrom = log.cut?.cutAt ?? checkpointed;
  return lowerOffset(checkpointed, lowerOffset(unissuedFrom, truncatedFrom));
}

/** The offset up to which the records were synced, though perhaps not their indexes. */
function recordedSyncedEndOf({ checkpoint, names, snapshots }: StoredLog): Offset {
  // A snapshot is written after the records below it are synced. An interrupted truncation leaves old snapshots.
  const mayHaveStaleSnapshots = names.has(CUT_NAME);
  const bySnapshot = mayHaveStaleSnapshots ? FIRST_OFFSET : (snapshots.at(-1) ?? FIRST_OFFSET);
  return offset(Math.max(bySnapshot, checkpoint?.syncedEnd ?? FIRST_OFFSET));
}

/** See `StartPlan.lostFrom`. Missing files alone do not prove that their records were deleted. */
function lostStart(log: StoredLog): Offset | null {
  const { firstBase, tiers } = log;
  const expected = log.isTiered ? expectedLocalStart(log) : expectedStart(log);
  if (expected === null || expected >= firstBase) return null;
  // A follower that resets its log to its leader's log start first empties its epochs, and checkpoints later.
  // That also removes `remote-state`.
  const mayHaveBeenReset = tiers === null;
  const epochs = log.epochs.checkpoint ?? log.epochs.copy;
  if (!mayHaveBeenReset || epochs === null) return expected;
  const firstEpochStart = epochs.entries()[0]?.[1] ?? firstBase;
  const hadEarlierRecords = firstEpochStart < firstBase;
  return hadEarlierRecords ? higherOffset(expected, firstEpochStart) : null;
}

/** No record from this offset on was deleted, unless the leader epochs start later. Null if that is unknown. */
function expectedStart(log: StoredLog): Offset | null {
  const { isNewerThanCheckpoint = false, isOfThisVersion = false } = log;
  // A log start is checkpointed before records are deleted, so a log that is newer than the checkpoint has none.
  // Older versions do not keep that order, and write no copy of the epochs.
  const checkpointsBeforeDeleting = isOfThisVersion || log.epochs.copy !== null;
  if (isNewerThanCheckpoint) return checkpointsBeforeDeleting ? FIRST_OFFSET : null;
  return hasVerifiedStart(log) ? storedStart(log, log.firstBase) : null;
}

/** A log start that is inferred from the first segment would hide everything that is only in the object store. */
function expectedLocalStart(log: StoredLog): Offset {
  const byCheckpoint = expectedStart(log) ?? storedStart(log, log.firstBase) ?? FIRST_OFFSET;
  const byRemoteState = log.tiers?.logStart ?? FIRST_OFFSET;
  const logStart = higherOffset(byCheckpoint, byRemoteState);
  return higherOffset(logStart, droppedEnd(log.tiers));
}

const hasVerifiedStart = ({ checkpoint }: StoredLog): boolean =>
  checkpoint?.isVerified === true || checkpoint?.isStartVerified === true;

/** The checkpointed log start; null if the log was reset below it, or there is none. */
export function storedStart(log: StoredLog, firstBase: Offset): Offset | null {
  const { checkpoint, cut, tiers } = log;
  if (checkpoint === null) return null;
  const { logStart, isStartConfirmed = true } = checkpoint;
  // A version without tiered storage may have taken the first local segment for the log start, and checkpointed it.
  const isProven = hasVerifiedStart(log) && isStartConfirmed;
  const mayBeInferred = logStart === firstBase && !isProven;
  const tieringExplainsFirstBase = tiers !== null && firstBase <= tiers.localStart;
  if (mayBeInferred && tieringExplainsFirstBase) return null;
  // `cut.logStart` was in effect before the cut. A checkpoint that has no higher log start may precede the cut.
  const wasResetBelow = cut !== null && cut.cutAt < logStart && logStart <= cut.logStart;
  return wasResetBelow ? null : logStart;
}
