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
}

/** What a coordinator knows of an open transaction. Of several outcomes, the highest applies. Sent between brokers. */
export const Outcome = { abortedOrUnknown: 0, committed: 1, pending: 2 } as const;

/** One `Outcome` for each open transaction, from one pass over the states of a coordinator's ids. */
export function outcomesOf(open: readonly OpenTransaction[], states: Iterable<Transaction>): number[] {
  const outcomes: number[] = open.map(() => Outcome.abortedOrUnknown);
  const byProducer = Map.groupBy(open.keys(), (at) => open[at]!.producerId);
  for (const transaction of states) {
    for (const producerId of [transaction.producerId, transaction.previousProducerId]) {
      for (const at of byProducer.get(producerId) ?? []) {
        outcomes[at] = Math.max(outcomes[at]!, outcomeOf(open[at]!, transaction));
      }
    }
  }
  return outcomes;
}

function outcomeOf(open: OpenTransaction, known: Transaction): number {
  const marker = markerIn(known.writtenMarkers ?? [], open);
  const hasEnded = marker !== undefined && isBefore(open, marker);
  if (!hasEnded && isPending(open, known)) return Outcome.pending;
  const isEndedByMarker =
    hasEnded && marker.firstOffset === open.firstOffset && marker.firstLeaderEpoch === open.firstLeaderEpoch;
  // In version 2, the producer epoch identifies a transaction too. In version 1, all transactions share the epoch.
  const isCommit = isEndedByMarker ? marker.isCommit : isBeforeLastEnd(known, open) && isOutcome(known, true);
  return isCommit ? Outcome.committed : Outcome.abortedOrUnknown;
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
