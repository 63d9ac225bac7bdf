import type { Move } from "../clients/copier.ts";
import type { Ack } from "../clients/producer.ts";
import type { IdHolder } from "../clients/transactional-producer.ts";
import type { Facts, Loss } from "./facts.ts";
import { causeOf, type LedgerRecord } from "./ledger.ts";
import type { ProducerSession } from "./record-meaning.ts";

interface Transaction extends ProducerSession {
  readonly name: string;
  readonly client: string;
  readonly moves: readonly Move[];
  readonly startMs: number;
  /** It has written a record while offsets were synced, as they are beside any synced topic. */
  isSynced: boolean;
}

/** Finds the transactions that have lost a record of the ledger. A power loss never excuses a synced transaction. */
export class TransactionExcuses {
  readonly #facts: Facts;
  readonly #transactions: Transaction[] = [];
  /** By client. */
  readonly #sessions = new Map<string, ProducerSession>();
  /** By name: the time of the transaction's first loss. */
  readonly #excusedAtMs = new Map<string, number>();
  #seenLosses = 0;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  toldSession({ name }: IdHolder, session: ProducerSession): void {
    this.#sessions.set(name, session);
  }

  began(name: string, { name: client }: IdHolder, moves: readonly Move[]): void {
    const session = this.#sessions.get(client) as ProducerSession;
    this.#transactions.push({ ...session, name, client, moves, startMs: this.#facts.nowMs, isSynced: false });
  }

  acked({ batch }: Ack): void {
    const transaction = this.#transactions.findLast(({ client }) => client === batch.producer) as Transaction;
    if (transaction.isSynced || !this.#facts.syncing.syncsOffsets(this.#facts.nowMs)) return;
    transaction.isSynced = true;
    this.#facts.counters.syncedTransactions++;
  }

  has(name: string): boolean {
    const { losses } = this.#facts;
    while (this.#seenLosses < losses.length) this.#excuse(losses[this.#seenLosses++] as Loss);
    return this.#excusedAtMs.has(name);
  }

  /** By name: the moves of the transactions that were excused by that time. */
  at(timeMs: number): Map<string, readonly Move[]> {
    const excused = this.#transactions.filter(({ name }) => this.has(name) && this.#excusedAtMs.get(name)! <= timeMs);
    return new Map(excused.map(({ name, moves }) => [name, moves]));
  }

  /** The synced transactions whose output lacks a record because of a power loss. None of them may have committed. */
  *withLostOutput(): Generator<string> {
    for (const record of this.#facts.losses.flatMap(({ records }) => records)) {
      if (record.phase !== "ongoing" || record.owner !== null) continue;
      const [writer, other] = this.#writersOf(record);
      if (writer === undefined || other !== undefined || this.has(writer.name)) continue;
      if (this.#mustSurvive(writer, record)) yield writer.name;
    }
  }

  #excuse({ records, atMs }: Loss): void {
    let ongoing: LedgerRecord[] | undefined;
    for (const record of records) {
      if (record.phase === null) continue;
      const witness = record.phase === "ongoing" ? record : lastBefore(record, (ongoing ??= this.#ongoingRecords()));
      for (const writer of witness === undefined ? [] : this.#writersOf(witness)) {
        if (!this.#mustSurvive(writer, record)) this.#excusedAtMs.getOrInsert(writer.name, atMs);
      }
    }
    this.#facts.counters.excusedTransactions = this.#excusedAtMs.size;
  }

  /** Whether a power loss took the record from a synced transaction, before a rollback had ended syncing. */
  #mustSurvive({ isSynced }: Transaction, record: LedgerRecord): boolean {
    return isSynced && isPowerLoss(record) && this.#facts.syncing.syncsOffsets(record.loss!.atMs);
  }

  /** Oldest first. */
  #ongoingRecords(): LedgerRecord[] {
    const entries = this.#facts.partitions.values().flatMap(({ ledger }) => ledger.entries);
    return [...entries.filter(({ phase }) => phase === "ongoing")].sort((a, b) => a.writtenAtMs - b.writtenAtMs);
  }

  /** One transaction, unless a coordinator that had lost its state gave the same epoch to two clients. */
  #writersOf({ producerId, producerEpoch, writtenAtMs }: LedgerRecord): Iterable<Transaction> {
    const begun = this.#transactions.filter(
      (one) => one.producerId === producerId && one.producerEpoch === producerEpoch && one.startMs <= writtenAtMs,
    );
    return new Map(begun.map((one) => [one.client, one])).values();
  }
}

function isPowerLoss({ loss }: LedgerRecord): boolean {
  const cause = loss && causeOf(loss);
  return cause === "powerLoss" || cause === "afterGap";
}

/**
 * A coordinator completes a transaction before it accepts the next one. So a trailing record belongs to the producer's
 * last ongoing transaction. A record of the same millisecond may already be of the next transaction.
 */
const lastBefore = (trailing: LedgerRecord, ongoing: readonly LedgerRecord[]): LedgerRecord | undefined =>
  ongoing.findLast((one) => one.producerId === trailing.producerId && one.writtenAtMs < trailing.writtenAtMs);
