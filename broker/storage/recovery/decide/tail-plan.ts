import { FIRST_OFFSET, type Offset } from "#base/ids.ts";
import { covers, type OffsetRange, withRange } from "#base/offset-ranges.ts";
import type { LeaderEpochCache } from "../../leader-epoch-cache.ts";
import type { EpochCandidate } from "./epoch-evidence.ts";
import { type Stretch, type UnconfirmedTail, type VoteRules, voteOnEpochs } from "./epoch-vote.ts";
import type { PlannedLog } from "./start-plan.ts";
import { isIncomplete } from "./state-plan.ts";
import { droppedEnd, hasFailed, unissuedTail } from "./stored-log.ts";

export interface GapRules {
  /** Whether the log may continue after these unreadable offsets. */
  canKeep(range: OffsetRange): boolean;
  /** Whether another file confirms the offsets of a last batch that follows a gap. */
  confirms(batch: OffsetRange): boolean;
}

/** The scan has indexed the stretch's segment up to `endOffset`. */
type ScannedStretch = Stretch & { readonly segment: { readonly endOffset: Offset } };

export interface ScanResult<S extends ScannedStretch> {
  /** The first offset that was verified. */
  readonly start: Offset;
  /** The end of the last segment, unless a gap ended the scan. */
  readonly end: Offset;
  /** Producer state below this offset came from a snapshot. */
  readonly snapshotEnd: Offset;
  /** Everything at and above `knownEnd`. A gap that ended the scan is the last one, wherever it lies. */
  readonly stretches: readonly S[];
  /** The damaged ranges that are not among the stretches. */
  readonly damaged: readonly OffsetRange[];
  /** The gaps that were kept although `canKeep` rejects them, because no lost write explains them. */
  readonly written: readonly OffsetRange[];
  readonly readBytes: number;
}

/** Where a scanned log ends. */
export interface TailPlan<S> {
  readonly epochs: LeaderEpochCache;
  /** The first stretch that is not part of the log; null if all are. */
  readonly rejected: S | null;
  /** The offset after the last batch that stays. */
  readonly end: Offset;
  /** The damaged ranges that the scan has found below `end`. */
  readonly damaged: readonly OffsetRange[];
  /** The offsets from `end` to the recovery point stay as a damaged range. Otherwise the log is truncated at `end`. */
  readonly isEndDamaged: boolean;
  readonly isIncomplete: boolean;
  /** Nothing but the invalid batch at `end` makes the log incomplete, and that batch may never have been synced. */
  readonly mayBeTorn: boolean;
  readonly unconfirmed: UnconfirmedTail | undefined;
  /** Indexes and producer state were derived from batches that turned out not to belong to the log. */
  readonly mustRescan: boolean;
}

/** No write below this offset can have been lost. */
export const durableEndOf = (log: PlannedLog): number =>
  log.hasPageCache === true && !hasFailed(log) ? Number.MAX_SAFE_INTEGER : log.syncedEnd;

export function gapRules(log: PlannedLog): GapRules & VoteRules {
  const known = withRange(log.damaged, { from: FIRST_OFFSET, to: droppedEnd(log.tiers) });
  const durableEnd = durableEndOf(log);
  const ends = [log.trusted, log.checkpoint?.highWatermark, log.syncedEnd];
  return {
    wasDamaged: (range) => covers(known, range),
    canKeep: (range) => range.to <= durableEnd || covers(known, range),
    confirms: ({ from, to }) => ends.includes(to) || log.damaged.some((range) => range.to === from),
  };
}

export function planTail<S extends ScannedStretch>(
  log: PlannedLog,
  evidence: EpochCandidate,
  scan: ScanResult<S>,
): TailPlan<S> {
  const rules = gapRules(log);
  const canKeep = (range: OffsetRange): boolean => rules.canKeep(range) || covers(scan.written, range);
  const vote = voteOnEpochs(issuedStretches(log, scan), evidence, { ...rules, canKeep });
  const rejected = scan.stretches[vote.keptCount] ?? null;
  const end = rejected?.from ?? scan.end;
  const isEndDamaged = end < log.trusted && isEndKnown(log, evidence, end);
  const hasReadTooMuch = (rejected !== null && rejected.segment.endOffset !== end) || scan.snapshotEnd > end;
  const damaged = [...scan.damaged, ...vote.damaged];
  const hasOtherFault = vote.isDoubtful || damaged.length + log.damaged.length > 0 || isIncomplete(log, end);
  return {
    epochs: vote.epochs,
    rejected,
    end,
    damaged,
    isEndDamaged,
    // After a crash, more records may have followed the recovery point.
    isIncomplete: vote.isDoubtful || (isEndDamaged ? !log.isClean : rejected !== null),
    mayBeTorn: log.mayBeTorn === true && rejected?.epoch === null && !hasOtherFault,
    unconfirmed: vote.unconfirmed,
    mustRescan: isEndDamaged || hasReadTooMuch || vote.damaged.length > 0,
  };
}

/** The stretches before the first one of an unissued epoch. Records that were appended to a tail have confirmed it. */
function issuedStretches(log: PlannedLog, { stretches, end }: ScanResult<ScannedStretch>): readonly Stretch[] {
  const tail = unissuedTail(log);
  if (tail?.to !== end) return stretches;
  const at = stretches.findIndex(({ from, epoch }) => from >= tail.from && (epoch ?? 0) > log.leaderEpochMax!);
  return at < 0 ? stretches : stretches.slice(0, at);
}

/**
 * Whether the offsets from `end` to the recovery point are known to have been in this directory, with these epochs.
 * An older copy of the directory has valid epochs too, but no snapshot of that time.
 */
function isEndKnown(log: PlannedLog, { isVerified, known }: EpochCandidate, end: Offset): boolean {
  const hasSnapshot = (log.snapshots.at(-1) ?? 0) >= log.trusted;
  return log.checkpoint?.isVerified === true && isVerified && hasSnapshot && known.epochAt(end) >= 0;
}
