import type { LeaderEpoch } from "#base/ids.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import type { OpenTransaction } from "../../storage/producers/open-transactions-state.ts";

export interface InheritingReplica {
  readonly log: PartitionLog;
  readonly lossyEpoch: LeaderEpoch;
}

/**
 * The open transactions that began before a lossy election, which may have discarded their markers. The producer's next
 * transaction would then include their records, and give them its own outcome. So the leader accepts no batch or marker
 * of the producer until it has ended the transaction, or the coordinator has confirmed that it is the current one.
 */
export class InheritedTransactions {
  readonly #replica: InheritingReplica;
  /** The lossy epoch after which each transaction was confirmed. */
  readonly #confirmed = new WeakMap<OpenTransaction, LeaderEpoch>();

  constructor(replica: InheritingReplica) {
    this.#replica = replica;
  }

  isUnconfirmed(producerId: number): boolean {
    const { log, lossyEpoch } = this.#replica;
    const open = log.producers.openTransactionOf(producerId);
    return open !== null && log.epochAt(open.firstOffset) < lossyEpoch && this.#confirmed.get(open) !== lossyEpoch;
  }

  confirm(producerId: number): void {
    const { log, lossyEpoch } = this.#replica;
    const open = log.producers.openTransactionOf(producerId);
    if (open !== null) this.#confirmed.set(open, lossyEpoch);
  }
}
