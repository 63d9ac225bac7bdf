import type { Clock } from "#base/clock.ts";
import { FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import { NO_ITEMS } from "#base/empty.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { finishSwaps } from "../compaction/swap-recovery.ts";
import { loadDamagedRanges } from "../damage/log-damage.ts";
import {
  CHECKED_SUFFIX,
  CUT_NAME,
  DAMAGE_NAME,
  DAMAGED_RANGES_NAME,
  EPOCHS_NAME,
  indexName,
  REMOTE_RESTART_NAME,
  REMOTE_STATE_NAME,
  SUPERSEDED_NAME,
  timeIndexName,
  UNCONFIRMED_NAME,
} from "../files/file-names.ts";
import type { LogConfig } from "../log-config.ts";
import type { LogFolder } from "../log-folder.ts";
import { droppedEnd, type PreviousRun, type StoredLog, wasClosed } from "./decide/stored-log.ts";
import { loadLogFiles } from "./log-files.ts";
import { cutOf, hasMark, supersededOf } from "./decide/log-marks.ts";
import { finishReset } from "./log-reset.ts";
import { readTiers } from "../remote/tiers-file.ts";
import { finishRestart, removeDropped } from "../remote/tiers-recovery.ts";
import type { Tiers } from "../remote/tiers-state.ts";
import type { Segment } from "../segment.ts";
import { unlessFull } from "../files/unless-full.ts";
import type { KeepStranded } from "./stranded-batches.ts";
import { readTornEnd } from "./tear-marker.ts";
import { readUnconfirmed } from "./unconfirmed-tail.ts";

export interface RecoveryOptions extends PreviousRun {
  /** The caller has just read the topic id in the folder. */
  readonly isIdKnown?: boolean;
  readonly clock: Clock;
  readonly config: LogConfig;
  /** Omitted: only the quarantine keeps the intact batches that recovery truncates. */
  readonly keepStranded?: KeepStranded | undefined;
}

/**
 * Reads a partition directory, except its batches. First finishes the operations that a crash has interrupted: these
 * were decided before it. There is at least one segment.
 */
export async function readLogDirectory(
  folder: LogFolder,
  options: RecoveryOptions,
): Promise<{ stored: StoredLog; segments: Segment[] }> {
  const { checkpoint, clock, config } = options;
  const swapped = await finishSwaps(folder, await folder.open(options));
  const { tiers, left } = await loadTiers(folder, await finishReset(folder, swapped, clock.now()), options);
  const names = new Set(left);
  const { segments, snapshots } = await loadLogFiles(folder, names, clock.now());
  const start = higherOffset(checkpoint?.logStart ?? FIRST_OFFSET, droppedEnd(tiers));
  if (segments.length === 0) segments.push(folder.newSegment(start, clock.now()));
  const { baseOffset: lastBase, offsetIndex, timeIndex } = segments.at(-1)!;
  if (!names.has(indexName(lastBase))) offsetIndex.file.noteMissing();
  if (!names.has(timeIndexName(lastBase))) timeIndex.file.noteMissing();
  const closedEnd = higherOffset(checkpoint?.recoveryPoint ?? FIRST_OFFSET, lastBase);
  const stored: StoredLog = {
    ...options,
    names,
    firstBase: segments[0]!.baseOffset,
    lastBase,
    snapshots,
    isTiered: config.tiering !== null || names.has(REMOTE_STATE_NAME),
    tiers,
    cut: names.has(CUT_NAME) && !wasClosed(options, lastBase) ? cutOf(await folder.readMark(CUT_NAME)) : null,
    damaged: names.has(DAMAGED_RANGES_NAME) ? await orUnreadable(loadDamagedRanges(folder), []) : NO_ITEMS,
    supersededEnd: hasMark(names, SUPERSEDED_NAME) ? await loadSuperseded(folder, closedEnd) : FIRST_OFFSET,
    epochs: {
      checkpoint: names.has(EPOCHS_NAME) ? await folder.readEpochs() : null,
      copy: names.has(EPOCHS_NAME + CHECKED_SUFFIX) ? await folder.readEpochsCopy() : null,
    },
    unconfirmed: names.has(UNCONFIRMED_NAME) ? await readUnconfirmed(folder) : undefined,
    tornEnd: names.has(DAMAGE_NAME) ? await readTornEnd(folder) : undefined,
  };
  return { stored, segments };
}

/** `left`: the names of the directory's files afterwards. */
async function loadTiers(
  folder: LogFolder,
  found: readonly string[],
  { clock, isCleanStart }: RecoveryOptions,
): Promise<{ tiers: Tiers | null; left: readonly string[] }> {
  const isRestarting = found.includes(REMOTE_RESTART_NAME);
  if (!isRestarting && !found.includes(REMOTE_STATE_NAME)) return { tiers: null, left: found };
  // The last process may have been killed between renaming one of the two files and syncing the directory.
  if (isRestarting || !isCleanStart) await folder.syncEntries();
  const names = isRestarting ? await finishRestart(folder, found, clock.now()) : found;
  const tiers = await readTiers(folder);
  return { tiers, left: tiers === null ? names : await removeDropped(folder, names, tiers.copyStart) };
}

/** Rewrites the file and its copy if they differ. */
async function loadSuperseded(folder: LogFolder, closedEnd: Offset): Promise<Offset> {
  const { end, isVerified } = supersededOf(await folder.readMark(SUPERSEDED_NAME), closedEnd);
  if (isVerified || end > closedEnd) return end;
  await unlessFull(end === 0 ? folder.removeSuperseded() : folder.writeSuperseded(end));
  return end;
}
