import { AttemptFence } from "#base/attempt-fence.ts";
import { every, type Timer } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { NO_EPOCH } from "#base/ids.ts";
import { partitionOfKey } from "../coordination/key-hash.ts";
import type { CoordinatorPorts } from "../coordination/coordinator-partition.ts";
import { LedPartitions } from "../coordination/led-partitions.ts";
import { type AddPartitionsToTxnResponse, addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { byTopic } from "./by-topic.ts";
import { EndConnections } from "./end-connections-state.ts";
import { type HangingPorts, HangingTransactions } from "./hanging-transactions.ts";
import { IdExchange } from "./id-exchange.ts";
import { type MarkerPorts, MarkerSender } from "./marker-sender.ts";
import type { TakePart } from "./participation.ts";
import type { TopicPartition } from "./partition-set.ts";
import { StalledProducers, type StalledProducersPorts } from "./stalled-producers.ts";
import { TransactionPartition, type TransactionPartitionPorts } from "./transaction-partition.ts";
import { type SyncPorts, TransactionSync } from "./transaction-sync.ts";

export interface TransactionLimits {
  /** How often open transactions are checked against their timeouts. */
  readonly abortIntervalMs: number;
  /** How often the coordinator checks for expired ids. */
  readonly expiryIntervalMs: number;
  readonly idExpirationMs: number;
  /** The maximum number of ids on this broker. The partitions that it leads get equal shares. */
  readonly idsMax: number;
  /** An id is retained for at least this time after its last change, however many ids there are. */
  readonly idRestMs: number;
}

export interface TransactionParts
  extends CoordinatorPorts,
    MarkerPorts,
    SyncPorts,
    HangingPorts,
    StalledProducersPorts {
  /** An unused producer id, or null if none is available at the moment. Never rejects. */
  takeProducerId(): Promise<number | null>;
  limits(): TransactionLimits;
}

export type FoundTransactions =
  | { readonly kind: "found"; readonly partition: TransactionPartition }
  | { readonly kind: "refused"; readonly errorCode: number };

/** A coordinator that does not respond within this time is treated as unavailable. */
const RESPONSE_MS_MAX = 10_000;

/**
 * Coordinates the transactional ids in the partitions of `__transaction_state` that this broker leads, and sends this
 * broker's verification requests to the coordinators of all ids.
 */
export class TransactionCoordinator {
  /** The number of transactions that this coordinator aborted because they timed out. */
  timedOutCount = 0;
  readonly stalled: StalledProducers;
  readonly endConnections = new EndConnections();
  /** Of the FindTxnOutcomes requests that this broker receives. */
  readonly outcomeFence = new AttemptFence(NO_EPOCH);
  readonly #parts: TransactionParts;
  readonly #markers: MarkerSender;
  readonly #hanging: HangingTransactions;
  readonly #exchange: IdExchange;
  readonly #led: LedPartitions<TransactionPartition>;
  #timers: readonly Timer[] = [];

  constructor(parts: TransactionParts) {
    this.#parts = parts;
    this.stalled = new StalledProducers(parts);
    this.#markers = new MarkerSender(parts);
    this.#hanging = new HangingTransactions(parts);
    this.#exchange = new IdExchange(parts.memory);
    this.#led = new LedPartitions(parts.topic, (term) => new TransactionPartition(this.#ports(), term));
  }

  /** Starts the periodic checks for timed-out and hanging transactions, and for expired ids. */
  start(): void {
    const { clock, limits } = this.#parts;
    const { abortIntervalMs, expiryIntervalMs } = limits();
    const abort = every(clock, abortIntervalMs, () => {
      void this.#hanging.check();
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
    this.#hanging.stop();
  }

  /** Call it when a leader on this broker has rejected a request because of an unconfirmed transaction. */
  checkUnconfirmed(): void {
    void this.#hanging.checkUnconfirmed();
  }

  /** The partition of a transactional id, which may still be loading, or the error code for its client. */
  find(transactionalId: string): FoundTransactions {
    const partition = this.#led.ofKey(transactionalId);
    if (partition === undefined) return { kind: "refused", errorCode: kafkaErrors.NOT_COORDINATOR };
    return { kind: "found", partition };
  }

  /** Every partition that this broker leads, including those that are still loading. */
  get partitions(): readonly TransactionPartition[] {
    return this.#led.all;
  }

  /** The time against which the age of a transaction is measured. */
  nowMs(): number {
    return this.#parts.clock.now();
  }

  /** Call it when the metadata changes: loads and unloads partitions as their leadership requires. */
  refresh(): void {
    this.#led.refresh();
    this.#markers.refresh();
  }

  #ports(): TransactionPartitionPorts {
    const { clock, logger, deadlines, memory, rewriteBytesMin, rewriteDeleteDelayMs } = this.#parts;
    return {
      clock,
      logger,
      deadlines,
      memory,
      rewriteBytesMin,
      rewriteDeleteDelayMs,
      exchange: this.#exchange,
      markers: this.#markers,
      sync: new TransactionSync(this.#parts),
      takeProducerId: () => this.#parts.takeProducerId(),
      idsMax: () => this.#parts.limits().idsMax / this.partitions.length,
      onTimedOut: () => {
        this.timedOutCount += 1;
      },
    };
  }

  /** Asks the coordinator of a transaction, which may be this broker. Never rejects. */
  readonly takePart: TakePart = async (participation) => {
    const { transactionalId, producerId, producerEpoch, partitions, mayAdd } = participation;
    const rows = this.#parts.topic.rows();
    const row = rows[partitionOfKey(transactionalId, rows.length)];
    const unknown = partitions.map(() => kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    if (row === undefined) return unknown;
    const topics = byTopic(partitions);
    const transaction = { transactionalId, producerId, producerEpoch, verifyOnly: !mayAdd, topics };
    const asked = await this.#parts.ask(row.leader, {
      api: addPartitionsToTxn,
      version: 5,
      body: { transactions: [transaction], ...WITHOUT_V3 },
      timeoutMs: RESPONSE_MS_MAX,
      lane: "transactions",
    });
    return asked.kind === "answered" ? codesFor(partitions, asked.body) : unknown;
  };
}

/** The fields that only versions before 4 have. */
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
