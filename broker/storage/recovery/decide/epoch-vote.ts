import { higherOffset, type LeaderEpoch, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import type { LeaderEpochCache } from "../../leader-epoch-cache.ts";

/*
 * A batch's CRC does not cover its leader epoch. These rules decide which epochs of a scan to believe, from the
 * neighbouring batches and from what was recorded. No I/O.
 */

/** Consecutive batches with the same leader epoch, or a gap. */
export interface Stretch extends OffsetRange {
  /** Null for a gap. */
  readonly epoch: LeaderEpoch | null;
  readonly batches: number;
}

export interface EpochEvidence {
  /** Correct below `knownEnd`. */
  readonly known: LeaderEpochCache;
  readonly knownEnd: Offset;
  /** Stored epochs that could not be verified, or that cover the unsynced tail. */
  readonly recorded: LeaderEpochCache | null;
  /** The other file with epochs. Either file may be damaged or out of date. */
  readonly other: LeaderEpochCache | null;
  /** `recorded` has a valid checksum, although it may be out of date. */
  readonly isChecked: boolean;
  /**
   * Every epoch below this offset was recorded, or has only unsynced records. The record may have been lost or damaged
   * since.
   */
  readonly recordedEnd: number;
  /** From this offset on, `recorded` has a valid checksum and lacks at most the epochs of unsynced records. */
  readonly reliableFrom: number;
}

/** The last batches of a log, if only their own headers have their leader epochs. */
export interface UnconfirmedTail extends OffsetRange {
  readonly lastEpoch: LeaderEpoch;
}

export interface EpochVote {
  readonly epochs: LeaderEpochCache;
  /** The number of stretches that stay in the log. It has to be truncated before the next one. */
  readonly keptCount: number;
  /** The gaps and the batches with a wrong epoch among them. */
  readonly damaged: readonly OffsetRange[];
  /** An epoch was accepted that nothing confirms. */
  readonly isDoubtful: boolean;
  readonly unconfirmed: UnconfirmedTail | undefined;
}

export interface VoteRules {
  /** Whether the log may continue after these unreadable offsets. */
  canKeep(range: OffsetRange): boolean;
  /** Whether an earlier process has found these offsets damaged. */
  wasDamaged(range: OffsetRange): boolean;
}

export function voteOnEpochs(stretches: readonly Stretch[], evidence: EpochEvidence, rules: VoteRules): EpochVote {
  const epochs = evidence.known.copy();
  epochs.truncateFromEnd(evidence.knownEnd);
  const damaged: OffsetRange[] = [];
  let keptCount = 0;
  let isDoubtful = false;
  let unconfirmed: UnconfirmedTail | undefined;
  for (const [index, stretch] of stretches.entries()) {
    const { epoch, from } = stretch;
    if (epoch === null || epoch < epochs.latest) continue;
    const verdict = judge({ ...stretch, epoch }, evidence, {
      previous: epochs.latest,
      later: () => stretches.filter((one, at) => at > index && one.epoch !== null && one.epoch >= epochs.latest),
    });
    if (verdict === "wrong" || (verdict === "doubtful" && rules.wasDamaged(stretch))) continue;
    if (keptCount < index) {
      const hole = { from: stretches[keptCount]!.from, to: from };
      if (!rules.canKeep(hole)) break;
      if (!assignWithin(epochs, { hole, nextEpoch: epoch }, evidence)) {
        // Offsets before the first epoch may stay without one. Elsewhere they would get that of their predecessor.
        if (epochs.size > 0) break;
        isDoubtful = true;
      }
      damaged.push(hole);
    }
    const isConfirmed = epoch > epochs.latest ? confirmsEpoch(evidence, stretch) : unconfirmed === undefined;
    unconfirmed = isConfirmed ? undefined : { from: unconfirmed?.from ?? from, to: stretch.to, lastEpoch: epoch };
    if (epoch > NO_EPOCH) epochs.assign(epoch, from);
    isDoubtful ||= verdict === "doubtful";
    keptCount = index + 1;
  }
  return { epochs, keptCount, damaged, isDoubtful, unconfirmed };
}

/** Batches confirm each other only where no file must have their epoch: they may belong to another partition. */
function confirmsEpoch({ recorded, other, recordedEnd }: EpochEvidence, { epoch, from, batches }: Stretch): boolean {
  if (epoch === 0 || recorded?.epochAt(from) === epoch || other?.epochAt(from) === epoch) return true;
  return batches > 1 && (recorded === null || from >= recordedEnd);
}

function judge(
  { epoch, from, to, batches }: Stretch & { epoch: LeaderEpoch },
  evidence: EpochEvidence,
  neighbours: { previous: LeaderEpoch; later(): Stretch[] },
): "right" | "doubtful" | "wrong" {
  const { recorded, other, isChecked, recordedEnd, reliableFrom } = evidence;
  if (recorded?.epochAt(from) === epoch) return "right";
  const later = neighbours.later();
  const next = later[0]?.epoch ?? null;
  // Where both files agree, the record is not damaged, even if it has no checksum.
  const isConfirmed = recorded !== null && other?.epochAt(from) === recorded.epochAt(from);
  // Damage rarely changes two batches in the same way. It has if the following batches have the epoch that is recorded
  // for these, and either the epoch falls or the record is undamaged.
  const recordedEpoch = recorded?.epochAt(from) ?? null;
  const isRecordResumed = recordedEpoch !== null && resumes(recordedEpoch, { epoch, batches }, later);
  const isContradicted = isRecordResumed && (recordedEpoch < epoch || isChecked || isConfirmed);
  // Outdated files usually lack later epochs, not earlier ones. Such batches may belong to another partition.
  if (isConfirmed && from >= reliableFrom && epoch < recorded.epochAt(from)) return "wrong";
  if (batches > 1) return isContradicted ? "wrong" : "right";
  // A file that is out of date continues the previous epoch, so it can only confirm the start of an epoch.
  if (epoch !== neighbours.previous && other?.epochAt(from) === epoch) return "right";
  if (isContradicted || from >= reliableFrom) return "wrong";
  // An epoch begins at the same offset in every log, so a record of the next batch's epoch is not out of date.
  if ((isChecked || isConfirmed) && next !== null && next !== epoch && recorded?.epochAt(from) === next) return "wrong";
  // Nor is a record in which the next epoch begins directly after the batch.
  if (isConfirmed && next !== null && recorded?.startOf(next) === to) return "wrong";
  if (next !== null && next !== epoch && replacesEmptyEpoch(evidence, next, from)) return "wrong";
  // Both files begin an epoch with the last batch, so that batch does not continue the previous epoch.
  const beginsEpoch = isConfirmed && recorded?.startOf(recorded.epochAt(from)) === from;
  if (beginsEpoch && next === null && epoch === neighbours.previous) return "wrong";
  // Damage to an unchecked record would hardly move the start of the epoch by exactly one batch.
  if (epoch === next && recorded?.startOf(epoch) === to) return "wrong";
  if (epoch === neighbours.previous || epoch === next) return "right";
  if (next !== null && epoch > next) return "wrong";
  if (from >= recordedEnd) return "right";
  if (next !== null && recorded !== null && recorded.startOf(epoch) === null) {
    // The record has the epochs of both neighbours and none between them. Damage would hardly remove a whole entry.
    const nextStart = recorded.startOf(next);
    const continuesPrevious = neighbours.previous >= 0 && recorded.epochAt(from) === neighbours.previous;
    if (nextStart === from || (nextStart === to && continuesPrevious)) return "wrong";
  }
  // Nothing bounds the last epoch, and a wrong one would win every log comparison.
  return next === null && recorded !== null ? "wrong" : "doubtful";
}

/** Whether at least two of the batches after `stretch` return to the epoch that is recorded for it. */
function resumes(
  recordedEpoch: LeaderEpoch,
  stretch: Pick<Stretch, "epoch" | "batches">,
  later: readonly Stretch[],
): boolean {
  // A gap may lie between the two, so the following batches are the first with another epoch.
  const following = later.find(({ epoch }) => epoch !== stretch.epoch);
  if (following?.epoch !== recordedEpoch) return false;
  if (following.batches > 1) return true;
  // More damage may separate these batches. Scattered batches may also be the damaged ones, so the majority decides.
  const countOf = (epoch: LeaderEpoch | null): number =>
    later.reduce((count, one) => count + (one.epoch === epoch ? one.batches : 0), 0);
  return countOf(recordedEpoch) >= Math.max(2, stretch.batches + countOf(stretch.epoch));
}

/**
 * Whether `epoch` begins at `start` although `recorded` lacks it: `recorded` is out of date, and still has an earlier
 * epoch at that offset, which ended without a record. So both files confirm that an epoch begins there.
 */
function replacesEmptyEpoch({ recorded, other }: EpochEvidence, epoch: LeaderEpoch, start: Offset): boolean {
  if (recorded === null || other?.startOf(epoch) !== start) return false;
  return recorded.latest < epoch && recorded.startOf(recorded.latest) === start;
}

/** Assigns the epochs that begin in unreadable offsets. False if nothing vouches for them. */
function assignWithin(
  epochs: LeaderEpochCache,
  { hole, nextEpoch }: { hole: OffsetRange; nextEpoch: LeaderEpoch },
  evidence: EpochEvidence,
): boolean {
  const { recorded, knownEnd } = evidence;
  const from = higherOffset(hole.from, knownEnd);
  if (nextEpoch === epochs.latest || from >= hole.to) return true;
  if (nextEpoch === 0 || replacesEmptyEpoch(evidence, nextEpoch, from)) return epochs.assign(nextEpoch, from);
  if (recorded === null || recorded.epochAt(hole.to) !== nextEpoch || recorded.epochAt(from) < 0) return false;
  if (epochs.size > 0 && recorded.epochAt(plusRecords(from, -1)) !== epochs.latest) return false;
  epochs.assign(recorded.epochAt(from), from);
  for (const [epoch, start] of recorded.entries()) if (start > from && start < hole.to) epochs.assign(epoch, start);
  return true;
}
