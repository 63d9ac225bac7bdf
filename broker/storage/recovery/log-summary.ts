import { NO_ITEMS } from "#base/empty.ts";
import {
  FIRST_OFFSET,
  higherOffset,
  type LeaderEpoch,
  lowerOffset,
  NO_EPOCH,
  type Offset,
  type TimestampMs,
} from "#base/ids.ts";
import {
  CHECKED_SUFFIX,
  EPOCHS_NAME,
  INDEX_CHECKSUMS_NAME,
  METADATA_NAME,
  REMOTE_STATE_NAME,
  SUPERSEDED_NAME,
} from "../files/file-names.ts";
import { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogFolder } from "../log-folder.ts";
import type { RecoveryOptions } from "./log-directory.ts";
import type { LoadedLog, Recovery } from "./log-recovery.ts";
import { decodeSnapshot, encodeSnapshot } from "../producers/producer-snapshot.ts";
import { ProducerStates } from "../producers/producer-state.ts";
import { readTiers } from "../remote/tiers-file.ts";
import { lowestLogStart } from "../remote/tiers-state.ts";
import { Segment } from "../segment.ts";

/** A larger state of producers is read from its snapshot file. */
const PRODUCERS_BYTES_MAX = 512;
const NOTHING_DONE: Recovery = { cutBytes: 0, isDamaged: false, scannedBytes: 0 };

/** What recovery would find in the folder of a log that was closed with everything synced. Stored as JSON. */
export interface LogSummary {
  readonly logEnd: Offset;
  /** Oldest first. Empty when the log has no segment on disk. */
  readonly segments: readonly (readonly [baseOffset: Offset, sizeBytes: number])[];
  /** Of the last segment: the entries in its indexes, and its greatest timestamp. */
  readonly active: readonly [offsetEntries: number, timeEntries: number, timestampMs: TimestampMs, offset: Offset];
  readonly epochs: readonly (readonly [epoch: LeaderEpoch, start: Offset])[];
  /** An epoch without records that `leader-epoch-checkpoint` also has. */
  readonly emptyEpoch?: LeaderEpoch;
  readonly snapshots: readonly Offset[];
  /** Their snapshot in base64. "": there are none. Null: there are too many. */
  readonly producers: string | null;
  readonly supersededEnd: Offset;
  /** The directory has a `remote-state` file. */
  readonly isTiered?: true;
}

const isPlainName = (name: string): boolean =>
  name.endsWith(CHECKED_SUFFIX) ||
  /\.(log|index|timeindex|snapshot)$/.test(name) ||
  [EPOCHS_NAME, INDEX_CHECKSUMS_NAME, METADATA_NAME, REMOTE_STATE_NAME, SUPERSEDED_NAME].includes(name);

type ClosedLog = Pick<
  LoadedLog,
  "segments" | "epochs" | "checkpointedEpochs" | "producers" | "snapshots" | "supersededEnd" | "tiers"
>;

/** Null where recovery has work to do: files to remove, marks to read, or aborted transactions to check. */
export async function summaryOf(folder: LogFolder, log: ClosedLog): Promise<LogSummary | null> {
  const { segments, snapshots, supersededEnd, tiers } = log;
  if (tiers?.isUnstored === true) return null;
  const { isOnDisk, endOffset: logEnd, offsetIndex, timeIndex, maxTimestamp } = segments.at(-1)!;
  if (!offsetIndex.file.isLoaded || !timeIndex.file.isLoaded || maxTimestamp === null) return null;
  if ((!isOnDisk && segments.length > 1) || logEnd < supersededEnd) return null;
  const names = await folder.list();
  const stored = isOnDisk ? segments : [];
  // A person may have removed files while the broker ran.
  const isWhole =
    names.includes(METADATA_NAME) && names.filter((name) => name.endsWith(".log")).length === stored.length;
  if (!isWhole || !names.every(isPlainName)) return null;
  const epochs = log.epochs.entries().filter(([, start]) => start < logEnd);
  const storedEpoch = log.checkpointedEpochs?.latest ?? NO_EPOCH;
  return {
    logEnd,
    segments: stored.map(({ baseOffset, sizeBytes }) => [baseOffset, sizeBytes]),
    active: [offsetIndex.file.count, timeIndex.file.count, maxTimestamp.timestampMs, maxTimestamp.offset],
    epochs,
    ...(storedEpoch > (epochs.at(-1)?.[0] ?? NO_EPOCH) ? { emptyEpoch: storedEpoch } : {}),
    snapshots,
    producers: textOf(log.producers),
    supersededEnd,
    ...(tiers === null ? {} : { isTiered: true }),
  };
}

function textOf(producers: ProducerStates): string | null {
  if (producers.size === 0) return "";
  const snapshot = encodeSnapshot(producers);
  return snapshot.length > PRODUCERS_BYTES_MAX ? null : Buffer.from(snapshot).toString("base64");
}

/** The log that `summary` was made of, whose folder is unchanged. Null where the checkpoint speaks of another. */
export async function restoreLog(
  folder: LogFolder,
  summary: LogSummary,
  { checkpoint, clock }: RecoveryOptions,
): Promise<LoadedLog | null> {
  const { logEnd, supersededEnd } = summary;
  if (checkpoint?.recoveryPoint !== logEnd || (checkpoint.highWatermark ?? 0) > logEnd) return null;
  const firstOffset = summary.segments[0]?.[0] ?? logEnd;
  const tiers = summary.isTiered === true ? await readTiers(folder) : null;
  if (summary.isTiered === true && (tiers === null || tiers.remote.endOffset > logEnd)) return null;
  // The first segment may be missing.
  const expectedStart = higherOffset(checkpoint.logStart, tiers?.copyStart ?? FIRST_OFFSET);
  if ((checkpoint.isVerified === true || tiers !== null) && firstOffset > expectedStart) return null;
  const nowMs = clock.now();
  const producers =
    summary.producers === null ? await folder.readSnapshot(logEnd, nowMs) : producersOf(summary.producers, nowMs);
  if (producers === null) return null;
  const holdsRecords = summary.segments.length > 0;
  folder.found({ isIdSynced: holdsRecords && logEnd > 0, isUnused: !holdsRecords && logEnd === 0 });
  const segments = holdsRecords ? segmentsOf(folder, summary, nowMs) : [folder.newSegment(logEnd, nowMs)];
  const epochs = new LeaderEpochCache();
  for (const [epoch, start] of summary.epochs) epochs.assign(epoch, start);
  const checkpointedEpochs = epochs.copy();
  if (summary.emptyEpoch !== undefined) checkpointedEpochs.assign(summary.emptyEpoch, logEnd);
  return {
    segments,
    epochs,
    producers,
    snapshots: summary.snapshots,
    logStart: lowerOffset(higherOffset(checkpoint.logStart, lowestLogStart({ tiers, segments })), logEnd),
    tiers,
    recoveryPoint: logEnd,
    areEpochsDirty: false,
    checkpointedEpochs,
    cut: null,
    damaged: NO_ITEMS,
    cleanedEnd: lowerOffset(checkpoint.cleanedEnd ?? FIRST_OFFSET, logEnd),
    supersededEnd,
    recovery: NOTHING_DONE,
  };
}

const producersOf = (text: string, nowMs: number): ProducerStates | null =>
  text === "" ? new ProducerStates() : decodeSnapshot(Buffer.from(text, "base64"), nowMs);

function segmentsOf({ shared, path: folder }: LogFolder, summary: LogSummary, nowMs: number): Segment[] {
  const segments = summary.segments.map(([baseOffset, sizeBytes], index) => {
    const endOffset = summary.segments[index + 1]?.[0] ?? summary.logEnd;
    const segment = new Segment(shared, { folder, baseOffset, endOffset, isNew: false, nowMs });
    segment.found(sizeBytes);
    return segment;
  });
  const [offsetEntries, timeEntries, timestampMs, offset] = summary.active;
  const active = segments.at(-1)!;
  active.maxTimestamp = { timestampMs, offset };
  active.offsetIndex.file.found(offsetEntries);
  active.timeIndex.found({ count: timeEntries, lastMs: timestampMs });
  return segments;
}
