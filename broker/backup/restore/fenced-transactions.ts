import type { StoredRecord } from "../../coordination/coordinator-log.ts";
import { NO_PARTITIONS } from "../../transactions/partition-set.ts";
import { transactionRecord } from "../../transactions/transaction-records.ts";
import { isPrepared, type Transaction, type TransactionStatus } from "../../transactions/transaction-state.ts";

/** No producer gets this epoch. The next InitProducerId of the transactional id assigns a new producer id. */
const FENCED_EPOCH = 32_767;
const NONE = -1;

export interface FencingOptions {
  /** The leaders of all partitions end their open transactions themselves, so coordinators send no markers. */
  readonly isPartial: boolean;
}

/**
 * The records that abort every open transaction and fence every producer. The source may have given a producer any
 * later epoch, and the producer's transaction may have lost records. Empty if the ids are fenced already.
 */
export function* fencingRecords(
  transactions: ReadonlyMap<string, Transaction>,
  options: FencingOptions,
): Generator<StoredRecord> {
  for (const [transactionalId, transaction] of transactions) {
    const next = fenced(transaction, options);
    const isSame = next.status === transaction.status && transaction.producerEpoch === FENCED_EPOCH;
    if (!isSame || transaction.version !== next.version) yield transactionRecord(transactionalId, next);
  }
}

function fenced(transaction: Transaction, { isPartial }: FencingOptions): Transaction {
  const status = transaction.status === "Ongoing" ? "PrepareAbort" : transaction.status;
  // In version 2, and with a previous epoch, the coordinator would accept some requests as retries.
  const epochs = { producerEpoch: FENCED_EPOCH, previousEpoch: NONE, nextProducerId: NONE, version: 0 };
  const next: Transaction = { ...transaction, ...epochs, status };
  if (!isPartial || !isPrepared(next)) return next;
  const completed: TransactionStatus = status === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort";
  return { ...next, status: completed, partitions: NO_PARTITIONS };
}
