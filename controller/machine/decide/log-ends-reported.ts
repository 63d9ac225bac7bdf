import type { BrokerId } from "#base/ids.ts";
import type { LogTail } from "#contract/control.ts";
import { hasFailed, isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type Decision, decided } from "../decision.ts";
import { isIncomplete } from "../elr.ts";
import type { Event, ReplicaEnd } from "../events.ts";
import { committedEpochOf, compareCommits, compareEnds, compareMembers, continues } from "../log-order.ts";
import { canReportEnd, needsComparison, waitsFor } from "../offline-partitions.ts";
import { ledAlone, revised } from "../partition-election.ts";
import { originalOf } from "../reassignment.ts";
import { partitionOf, type State } from "../state.ts";

/**
 * Nobody is left who surely has everything, and the replicas said what they have. Once all who count are back, and
 * everybody alive has answered, the greatest log leads.
 */
export function decideLogEndsReported(state: State, event: Extract<Event, { kind: "logEndsReported" }>): Decision {
  const row = partitionOf(state, event.partition);
  if (row === null || !state.topics.has(row.topicId) || !needsComparison(row)) return decided([]);
  const ends = currentEnds(state, row, event.partition.ends);
  if (!event.isTimedOut) {
    if (waitsFor(state, row).length > 0) return decided([]);
    const hasAnswered = new Set(ends.map((end) => end.broker));
    if (row.replicas.some((broker) => canReportEnd(state, row, broker) && !hasAnswered.has(broker))) return decided([]);
  }
  const best = greatestEnd(row, ends);
  if (best === null) return decided([]);
  const led = ledAlone(row, best.broker);
  if (row.minIsr === 1) return decided([{ kind: "partition", row: led }]);
  // The new leader's disk may fail too. Until minIsr is reached, an equal log has every committed record, and the next
  // comparison needs the other members again.
  const others = ends.filter(({ broker }) => broker !== best.broker);
  const elr = row.lost.filter((id) => others.some((end) => end.broker === id && compareEnds(end, best) === 0));
  const isKept = (id: BrokerId): boolean => !elr.includes(id) && others.some(({ broker }) => broker === id);
  const lost = isLastIsrKnown(row) ? row.lost.filter(isKept) : [];
  return decided([{ kind: "partition", row: revised(row, { ...led, elr, lost }) }]);
}

/** Responses of the registered processes. Those of an earlier process or of a failed replica are ignored. */
export const currentEnds = (state: State, row: PartitionRow, ends: readonly ReplicaEnd[]): ReplicaEnd[] =>
  ends.filter(({ broker, brokerEpoch }) => {
    const record = state.brokers.get(broker);
    if (hasFailed(row, broker)) return false;
    return row.replicas.includes(broker) && record?.isFenced === false && record.epoch === brokerEpoch;
  });

/** False after a recovery of the metadata, when `lost` also lists replicas that were out of sync. */
const isLastIsrKnown = (row: PartitionRow): boolean => !originalOf(row).every((broker) => isIncomplete(row, broker));

/**
 * The log that leads: the best of the last members, which together had every committed record. Another replica leads
 * only if it continues that log, or has committed records that the member has lost: its last epoch may be uncommitted.
 * A member with an empty log may have lost its directory, so it is ignored.
 */
export function greatestEnd(row: PartitionRow, ends: readonly ReplicaEnd[]): ReplicaEnd | null {
  // A lossy election may have discarded the records below the high watermark of a replica that is out of sync.
  const isCurrent = (end: LogTail): boolean => committedEpochOf(end) >= (row.lossyEpoch ?? -1);
  const compareOthers = (a: LogTail, b: LogTail): number => {
    const order = compareCommits(a, b);
    return order !== 0 && isCurrent(order > 0 ? a : b) ? order : compareEnds(a, b);
  };
  const compare = isLastIsrKnown(row) ? compareMembers : compareOthers;
  const members = ends.filter(({ broker, logEnd }) => row.lost.includes(broker) && logEnd > 0);
  const best = greatestOf(row, members, compare);
  if (best === null) return greatestOf(row, ends, compareOthers);
  // The later epoch of an undamaged member may be committed above its checkpointed high watermark.
  const hasLostCommits = (end: LogTail): boolean =>
    compareCommits(end, best) > 0 &&
    isCurrent(end) &&
    (committedEpochOf(end) > best.lastEpoch || isIncomplete(row, best.broker));
  // A member wins a tie: only members are known to have the log start of every confirmed deletion.
  const better = ends.filter((end) => continues(end, { prefix: best }) || hasLostCommits(end));
  // Records were committed without these replicas, so an earlier epoch among them may be an uncommitted end.
  return greatestOf(row, better, compareOthers) ?? best;
}

/** Between equal logs an intact replica wins, then the first in assignment order. */
function greatestOf(row: PartitionRow, ends: readonly ReplicaEnd[], compare: typeof compareEnds): ReplicaEnd | null {
  const isBetter = (end: ReplicaEnd, best: ReplicaEnd): boolean => {
    const order = compare(end, best);
    return order === 0 ? isDamaged(row, best.broker) && !isDamaged(row, end.broker) : order > 0;
  };
  let best: ReplicaEnd | null = null;
  for (const replica of row.replicas) {
    const end = ends.find(({ broker }) => broker === replica);
    if (end !== undefined && (best === null || isBetter(end, best))) best = end;
  }
  return best;
}
