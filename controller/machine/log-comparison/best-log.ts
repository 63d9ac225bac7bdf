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

interface Pair {
  readonly a: ReplicaEnd;
  readonly b: ReplicaEnd;
  readonly row: PartitionRow;
  /** Both replicas are known to be last members, so no record was committed without them. */
  readonly areMembers: boolean;
}

interface Rule {
  readonly applies: (pair: Pair) => boolean;
  /** Positive if `a` should lead, negative if `b` should, and 0 if the rule does not decide. */
  readonly compare: (a: ReplicaEnd, b: ReplicaEnd, row: PartitionRow) => number;
}

/** The order of two logs (docs/adr/0043). The first rule that decides wins, and the assignment order breaks a tie. */
const ORDER: readonly Rule[] = [
  // 1. The log with committed records that the other lacks.
  { applies: areCommitsTrusted, compare: compareCommits },
  // 2. The earlier epoch where the logs diverge, or else the longer log.
  { applies: areAgreeingMembers, compare: compareAboveCommits },
  // 3. A log with records, then the later last epoch, then the higher end.
  { applies: (pair) => !areAgreeingMembers(pair), compare: compareEnds },
  // 4. The intact replica.
  { applies: () => true, compare: compareDamage },
  // 5. The replica in the ELR.
  { applies: () => true, compare: compareElr },
];

/**
 * The log that leads: the best of the last members, which together had every committed record. Another replica leads
 * only if it continues that log, or has committed records that the member has lost: its last epoch may be uncommitted.
 */
export function greatestEnd(row: PartitionRow, ends: readonly ReplicaEnd[]): ReplicaEnd | null {
  // A member with an empty log may have lost its directory. An emptied log still shows where the records ended.
  const members = ends.filter((end) => isLastMember(row, end.broker) && contentOf(end) !== "empty");
  const member = greatestOf(row, members, { areMembers: isLastIsrKnown(row) });
  if (member === null) return greatestOf(row, ends, { areMembers: false });
  // A member wins a tie: only members are known to have the log start of every confirmed deletion.
  const better = ends.filter(
    (end) =>
      continues(end, { prefix: member }) || continuesEmptied(row, end, member) || hasLostCommits(row, end, member),
  );
  return greatestOf(row, better, { areMembers: false }) ?? member;
}

function greatestOf(
  row: PartitionRow,
  ends: readonly ReplicaEnd[],
  { areMembers }: Pick<Pair, "areMembers">,
): ReplicaEnd | null {
  let best: ReplicaEnd | null = null;
  for (const replica of row.replicas) {
    const end = ends.find(({ broker }) => broker === replica);
    if (end !== undefined && (best === null || orderOf({ a: end, b: best, row, areMembers }) > 0)) best = end;
  }
  return best;
}

function orderOf(pair: Pair): number {
  for (const { applies, compare } of ORDER) {
    const order = applies(pair) ? compare(pair.a, pair.b, pair.row) : 0;
    if (order !== 0) return order;
  }
  return 0;
}

/** A lossy election may have discarded the committed records of a replica that is not a member. */
function areCommitsTrusted({ a, b, row, areMembers }: Pair): boolean {
  return areMembers ? haveHighWatermarks(a, b) : isCurrent(row, compareCommits(a, b) > 0 ? a : b);
}

/**
 * Between such members the last epoch misleads: a leader that has lost its log end unnoticed appends a later epoch in
 * place of committed records. Had that epoch committed a record there, the other member would have synced its
 * truncation first. Between other replicas, the earlier epoch may be an uncommitted end.
 */
function areAgreeingMembers({ a, b, areMembers }: Pair): boolean {
  return areMembers && agreeOnCommits(a, b);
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
