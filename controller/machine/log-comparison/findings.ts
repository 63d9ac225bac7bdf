import { type BrokerId, FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import { type ElectionWait, electionWaitOf } from "#contract/election-wait.ts";
import { isLastMember, isUncompared, lastKnownElrOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { canReportEnd } from "../offline-partitions.ts";
import { settleMembership } from "../standing/elr.ts";
import { withCurrentStandings } from "../standing/revision.ts";
import { isSameRow } from "../standing/row-comparison.ts";
import { withIncomplete } from "../standing/transitions.ts";
import type { State } from "../state.ts";
import { withRemovedCopies } from "../surplus-copies.ts";
import { greatestEnd, isCurrent } from "./best-log.ts";

/** What the responses to a log comparison show so far. */
export interface Findings {
  /** A draft with the removed copies, or else with the losses that the responses prove. Unchanged: the same row. */
  readonly row: PartitionRow;
  /** The readable logs of the registered processes. */
  readonly ends: readonly ReplicaEnd[];
  readonly wait: ElectionWait;
  /** The live replicas that have not responded. */
  readonly unanswered: readonly BrokerId[];
}

/** @param offline  has no leader. */
export function findingsOf(state: State, offline: PartitionRow, reported: readonly ReplicaEnd[]): Findings {
  // No log counts until every copy that takes part is a replica in the committed row.
  const extended = withRemovedCopies(state, offline);
  if (extended !== offline) return findingsOf(state, extended, []);
  const live = offline.replicas.filter((broker) => canReportEnd(state, offline, broker));
  const responses = reported.filter(
    ({ broker, brokerEpoch }) => live.includes(broker) && state.brokers.get(broker)?.epoch === brokerEpoch,
  );
  const ends = responses.filter(({ isUnreadable }) => isUnreadable !== true);
  const isPresent = (id: BrokerId): boolean => ends.some(({ broker }) => broker === id);
  // The members of a partition that is being restored start with empty logs.
  const row = offline.awaitsRestore === true ? offline : withProvenLosses(offline, ends);
  const unanswered = live.filter((id) => !responses.some(({ broker }) => broker === id));
  return { row, ends, wait: electionWaitOf(row, isPresent), unanswered };
}

/** Moves ELR members whose logs end below a high watermark to `lost`, and records a loss that all logs share. */
function withProvenLosses(row: PartitionRow, ends: readonly ReplicaEnd[]): PartitionRow {
  if (ends.length === 0) return row;
  const committedEnd = ends.map((end) => committedEndOf(row, end)).reduce(higherOffset, row.missingEnd ?? FIRST_OFFSET);
  const short = ends.filter(({ logEnd }) => logEnd < committedEnd).map(({ broker }) => broker);
  if (short.length === 0 && row.missingEnd === undefined) return row;
  const notWhole = short.filter((broker) => isUncompared(row, broker));
  const membership = settleMembership(row, { isr: row.isr, notWhole });
  // While the ELR is merely absent, the other replicas are not candidates, and their losses change nothing.
  const hasCandidates = row.elr.length === 0 || notWhole.length > 0 || row.missingEnd !== undefined;
  const best = greatestEnd(row, ends)!;
  const missingEnd = hasCandidates && best.logEnd < committedEnd ? committedEnd : undefined;
  const draft = withCurrentStandings(row, { ...withIncomplete(row, notWhole), ...membership, missingEnd });
  return isSameRow(draft, row) ? row : draft;
}

/** The offset below which this replica knows that records were committed, and have not been discarded since. */
function committedEndOf(row: PartitionRow, end: ReplicaEnd): Offset {
  const { broker, highWatermark = FIRST_OFFSET, missingEnd = FIRST_OFFSET } = end;
  if (isCurrent(row, end)) return higherOffset(highWatermark, missingEnd);
  // A member may have lost the very records that would show its high watermark to be current.
  return isLastMember(row, broker) ? missingEnd : FIRST_OFFSET;
}

/**
 * Before an election, the best log appends the batches that replicas have after a gap (docs/adr/0053). That includes a
 * clean election: all of its candidates have crashed, and may have lost their log ends unnoticed.
 */
export function extensionOf({ row, ends }: Findings): { broker: BrokerId; extendFrom: BrokerId[] } | null {
  if (row.awaitsRestore === true) return null;
  const best = greatestEnd(row, ends)!;
  const extendFrom = ends.filter(({ strandedEnd = 0 }) => strandedEnd > best.logEnd).map(({ broker }) => broker);
  return extendFrom.length === 0 ? null : { broker: best.broker, extendFrom };
}

/**
 * Whether a last in-sync replica that may have lost records has batches beyond the best log. They may be committed,
 * because a crashed candidate can have lost its unsynced end unnoticed (docs/adr/0053).
 */
export function omitsStrandedBatches({ row, ends }: Findings): boolean {
  // An ordinary power loss can tear the unacknowledged end of a synced log, which must raise no alarm.
  if (row.synced || row.awaitsRestore === true) return false;
  const { logEnd } = greatestEnd(row, ends)!;
  return ends.some(({ broker, strandedEnd = 0 }) => strandedEnd > logEnd && lastKnownElrOf(row).includes(broker));
}
