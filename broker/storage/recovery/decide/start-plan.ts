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
  const { checkpoint, cut, firstBase, snapshots } = log;
  const lostFrom = lostStart(log);
  const checkpointed = checkpoint?.recoveryPoint ?? FIRST_OFFSET;
  const recoveryPoint = lowerOffset(checkpointed, unissuedTail(log)?.from ?? checkpointed);
  // The checkpoint may be older than the last move of the local log start, which has flushed the log up to there.
  let trusted = higherOffset(lowerOffset(recoveryPoint, cut?.cutAt ?? recoveryPoint), droppedEnd(log.tiers));
  // Without `remote-state`, this snapshot shows that the log was flushed before its first segments were dropped.
  if (lostFrom !== null && log.isTiered && snapshots.includes(firstBase)) trusted = higherOffset(trusted, firstBase);
  // A snapshot is written after the records below it are synced. An interrupted truncation leaves old snapshots.
  const snapshot = log.names.has(CUT_NAME) ? 0 : (snapshots.at(-1) ?? 0);
  const syncedEnd = offset(Math.max(trusted, snapshot, checkpoint?.syncedEnd ?? 0));
  const isClean = wasClosed(log, log.lastBase);
  return { lostFrom, trusted, syncedEnd, isClean, mustRewrite: hasFailed(log) && !isClean };
}

/** The log start is never inferred from missing files. */
function lostStart(log: StoredLog): Offset | null {
  const { firstBase, tiers } = log;
  const start = log.isTiered ? expectedLocalStart(log) : expectedStart(log);
  if (start === null || start >= firstBase) return null;
  // A follower that restarts its log at its leader's log start first empties its epochs, and checkpoints later.
  // That also removes `remote-state`.
  const epochs = tiers === null ? (log.epochs.checkpoint ?? log.epochs.copy) : null;
  const origin = epochs === null ? start : (epochs.entries()[0]?.[1] ?? firstBase);
  return origin < firstBase ? higherOffset(start, origin) : null;
}

/** No record from this offset on was deleted, unless the leader epochs start later. Null if that is unknown. */
function expectedStart(log: StoredLog): Offset | null {
  const { isNewerThanCheckpoint = false, isOfThisVersion = false } = log;
  // A log start is checkpointed before records are deleted, so a log that is newer than the checkpoint has none.
  // Older versions do not keep that order, and write no copy of the epochs.
  if (isNewerThanCheckpoint) return isOfThisVersion || log.epochs.copy !== null ? FIRST_OFFSET : null;
  return hasVerifiedStart(log) ? storedStart(log, log.firstBase) : null;
}

/** A log start that is inferred from the first segment would hide everything that is only in the object store. */
function expectedLocalStart(log: StoredLog): Offset {
  const logStart = expectedStart(log) ?? storedStart(log, log.firstBase) ?? FIRST_OFFSET;
  return higherOffset(higherOffset(logStart, log.tiers?.logStart ?? FIRST_OFFSET), droppedEnd(log.tiers));
}

const hasVerifiedStart = ({ checkpoint }: StoredLog): boolean =>
  checkpoint?.isVerified === true || checkpoint?.isStartVerified === true;

/** The checkpointed log start; null if the log was restarted below it, or there is none. */
export function storedStart(log: StoredLog, firstBase: Offset): Offset | null {
  const { checkpoint, cut, tiers } = log;
  if (checkpoint === null) return null;
  const { logStart, isStartConfirmed = true } = checkpoint;
  // A version without tiered storage may have taken the first local segment for the log start, and checkpointed it.
  const isInferred = logStart === firstBase && !(hasVerifiedStart(log) && isStartConfirmed);
  if (isInferred && tiers !== null && firstBase <= tiers.localStart) return null;
  return cut !== null && cut.cutAt < logStart && logStart <= cut.logStart ? null : logStart;
}
