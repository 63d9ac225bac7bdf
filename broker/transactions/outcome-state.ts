import { hasPartition, type TopicPartition } from "./partition-set.ts";
import { type IdState, isBeforeLastEnd, type Producer, type Transaction } from "./transaction-state.ts";

/** A transaction that is open in one partition. The epoch and the timestamp are those of its last batch. */
export interface OpenTransaction extends TopicPartition, Producer {
  readonly lastTimestampMs: number;
}

/** What a coordinator knows of an open transaction. Of several outcomes, the highest applies. Sent between brokers. */
export const Outcome = { abortedOrUnknown: 0, committed: 1, pending: 2 } as const;

export type SearchedState = Pick<IdState, "transaction" | "mayBeOutdated">;

/** One `Outcome` for each open transaction, from one pass over the states of a coordinator's ids. */
export function outcomesOf(open: readonly OpenTransaction[], states: Iterable<SearchedState>): number[] {
  const outcomes: number[] = open.map(() => Outcome.abortedOrUnknown);
  const byProducer = Map.groupBy(open.keys(), (at) => open[at]!.producerId);
  for (const { transaction, mayBeOutdated = false } of states) {
    if (transaction === null) continue;
    for (const producerId of [transaction.producerId, transaction.previousProducerId]) {
      for (const at of byProducer.get(producerId) ?? []) {
        outcomes[at] = Math.max(outcomes[at]!, outcomeOf(open[at]!, transaction, { mayBeOutdated }));
      }
    }
  }
  return outcomes;
}

function outcomeOf(open: OpenTransaction, known: Transaction, { mayBeOutdated }: { mayBeOutdated: boolean }): number {
  const isSameId = open.producerId === known.producerId;
  if (isSameId && hasPartition(known.partitions, open)) return Outcome.pending;
  const isSameEpoch = isSameId && open.producerEpoch === known.producerEpoch;
  // In version 1, the transactions of a producer share an epoch. Only the time distinguishes them.
  const isSince = known.version >= 2 || open.lastTimestampMs >= known.startMs;
  // The coordinator may have lost only the record that added the partition.
  if (known.status === "Ongoing") return isSameEpoch && isSince ? Outcome.pending : Outcome.abortedOrUnknown;
  const isSame =
    known.version >= 2
      ? isBeforeLastEnd(known, open)
      : isSameEpoch && !mayBeOutdated && isSince && open.lastTimestampMs <= known.updateMs;
  const isCommit = known.status === "PrepareCommit" || known.status === "CompleteCommit";
  return isSame && isCommit ? Outcome.committed : Outcome.abortedOrUnknown;
}
