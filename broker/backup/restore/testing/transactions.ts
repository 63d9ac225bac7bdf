import type { Transaction, TransactionStatus } from "../../../transactions/transaction-state.ts";

/** A transaction of version 2 in `orders-0`. */
export const transactionOf = (status: TransactionStatus, changes: Partial<Transaction> = {}): Transaction => ({
  ...{ status, producerId: 1, producerEpoch: 5, previousProducerId: 1, previousEpoch: 4, nextProducerId: -1 },
  ...{ timeoutMs: 60_000, startMs: 0, updateMs: 0, version: 2 },
  partitions: new Map([["orders", new Set([0])]]),
  ...changes,
});
