import { lossOf } from "#contract/known-loss.ts";
import { committedEpochOf, contentOf, hasRecords, type LogTail } from "#contract/log-tail.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { eligibilityOf, isIncomplete, isLastMember } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { originalOf } from "../reassignment.ts";
import { compareCommits, compareEnds, compareMembers, continues, provenDeletedEnd } from "./log-order.ts";

/**
 * The log that leads (docs/adr/0043): the best of the last members, which together had every committed record. Another
 * replica leads only if it continues that log, or has committed records that the member has lost: its last epoch may be
 * uncommitted.
 */
export function greatestEnd(row: PartitionRow, ends: readonly ReplicaEnd[]): ReplicaEnd | null {
  // Records were committed without these replicas, so an earlier epoch among them may be an uncommitted end.
  const compareOthers = (a: LogTail, b: LogTail): number => {
    const order = compareCommits(a, b);
    return order !== 0 && isCurrent(row, order > 0 ? a : b) ? order : compareEnds(a, b);
  };
  // A member with an empty log may have lost its directory. An emptied log still shows where the records ended.
  const members = ends.filter((end) => isLastMember(row, end.broker) && contentOf(end) !== "empty");
  const member = greatestOf(row, members, isLastIsrKnown(row) ? compareMembers : compareOthers);
  if (member === null) return greatestOf(row, ends, compareOthers);
  // A member wins a tie: only members are known to have the log start of every confirmed deletion.
  const better = ends.filter(
    (end) =>
      continues(end, { prefix: member }) || continuesEmptied(row, end, member) || hasLostCommits(row, end, member),
  );
  return greatestOf(row, better, compareOthers) ?? member;
}

/**
 * Whether a log continues that of a member which has lost everything above its log start. The member's last deleted
 * record can prove that. Otherwise offsets decide, unless the log may have records that a lossy election has replaced.
 */
export function continuesEmptied(row: PartitionRow, end: LogTail, member: ReplicaEnd): boolean {
  if (hasRecords(member) || eligibilityOf(row, member.broker) !== "lost") return false;
  if (end.logEnd <= member.logEnd) return false;
  if (row.lossyEpoch === undefined) return true;
  if (contentOf(member) === "emptied" && provenDeletedEnd(end, { by: member }) === member.logEnd) return true;
  const { lossyEpoch, keptEpoch, keptEnd } = lossOf(row);
  const isMemberEndKept = member.logEnd <= keptEnd;
  if (!hasRecords(end)) return isMemberEndKept;
  const hasFollowedElection = end.lastEpoch >= lossyEpoch;
  return hasFollowedElection || (end.lastEpoch <= keptEpoch && isMemberEndKept);
}

/** Whether a log has committed records that the member has lost. */
function hasLostCommits(row: PartitionRow, end: LogTail, member: ReplicaEnd): boolean {
  if (compareCommits(end, member) <= 0 || !isCurrent(row, end)) return false;
  if (isIncomplete(row, member.broker)) return true;
  const committedEpoch = committedEpochOf(end);
  if (committedEpoch === null) return false;
  // The later epoch of an undamaged member may be committed above its checkpointed high watermark.
  return !hasRecords(member) || committedEpoch > member.lastEpoch;
}

/** False if a lossy election may have discarded the records below this log's high watermark. */
export function isCurrent(row: PartitionRow, end: LogTail): boolean {
  if (row.lossyEpoch === undefined) return true;
  // Only a committed record can show that the high watermark dates from after the election.
  const committedEpoch = committedEpochOf(end);
  return committedEpoch !== null && committedEpoch >= row.lossyEpoch;
}

/** False after a recovery of the metadata, when `lost` also lists replicas that were out of sync. */
export const isLastIsrKnown = (row: PartitionRow): boolean =>
  !originalOf(row).every((broker) => isIncomplete(row, broker));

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
