import { KeyedRecords } from "../coordination/keyed-records.ts";
import { NO_PARTITIONS } from "./partition-set.ts";
import { idBytes, partitionsBytes } from "./transaction-memory.ts";
import { readTransactionRecord } from "./transaction-records.ts";
import type { Transaction } from "./transaction-state.ts";

/** The transactions that result from replaying one partition of `__transaction_state`. */
export class StoredTransactions extends KeyedRecords {
  readonly transactions = new Map<string, Transaction>();
  /** Transactional ids whose state has a newer format. Only a broker that can read it may serve them. */
  readonly unreadable = new Set<string>();
  override memoryBytes = 0;

  #set(transactionalId: string, transaction: Transaction | null): void {
    const bytesOf = (one: Transaction | null): number =>
      one === null ? 0 : idBytes(transactionalId) + partitionsBytes(one);
    this.memoryBytes += bytesOf(transaction) - bytesOf(this.transactions.get(transactionalId) ?? null);
    if (transaction === null) this.transactions.delete(transactionalId);
    else if (transaction.partitions.size > 0) this.transactions.set(transactionalId, transaction);
    else this.transactions.set(transactionalId, { ...transaction, partitions: NO_PARTITIONS });
  }

  protected override applyRecord(key: Uint8Array, value: Uint8Array | null): boolean {
    const record = readTransactionRecord(key, value);
    if (record.kind === "transaction") {
      this.unreadable.delete(record.transactionalId);
      this.#set(record.transactionalId, record.transaction);
      return true;
    }
    if (record.kind === "unreadable") {
      this.#set(record.transactionalId, null);
      this.unreadable.add(record.transactionalId);
    }
    return false;
  }
}
