import { lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import { LeaderEpochCache } from "../../leader-epoch-cache.ts";
import type { EpochEvidence } from "./epoch-vote.ts";
import type { PlannedLog } from "./start-plan.ts";

export interface EpochCandidate extends EpochEvidence {
  /** Both files have the epochs of `known`. */
  readonly isVerified: boolean;
  /** The candidate applies only if the batches at these offsets have the epochs of `known`. */
  readonly probes: readonly Offset[];
}

/**
 * What may be known of a log's epochs before its tail is scanned, best first. Below `trusted`, the files are verified
 * if they agree. If they do not, as after an older version has rewritten the checkpoint, each is checked against the
 * log. The last candidate has no probes.
 */
export function epochCandidates(log: PlannedLog): EpochCandidate[] {
  const { trusted, hasPageCache = false, isOfThisVersion = false } = log;
  const { checkpoint, copy } = log.epochs;
  const range = { from: log.lostFrom ?? log.firstBase, to: trusted };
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
  if (checkpoint !== null && copy !== null && checkpoint.within(range).equals(copy.within(range))) {
    return [{ ...tail, known: copy, knownEnd: trusted, isVerified: true, probes: [] }];
  }
  const probed = (known: LeaderEpochCache | null, rest: typeof tail): EpochCandidate[] =>
    known === null ? [] : [{ ...rest, known, knownEnd: trusted, isVerified: false, probes: probesOf(known, range) }];
  const unknown = { known: new LeaderEpochCache(), knownEnd: lowerOffset(range.from, trusted), isVerified: false };
  return [...probed(copy, tail), ...probed(checkpoint, byCheckpoint), { ...tail, ...unknown, probes: [] }];
}

/** Whether the checkpoint has the copy's latest epoch and later ones: the copy is then probably out of date. */
function continues(checkpoint: LeaderEpochCache, copy: LeaderEpochCache): boolean {
  return checkpoint.latest > copy.latest && checkpoint.startOf(copy.latest) === copy.startOf(copy.latest);
}

/** Epochs only rise, so the batches on both sides of each boundary confirm all others. */
function probesOf(epochs: LeaderEpochCache, { from, to }: OffsetRange): Offset[] {
  const boundaries = [from, ...epochs.entries().map(([, start]) => start), to];
  const sides = new Set(boundaries.flatMap((boundary) => [plusRecords(boundary, -1), boundary]));
  return [...sides].filter((at) => at >= from && at < to);
}
