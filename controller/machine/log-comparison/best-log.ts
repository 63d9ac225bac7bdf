import { lossOf } from "#contract/known-loss.ts";
import { committedEpochOf, contentOf, hasRecords, type LogTail } from "#contract/log-tail.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { eligibilityOf, isIncomplete, isLastMember } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { originalOf } from "../reassignment.ts";
import {
  agreeOnCommits,
  compareAboveCommits,
  compareCommits,
  compareEnds,
  continues,
  haveHighWatermarks,
  provenDeletedEnd,
} from "./log-order.ts";

/** Positive if `a` should lead, negative if `b` should, and 0 if the rule does not decide. */
type Rule = (a: ReplicaEnd, b: ReplicaEnd, row: PartitionRow) => number;

/**
 * The order of two logs (docs/adr/0043). The first rule that decides wins, and the assignment order breaks a tie.
 * - `members`: both replicas are known to be last members, so no record was committed without them.
 * - `others`: records may have been committed without them, so an earlier epoch may be an uncommitted end.
 */
const ORDER: readonly Readonly<Record<"members" | "others", Rule>>[] = [
  // 1. The log with committed records that the other lacks. A lossy election may have discarded those of a non-member.
  {
    members: (a, b) => (haveHighWatermarks(a, b) ? compareCommits(a, b) : 0),
    others: compareCurrentCommits,
  },
  // 2. The later last epoch, then the higher end. But if members agree on what is committed, the earlier epoch wins
  // where they diverge: a leader that has lost its log end unnoticed appends a later epoch in place of committed
  // records. Had the later epoch committed a record there, the other member would have synced its truncation first.
  {
    members: (a, b) => (agreeOnCommits(a, b) ? compareAboveCommits(a, b) : compareEnds(a, b)),
    others: compareEnds,
  },
  // 3. The intact replica.
  { members: compareDamage, others: compareDamage },
  // 4. The replica in the ELR.
  { members: compareElr, others: compareElr },
];

/**
 * The log that leads: the best of the last members, which together had every committed record. Another replica leads
 * only if it continues that log, or has committed records that the member has lost: its last epoch may be uncommitted.
 */
export function greatestEnd(row: PartitionRow, ends: readonly ReplicaEnd[]): ReplicaEnd | null {
  // A member with an empty log may have lost its directory. An emptied log still shows where the records ended.
  const members = ends.filter((end) => isLastMember(row, end.broker) && contentOf(end) !== "empty");
  const member = greatestOf(row, members, isLastIsrKnown(row) ? "members" : "others");
  if (member === null) return greatestOf(row, ends, "others");
  // A member wins a tie: only members are known to have the log start of every confirmed deletion.
  const better = ends.filter(
    (end) =>
      continues(end, { prefix: member }) || continuesEmptied(row, end, member) || hasLostCommits(row, end, member),
  );
  return greatestOf(row, better, "others") ?? member;
}

function greatestOf(row: PartitionRow, ends: readonly ReplicaEnd[], column: "members" | "others"): ReplicaEnd | null {
  const compare = (a: ReplicaEnd, b: ReplicaEnd): number =>
    ORDER.reduce((order, rules) => order || rules[column](a, b, row), 0);
  let best: ReplicaEnd | null = null;
  for (const replica of row.replicas) {
    const end = ends.find(({ broker }) => broker === replica);
    if (end !== undefined && (best === null || compare(end, best) > 0)) best = end;
  }
  return best;
}

function compareCurrentCommits(a: LogTail, b: LogTail, row: PartitionRow): number {
  const order = compareCommits(a, b);
  return isCurrent(row, order > 0 ? a : b) ? order : 0;
}

function compareDamage(a: ReplicaEnd, b: ReplicaEnd, row: PartitionRow): number {
  return Number(isDamaged(row, b.broker)) - Number(isDamaged(row, a.broker));
}

function compareElr(a: ReplicaEnd, b: ReplicaEnd, row: PartitionRow): number {
  return Number(row.elr.includes(a.broker)) - Number(row.elr.includes(b.broker));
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
