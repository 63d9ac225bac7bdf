import type { StoredRecord } from "../../coordination/coordinator-log.ts";
import { NO_PARTITIONS } from "../../transactions/partition-set.ts";
import { transactionRecord } from "../../transactions/transaction-records.ts";
import { isPrepared, type Transaction, type TransactionStatus } from "../../transactions/transaction-state.ts";

/** No producer gets this epoch. The next InitProducerId of the transactional id assigns a new producer id. */
const FENCED_EPOCH = 32_767;
const NONE = -1;

/**
 * The records that abort every open transaction and fence every producer. The source may have given a producer any
 * later epoch, and the producer's transaction may have lost records. Empty if the ids are fenced already.
 */
export function* fencingRecords(transactions: ReadonlyMap<string, Transaction>): Generator<StoredRecord> {
  for (const [transactionalId, transaction] of transactions) {
    const next = fenced(transaction);
    const isSame = next.status === transaction.status && transaction.producerEpoch === FENCED_EPOCH;
    if (!isSame || transaction.version !== next.version) yield transactionRecord(transactionalId, next);
  }
}

/** The leaders of all partitions append the markers themselves, so every transaction is complete. */
function fenced(transaction: Transaction): Transaction {
  const status = transaction.status === "Ongoing" ? "PrepareAbort" : transaction.status;
  // In version 2, and with a previous epoch, the coordinator would accept some requests as retries.
  const epochs = { producerEpoch: FENCED_EPOCH, previousEpoch: NONE, nextProducerId: NONE, version: 0 };
  // The restored logs may reuse the offsets and leader epochs of the source's markers.
  const next: Transaction = { ...transaction, ...epochs, status, writtenMarkers: [] };
  if (!isPrepared(next)) return next;
  const completed: TransactionStatus = status === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort";
  return { ...next, status: completed, partitions: NO_PARTITIONS };
}
