import type { TopicId } from "#base/ids.ts";
import { hasPartition, type TopicPartition } from "./partition-set.ts";
import { isBeforeLastEnd, isOutcome, type Producer, type Transaction } from "./transaction-state.ts";
import { markerIn, type WrittenMarker } from "./written-markers.ts";

/**
 * A transaction that is open in one partition. The producer epoch is that of its last batch. A leader of an older
 * version sends no topic id, so no marker matches.
 */
export interface OpenTransaction extends TopicPartition, Producer {
  readonly topicId: TopicId;
  readonly firstOffset: number;
  readonly firstLeaderEpoch: number;
  readonly lastLeaderEpoch: number;
  /** A lossy election may have discarded the marker. The leader rejects the producer until it knows the outcome. */
  readonly isUnconfirmed: boolean;
}

/**
 * What a coordinator knows of an open transaction. Sent between brokers. Only unconfirmed transactions get `aborted`
 * and `undecided`. After `undecided` the leader asks again.
 */
export const Outcome = { abortedOrUnknown: 0, committed: 1, pending: 2, aborted: 3, undecided: 4 } as const;

const { abortedOrUnknown, aborted, committed, pending, undecided } = Outcome;
const PRECEDENCE: readonly number[] = [abortedOrUnknown, aborted, committed, pending, undecided];

/** The outcome that applies when several states or coordinators report one. */
export const prevailing = (one: number, other: number): number =>
  PRECEDENCE.indexOf(one) >= PRECEDENCE.indexOf(other) ? one : other;

export interface SearchedState {
  readonly transaction: Transaction;
  /** No newer state can be missing from the coordinator's log. */
  readonly isLatest: boolean;
  /** The transaction includes a topic with `flush.messages=1`. */
  isSynced(): boolean;
  /** Starts to abort the ongoing transaction. */
  abort(): void;
}

/**
 * One `Outcome` for each open transaction, from one pass over the states of a coordinator's ids. The caller must abort
 * the `ambiguous` transactions: a leader cannot separate them from an earlier transaction that may have been aborted.
 */
export function outcomesOf(
  open: readonly OpenTransaction[],
  states: Iterable<SearchedState>,
): { readonly outcomes: number[]; readonly ambiguous: ReadonlySet<SearchedState> } {
  const outcomes: number[] = open.map(() => abortedOrUnknown);
  const ambiguous = new Set<SearchedState>();
  const byProducer = Map.groupBy(open.keys(), (at) => open[at]!.producerId);
  for (const state of states) {
    for (const producerId of [state.transaction.producerId, state.transaction.previousProducerId]) {
      for (const at of byProducer.get(producerId) ?? []) {
        const outcome = outcomeOf(open[at]!, state);
        if (outcome === undecided) ambiguous.add(state);
        outcomes[at] = prevailing(outcomes[at]!, outcome);
      }
    }
  }
  return { outcomes, ambiguous };
}

function outcomeOf(open: OpenTransaction, state: SearchedState): number {
  const known = state.transaction;
  const marker = markerIn(known.writtenMarkers ?? [], open);
  const hasEnded = marker !== undefined && isBefore(open, marker);
  if (!hasEnded && isPending(open, known)) {
    const mayBeAborted = marker === undefined && known.abortEvidence === "dropped" && known.version < 2;
    if (!open.isUnconfirmed || !mayBeAborted) return pending;
    if (known.status === "Ongoing") return undecided;
    // A synced commit has synced the partition, including the markers of earlier transactions.
    return state.isSynced() ? pending : aborted;
  }
  const isEndedByMarker =
    hasEnded && marker.firstOffset === open.firstOffset && marker.firstLeaderEpoch === open.firstLeaderEpoch;
  // In version 2, the producer epoch identifies a transaction too. In version 1, all transactions share the epoch.
  const isCommit = isEndedByMarker ? marker.isCommit : isBeforeLastEnd(known, open) && isOutcome(known, true);
  if (isCommit) return committed;
  // Proof of an abort spares the producer the wait for partitions of `__transaction_state` that are offline.
  const isAborted = hasEnded || isBeforeLastEnd(known, open);
  return open.isUnconfirmed && state.isLatest && isAborted ? aborted : abortedOrUnknown;
}

/** Whether all batches are older than the marker. After a lossy election, only the leader epoch can show that. */
const isBefore = (open: OpenTransaction, marker: WrittenMarker): boolean =>
  open.lastLeaderEpoch <= marker.leaderEpoch && open.firstOffset < marker.highWatermark;

/** Whether the coordinator's current transaction may be the open one. */
function isPending(open: OpenTransaction, known: Transaction): boolean {
  if (open.producerId !== known.producerId) return false;
  const isOngoing = known.status === "Ongoing";
  if (hasPartition(known.partitions, open)) {
    return open.producerEpoch >= known.producerEpoch || (!isOngoing && isBeforeLastEnd(known, open));
  }
  // The coordinator may have lost only the record that added the partition.
  return isOngoing && known.version >= 2 && open.producerEpoch === known.producerEpoch;
}
