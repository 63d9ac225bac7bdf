import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import {
  hasPartition,
  NO_PARTITIONS,
  type PartitionSet,
  type TopicPartition,
  withPartitions,
} from "./partition-set.ts";
import type { Evidence } from "./written-markers.ts";

/** Kafka's names. A transaction that commits or aborts is first prepared, and complete once all markers are written. */
export const transactionStatuses = [
  "Empty",
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "CompleteCommit",
  "CompleteAbort",
] as const;
export type TransactionStatus = (typeof transactionStatuses)[number];

/** A producer as its requests identify it. */
export interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The coordinator's state of one transactional id. Each state is one record of `__transaction_state`. */
export interface Transaction extends Producer, Evidence {
  readonly status: TransactionStatus;
  /** The producer id before the last change; −1: there was none. */
  readonly previousProducerId: number;
  /**
   * The epoch before the producer's current epoch, so that a retried request gets the same response. −1 when another
   * producer has taken over the id, and when the producer has used the new epoch.
   */
  readonly previousEpoch: number;
  /** The producer id to use after this transaction, because the epochs are exhausted; −1 if the id stays. */
  readonly nextProducerId: number;
  readonly timeoutMs: number;
  readonly partitions: PartitionSet;
  /** When the last transaction started; −1 if there was none since the producer initialized. */
  readonly startMs: number;
  readonly updateMs: number;
  /** The transaction version that the producer uses. With 2, every commit or abort bumps the epoch. */
  readonly version: number;
  /** A producer was fenced with a new producer id instead of a new epoch, so other ids get PRODUCER_FENCED. */
  readonly fencesOtherIds?: true;
  /** The epoch of the coordinator that decided this state. Absent in a state of an older version. */
  readonly coordinatorEpoch?: number;
  /** A lossy election may have discarded states that added partitions to the producer's current transaction. */
  readonly mayLackPartitions?: true;
}

/** A transactional id at one moment. */
export interface IdState {
  /** Null if the id was never used, or has expired. */
  readonly transaction: Transaction | null;
  /**
   * A change is being written to the log, or partitions are waiting for their markers. Nearly every request then gets
   * CONCURRENT_TRANSACTIONS before its producer id is checked: the change may assign a new producer id, which the
   * producer's next request already uses.
   */
  readonly isChanging: boolean;
  /** A lossy election may have discarded later states of this producer id. */
  readonly mayBeOutdated?: boolean;
}

export type TransactionEvent =
  /** A producer initializes. `expected` is its previous id and epoch, or null if the request has none. */
  | { readonly kind: "init"; readonly timeoutMs: number; readonly expected: Producer | null }
  | {
      readonly kind: "add";
      readonly producer: Producer;
      readonly partitions: readonly TopicPartition[];
      readonly version: number;
    }
  | { readonly kind: "end"; readonly producer: Producer; readonly isCommit: boolean; readonly version: number }
  /** The transaction has exceeded its producer's timeout, or must be aborted as if it had. */
  | { readonly kind: "timeOut" }
  /** Every partition has its marker. */
  | { readonly kind: "complete" };

/** The inputs of a decision besides state and event. */
export interface Given {
  readonly nowMs: number;
  /** An unused producer id; null if none was allocated yet. */
  readonly newProducerId: number | null;
}

/** The response to a client. The producer is −1 if the response has none. */
export interface TransactionAnswer extends Producer {
  readonly errorCode: number;
}

export type Decision =
  | { readonly kind: "answer"; readonly answer: TransactionAnswer }
  /** The response is sent once the record of `next` is committed. Until then the old state is in effect. */
  | { readonly kind: "change"; readonly next: Transaction; readonly answer: TransactionAnswer }
  /** The event must be decided again with an unused producer id. */
  | { readonly kind: "takesProducerId" };

const { CONCURRENT_TRANSACTIONS, INVALID_PRODUCER_ID_MAPPING, INVALID_TXN_STATE, PRODUCER_FENCED } = kafkaErrors;
const NONE = -1;
/** Producers get epochs up to this one, so that a higher epoch is always left to fence them with. */
const EPOCH_MAX = 32_766;

/**
 * Decides one event. The function is stateless: a change whose record is not written leaves the state unchanged, so
 * that a producer that retries does not use up a second epoch.
 */
export function decide(state: IdState, event: TransactionEvent, given: Given): Decision {
  const decision = decided(state, event, given);
  if (decision.kind === "change") assertTransition(state, decision.next, { event, given });
  return decision;
}

/** An abort of a transaction without partitions is complete at once. */
const AFTER_END: readonly TransactionStatus[] = ["Empty", "Ongoing", "CompleteAbort"];
const NEXT_STATUSES: Readonly<Record<TransactionStatus, readonly TransactionStatus[]>> = {
  Empty: AFTER_END,
  Ongoing: ["Ongoing", "PrepareCommit", "PrepareAbort"],
  PrepareCommit: ["CompleteCommit"],
  PrepareAbort: ["CompleteAbort"],
  CompleteCommit: AFTER_END,
  CompleteAbort: AFTER_END,
};

/** The previous state may be any stored record, so only its relation to the next state is asserted. */
function assertTransition(
  { transaction: before, isChanging }: IdState,
  next: Transaction,
  { event, given }: { readonly event: TransactionEvent; readonly given: Given },
): void {
  assert(!isChanging || event.kind === "complete", "a transactional id has one change at a time");
  const hasNewId = next.producerEpoch === 0 && [given.newProducerId, before?.nextProducerId].includes(next.producerId);
  if (before === null) return assert(next.status === "Empty" && hasNewId, "a new transactional id starts empty");
  assert(NEXT_STATUSES[before.status].includes(next.status), "a transaction makes only Kafka's state transitions");
  const isSameOrBumped =
    isCurrent(next, before) || isCurrent(next, { ...before, producerEpoch: before.producerEpoch + 1 });
  assert(hasNewId || isSameOrBumped, "a producer keeps its epoch, gets the next one, or gets an unused producer id");
  const isRequested = event.kind === "end" && event.isCommit && isCurrent(before, event.producer);
  assert(next.status !== "PrepareCommit" || isRequested, "only its current producer commits a transaction");
  assert(!isPrepared(next) || next.partitions === before.partitions, "every partition of a transaction gets a marker");
}

function decided(state: IdState, event: TransactionEvent, given: Given): Decision {
  const { transaction, isChanging } = state;
  switch (event.kind) {
    case "init":
      return initialized(state, event, given);
    case "add":
      return added(state, event, given.nowMs);
    case "end":
      return event.version >= 2 ? endedWithNewEpoch(state, event, given) : ended(state, event, given.nowMs);
    case "timeOut":
      if (transaction?.status !== "Ongoing" || isChanging) return respond(CONCURRENT_TRANSACTIONS);
      return prepared(transaction, ABORT, given);
    case "complete":
      assert(transaction !== null && isPrepared(transaction), "only a prepared transaction is completed");
      return { kind: "change", next: completed(transaction, given.nowMs), answer: DONE };
  }
}

const ABORT = { isCommit: false };

type EventOf<K extends TransactionEvent["kind"]> = Extract<TransactionEvent, { kind: K }>;

const DONE: TransactionAnswer = { errorCode: 0, producerId: NONE, producerEpoch: NONE };
const respond = (errorCode: number): Decision => ({ kind: "answer", answer: { ...DONE, errorCode } });
const success = ({ producerId, producerEpoch }: Producer): TransactionAnswer => ({
  errorCode: 0,
  producerId,
  producerEpoch,
});
const changed = (next: Transaction): Decision => ({ kind: "change", next, answer: success(next) });

/** The transaction's outcome is final, and partitions may still be waiting for their markers. */
export const isPrepared = ({ status }: Transaction): boolean => status === "PrepareCommit" || status === "PrepareAbort";

/** An abort in version 1. Only the coordinator's state separates its records from the producer's next transaction. */
export const isAbortInSameEpoch = (transaction: Transaction | null): boolean =>
  transaction?.status === "PrepareAbort" && transaction.version < 2;

const isCurrent = (transaction: Transaction, { producerId, producerEpoch }: Producer): boolean =>
  transaction.producerId === producerId && transaction.producerEpoch === producerEpoch;

const isExhausted = ({ producerEpoch }: Producer): boolean => producerEpoch >= EPOCH_MAX;

function initialized(
  { transaction, isChanging, mayBeOutdated }: IdState,
  event: EventOf<"init">,
  given: Given,
): Decision {
  const { expected } = event;
  const { newProducerId } = given;
  if (isChanging) return respond(CONCURRENT_TRANSACTIONS);
  if (transaction === null) {
    if (newProducerId === null) return TAKES_ID;
    return changed({ ...begun(event, given), ...UNUSED, producerId: newProducerId });
  }
  if (isPrepared(transaction)) return respond(CONCURRENT_TRANSACTIONS);
  const isSame = expected === null || isCurrent(transaction, expected);
  // Kafka lets an older epoch abort an open transaction. In Tidemark a delayed request changes nothing.
  if (!isSame && !isRepeated(transaction, expected)) return respond(PRODUCER_FENCED);
  if (transaction.status === "Ongoing") {
    const aborted = prepared(transaction, ABORT, given);
    if (aborted.kind !== "change") return aborted;
    // The epoch that fences the old producer is not returned to any producer: the new producer retries.
    return { ...aborted, answer: { ...DONE, errorCode: CONCURRENT_TRANSACTIONS } };
  }
  const next = { ...transaction, ...begun(event, given), previousProducerId: transaction.producerId };
  if (!isSame) {
    const { previousProducerId, previousEpoch } = transaction;
    return changed({ ...next, previousProducerId, previousEpoch });
  }
  const previousEpoch = expected === null ? NONE : transaction.producerEpoch;
  // After a loss, partitions may have higher epochs of this producer id, and open transactions that must not continue.
  const isUnusable = mayBeOutdated === true && expected === null;
  if (!isExhausted(transaction) && !isUnusable) {
    return changed({ ...next, producerEpoch: transaction.producerEpoch + 1, previousEpoch });
  }
  if (newProducerId === null) return TAKES_ID;
  return changed({
    ...next,
    producerId: newProducerId,
    producerEpoch: 0,
    previousEpoch,
    ...(isUnusable ? { fencesOtherIds: true } : {}),
  });
}

const TAKES_ID: Decision = { kind: "takesProducerId" };

/** Whether the producer retries a request whose response it missed: it sends the epoch before its current one. */
const isRepeated = (
  { producerId, previousProducerId, previousEpoch }: Transaction,
  { producerId: expectedId, producerEpoch }: Producer,
): boolean =>
  previousEpoch !== NONE &&
  producerEpoch === previousEpoch &&
  (expectedId === producerId || (expectedId === previousProducerId && producerEpoch >= EPOCH_MAX));

/** The fields that every InitProducerId resets. */
const begun = ({ timeoutMs }: EventOf<"init">, { nowMs }: Given) =>
  ({
    status: "Empty",
    timeoutMs,
    partitions: NO_PARTITIONS,
    startMs: NONE,
    updateMs: nowMs,
    nextProducerId: NONE,
    abortEvidence: undefined,
  }) as const;

/** The additional initial state of a new transactional id. */
const UNUSED = { producerEpoch: 0, previousProducerId: NONE, previousEpoch: NONE, version: 0 };

/** The error for a request that is not from the current producer; 0 if it is. */
function problemOf(transaction: Transaction | null, { producerId, producerEpoch }: Producer): number {
  if (transaction === null || transaction.producerId !== producerId) {
    return transaction?.fencesOtherIds ? PRODUCER_FENCED : INVALID_PRODUCER_ID_MAPPING;
  }
  return transaction.producerEpoch === producerEpoch ? 0 : PRODUCER_FENCED;
}

function added({ transaction, isChanging }: IdState, event: EventOf<"add">, nowMs: number): Decision {
  const { producer, version } = event;
  if (isChanging) return respond(CONCURRENT_TRANSACTIONS);
  const problem = problemOf(transaction, producer);
  if (problem !== 0 || transaction === null) return respond(problem);
  if (isPrepared(transaction)) return respond(CONCURRENT_TRANSACTIONS);
  const isOpen = transaction.status === "Ongoing";
  const partitions = withPartitions(transaction.partitions, event.partitions);
  if (isOpen && partitions === transaction.partitions) return { kind: "answer", answer: DONE };
  const next: Transaction = {
    ...transaction,
    status: "Ongoing",
    partitions,
    startMs: isOpen ? transaction.startMs : nowMs,
    updateMs: nowMs,
    version,
    // The producer has used its current epoch, so a request with the previous epoch can no longer be a retry.
    previousProducerId: transaction.producerId,
    previousEpoch: NONE,
  };
  return { kind: "change", next, answer: DONE };
}

/** Kafka's error code for each partition: 0 if it is in the producer's open transaction. Ignores pending changes. */
export function verified(
  transaction: Transaction | null,
  producer: Producer,
  partitions: readonly TopicPartition[],
): readonly number[] {
  const problem = problemOf(transaction, producer);
  if (problem !== 0 || transaction === null) return partitions.map(() => problem);
  if (isPrepared(transaction)) return partitions.map(() => CONCURRENT_TRANSACTIONS);
  return partitions.map((one) => (hasPartition(transaction.partitions, one) ? 0 : kafkaErrors.TRANSACTION_ABORTABLE));
}

/** EndTxn in transaction version 1: the producer keeps its epoch. */
function ended({ transaction, isChanging }: IdState, event: EventOf<"end">, nowMs: number): Decision {
  const { producer, isCommit } = event;
  // Flink commits in version 2, and after a restart repeats that commit in version 1.
  const isRepeat =
    transaction !== null && isCommit && isOutcome(transaction, true) && isBeforeLastEnd(transaction, producer);
  const problem = isRepeat ? 0 : problemOf(transaction, producer);
  if (problem !== 0 || transaction === null) return respond(problem);
  if (isChanging) return respond(CONCURRENT_TRANSACTIONS);
  switch (transaction.status) {
    case "Ongoing": {
      const status = isCommit ? "PrepareCommit" : "PrepareAbort";
      return { kind: "change", next: { ...transaction, status, updateMs: nowMs, version: 0 }, answer: DONE };
    }
    case "PrepareCommit":
    case "PrepareAbort":
      return respond(isOutcome(transaction, isCommit) ? CONCURRENT_TRANSACTIONS : INVALID_TXN_STATE);
    case "CompleteCommit":
    case "CompleteAbort":
      return respond(isOutcome(transaction, isCommit) ? kafkaErrors.NONE : INVALID_TXN_STATE);
    case "Empty":
      return respond(INVALID_TXN_STATE);
  }
}

export const isOutcome = ({ status }: Transaction, isCommit: boolean): boolean =>
  isCommit === (status === "PrepareCommit" || status === "CompleteCommit");

/**
 * EndTxn in transaction version 2: it bumps the producer's epoch, so that delayed requests of this transaction cannot
 * affect the next. A request with the previous epoch is therefore a retry, and a request with the current epoch refers
 * to the next transaction.
 */
function endedWithNewEpoch({ transaction, isChanging }: IdState, event: EventOf<"end">, given: Given): Decision {
  const { producer, isCommit } = event;
  if (isChanging) return respond(CONCURRENT_TRANSACTIONS);
  if (transaction === null) return respond(INVALID_PRODUCER_ID_MAPPING);
  const isRetry = isBeforeLastEnd(transaction, producer);
  const problem = isRetry ? 0 : problemOf(transaction, producer);
  if (problem !== 0) return respond(problem);
  switch (transaction.status) {
    case "Ongoing":
      return isRetry ? respond(PRODUCER_FENCED) : prepared(transaction, event, given);
    case "PrepareCommit":
    case "PrepareAbort":
      if (!isRetry) return respond(PRODUCER_FENCED);
      return respond(isOutcome(transaction, isCommit) ? CONCURRENT_TRANSACTIONS : INVALID_TXN_STATE);
    case "CompleteCommit":
    case "CompleteAbort":
      if (!isRetry) return isCommit ? respond(INVALID_TXN_STATE) : abortedEmpty(transaction, given);
      if (!isOutcome(transaction, isCommit)) return respond(INVALID_TXN_STATE);
      return { kind: "answer", answer: success(transaction) };
    case "Empty":
      if (isRetry) return respond(PRODUCER_FENCED);
      return isCommit ? respond(INVALID_TXN_STATE) : abortedEmpty(transaction, given);
  }
}

/**
 * Whether the request has the producer id and epoch from before the last commit or abort, and so may be a retry. Always
 * false after an EndTxn in version 1: that does not bump the epoch, so an older epoch belongs to a fenced producer.
 */
export function isBeforeLastEnd(transaction: Transaction, { producerId, producerEpoch }: Producer): boolean {
  if (transaction.version < 2) return false;
  if (producerId === transaction.producerId) return producerEpoch + 1 === transaction.producerEpoch;
  return (
    producerId === transaction.previousProducerId && producerEpoch === EPOCH_MAX && transaction.producerEpoch === 0
  );
}

/** Ends the transaction with the next epoch. The response has the producer's next id and epoch. */
function prepared(
  transaction: Transaction,
  { isCommit }: { readonly isCommit: boolean },
  { nowMs, newProducerId }: Given,
): Decision {
  const isLastEpoch = isExhausted(transaction);
  if (isLastEpoch && newProducerId === null) return TAKES_ID;
  const next: Transaction = {
    ...transaction,
    status: isCommit ? "PrepareCommit" : "PrepareAbort",
    producerEpoch: transaction.producerEpoch + 1,
    previousProducerId: transaction.producerId,
    previousEpoch: transaction.producerEpoch,
    nextProducerId: isLastEpoch ? (newProducerId ?? NONE) : NONE,
    updateMs: nowMs,
    version: 2,
  };
  return { kind: "change", next, answer: success(following(next)) };
}

/** The producer's id and epoch after a transaction that was prepared. */
const following = ({ producerId, producerEpoch, nextProducerId }: Transaction): Producer =>
  nextProducerId === NONE ? { producerId, producerEpoch } : { producerId: nextProducerId, producerEpoch: 0 };

const completed = (transaction: Transaction, nowMs: number): Transaction => ({
  ...transaction,
  ...following(transaction),
  status: transaction.status === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort",
  previousProducerId: transaction.producerId,
  nextProducerId: NONE,
  partitions: NO_PARTITIONS,
  updateMs: nowMs,
});

/** Nothing was written in this transaction, so no partition waits for a marker: only the epoch changes. */
function abortedEmpty(transaction: Transaction, given: Given): Decision {
  const decision = prepared({ ...transaction, startMs: given.nowMs }, ABORT, given);
  return decision.kind === "change" ? changed(completed(decision.next, given.nowMs)) : decision;
}

/**
 * Whether the coordinator must abort the transaction: it has exceeded its producer's timeout. A start time that is this
 * far in the future came from a wrong clock, and the transaction would block its readers until then.
 */
export const isOverdue = ({ status, startMs, timeoutMs }: Transaction, nowMs: number): boolean =>
  status === "Ongoing" && Math.abs(nowMs - startMs) > timeoutMs;

/** Whether the id has expired: no transaction is open, and nothing has changed for `expirationMs`. */
export const isExpired = (transaction: Transaction, { nowMs, expirationMs }: { nowMs: number; expirationMs: number }) =>
  transaction.status !== "Ongoing" && !isPrepared(transaction) && nowMs - transaction.updateMs >= expirationMs;
