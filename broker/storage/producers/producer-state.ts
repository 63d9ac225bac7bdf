import { kafkaErrors } from "#base/error-codes.ts";
import { assert } from "#base/assert.ts";
import { higherOffset, lowerOffset, NO_OFFSET, type Offset, plusRecords, type TimestampMs } from "#base/ids.ts";
import { FORGET_PRODUCERS_EPOCH, readEndMarker, type TransactionEnd } from "#protocol/records/end-marker.ts";
import {
  BATCH_HEADER_BYTES,
  baseSequenceOf,
  isControl,
  isTransactional,
  lastOffsetDeltaOf,
  lastSequenceOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  recordsCountOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { type OpenTransaction, OpenTransactions } from "./open-transactions-state.ts";

/** How many batches a producer may have in flight, and so how many are remembered (KIP-98, KIP-679). */
const REMEMBERED_BATCHES = 5;

const SEQUENCES = 0x8000_0000;
const NO_SEQUENCE = -1;
const NO_COORDINATOR = -1;
/** From this version on each transaction has an epoch of its own (KIP-890). */
const EPOCH_PER_TRANSACTION = 2;

/** One batch of a producer, as remembered. */
export interface ProducerBatch {
  readonly producerId: number;
  readonly epoch: number;
  readonly lastSequence: number;
  readonly lastOffset: Offset;
  readonly offsetDelta: number;
  readonly timestampMs: TimestampMs;
}

interface ProducerTransactions {
  /** Of the coordinator that ended a transaction here last; −1: none did. */
  readonly coordinatorEpoch: number;
  /** Where the open transaction begins; −1: none is open. */
  readonly openSince: Offset;
}

/**
 * What a snapshot file holds of one producer: its remembered batches, oldest first. Without any, there is one with last
 * sequence and last offset −1.
 */
export interface StoredProducer extends ProducerTransactions {
  readonly batches: readonly ProducerBatch[];
}

/** What a partition knows of one producer. */
export interface ProducerDescription extends ProducerTransactions {
  readonly producerId: number;
  readonly epoch: number;
  /** −1 when no batch with a sequence is remembered. */
  readonly lastSequence: number;
  readonly lastTimestampMs: TimestampMs;
}

/** An aborted transaction. The records of its producer from `firstOffset` up to its marker do not count. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: Offset;
  /** The marker's. */
  readonly lastOffset: Offset;
  /** Where the oldest transaction began that was still open then; without one, the offset after the marker. */
  readonly stableEnd: Offset;
}

/** Producer state is incomplete, because a replay had to skip a damaged range. */
export interface StateGap {
  /** The first offset that was skipped. */
  readonly at: Offset;
  /** The last stable offset stays at or below this: a marker of a transaction that was open may have been skipped. */
  readonly stableEnd: Offset;
  /** The `.txnindex` files have the transactions with a marker below this offset, and get no others. */
  readonly abortedEnd: Offset;
}

/** The arguments of one call of `update`. Of a batch with records, only the header is kept. */
export interface RecordedUpdate {
  readonly batch: Uint8Array;
  readonly lastOffset: Offset;
  readonly nowMs: number;
}

const FIELDS = 4;
const [LAST_SEQUENCE, LAST_OFFSET, OFFSET_DELTA, TIMESTAMP] = [0, 1, 2, 3];

interface Producer {
  epoch: number;
  /**
   * Of `epoch` only, oldest first, at most {@link REMEMBERED_BATCHES}, each as {@link FIELDS} numbers. Objects would
   * take three times the memory.
   */
  batches: number[];
  lastSeenMs: number;
  /** Of the newest batch or marker: its last offset, −1 when not known, and its time. */
  lastOffset: Offset;
  timestampMs: TimestampMs;
  /** Of the newest marker; −1 without one. Never falls. */
  coordinatorEpoch: number;
  transaction: OpenTransaction | null;
}

export type ProducerCheck =
  | { readonly kind: "append" }
  /** It may be appended, and would open a transaction here. */
  | { readonly kind: "begins" }
  | {
      readonly kind: "duplicate";
      readonly baseOffset: Offset;
      readonly lastOffset: Offset;
      readonly timestampMs: TimestampMs;
    }
  | { readonly kind: "refused"; readonly errorCode: number };

const APPEND: ProducerCheck = { kind: "append" };
const BEGINS: ProducerCheck = { kind: "begins" };
const refused = (errorCode: number): ProducerCheck => ({ kind: "refused", errorCode });

/**
 * What each idempotent producer wrote last to one partition, and which transactions are open there: a function of the
 * log's records (and, for expiry, of the time that is handed in). Semantics: KIP-98 and KIP-890 as Kafka's
 * ProducerAppendInfo applies them. A producer without an entry may begin at any sequence, because its records may have
 * been deleted.
 */
export class ProducerStates {
  readonly #producers = new Map<number, Producer>();
  /** Null until the first transaction. */
  #transactions: OpenTransactions | null = null;
  #hasMarkers = false;
  #gap: StateGap | null = null;
  #recorded: RecordedUpdate[] | null = null;

  /** The state that `stored` was made of. A producer may come in parts; null unless its oldest batches come first. */
  static restored(stored: Iterable<StoredProducer>, nowMs: number): ProducerStates | null {
    const states = new ProducerStates();
    const open: { producer: Producer; since: Offset }[] = [];
    for (const { batches, coordinatorEpoch, openSince } of stored) {
      for (const batch of batches) {
        const producer = states.#noted(batch, nowMs);
        if (!isAfterRemembered(producer, batch.lastOffset)) return null;
        if (batch.lastSequence >= 0) remember(producer, batch);
        producer.coordinatorEpoch = coordinatorEpoch;
        states.#hasMarkers ||= coordinatorEpoch !== NO_COORDINATOR;
        if (openSince >= 0) open.push({ producer, since: openSince });
      }
    }
    for (const { producer, since } of open.sort((one, other) => one.since - other.since))
      states.#begin(producer, since);
    return states;
  }

  /** Null if the state is complete. State with a gap must not be stored in a snapshot. */
  get gap(): StateGap | null {
    return this.#gap;
  }

  /** The batches from `at` on cannot be read. Only the first gap matters. */
  noteGap(at: Offset): void {
    this.#gap ??= { at, stableEnd: this.hasOpenTransaction ? lowerOffset(this.firstOpen, at) : at, abortedEnd: at };
  }

  /** The `.txnindex` files are known to be complete up to `end`, even if this state is not. */
  noteAbortedEnd(end: Offset): void {
    if (this.#gap !== null) this.#gap = { ...this.#gap, abortedEnd: higherOffset(this.#gap.at, end) };
  }

  /** The returned list receives every update until `stopRecording`. */
  recordUpdates(): readonly RecordedUpdate[] {
    assert(this.#recorded === null, "only one rebuild of producer state runs at a time");
    this.#recorded = [];
    return this.#recorded;
  }

  stopRecording(): void {
    this.#recorded = null;
  }

  get size(): number {
    return this.#producers.size;
  }

  /** Whether every remembered batch lies below `end`. */
  isBelow(end: Offset): boolean {
    return this.firstOpen < end && this.#producers.values().every(({ lastOffset }) => lastOffset < end);
  }

  has(producerId: number): boolean {
    return this.#producers.has(producerId);
  }

  openTransactionOf(producerId: number): OpenTransaction | null {
    return this.#producers.get(producerId)?.transaction ?? null;
  }

  /** The last offset of the producer's newest batch or marker; −1 when it is not known. */
  lastOffsetOf(producerId: number): Offset {
    return this.#producers.get(producerId)?.lastOffset ?? NO_OFFSET;
  }

  /** The number of entries in a snapshot. */
  get storedCount(): number {
    let count = 0;
    for (const { batches } of this.#producers.values()) count += Math.max(1, batches.length / FIELDS);
    return count;
  }

  /** Whether a marker is known: one was appended to this state, or had ended a transaction of a restored producer. */
  get hasMarkers(): boolean {
    return this.#hasMarkers;
  }

  get hasOpenTransaction(): boolean {
    return this.firstOpen >= 0;
  }

  /** Where the oldest open transaction begins; −1 when none is open. */
  get firstOpen(): Offset {
    return this.#transactions === null ? NO_OFFSET : this.#transactions.firstOpen;
  }

  /**
   * What to do with the batch at `at`, not appended yet. Batches without a producer, and control batches, append. With
   * version 2 of transactions an unknown producer must begin its transaction at sequence 0.
   */
  check(bytes: Uint8Array, at: number, transactionVersion = 0): ProducerCheck {
    const producerId = producerIdOf(bytes, at);
    if (producerId < 0 || isControl(bytes, at)) return APPEND;
    if (this.#gap !== null) return refused(kafkaErrors.KAFKA_STORAGE_ERROR);
    const producer = this.#producers.get(producerId);
    if (producer === undefined) {
      if (!isTransactional(bytes, at)) return APPEND;
      const isLate = transactionVersion >= EPOCH_PER_TRANSACTION && baseSequenceOf(bytes, at) > 0;
      return isLate ? refused(kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER) : BEGINS;
    }
    const epoch = producerEpochOf(bytes, at);
    if (epoch < producer.epoch) return refused(kafkaErrors.INVALID_PRODUCER_EPOCH);
    const first = baseSequenceOf(bytes, at);
    // A coordinator writes for its producers without a sequence: such a batch is never known, nor out of order.
    if (first >= 0 && epoch === producer.epoch) {
      const known = knownBatch(producer, bytes, at);
      if (known !== undefined) return duplicateOf(known);
    }
    if (producer.transaction !== null && !isTransactional(bytes, at)) return refused(kafkaErrors.INVALID_TXN_STATE);
    if (first >= 0 && first !== expectedSequence(producer, epoch)) {
      return refused(kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }
    if (!isTransactional(bytes, at)) return APPEND;
    return producer.transaction !== null && producer.epoch === epoch ? APPEND : BEGINS;
  }

  /**
   * Kafka's code for the end of a transaction that is to be appended; 0 when it may be. The same end may come again:
   * the coordinator asks until it hears an answer.
   */
  checkEnd(end: TransactionEnd, transactionVersion: number): number {
    if (this.#gap !== null) return kafkaErrors.KAFKA_STORAGE_ERROR;
    // Only a restore may append this marker.
    if (end.coordinatorEpoch === FORGET_PRODUCERS_EPOCH) return kafkaErrors.TRANSACTION_COORDINATOR_FENCED;
    const producer = this.#producers.get(end.producerId);
    if (producer === undefined) return 0;
    if (end.coordinatorEpoch < producer.coordinatorEpoch) return kafkaErrors.TRANSACTION_COORDINATOR_FENCED;
    // With an epoch for each transaction, the end of the last one must not end this one.
    const isOfLast =
      transactionVersion >= EPOCH_PER_TRANSACTION &&
      end.producerEpoch === producer.epoch &&
      producer.transaction !== null;
    return end.producerEpoch < producer.epoch || isOfLast ? kafkaErrors.INVALID_PRODUCER_EPOCH : 0;
  }

  /**
   * Notes the batch at `at` as appended with its last record at `lastOffset`, whatever it is. Answers the transaction
   * that it aborts; null for nearly every batch, and always after a gap.
   */
  update(bytes: Uint8Array, at: number, appended: { lastOffset: Offset; nowMs: number }): AbortedTransaction | null {
    const producerId = producerIdOf(bytes, at);
    if (producerId < 0) return null;
    this.#recorded?.push({ batch: copyForUpdate(bytes, at), ...appended });
    if (isControl(bytes, at)) return this.#end(bytes, at, appended);
    const { lastOffset, nowMs } = appended;
    const offsetDelta = lastOffsetDeltaOf(bytes, at);
    const batch: ProducerBatch = {
      producerId,
      epoch: producerEpochOf(bytes, at),
      lastSequence: lastSequenceOf(bytes, at),
      lastOffset,
      offsetDelta,
      timestampMs: maxTimestampOf(bytes, at),
    };
    const producer = this.#noted(batch, nowMs);
    if (batch.lastSequence >= 0) remember(producer, batch);
    // What compaction has emptied belongs to a transaction that ended long ago: its marker may have gone.
    if (isTransactional(bytes, at) && recordsCountOf(bytes, at) > 0) {
      this.#begin(producer, plusRecords(lastOffset, -offsetDelta));
    }
    return null;
  }

  /** The producer that has written `last`, or whose marker that is, in the epoch that this says. */
  #noted(last: Omit<ProducerBatch, "lastSequence" | "offsetDelta">, nowMs: number): Producer {
    const { producerId, epoch, lastOffset, timestampMs } = last;
    const producer = this.#producers.get(producerId);
    if (producer === undefined) {
      const added: Producer = {
        epoch,
        batches: [],
        lastSeenMs: nowMs,
        lastOffset,
        timestampMs,
        coordinatorEpoch: NO_COORDINATOR,
        transaction: null,
      };
      this.#producers.set(producerId, added);
      return added;
    }
    if (producer.epoch !== epoch) {
      producer.epoch = epoch;
      producer.batches = [];
    }
    producer.lastSeenMs = nowMs;
    producer.lastOffset = lastOffset;
    producer.timestampMs = timestampMs;
    return producer;
  }

  #begin(producer: Producer, firstOffset: Offset): void {
    if (producer.transaction !== null) return;
    this.#transactions ??= new OpenTransactions();
    producer.transaction = this.#transactions.begin(firstOffset);
  }

  #end(
    bytes: Uint8Array,
    at: number,
    { lastOffset, nowMs }: { lastOffset: Offset; nowMs: number },
  ): AbortedTransaction | null {
    const marker = readEndMarker(bytes, at);
    if (marker === null) return null;
    this.#hasMarkers = true;
    if (marker.coordinatorEpoch === FORGET_PRODUCERS_EPOCH) {
      this.expire({ nowMs, expirationMs: Number.NEGATIVE_INFINITY });
      return null;
    }
    const producerId = producerIdOf(bytes, at);
    const epoch = Math.max(producerEpochOf(bytes, at), this.#producers.get(producerId)?.epoch ?? 0);
    const producer = this.#noted({ producerId, epoch, lastOffset, timestampMs: maxTimestampOf(bytes, at) }, nowMs);
    producer.coordinatorEpoch = Math.max(producer.coordinatorEpoch, marker.coordinatorEpoch);
    const { transaction } = producer;
    if (transaction === null || this.#transactions === null) return null;
    producer.transaction = null;
    this.#transactions.end(transaction, lastOffset);
    if (marker.isCommit || this.#gap !== null) return null;
    const { firstOpen } = this.#transactions;
    const stableEnd = firstOpen < 0 ? plusRecords(lastOffset, 1) : firstOpen;
    return { producerId, firstOffset: transaction.firstOffset, lastOffset, stableEnd };
  }

  /**
   * The first offset at which a transaction is open, or has ended with a marker that is not below `highWatermark`; −1
   * when there is none. Nothing after a gap is stable.
   */
  firstUnstable(highWatermark: Offset): Offset {
    const first = this.#transactions === null ? NO_OFFSET : this.#transactions.firstUnstable(highWatermark);
    if (this.#gap === null) return first;
    return first < 0 ? this.#gap.stableEnd : lowerOffset(first, this.#gap.stableEnd);
  }

  /** Forgets markers that hold nothing back any more. To be called when the high watermark has risen. */
  committed(highWatermark: Offset): void {
    this.#transactions?.committed(highWatermark);
  }

  /**
   * Forgets producers that wrote nothing for `expirationMs` before `nowMs`, unless a transaction of theirs is open. The
   * count forgotten.
   */
  expire({ nowMs, expirationMs }: { nowMs: number; expirationMs: number }): number {
    const before = this.#producers.size;
    for (const [producerId, producer] of this.#producers) {
      if (producer.transaction !== null) continue;
      if (nowMs - producer.lastSeenMs >= expirationMs) this.#producers.delete(producerId);
    }
    return before - this.#producers.size;
  }

  /** Forgets the half of the producers that wrote longest ago, unless a transaction of theirs is open. */
  expireOlderHalf(): void {
    const offsets = Float64Array.from(this.#producers.values(), ({ lastOffset }) => lastOffset).sort();
    const median = offsets[offsets.length >> 1] ?? NO_OFFSET;
    for (const [producerId, { transaction, lastOffset }] of this.#producers) {
      if (transaction === null && lastOffset < median) this.#producers.delete(producerId);
    }
  }

  /**
   * Of each producer id, the last offset of the oldest batch that is remembered; without one, that of its last batch or
   * marker, or −1 where that is not known.
   */
  oldestOffsets(): Map<number, Offset> {
    const oldest = new Map<number, Offset>();
    for (const [producerId, { batches, lastOffset }] of this.#producers) {
      oldest.set(producerId, (batches[LAST_OFFSET] as Offset | undefined) ?? lastOffset);
    }
    return oldest;
  }

  /** All batches that are remembered, a producer's oldest first. */
  *batches(): Generator<ProducerBatch> {
    for (const [producerId, producer] of this.#producers) yield* batchesOf(producerId, producer);
  }

  /** All producers that are known. */
  *describe(): Generator<ProducerDescription> {
    for (const [producerId, producer] of this.#producers) {
      const { epoch, timestampMs, coordinatorEpoch, transaction } = producer;
      yield {
        producerId,
        epoch,
        lastSequence: lastSequenceIn(producer),
        lastTimestampMs: timestampMs,
        coordinatorEpoch,
        openSince: transaction?.firstOffset ?? NO_OFFSET,
      };
    }
  }

  /** What {@link restored} takes. */
  *stored(): Generator<StoredProducer> {
    for (const [producerId, producer] of this.#producers) {
      const { epoch, timestampMs, coordinatorEpoch, transaction } = producer;
      const batches = batchesOf(producerId, producer);
      const openSince = transaction?.firstOffset ?? NO_OFFSET;
      const none = { producerId, epoch, lastSequence: NO_SEQUENCE, lastOffset: NO_OFFSET, offsetDelta: 0, timestampMs };
      yield { batches: batches.length > 0 ? batches : [none], coordinatorEpoch, openSince };
    }
  }
}

const copyForUpdate = (bytes: Uint8Array, at: number): Uint8Array =>
  new Uint8Array(bytes.subarray(at, at + (isControl(bytes, at) ? sizeBytesOf(bytes, at) : BATCH_HEADER_BYTES)));

const isAfterRemembered = ({ batches }: Producer, lastOffset: Offset): boolean =>
  batches.length === 0 || batches[batches.length - FIELDS + LAST_OFFSET]! < lastOffset;

/** Adds one batch of a producer's epoch, behind those before it in the log. */
function remember(producer: Producer, { lastSequence, lastOffset, offsetDelta, timestampMs }: ProducerBatch): void {
  const { batches } = producer;
  const { length } = batches;
  assert(isAfterRemembered(producer, lastOffset), "a producer's batches are noted in log order");
  if (length < REMEMBERED_BATCHES * FIELDS) {
    // A push would make room for sixteen more, for each producer in each partition.
    producer.batches = batches.concat([lastSequence, lastOffset, offsetDelta, timestampMs]);
    return;
  }
  const last = length - FIELDS;
  for (let at = 0; at < last; at++) batches[at] = batches[at + FIELDS]!;
  batches[last + LAST_SEQUENCE] = lastSequence;
  batches[last + LAST_OFFSET] = lastOffset;
  batches[last + OFFSET_DELTA] = offsetDelta;
  batches[last + TIMESTAMP] = timestampMs;
}

/** The remembered batch whose fields begin at `at`. */
const batchAt = (producerId: number, { epoch, batches }: Producer, at: number): ProducerBatch => ({
  producerId,
  epoch,
  lastSequence: batches[at + LAST_SEQUENCE]!,
  lastOffset: batches[at + LAST_OFFSET] as Offset,
  offsetDelta: batches[at + OFFSET_DELTA]!,
  timestampMs: batches[at + TIMESTAMP] as TimestampMs,
});

const batchesOf = (producerId: number, producer: Producer): ProducerBatch[] =>
  Array.from({ length: producer.batches.length / FIELDS }, (_, index) => batchAt(producerId, producer, index * FIELDS));

const lastSequenceIn = ({ batches }: Producer): number =>
  batches.length === 0 ? NO_SEQUENCE : batches[batches.length - FIELDS + LAST_SEQUENCE]!;

/** The remembered batch that the one at `at` repeats. */
function knownBatch(producer: Producer, bytes: Uint8Array, at: number): ProducerBatch | undefined {
  const { batches } = producer;
  const lastSequence = lastSequenceOf(bytes, at);
  const offsetDelta = lastOffsetDeltaOf(bytes, at);
  for (let first = 0; first < batches.length; first += FIELDS) {
    const isSame = batches[first + LAST_SEQUENCE] === lastSequence && batches[first + OFFSET_DELTA] === offsetDelta;
    if (isSame) return batchAt(producerIdOf(bytes, at), producer, first);
  }
  return undefined;
}

/** What the next batch of `epoch` begins with. Each epoch begins at 0. */
const expectedSequence = (producer: Producer, epoch: number): number =>
  epoch === producer.epoch ? (lastSequenceIn(producer) + 1) % SEQUENCES : 0;

const duplicateOf = (batch: ProducerBatch): ProducerCheck => ({
  kind: "duplicate",
  baseOffset: (batch.lastOffset - batch.offsetDelta) as Offset,
  lastOffset: batch.lastOffset,
  timestampMs: batch.timestampMs,
});
