import { kafkaErrors } from "#base/error-codes.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { addPartitionsToTxn } from "#protocol/apis/24-add-partitions-to-txn.ts";
import { addOffsetsToTxn } from "#protocol/apis/25-add-offsets-to-txn.ts";
import { endTxn } from "#protocol/apis/26-end-txn.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";
import type { Api } from "#protocol/api.ts";
import { type CompressionName, crcOf } from "#protocol/records/record-batch.ts";
import { buildBatch, type RecordDraft } from "#protocol/records/record-batch-builder.ts";
import type { Infer, Shape } from "#protocol/schema.ts";
import type { ClusterClient } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";
import type { LateRepeats } from "./late-repeats.ts";
import type { Ack, SentBatch } from "./producer.ts";
import { type Place, Routes } from "./routes.ts";
import { reactionTo, type TransactionRequest } from "./transaction-reactions.ts";

/** How a step of a transaction came out: done; the transaction is to be aborted; or the producer is no more. */
export type Outcome = "done" | "abort" | "over";

/** Versions of the requests that a client's library sends. */
export interface Dialect {
  /** Each transaction has an epoch of its own, and partitions join by being written to (KIP-890). */
  readonly isSecond: boolean;
  readonly produce: number;
  readonly initProducerId: number;
  readonly txnOffsetCommit: number;
  readonly endTxn: number;
  /** For AddPartitionsToTxn and AddOffsetsToTxn. */
  readonly add: number;
}

export const dialects = {
  java: { isSecond: true, produce: 12, initProducerId: 5, txnOffsetCommit: 5, endTxn: 5, add: 3 },
  olderJava: { isSecond: false, produce: 11, initProducerId: 4, txnOffsetCommit: 4, endTxn: 4, add: 3 },
  librdkafka: { isSecond: false, produce: 10, initProducerId: 4, txnOffsetCommit: 3, endTxn: 1, add: 0 },
} as const satisfies Readonly<Record<string, Dialect>>;

/** Who commits offsets; generation −1 and "" for one that is in no group. */
export interface GroupIdentity {
  readonly groupId: string;
  readonly generationIdOrMemberEpoch: number;
  readonly memberId: string;
}

export interface OffsetToCommit {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** A client that has a transactional id, or believes so. */
export interface IdHolder {
  readonly transactionalId: string;
  readonly name: string;
}

export interface TransactionalObserver {
  acked(ack: Ack): void;
  said(text: () => string): void;
  /** A coordinator or leader refused something. */
  refused(client: IdHolder, request: TransactionRequest, errorCode: number): void;
  /** The epochs that may have been used up without anybody being told. */
  usedEpochs(client: IdHolder, count: number): void;
  toldEpoch(client: IdHolder, session: { producerId: number; epoch: number }): void;
}

export interface TransactionalOptions {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  readonly dialect: Dialect;
  readonly topic: string;
  readonly compression: CompressionName;
  readonly repeats: LateRepeats;
  readonly observer: TransactionalObserver;
}

interface Call<Q extends Shape, S extends Shape> {
  readonly api: Api<Q, S>;
  readonly version: number;
  readonly body: unknown;
  /** The network never repeats it. */
  readonly comesOnce?: boolean;
}

const RETRY_MS = 30;
/** Kafka's delivery.timeout.ms. */
const DELIVERY_MS = 6000;
const REPEATED_SHARE = 0.05;
/** A new session takes an epoch, and up to two more for the transaction that was open. So does each time-out. */
const EPOCHS_OF_SESSION = 3;
const EPOCHS_OF_TRANSACTION = 3;

/** One transactional id in the hands of one client: its session, and the transaction that is open. */
export class TransactionalProducer {
  readonly #client: ClusterClient;
  readonly #options: TransactionalOptions;
  readonly #routes: Routes;
  readonly #coordinator: Place;
  #producerId = -1;
  #epoch = -1;
  readonly #nextSequences = new Map<number, number>();
  /** Partitions and groups that have joined the open transaction. */
  readonly #joined = new Set<string>();
  /** A request was not answered: in version 1 it may still come, and must not find the next transaction. */
  #isUnsure = false;
  #place = 0;

  constructor(client: ClusterClient, options: TransactionalOptions) {
    this.#client = client;
    this.#options = options;
    this.#routes = new Routes(client);
    this.#coordinator = { kind: "transaction", key: options.transactionalId };
  }

  get routes(): Routes {
    return this.#routes;
  }

  /** Fences whoever had the id before. Also called between transactions, which needs a new session at times only. */
  async prepare(): Promise<Outcome> {
    const isFresh = this.#producerId >= 0 && (this.#options.dialect.isSecond || !this.#isUnsure);
    if (isFresh) return "done";
    const { transactionalId, timeoutMs: transactionTimeoutMs, dialect, observer } = this.#options;
    observer.usedEpochs(this.holder, EPOCHS_OF_SESSION);
    const session = { producerId: this.#producerId, producerEpoch: this.#epoch };
    const body = { transactionalId, transactionTimeoutMs, ...session };
    return this.#settle("InitProducerId", this.#coordinator, async (connection) => {
      const answer = await connection.ask(initProducerId, dialect.initProducerId, body);
      const errorCode = answer?.errorCode ?? null;
      if (answer?.errorCode === 0) this.#begin(answer);
      // It may have been done all the same, and is asked for again.
      else if (errorCode === null || errorCode === kafkaErrors.NOT_COORDINATOR) {
        observer.usedEpochs(this.holder, EPOCHS_OF_SESSION);
      }
      return errorCode;
    });
  }

  #begin({ producerId, producerEpoch: epoch }: { producerId: number; producerEpoch: number }): void {
    const { observer } = this.#options;
    observer.said(() => `${this.#client.process.name} is producer ${producerId} in epoch ${epoch}`);
    observer.toldEpoch(this.holder, { producerId, epoch });
    this.#producerId = producerId;
    this.#epoch = epoch;
    this.#isUnsure = false;
    this.#nextSequences.clear();
  }

  get holder(): IdHolder {
    return { transactionalId: this.#options.transactionalId, name: this.#client.process.name };
  }

  get #session() {
    return {
      transactionalId: this.#options.transactionalId,
      producerId: this.#producerId,
      producerEpoch: this.#epoch,
    };
  }

  /** Writes batches to a partition, in order, as part of the transaction. */
  async write(partition: number, contents: readonly (readonly RecordDraft[])[]): Promise<Outcome> {
    const { topic, dialect } = this.#options;
    const place: Place = { kind: "leader", topic, partition };
    const joined = await this.#join(`${topic}/${partition}`, () => this.#addPartition(partition));
    if (joined !== "done") return joined;
    let batches = contents.map((records) => this.#batch(partition, records));
    // Several at once where the leader sees to their order, whatever becomes of the first.
    const connection = dialect.isSecond && batches.length > 1 ? await this.#routes.to(place) : null;
    if (connection !== null) {
      const codes = await Promise.all(batches.map((batch) => this.#produce(connection, place, batch)));
      batches = batches.filter((_, at) => codes[at] !== 0);
    }
    for (const batch of batches) {
      const outcome = await this.#settle("Produce", place, (leader) => this.#produce(leader, place, batch));
      if (outcome !== "done") return outcome;
    }
    return "done";
  }

  /** Has what is behind `name` in the transaction. In version 2 it joins by itself. */
  async #join(name: string, add: () => Promise<Outcome>): Promise<Outcome> {
    const { dialect, observer } = this.#options;
    if (this.#joined.size === 0) observer.usedEpochs(this.holder, EPOCHS_OF_TRANSACTION);
    const outcome = dialect.isSecond || this.#joined.has(name) ? "done" : await add();
    if (outcome === "done") this.#joined.add(name);
    return outcome;
  }

  #addPartition(partition: number): Promise<Outcome> {
    const { topic, dialect } = this.#options;
    const { transactionalId, producerId, producerEpoch } = this.#session;
    const body = {
      transactions: [],
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
    };
    return this.#settle("AddPartitionsToTxn", this.#coordinator, async (connection) => {
      const answer = await connection.ask(addPartitionsToTxn, dialect.add, body as never);
      return answer?.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode ?? null;
    });
  }

  #batch(partition: number, records: readonly RecordDraft[]): SentBatch {
    const baseSequence = this.#nextSequences.get(partition) ?? 0;
    this.#nextSequences.set(partition, baseSequence + records.length);
    const producer = { id: this.#producerId, epoch: this.#epoch, baseSequence };
    const bytes = buildBatch(records, { producer, isTransactional: true, compression: this.#options.compression });
    const { process } = this.#client;
    const sent = { attempts: 0, sentAtUs: 0, isInFlight: false };
    const name = { producer: process.name, partition, count: records.length, baseSequence };
    return { ...name, place: this.#place++, crc: crcOf(bytes, 0), bytes, ...sent };
  }

  async #produce(connection: KafkaConnection, place: Place, batch: SentBatch): Promise<number | null> {
    const { topic, dialect, observer } = this.#options;
    const topicId = this.#client.view(topic, batch.partition)?.topicId ?? "";
    const partitionData = [{ index: batch.partition, records: batch.bytes }];
    const { transactionalId } = this.#session;
    const body = { transactionalId, acks: -1, timeoutMs: 1500, topicData: [{ name: topic, topicId, partitionData }] };
    batch.attempts++;
    batch.sentAtUs = this.#client.process.clock.monotonic() * 1000;
    const answer = await this.#send(connection, place, { api: produce, version: dialect.produce, body });
    const told = answer?.responses[0]?.partitionResponses[0];
    if (told === undefined) return null;
    if (told.errorCode === 0) observer.acked({ topic, topicId, acks: -1, baseOffset: told.baseOffset, batch });
    return told.errorCode;
  }

  /** Has offsets count once the transaction is committed. */
  async commitOffsets(
    who: GroupIdentity,
    offsets: readonly OffsetToCommit[],
    { comesOnce = false } = {},
  ): Promise<Outcome> {
    const { dialect } = this.#options;
    const place: Place = { kind: "group", key: who.groupId };
    const joined = await this.#join(who.groupId, () => this.#addOffsets(who.groupId));
    if (joined !== "done") return joined;
    const topics = offsets.map(({ topic, partition: partitionIndex, offset: committedOffset }) => ({
      name: topic,
      partitions: [{ partitionIndex, committedOffset, committedMetadata: null }],
    }));
    const body = { ...this.#session, ...who, groupInstanceId: null, topics };
    return this.#settle("TxnOffsetCommit", place, async (connection) => {
      const answer = await this.#send(connection, place, {
        api: txnOffsetCommit,
        version: dialect.txnOffsetCommit,
        body,
        comesOnce,
      });
      const codes = answer?.topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
      return codes === undefined ? null : (codes.find((code) => code !== 0) ?? 0);
    });
  }

  #addOffsets(groupId: string): Promise<Outcome> {
    const body = { ...this.#session, groupId };
    return this.#settle("AddOffsetsToTxn", this.#coordinator, async (connection) => {
      const answer = await connection.ask(addOffsetsToTxn, this.#options.dialect.add, body as never);
      return answer?.errorCode ?? null;
    });
  }

  /** Asks until the coordinator says how it ended. One that nothing has joined needs no end. */
  async end(isCommit: boolean): Promise<Outcome> {
    if (this.#joined.size === 0) return "done";
    const { endTxn: version, isSecond } = this.#options.dialect;
    const body = { ...this.#session, committed: isCommit };
    const outcome = await this.#settle("EndTxn", this.#coordinator, async (connection) => {
      const answer = await this.#send(connection, this.#coordinator, { api: endTxn, version, body });
      if (answer?.errorCode === 0 && isSecond) this.#begin(answer);
      return answer?.errorCode ?? null;
    });
    if (outcome === "done") this.#joined.clear();
    return outcome;
  }

  /** The network may bring such a request twice. */
  #send<Q extends Shape, S extends Shape>(
    connection: KafkaConnection,
    place: Place,
    { api, version, body, comesOnce = false }: Call<Q, S>,
  ): Promise<Infer<S> | null> {
    const { dialect, repeats } = this.#options;
    const isRepeated = dialect.isSecond && this.#client.random.chance(REPEATED_SHARE);
    if (isRepeated && !comesOnce) repeats.add(place, (late) => late.ask(api, version, body as never));
    return connection.ask(api, version, body as never);
  }

  /** Asks until there is an answer that settles it; records are given up after a while. */
  async #settle(
    request: TransactionRequest,
    place: Place,
    ask: (connection: KafkaConnection) => Promise<number | null>,
  ): Promise<Outcome> {
    const { process, random } = this.#client;
    const { observer } = this.#options;
    const untilMs = request === "Produce" ? process.clock.monotonic() + DELIVERY_MS : Number.POSITIVE_INFINITY;
    for (;;) {
      const connection = await this.#routes.to(place);
      const errorCode = connection === null ? null : await ask(connection);
      observer.said(() => `${process.name} ${request}: ${connection === null ? "nobody to ask" : errorCode}`);
      if (errorCode === null) this.#isUnsure ||= connection !== null;
      else if (errorCode !== 0) observer.refused(this.holder, request, errorCode);
      const reaction = errorCode === null ? "elsewhere" : reactionTo(request, errorCode);
      const isOver = reaction === "done" || reaction === "abort" || reaction === "over";
      const isLate = process.clock.monotonic() > untilMs;
      // Sequences may have been used up, or not.
      if (isLate || reaction === "abort") this.#isUnsure = true;
      if (isOver) return reaction;
      if (isLate) return "abort";
      if (reaction === "elsewhere") this.#routes.forget(place);
      await new Promise<void>((resolve) => void process.clock.after(RETRY_MS + random.below(20), resolve));
    }
  }
}
