import { type LeaderEpoch, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { baseOffsetOf, hasValidCrc, lastOffsetOf, leaderEpochOf } from "#protocol/records/record-batch.ts";
import { type BatchVisitor, ScanBlock } from "../read/batch-scan.ts";
import { placeBefore } from "../damage/indexed-place.ts";
import { CHECKED_SUFFIX, EPOCHS_NAME } from "../files/file-names.ts";
import { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogFolder } from "../log-folder.ts";
import { type Segment, segmentHolding } from "../segment.ts";
import type { EpochEvidence } from "./decide/epoch-vote.ts";

const PROBE_BYTES = 16 * 1024;

/**
 * The two files with a log's leader epochs. Null: missing or unreadable. Since 0.2.0 both are synced with the first
 * records of an epoch, or soon after these were written.
 */
export interface StoredEpochs {
  /** `leader-epoch-checkpoint`: without a checksum, and complete up to the recovery point. */
  readonly checkpoint: LeaderEpochCache | null;
  /** Its copy with a checksum, written before the first record of each epoch. */
  readonly copy: LeaderEpochCache | null;
}

export async function readStoredEpochs(folder: LogFolder, names: readonly string[]): Promise<StoredEpochs> {
  return {
    checkpoint: names.includes(EPOCHS_NAME) ? await folder.readEpochs() : null,
    copy: names.includes(EPOCHS_NAME + CHECKED_SUFFIX) ? await folder.readEpochsCopy() : null,
  };
}

/** The entries that describe the offsets from `from` to `to`. */
export function epochsWithin(epochs: LeaderEpochCache, { from, to }: { from: Offset; to: Offset }): LeaderEpochCache {
  const within = epochs.copy();
  within.truncateFromEnd(to);
  within.truncateFromStart(from);
  return within;
}

interface RecoveredLog {
  readonly segments: readonly Segment[];
  readonly trusted: Offset;
  readonly hasPageCache: boolean;
  readonly isOfThisVersion: boolean;
}

/** Whether the checkpoint has the copy's latest epoch and later ones: the copy is then probably out of date. */
function continues(checkpoint: LeaderEpochCache, copy: LeaderEpochCache): boolean {
  return checkpoint.latest > copy.latest && checkpoint.startOf(copy.latest) === copy.startOf(copy.latest);
}

/**
 * What is known of a log's epochs before its tail is scanned. Below `trusted`, the files are verified if they agree.
 * If they do not, as after an older version has rewritten the checkpoint, each is checked against the log.
 */
export async function epochEvidence(
  folder: LogFolder,
  { checkpoint, copy }: StoredEpochs,
  log: RecoveredLog,
): Promise<EpochEvidence & { readonly isVerified: boolean }> {
  const { segments, trusted, hasPageCache, isOfThisVersion } = log;
  const range = { from: segments[0]!.baseOffset, to: trusted };
  const recordedEnd = isOfThisVersion ? Infinity : trusted;
  const byCheckpoint = { recorded: checkpoint, other: copy, isChecked: false, recordedEnd, reliableFrom: Infinity };
  const isReliable = hasPageCache || isOfThisVersion;
  const byCopy = {
    recorded: copy,
    other: checkpoint,
    isChecked: true,
    recordedEnd: isReliable ? Infinity : trusted,
    reliableFrom: isReliable ? trusted : Infinity,
  };
  const tail = copy === null || (checkpoint !== null && continues(checkpoint, copy)) ? byCheckpoint : byCopy;
  if (checkpoint !== null && copy !== null && epochsWithin(checkpoint, range).equals(epochsWithin(copy, range))) {
    return { ...tail, known: copy, knownEnd: trusted, isVerified: true };
  }
  for (const known of [copy, checkpoint]) {
    if (known === null || !(await agreesWithLog(folder, known, log))) continue;
    return { ...(known === copy ? tail : byCheckpoint), known, knownEnd: trusted, isVerified: false };
  }
  return { ...tail, known: new LeaderEpochCache(), knownEnd: lowerOffset(range.from, trusted), isVerified: false };
}

/** Epochs only rise, so the batches on both sides of each boundary confirm all others. */
async function agreesWithLog(
  folder: LogFolder,
  epochs: LeaderEpochCache,
  { segments, trusted }: RecoveredLog,
): Promise<boolean> {
  const from = segments[0]!.baseOffset;
  const boundaries = [from, ...epochs.entries().map(([, start]) => start), trusted];
  for (const at of new Set(boundaries.flatMap((boundary) => [plusRecords(boundary, -1), boundary]))) {
    if (at < from || at >= trusted) continue;
    const found = await orUnreadable(epochOfBatch(folder, segmentHolding(segments, at)!, at), null);
    if (found !== epochs.epochAt(at)) return false;
  }
  return true;
}

/** Null if no batch with a valid CRC holds `offset`. */
async function epochOfBatch({ shared }: LogFolder, segment: Segment, offset: Offset): Promise<LeaderEpoch | null> {
  let { position } = await placeBefore(shared, segment, offset);
  let epoch: LeaderEpoch | null = null;
  const visit: BatchVisitor = (bytes, at) => {
    if (lastOffsetOf(bytes, at) < offset) return true;
    if (baseOffsetOf(bytes, at) <= offset && hasValidCrc(bytes, at)) epoch = leaderEpochOf(bytes, at);
    return false;
  };
  await shared.files.use(segment.path, { create: false }, async (file) => {
    const block = new ScanBlock(PROBE_BYTES);
    for (let isDone = false; !isDone; ) {
      const step = await block.scan(file, { from: position, to: file.sizeBytes }, visit);
      position = step.position;
      isDone = step.kind !== "more";
    }
  });
  return epoch;
}
