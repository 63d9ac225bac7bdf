import { lossOf } from "#contract/known-loss.ts";
import type { LogTail } from "#contract/log-tail.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { eligibilityOf, isIncomplete, isLastMember } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { originalOf } from "../reassignment.ts";
import { committedEpochOf, compareCommits, compareEnds, compareMembers, continues } from "./log-order.ts";

/** False if a lossy election may have discarded the records below this log's high watermark. */
export const isCurrent = (row: PartitionRow, end: LogTail): boolean => committedEpochOf(end) >= (row.lossyEpoch ?? -1);

/** False after a recovery of the metadata, when `lost` also lists replicas that were out of sync. */
export const isLastIsrKnown = (row: PartitionRow): boolean =>
  !originalOf(row).every((broker) => isIncomplete(row, broker));

/**
 * Whether a log continues that of a member which has lost everything above its log start. Such a member has no leader
 * epoch to compare, so offsets decide, unless the log may have records that a lossy election has replaced.
 */
export function continuesEmptied(row: PartitionRow, end: LogTail, member: ReplicaEnd): boolean {
  const isEmptied = member.lastEpoch < 0 && eligibilityOf(row, member.broker) === "lost";
  if (!isEmptied || end.logEnd <= member.logEnd) return false;
  const { lossyEpoch, keptEpoch, keptEnd } = lossOf(row);
  return end.lastEpoch >= lossyEpoch || (end.lastEpoch <= keptEpoch && member.logEnd <= keptEnd);
}

/**
 * The log that leads: the best of the last members, which together had every committed record. Another replica leads
 * only if it continues that log, or has committed records that the member has lost: its last epoch may be uncommitted.
 * A member with an empty log may have lost its directory, so it is ignored.
 */
export function greatestEnd(row: PartitionRow, ends: readonly ReplicaEnd[]): ReplicaEnd | null {
  const compareOthers = (a: LogTail, b: LogTail): number => {
    const order = compareCommits(a, b);
    return order !== 0 && isCurrent(row, order > 0 ? a : b) ? order : compareEnds(a, b);
  };
  const compare = isLastIsrKnown(row) ? compareMembers : compareOthers;
  const members = ends.filter(({ broker, logEnd }) => isLastMember(row, broker) && logEnd > 0);
  const best = greatestOf(row, members, compare);
  if (best === null) return greatestOf(row, ends, compareOthers);
  // The later epoch of an undamaged member may be committed above its checkpointed high watermark.
  const hasLostCommits = (end: LogTail): boolean =>
    compareCommits(end, best) > 0 &&
    isCurrent(row, end) &&
    (committedEpochOf(end) > best.lastEpoch || isIncomplete(row, best.broker));
  const isLonger = (end: LogTail): boolean => continues(end, { prefix: best }) || continuesEmptied(row, end, best);
  // A member wins a tie: only members are known to have the log start of every confirmed deletion.
  const better = ends.filter((end) => isLonger(end) || hasLostCommits(end));
  // Records were committed without these replicas, so an earlier epoch among them may be an uncommitted end.
  return greatestOf(row, better, compareOthers) ?? best;
}

/** Between equal logs an intact replica wins, then an ELR member, then the first in assignment order. */
function greatestOf(row: PartitionRow, ends: readonly ReplicaEnd[], compare: typeof compareEnds): ReplicaEnd | null {
  const rank = ({ broker }: ReplicaEnd): number => (isDamaged(row, broker) ? 0 : 2) + Number(row.elr.includes(broker));
  const isBetter = (end: ReplicaEnd, best: ReplicaEnd): boolean => {
    const order = compare(end, best);
    return (order === 0 ? rank(end) - rank(best) : order) > 0;
  };
  let best: ReplicaEnd | null = null;
  for (const replica of row.replicas) {
    const end = ends.find(({ broker }) => broker === replica);
    if (end !== undefined && (best === null || isBetter(end, best))) best = end;
  }
  return best;
}
