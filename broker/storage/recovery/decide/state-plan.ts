import { NO_ITEMS } from "#base/empty.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { type OffsetRanges, rangesWithin } from "#base/offset-ranges.ts";
import { CHECKED_SUFFIX, CUT_NAME, EPOCHS_NAME } from "../../files/file-names.ts";
import { LeaderEpochCache } from "../../leader-epoch-cache.ts";
import { adoptRemoteEpochs, firstReadable, lowestLogStart, type Tiers, tiersBelow } from "../../remote/tiers-state.ts";
import { type Cut, hasMark } from "./log-marks.ts";
import { type PlannedLog, storedStart } from "./start-plan.ts";
import { hasFailed } from "./stored-log.ts";

/** The state of a recovered log, besides its segments and producers. */
export interface RecoveredState {
  readonly epochs: LeaderEpochCache;
  /** Offsets of the snapshot files, rising. */
  readonly snapshots: readonly Offset[];
  readonly logStart: Offset;
  readonly tiers: Tiers | null;
  readonly recoveryPoint: Offset;
  /** Whether a file with the epochs must be saved again. Even if not, the copy may have an epoch without records. */
  readonly areEpochsDirty: boolean;
  /** What `leader-epoch-checkpoint` has. Null if it is missing or damaged. */
  readonly checkpointedEpochs: LeaderEpochCache | null;
  /** What the copy of the epochs has, if only that file has the latest epoch. */
  readonly unsavedEpochs?: LeaderEpochCache | undefined;
  /** Only a kill has interrupted the background save of the epochs: their copy is current, and in the page cache. */
  readonly mayResumeEpochSave?: boolean;
  /** The truncation that overrides the broker's checkpoint. */
  readonly cut: Cut | null;
  /** See LogCompaction. */
  readonly cleanedEnd: Offset;
  readonly supersededEnd: Offset;
  /** Offsets that cannot be read. */
  readonly damaged: OffsetRanges;
}

/** The state with which a log opens, and the state files that must change first. */
export interface StatePlan {
  readonly state: RecoveredState;
  /** The log end contradicts what was stored about the log. */
  readonly isIncomplete: boolean;
  readonly mustRemoveCut: boolean;
  readonly mustWriteCut: boolean;
  /** If this process is killed, the next process assumes that the copy of the epochs is up to date. */
  readonly mustCopyEpochs: boolean;
}

export function planState(
  log: PlannedLog,
  found: { logEnd: Offset; epochs: LeaderEpochCache; damaged: OffsetRanges },
): StatePlan {
  const { checkpoint, names, tiers } = log;
  const { logEnd } = found;
  const baseOffset = log.lostFrom ?? log.firstBase;
  const local = { tiers, segments: [{ baseOffset }] };
  const start = higherOffset(storedStart(log, baseOffset) ?? FIRST_OFFSET, lowestLogStart(local));
  const logStart = lowerOffset(start, logEnd);
  // What is hidden below the log start is copied to others all the same.
  const bounds = { from: lowerOffset(baseOffset, logStart), to: logEnd };
  const epochs = found.epochs.within(bounds);
  if (tiers !== null) adoptRemoteEpochs(epochs, tiers.remote, { from: logStart, to: baseOffset });
  const damaged = rangesWithin(found.damaged, { from: firstReadable(local), to: logEnd });
  const recoveryPoint = lowerOffset(log.trusted, logEnd);
  const cut = cutAfterRecovery(log, recoveryPoint);
  const isCopyTorn = log.epochs.copy === null && names.has(EPOCHS_NAME + CHECKED_SUFFIX);
  const mustCopyEpochs = isCopyTorn || !(log.epochs.copy ?? new LeaderEpochCache()).within(bounds).equals(epochs);
  const isCheckpointStale = !epochs.equals(log.epochs.checkpoint ?? new LeaderEpochCache());
  const isLatestSaved = log.epochs.checkpoint?.startOf(epochs.latest) === epochs.startOf(epochs.latest);
  return {
    state: {
      epochs,
      // The records above the recovery point may have been replaced since a snapshot.
      snapshots: log.snapshots.filter((at) => at <= recoveryPoint),
      logStart,
      // A power loss may have removed records that the store has. Other records may take their offsets.
      tiers: tiers && tiersBelow(tiers, logEnd),
      recoveryPoint,
      // A power loss would revert an unsynced copy, which would then contradict the unsynced batches.
      areEpochsDirty: log.hasFailed === true || isCheckpointStale || (mustCopyEpochs && recoveryPoint < logEnd),
      checkpointedEpochs: isCheckpointStale ? log.epochs.checkpoint : epochs.copy(),
      unsavedEpochs: epochs.size === 0 || isLatestSaved || mustCopyEpochs ? undefined : log.epochs.copy!,
      mayResumeEpochSave: log.hasPageCache === true && !hasFailed(log) && !mustCopyEpochs,
      cut,
      // Records above a truncation point were written later, and are not compacted.
      cleanedEnd: lowerOffset(checkpoint?.cleanedEnd ?? FIRST_OFFSET, recoveryPoint),
      supersededEnd: log.supersededEnd,
      damaged: damaged.length === 0 ? NO_ITEMS : damaged,
    },
    isIncomplete: isIncomplete(log, logEnd),
    mustRemoveCut: log.cut === null && hasMark(names, CUT_NAME),
    mustWriteCut: cut !== null && (log.cut === null || log.cut.cutAt > cut.cutAt || log.cut.until < cut.until),
    mustCopyEpochs,
  };
}

/** Whether a log that ends here contradicts what was stored about it. */
export function isIncomplete(log: PlannedLog, logEnd: Offset): boolean {
  const { checkpoint, syncedEnd, supersededEnd, tiers } = log;
  const promised = Math.max(syncedEnd, checkpoint?.highWatermark ?? 0, supersededEnd, tiers?.remote.endOffset ?? 0);
  // A log that is longer than it was when it was closed is another copy of the log.
  const isOtherLog = log.isCleanStart && checkpoint?.isVerified === true && logEnd > checkpoint.recoveryPoint;
  return logEnd < promised || isOtherLog;
}

/**
 * The broker's checkpoint may name offsets that the log has lost. `cut-checkpoint` records that before other records
 * reuse these offsets.
 */
function cutAfterRecovery({ checkpoint, cut }: PlannedLog, recoveryPoint: Offset): Cut | null {
  const checkpointed = checkpoint?.recoveryPoint ?? FIRST_OFFSET;
  if (cut === null && recoveryPoint >= checkpointed) return null;
  const until = higherOffset(checkpointed, cut?.until ?? FIRST_OFFSET);
  return { cutAt: recoveryPoint, until, logStart: cut?.logStart ?? checkpoint?.logStart ?? FIRST_OFFSET };
}
