import { assert } from "#base/assert.ts";
import { NO_ITEMS } from "#base/empty.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import {
  type BrokerId,
  type LeaderEpoch,
  NO_OFFSET,
  type Offset,
  type PartitionIndex,
  type TimestampMs,
  type TopicId,
} from "#base/ids.ts";
import { outsideSlabs } from "#base/slab-pool.ts";
import { RECORD_BYTES_MAX, TIMESTAMP_AFTER_MAX_MS } from "#contract/keys/constants.ts";
import type { TopicConfig } from "#contract/config-values.ts";
import { isInternalTopic, isUserTopic } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import { isLimitedByBudget, isOverBudget } from "#contract/tenant-storage.ts";
import type { VerificationGuard } from "../../replication/replica-answers.ts";
import { type ProduceRequest, type ProduceResponse, produce } from "#protocol/apis/00-produce.ts";
import type { Compression } from "#protocol/records/compression-in-threads.ts";
import { recompress } from "#protocol/records/recompression.ts";
import { compressionCodecs, compressionOf, producerIdOf } from "#protocol/records/record-batch.ts";
import {
  type BatchFault,
  type BatchLimits,
  NAMED_MAX,
  UNCHECKED,
  validateBatch,
  validateInline,
  validateInThread,
} from "#protocol/records/record-batch-validation.ts";
import type { BrokerContext } from "../../context/context.ts";
import { BUDGET_FAULT } from "../../quotas/storage-budget.ts";
import { type Call, handler } from "../handler.ts";
import {
  findLeader,
  LeaderHints,
  type TargetTopic,
  topicById,
  topicByIdFor,
  topicByName,
  topicByNameFor,
} from "../shared/leaders.ts";
import { budgetFault, diskRejection, retained, SHARED_BYTES_MAX } from "./append-limits.ts";
import { ProduceTransaction, transactionalIdOf, writerOf } from "./produce-transaction.ts";
import type { HostedReplica } from "../../replication/hosted-replica.ts";
import { storedCompression } from "./stored-compression.ts";

/*
 * Produce: 3–13. Like Kafka, the broker advertises 0–2 as well, because old versions of librdkafka look for them, and
 * rejects them.
 *
 * Behaviour: a request has one batch for each partition. The broker validates and appends the batches before it starts
 * the connection's next request, and responds when the acks have arrived. acks=0 has no response: an error closes the
 * connection. From v10, an error includes the new leader (KIP-951). From v13, topics are identified by id (KIP-516).
 * Writes to internal topics are rejected with INVALID_TOPIC_EXCEPTION.
 *
 * If `compression.type` requires another codec than the batch has, a worker thread recompresses the batch. The
 * connection's next request waits for the recompression, so that records keep their order. It also waits while a large
 * request is validated in time slices, and while a thread decompresses a large batch (docs/adr/0038).
 *
 * Compressed batches are stored without being decompressed, with these exceptions:
 * - The topic is compacted: every record needs a key.
 * - The topic limits the size of a decompressed record. INVALID_RECORD names the records that are too large.
 * - The topic limits timestamps more strictly than the default does.
 * - A timestamp in the header is out of range or implausible. Clients that use sarama up to 1.43 send −1.
 * Otherwise the broker trusts the record count and max timestamp in the header. kafkajs sends the timestamp of the last
 * record there: if an earlier record of the batch has a later timestamp, a search by time may miss it.
 *
 * While a disk of the partition's in-sync replicas is nearly full, producers are throttled, then rejected with
 * KAFKA_STORAGE_ERROR, which clients retry. A tenant's storage budget does the same, but admits batches of tombstones.
 *
 * A transactional batch that would begin a transaction in its partition is appended only after the transaction
 * coordinator has verified that the partition is in the transaction: otherwise the transaction would hang there
 * (KIP-890). Up to v11, the producer has already added the partition. From v12, the verification request adds it. One
 * verification covers all partitions of a request, and the connection's next request waits for it, so that a producer's
 * batches keep their order. Later batches of the transaction are appended immediately.
 *
 * A mirrored topic rejects every batch: with POLICY_VIOLATION, and during its promotion with a retriable error.
 */

type Acks = -1 | 0 | 1;

interface PartitionAnswer {
  index: PartitionIndex;
  errorCode: number;
  baseOffset: Offset;
  logAppendTimeMs: TimestampMs;
  logStartOffset: Offset;
  recordErrors: { batchIndex: number; batchIndexErrorMessage: string | null }[];
  errorMessage: string | null;
  currentLeader: { leaderId: BrokerId; leaderEpoch: LeaderEpoch } | undefined;
}

interface TopicAnswer {
  /** "" when the client identifies topics by id. */
  readonly name: string;
  /** NO_TOPIC_ID when the client identifies topics by name. */
  readonly topicId: TopicId;
  readonly partitionResponses: PartitionAnswer[];
}

const NO_TIMESTAMP = -1 as TimestampMs;
/** First version whose clients may send zstd. */
const ZSTD_SINCE = 7;
const TOPIC_IDS_SINCE = 13;
/** A request is checked in steps of this many bytes; each topic and partition counts as ENTRY_BYTES. */
const STEP_BYTES = 4 * 1024 * 1024;
const ENTRY_BYTES = 4096;
const NO_RECORD_ERRORS: PartitionAnswer["recordErrors"] = [];

function newAnswer(index: PartitionIndex): PartitionAnswer {
  return {
    index,
    errorCode: 0,
    baseOffset: NO_OFFSET,
    logAppendTimeMs: NO_TIMESTAMP,
    logStartOffset: NO_OFFSET,
    recordErrors: NO_RECORD_ERRORS,
    errorMessage: null,
    currentLeader: undefined,
  };
}

/** A valid batch that has not been appended yet. */
interface Incoming {
  readonly topic: TopicRow;
  readonly replica: HostedReplica;
  readonly batch: Uint8Array;
  readonly config: TopicConfig;
  readonly limits: BatchLimits;
  readonly answer: PartitionAnswer;
}

/** A batch that begins a transaction in its partition, once the coordinator has verified the partition. */
type Unverified = Incoming & { readonly guard: VerificationGuard };

/**
 * A request's transaction, and the batches that cannot be appended yet. The connection's next request waits for them.
 */
interface Transactional {
  readonly transaction: ProduceTransaction;
  readonly unverified: Unverified[];
  /** Appends that wait for a leadership transfer or for a slow disk; see `AppendHold`. */
  readonly held: Promise<void>[];
}

/** One produce request in progress. */
class ProduceOperation {
  readonly #request: ProduceRequest;
  readonly #call: Call<ProduceResponse>;
  readonly #broker: BrokerContext;
  #nowMs: number;
  readonly #responses: TopicAnswer[] = [];
  /** Batches that are recompressed before they are appended. */
  readonly #recompressed: (Incoming & { readonly compression: Compression })[] = [];
  /** Null when the request has no transactional batch. */
  #transactional: Transactional | null = null;
  /** Partitions without an outcome, plus 1 while `start` iterates over them, so that no response is sent early. */
  #open = 1;
  /** The error of the whole request; 0 when there is none. */
  #general = 0;
  /** The topic at which the next step continues. */
  #topicAt = 0;
  /** The batch that ended the last step: its records are not checked yet. */
  #unchecked: Incoming | null = null;
  /** The number of invalid records that the response may still list. */
  #namedLeft = NAMED_MAX;

  constructor(request: ProduceRequest, call: Call<ProduceResponse>, broker: BrokerContext) {
    this.#request = request;
    this.#call = call;
    this.#broker = broker;
    this.#nowMs = broker.clock.now();
  }

  /** Returns a promise when the connection's next request has to wait. */
  start(): void | Promise<void> {
    this.#general = this.#generalError();
    if (this.#step()) return this.#finish();
    keepRecords(this.#request);
    return this.#stepToEnd();
  }

  /** Checks and appends the next batches. False when some are left. */
  #step(): boolean {
    const { topicData } = this.#request;
    const purpose = { broker: this.#broker, call: this.#call, operation: "WRITE" } as const;
    let bytesLeft = STEP_BYTES;
    for (; this.#topicAt < topicData.length; this.#topicAt++) {
      bytesLeft -= ENTRY_BYTES;
      if (bytesLeft < 0) return false;
      const { name, topicId, partitionData } = topicData[this.#topicAt]!;
      if (this.#responses.length === this.#topicAt) this.#responses.push({ name, topicId, partitionResponses: [] });
      const answers = this.#responses[this.#topicAt]!.partitionResponses;
      const target = this.#hasIds() ? topicByIdFor(purpose, topicId) : topicByNameFor(purpose, name);
      const problem = problemOf(target.topic?.name ?? name, target, this.#general);
      while (answers.length < partitionData.length) {
        if (bytesLeft < 0) return false;
        const { index, records } = partitionData[answers.length]!;
        bytesLeft -= ENTRY_BYTES + (records?.length ?? 0);
        const answer = newAnswer(index);
        answers.push(answer);
        if (problem !== 0) {
          answer.errorCode = problem;
          continue;
        }
        const found = findLeader(this.#broker, target, { partition: index, leaderEpoch: -1 as LeaderEpoch });
        if (found.kind === "refused") answer.errorCode = found.errorCode;
        else this.#checkAndAppend(found.replica, target.topic!, { records, answer });
        if (this.#unchecked !== null) return false;
      }
    }
    return true;
  }

  async #stepToEnd(): Promise<void> {
    const { slices, clock } = this.#broker;
    for (let isDone = false; !isDone;) {
      if (slices.isUsedUp) await slices.wait();
      if (!this.#isWanted()) return;
      const unchecked = this.#unchecked;
      this.#unchecked = null;
      if (unchecked !== null) {
        await this.#checkRecords(unchecked);
        continue;
      }
      const startMs = clock.monotonic();
      this.#nowMs = clock.now();
      isDone = this.#step();
      slices.spendSince(startMs);
    }
    await this.#finish();
  }

  async #checkRecords(incoming: Incoming): Promise<void> {
    const { batch, limits } = incoming;
    const inline = this.#validateInline(incoming);
    const fault = inline === UNCHECKED ? await validateInThread(batch, limits, this.#broker.slices) : inline;
    this.#nowMs = this.#broker.clock.now();
    if (this.#isWanted()) this.#appendChecked(incoming, fault);
  }

  #validateInline({ batch, limits }: Incoming): ReturnType<typeof validateInline> {
    const startMs = this.#broker.clock.monotonic();
    const verdict = validateInline(batch, limits);
    this.#broker.slices.spendSince(startMs);
    return verdict;
  }

  #finish(): void | Promise<void> {
    this.#settle();
    return this.#recompressed.length > 0 || this.#isDelayed() ? this.#appendRest() : undefined;
  }

  #hasIds(): boolean {
    return this.#call.header.apiVersion >= TOPIC_IDS_SINCE;
  }

  /** The error of the whole request, or 0. Also records the transaction that the request continues. */
  #generalError(): number {
    const { acks } = this.#request;
    const transactionalId = transactionalIdOf(this.#request);
    if (transactionalId !== null && !this.#call.may("WRITE", "TRANSACTIONAL_ID", transactionalId)) {
      return kafkaErrors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    const { errorCode, producer } = writerOf(this.#request);
    if (errorCode !== 0) return errorCode;
    if (producer !== null && transactionalId !== null) {
      const { apiVersion } = this.#call.header;
      const transaction = new ProduceTransaction(this.#broker, { apiVersion, transactionalId, producer });
      this.#transactional = { transaction, unverified: [], held: [] };
    }
    return acks === -1 || acks === 0 || acks === 1 ? 0 : kafkaErrors.INVALID_REQUIRED_ACKS;
  }

  #isDelayed(): boolean {
    const waiting = this.#transactional;
    return waiting !== null && waiting.unverified.length + waiting.held.length > 0;
  }

  #checkAndAppend(
    replica: HostedReplica,
    topic: TopicRow,
    of: { records: Uint8Array | null; answer: PartitionAnswer },
  ): void {
    const { records, answer } = of;
    const config = this.#broker.topicConfig(topic);
    const batch = records ?? NO_BYTES;
    const limits = this.#limitsOf(topic, config);
    const incoming = { topic, replica, batch, config, limits, answer };
    let verdict = validateBatch(batch, limits);
    if (verdict === UNCHECKED && !this.#broker.slices.isUsedUp) verdict = this.#validateInline(incoming);
    if (verdict === UNCHECKED) this.#unchecked = { ...incoming, batch: retained(batch) };
    else this.#appendChecked(incoming, verdict);
  }

  #appendChecked(incoming: Incoming, fault: BatchFault | undefined): void {
    const { topic, batch, config, answer } = incoming;
    if (!this.#validate(batch, fault, answer)) return;
    if (!this.#broker.space.isEnough && !this.#fits(topic, batch, answer)) return;
    const overBudget = isLimitedByBudget(topic) ? budgetFault(this.#broker, this.#call, incoming) : null;
    if (overBudget !== null) return this.#setError(overBudget, answer);
    this.#open++;
    const compression = storedCompression(batch, config);
    if (compression === null) this.#appendFitting(incoming);
    else this.#recompressed.push({ ...incoming, batch: retained(batch), compression });
  }

  /** False if an in-sync replica has no disk space for the batch. The error in `answer` then names that broker. */
  #fits({ topicId }: TopicRow, batch: Uint8Array, answer: PartitionAnswer): boolean {
    const append = { topicId, partition: answer.index, sizeBytes: batch.length };
    const rejection = diskRejection(this.#broker, this.#call, append);
    if (rejection === null) return true;
    answer.errorCode = rejection.errorCode;
    answer.errorMessage = rejection.errorMessage;
    return false;
  }

  #limitsOf(topic: TopicRow, config: TopicConfig): BatchLimits {
    const hasOwnTime = config.timestampType === "CreateTime";
    return {
      maxBatchBytes: config.maxMessageBytes,
      requiresKeys: config.isCompacted,
      valueFault: config.isCompacted && isOverBudget(topic) ? BUDGET_FAULT : undefined,
      recordBytesMax: config.recordBytesMax < RECORD_BYTES_MAX ? config.recordBytesMax : undefined,
      timestampMin: hasOwnTime ? this.#nowMs - config.timestampBeforeMaxMs : Number.NEGATIVE_INFINITY,
      timestampMax: hasOwnTime ? this.#nowMs + config.timestampAfterMaxMs : Number.POSITIVE_INFINITY,
      checksEachTimestamp: hasOwnTime && hasStrictTimestampLimit(config),
    };
  }

  /** False when the batch is rejected. `answer` then has the error. */
  #validate(batch: Uint8Array, fault: BatchFault | undefined, answer: PartitionAnswer): boolean {
    if (fault !== undefined) {
      this.#setError(fault, answer);
    } else if (this.#call.header.apiVersion < ZSTD_SINCE && compressionOf(batch, 0) === compressionCodecs.zstd) {
      answer.errorCode = kafkaErrors.UNSUPPORTED_COMPRESSION_TYPE;
      answer.errorMessage = `zstd requires Produce version ${ZSTD_SINCE} or later`;
    }
    return answer.errorCode === 0;
  }

  #setError({ code, message, records }: BatchFault, answer: PartitionAnswer): void {
    answer.errorCode = code;
    answer.errorMessage = message;
    if (records === undefined) return;
    const named = records.slice(0, Math.max(1, this.#namedLeft));
    this.#namedLeft -= named.length;
    answer.recordErrors = named.map((record) => ({ batchIndex: record.index, batchIndexErrorMessage: record.message }));
  }

  async #appendRest(): Promise<void> {
    await this.#appendRecompressed();
    while (this.#isDelayed()) {
      const { transaction, unverified, held } = this.#transactional!;
      await Promise.all(held.splice(0));
      await this.#appendVerified(transaction, unverified.splice(0));
    }
  }

  /** Appends the batches whose partitions are in the transaction. */
  async #appendVerified(transaction: ProduceTransaction, unverified: readonly Unverified[]): Promise<void> {
    if (unverified.length === 0) return;
    const partitions = unverified.map(({ topic, answer }) => ({ topic: topic.name, partition: answer.index }));
    const codes = await transaction.ask(partitions);
    if (!this.#isWanted()) return;
    this.#nowMs = this.#broker.clock.now();
    for (const [at, { guard, ...incoming }] of unverified.entries()) {
      const code = codes[at] ?? kafkaErrors.COORDINATOR_NOT_AVAILABLE;
      if (code === 0) {
        this.#append(incoming, guard);
        continue;
      }
      const { errorCode, errorMessage } = transaction.refusalFor(code);
      incoming.answer.errorMessage = errorMessage;
      this.#end(incoming.answer, errorCode);
    }
  }

  /** Goes through a request's batches one after the other, so that only one of them is decompressed at a time. */
  async #appendRecompressed(): Promise<void> {
    for (const incoming of this.#recompressed) {
      if (!this.#isWanted()) return;
      const result = await recompress(incoming.batch, { ...incoming, slices: this.#broker.slices });
      if (!this.#isWanted()) return;
      this.#nowMs = this.#broker.clock.now();
      if (result.kind === "batch") this.#appendFitting({ ...incoming, batch: result.bytes });
      else {
        this.#setError(result.fault, incoming.answer);
        this.#end(incoming.answer, result.fault.code);
      }
    }
  }

  /**
   * Whether the append is still needed. A disconnected client resends the records, unless it uses acks=0.
   */
  #isWanted(): boolean {
    return this.#request.acks === 0 || this.#call.isOpen;
  }

  #appendFitting(incoming: Incoming): void {
    const { batch, config, answer } = incoming;
    if (batch.length <= config.segmentBytes) return this.#append(incoming);
    answer.errorMessage = `the record batch of ${batch.length} bytes exceeds segment.bytes (${config.segmentBytes})`;
    this.#end(answer, kafkaErrors.RECORD_LIST_TOO_LARGE);
  }

  /** @param guard  set if the coordinator has verified that the batch's partition is in the transaction. */
  #append(incoming: Incoming, guard?: VerificationGuard): void {
    const { replica, batch, answer } = incoming;
    const acks = this.#request.acks as Acks;
    const transactionVersion = this.#transactional?.transaction.version;
    const blocksProducer = acks === -1 && this.#call.isSynchronous === true;
    const result = replica.writes.append(batch, {
      acks,
      nowMs: this.#nowMs,
      guard,
      transactionVersion,
      blocksProducer,
    });
    switch (result.kind) {
      case "held":
        // A held append may outlast the handler, and with it the request's slab.
        return this.#hold({ ...incoming, batch: outsideSlabs(retained(batch)) }, guard);
      case "unverified":
        assert(this.#transactional !== null, "only transactional batches begin a transaction");
        return void this.#transactional.unverified.push({
          ...incoming,
          batch: retained(batch),
          guard: result.guard,
        });
      case "refused":
        if (replica.writes.isUnconfirmed(producerIdOf(batch, 0))) this.#broker.transactions.checkUnconfirmed();
        answer.errorMessage = result.errorMessage ?? null;
        return this.#end(answer, result.errorCode);
      default: {
        answer.baseOffset = result.baseOffset;
        answer.logAppendTimeMs = result.logAppendTimeMs as TimestampMs;
        answer.logStartOffset = result.logStart;
        if (acks === 0) return this.#end(answer, 0);
        const options = { timeoutMs: Math.max(0, this.#request.timeoutMs) };
        const done = (errorCode: number): void => {
          if (errorCode !== 0 || result.kind === "appended") this.#end(answer, errorCode);
          else void replica.writes.checkRetried(result).then((code) => this.#end(answer, code));
        };
        if (acks === 1) replica.writes.whenWritten(result.lastOffset, options, done);
        else replica.writes.whenCommitted(result.lastOffset, options, done);
      }
    }
  }

  /** Appends the batch once its partition accepts batches again. */
  #hold(incoming: Incoming, guard: VerificationGuard | undefined): void {
    const retry = (): void => {
      if (this.#isWanted()) this.#append(incoming, guard);
    };
    const { replica } = incoming;
    if (this.#transactional === null) return replica.writes.whenReleased(retry);
    // The batch may need verification then, and the producer's next batch must not overtake it.
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#transactional.held.push(promise);
    replica.writes.whenReleased(() => {
      retry();
      resolve();
    });
  }

  #end(answer: PartitionAnswer, errorCode: number): void {
    if (errorCode !== 0) {
      if (errorCode === kafkaErrors.REQUEST_TIMED_OUT) this.#broker.produceTimeoutCount++;
      answer.errorCode = errorCode;
      answer.baseOffset = NO_OFFSET;
      answer.logAppendTimeMs = NO_TIMESTAMP;
      answer.logStartOffset = NO_OFFSET;
    }
    this.#settle();
  }

  /** Responds once every partition has its outcome. */
  #settle(): void {
    if (--this.#open > 0) return;
    const { acks } = this.#request;
    const hasError = this.#responses.some(({ partitionResponses }) => partitionResponses.some(isFailed));
    if (acks === 0) return hasError ? this.#call.close() : this.#call.answerNothing();
    const nodeEndpoints = hasError && this.#call.header.apiVersion >= HINTS_SINCE ? this.#addHints() : NO_ITEMS;
    this.#call.answer({ responses: this.#responses, throttleTimeMs: 0, nodeEndpoints }, !hasError);
  }

  #addHints(): ReturnType<LeaderHints["endpoints"]> {
    const hints = new LeaderHints(this.#broker, this.#call.listener);
    for (const { name, topicId, partitionResponses } of this.#responses) {
      const { topic } = this.#hasIds() ? topicById(this.#broker, topicId) : topicByName(this.#broker, name);
      for (const answer of partitionResponses) {
        answer.currentLeader = hints.leaderFor(answer.errorCode, topic, answer.index);
      }
    }
    return hints.endpoints();
  }
}

const HINTS_SINCE = 10;
const NO_BYTES = new Uint8Array(0);

/** The default limit for future timestamps is finite, and must not make every topic decompress its batches. */
const hasStrictTimestampLimit = ({ timestampBeforeMaxMs, timestampAfterMaxMs }: TopicConfig): boolean =>
  timestampBeforeMaxMs < Number.MAX_SAFE_INTEGER || timestampAfterMaxMs < TIMESTAMP_AFTER_MAX_MS;

const isFailed = ({ errorCode }: PartitionAnswer): boolean => errorCode !== 0;

/** Copies the batches of a request that may be a view on the socket's buffer, so that they survive the next read. */
function keepRecords({ topicData }: ProduceRequest): void {
  const filled = [];
  let bytes = 0;
  for (const { partitionData } of topicData) {
    for (const partition of partitionData) {
      if (partition.records === null || partition.records.length === 0) continue;
      bytes += partition.records.length;
      if (bytes > SHARED_BYTES_MAX) return;
      filled.push(partition);
    }
  }
  for (const partition of filled) partition.records = new Uint8Array(partition.records!);
}

/** Errors that apply to all partitions of a request, regardless of their topics. */
const OF_ALL: ReadonlySet<number> = new Set([
  kafkaErrors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  kafkaErrors.INVALID_PRODUCER_ID_MAPPING,
]);

/** The error of a topic, before its partitions are looked up; 0 when there is none. */
function problemOf(name: string, { errorCode, topic }: TargetTopic, general: number): number {
  if (OF_ALL.has(general)) return general;
  if (errorCode === kafkaErrors.TOPIC_AUTHORIZATION_FAILED) return errorCode;
  return isInternalTopic(name) && !isUserTopic(topic) ? kafkaErrors.INVALID_TOPIC_EXCEPTION : general;
}

export const produceHandler = handler(
  produce,
  { served: { min: 3, max: 13 }, advertised: { min: 0, max: 13 } },
  (request, call, broker) => new ProduceOperation(request, call, broker).start(),
);
