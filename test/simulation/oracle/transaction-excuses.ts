import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { Ack } from "../clients/producer.ts";
import type { IdHolder } from "../clients/transactional-producer.ts";
import type { Facts } from "./facts.ts";
import { causeOf, type LedgerRecord } from "./ledger.ts";

/** The time in which records, markers, offsets and state of one transaction can be written. */
interface Span {
  readonly name: string;
  readonly client: IdHolder;
  readonly startMs: number;
  /** The first ack of a later transaction of the same id, which shows that this transaction is complete. */
  endMs: number;
  /** It has written to a topic with `flush.messages=1`. */
  isSynced: boolean;
}

/** Finds the transactions that have lost a record of the ledger. A power loss never excuses a synced transaction. */
export class TransactionExcuses {
  readonly #facts: Facts;
  readonly #spans: Span[] = [];
  /** By producer id. */
  readonly #transactionalIds = new Map<number, string>();
  readonly #excused = new Set<string>();
  #seenLosses = 0;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  toldProducerId({ transactionalId }: IdHolder, producerId: number): void {
    this.#transactionalIds.set(producerId, transactionalId);
  }

  began(name: string, client: IdHolder): void {
    this.#spans.push({ name, client, startMs: this.#facts.nowMs, endMs: Number.POSITIVE_INFINITY, isSynced: false });
  }

  acked({ topicId, batch }: Ack): void {
    const place = this.#spans.findLastIndex(({ client }) => client.name === batch.producer);
    const span = this.#spans[place] as Span;
    if (!span.isSynced && this.#facts.syncsEveryRecord(topicId)) {
      span.isSynced = true;
      this.#facts.counters.syncedTransactions++;
    }
    for (const earlier of this.#spans.slice(0, place)) {
      if (earlier.client.transactionalId !== span.client.transactionalId) continue;
      earlier.endMs = Math.min(earlier.endMs, this.#facts.nowMs);
    }
  }

  has(name: string): boolean {
    const { losses, counters } = this.#facts;
    for (const { topic, records } of losses.slice(this.#seenLosses)) {
      for (const record of records) this.#excuse(topic, record);
      counters.excusedTransactions = this.#excused.size;
    }
    this.#seenLosses = losses.length;
    return this.#excused.has(name);
  }

  #excuse(topic: string, { owner, producerId, writtenAtMs, loss }: LedgerRecord): void {
    const transactionalId = topic === TRANSACTIONS_TOPIC ? owner : this.#transactionalIds.get(producerId);
    const isPowerLoss = loss !== null && causeOf(loss) === "powerLoss";
    for (const { name, client, startMs, endMs, isSynced } of this.#spans) {
      if (client.transactionalId !== transactionalId || writtenAtMs < startMs || writtenAtMs > endMs) continue;
      if (!(isSynced && isPowerLoss)) this.#excused.add(name);
    }
  }
}
