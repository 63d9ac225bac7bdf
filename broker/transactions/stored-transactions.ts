import { type Offset, plusRecords } from "#base/ids.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import { batchPositions, isControl, lastOffsetOf } from "../wire/records/record-batch.ts";
import { recordsOf } from "../wire/records/record-batch-records.ts";
import { NO_PARTITIONS } from "./partition-set.ts";
import { idBytes, partitionsBytes } from "./transaction-memory.ts";
import { readTransactionRecord } from "./transaction-records.ts";
import type { Transaction } from "./transaction-state.ts";

/** What one partition of `__transaction_state` says, after all its records. */
export class StoredTransactions {
  readonly transactions = new Map<string, Transaction>();
  /** Transactional ids whose state is of a later version. Only a broker of that version may go on with them. */
  readonly unreadable = new Set<string>();
  /** The last record of each key that this version cannot read, by key. They stay in the log. */
  readonly unread = new Map<string, StoredRecord>();
  /** Bytes of all batches. */
  sizeBytes = 0;
  /** Of `transactions`. */
  memoryBytes = 0;

  /** Applies the records of whole batches. Returns the offset behind the last batch; null when there was none. */
  apply(chunks: readonly Uint8Array[]): Offset | null {
    let next: Offset | null = null;
    for (const chunk of chunks) {
      this.sizeBytes += chunk.length;
      for (const at of batchPositions(chunk)) {
        next = plusRecords(lastOffsetOf(chunk, at), 1);
        if (isControl(chunk, at)) continue;
        for (const { key, value } of recordsOf(chunk, at)) if (key !== null) this.#applyRecord(key, value);
      }
    }
    return next;
  }

  #set(transactionalId: string, transaction: Transaction | null): void {
    const bytesOf = (one: Transaction | null): number =>
      one === null ? 0 : idBytes(transactionalId) + partitionsBytes(one);
    this.memoryBytes += bytesOf(transaction) - bytesOf(this.transactions.get(transactionalId) ?? null);
    if (transaction === null) this.transactions.delete(transactionalId);
    else if (transaction.partitions.size > 0) this.transactions.set(transactionalId, transaction);
    else this.transactions.set(transactionalId, { ...transaction, partitions: NO_PARTITIONS });
  }

  #applyRecord(key: Uint8Array, value: Uint8Array | null): void {
    const record = readTransactionRecord(key, value);
    if (record.kind === "transaction") {
      if (this.unread.size > 0) this.unread.delete(nameOf(key));
      this.unreadable.delete(record.transactionalId);
      return this.#set(record.transactionalId, record.transaction);
    }
    if (record.kind === "unreadable") {
      this.#set(record.transactionalId, null);
      this.unreadable.add(record.transactionalId);
    }
    // The bytes lie in the log's memory, which is used again.
    if (value === null) this.unread.delete(nameOf(key));
    else this.unread.set(nameOf(key), { key: new Uint8Array(key), value: new Uint8Array(value) });
  }
}

const nameOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
