import { type Clock, every, type Timer } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import type { CoordinatorReplica } from "../coordination/coordinator-replica.ts";
import { partitionOfKey } from "../coordination/key-hash.ts";
import { type CoordinatedRow, LedPartitions } from "../coordination/led-partitions.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import { type AddPartitionsToTxnResponse, addPartitionsToTxn } from "../wire/apis/24-add-partitions-to-txn.ts";
import type { AskBroker } from "../wire/question.ts";
import { byTopic } from "./by-topic.ts";
import { IdExchange } from "./id-exchange.ts";
import { MarkerSender } from "./marker-sender.ts";
import type { Leader } from "./marker-state.ts";
import type { TakePart } from "./participation.ts";
import type { TopicPartition } from "./partition-set.ts";
import { TransactionPartition } from "./transaction-partition.ts";

/** One partition of `__transaction_state` in the metadata. */
export interface TransactionsRow extends CoordinatedRow {
  readonly leader: BrokerId;
}

export interface TransactionLimits {
  /** How often open transactions are compared with their time-outs. */
  readonly abortIntervalMs: number;
  /** How often unused ids are looked for. */
  readonly expiryIntervalMs: number;
  readonly idExpirationMs: number;
  /** The most ids of this broker. The partitions that it leads get equal parts. */
  readonly idsMax: number;
  /** An id is kept at least so long after its last change, however many there are. */
  readonly idRestMs: number;
}

export interface TransactionParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly deadlines: Deadlines;
  readonly ask: AskBroker;
  readonly memory: StatePool;
  /** The partitions of `__transaction_state` in order. Empty while the topic does not exist. */
  rows(): readonly TransactionsRow[];
  replica(partition: number): CoordinatorReplica | undefined;
  leaderOf(at: TopicPartition): Leader;
  /** A producer id that was never used; null when there is none at the moment. Never rejects. */
  takeProducerId(): Promise<number | null>;
  /** A partition smaller than this is never rewritten. */
  rewriteBytesMin(): number;
  limits(): TransactionLimits;
}

export type FoundTransactions =
  | { readonly kind: "found"; readonly partition: TransactionPartition }
  | { readonly kind: "refused"; readonly errorCode: number };

/** A coordinator that says nothing for so long counts as lost. */
const ANSWER_MS_MAX = 10_000;

/**
 * The transactional ids that this broker coordinates, those of the partitions of `__transaction_state` that it leads;
 * and the way to the coordinators of all others.
 */
export class TransactionCoordinator {
  /** Transactions that were aborted here because they took too long. */
  timedOutCount = 0;
  readonly #parts: TransactionParts;
  readonly #markers: MarkerSender;
  readonly #exchange: IdExchange;
  readonly #led = new LedPartitions<TransactionPartition>();
  #timers: readonly Timer[] = [];

  constructor(parts: TransactionParts) {
    this.#parts = parts;
    this.#markers = new MarkerSender(parts);
    this.#exchange = new IdExchange(parts.memory);
  }

  /** Starts what runs by timers. */
  start(): void {
    const { clock, limits } = this.#parts;
    const { abortIntervalMs, expiryIntervalMs } = limits();
    const abort = every(clock, abortIntervalMs, () => {
      const part = this.#exchange.takePartToExpire();
      for (const partition of this.partitions) {
        partition.abortOverdue();
        partition.makeRoom(limits().idRestMs, part);
      }
    });
    const expiry = every(clock, expiryIntervalMs, () => {
      for (const partition of this.partitions) partition.expire(limits().idExpirationMs);
    });
    this.#timers = [abort, expiry];
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#led.end();
    this.#markers.stop();
  }

  /** The partition that has a transactional id, though it may still be read, or the error code for its client. */
  find(transactionalId: string): FoundTransactions {
    const { length } = this.#parts.rows();
    const partition = length === 0 ? undefined : this.#led.get(partitionOfKey(transactionalId, length));
    if (partition === undefined) return { kind: "refused", errorCode: kafkaErrors.NOT_COORDINATOR };
    return { kind: "found", partition };
  }

  /** Every partition that this broker leads, also those that are still being read. */
  get partitions(): readonly TransactionPartition[] {
    return this.#led.all;
  }

  /** The clock by which transactions are as old as they are. */
  nowMs(): number {
    return this.#parts.clock.now();
  }

  /** To be called when the metadata changes: begins with partitions that this broker leads, and ends the others. */
  refresh(): void {
    this.#led.refresh(this.#parts.rows(), (index, epoch) => {
      const ports = { ...this.#ports(), markers: this.#markers };
      return new TransactionPartition(ports, { index, epoch, replica: () => this.#parts.replica(index) });
    });
    this.#markers.refresh();
  }

  #ports() {
    const { clock, logger, deadlines, memory } = this.#parts;
    return {
      clock,
      logger,
      deadlines,
      memory,
      exchange: this.#exchange,
      takeProducerId: () => this.#parts.takeProducerId(),
      rewriteBytesMin: () => this.#parts.rewriteBytesMin(),
      idsMax: () => this.#parts.limits().idsMax / this.partitions.length,
      onTimedOut: () => {
        this.timedOutCount += 1;
      },
    };
  }

  /** Asks the coordinator of a transaction, which may be this broker. Never rejects. */
  readonly takePart: TakePart = async (participation) => {
    const { transactionalId, producerId, producerEpoch, partitions, mayAdd } = participation;
    const rows = this.#parts.rows();
    const row = rows[partitionOfKey(transactionalId, rows.length)];
    const unknown = partitions.map(() => kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    if (row === undefined) return unknown;
    const topics = byTopic(partitions);
    const transaction = { transactionalId, producerId, producerEpoch, verifyOnly: !mayAdd, topics };
    const asked = await this.#parts.ask(row.leader, {
      api: addPartitionsToTxn,
      version: 5,
      body: { transactions: [transaction], ...WITHOUT_V3 },
      timeoutMs: ANSWER_MS_MAX,
      lane: "transactions",
    });
    return asked.kind === "answered" ? codesFor(partitions, asked.body) : unknown;
  };
}

/** The fields of versions before 4, which later ones do without. */
const WITHOUT_V3 = {
  v3AndBelowTransactionalId: "",
  v3AndBelowProducerId: 0,
  v3AndBelowProducerEpoch: 0,
  v3AndBelowTopics: [],
};

function codesFor(partitions: readonly TopicPartition[], answer: AddPartitionsToTxnResponse): readonly number[] {
  const codes = new Map<string, number>();
  for (const { topicResults } of answer.resultsByTransaction) {
    for (const { name, resultsByPartition } of topicResults) {
      for (const one of resultsByPartition) codes.set(`${name} ${one.partitionIndex}`, one.partitionErrorCode);
    }
  }
  const otherwise = answer.errorCode || kafkaErrors.COORDINATOR_NOT_AVAILABLE;
  return partitions.map(({ topic, partition }) => codes.get(`${topic} ${partition}`) ?? otherwise);
}
