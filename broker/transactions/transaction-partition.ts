import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import type { CoordinatorPorts } from "../coordination/coordinator-partition.ts";
import { KeyedPartition } from "../coordination/keyed-partition.ts";
import type { Deadline } from "../replication/deadlines.ts";
import type { IdExchange } from "./id-exchange.ts";
import { TransactionalIdLimit } from "./id-limit-state.ts";
import type { MarkerOutcome, MarkerSender } from "./marker-sender.ts";
import type { TxnMarker } from "./marker-state.ts";
import type { SearchedState } from "./outcome-state.ts";
import { partitionsIn, type TopicPartition } from "./partition-set.ts";
import { StoredTransactions } from "./stored-transactions.ts";
import { idBytes, partitionsBytes } from "./transaction-memory.ts";
import { transactionRecord } from "./transaction-records.ts";
import {
  decide,
  isAbortInSameEpoch,
  isExpired,
  isOverdue,
  isPrepared,
  type Producer,
  type Transaction,
  type TransactionAnswer,
  type TransactionEvent,
  verified,
} from "./transaction-state.ts";
import type { TransactionSync } from "./transaction-sync.ts";
import { evidenceAfter, type WrittenMarker } from "./written-markers.ts";

export interface TransactionPartitionPorts extends CoordinatorPorts {
  readonly exchange: IdExchange;
  readonly markers: Pick<MarkerSender, "send" | "drop" | "partitionsOf">;
  readonly sync: TransactionSync;
  /** An unused producer id, or null if none is available at the moment. Never rejects. */
  takeProducerId(): Promise<number | null>;
  /** How many transactional ids this partition may have. */
  idsMax(): number;
  /** Called when a transaction is aborted because it timed out. */
  onTimedOut(): void;
}

/** The events that clients' requests cause. */
export type TransactionRequest = Extract<TransactionEvent, { kind: "init" | "add" | "end" }>;

interface Request {
  readonly transactionalId: string;
  readonly event: TransactionRequest | { readonly kind: "timeOut" };
  readonly reply: (answer: TransactionAnswer) => void;
  /** Until this time, the request waits for a change that is in progress. */
  readonly waitsUntilMs: number;
  readonly waitsForMarkers: boolean;
  readonly newProducerId: number | null;
  /** For a commit: the state of the transaction whose records have been synced. */
  readonly synced?: Transaction;
}

interface WaitingRequest {
  readonly request: Request;
  readonly deadline: Deadline;
}

interface Entry {
  /** Null until the first record of the id is committed. */
  transaction: Transaction | null;
  /** The change that is being written. A null `next` deletes the id. */
  write: { readonly next: Transaction | null } | null;
  /** The last write failed, but may be in the log; or the previous coordinator may not have synced it. */
  isInDoubt: boolean;
  /** See IdState.mayBeOutdated. */
  mayBeOutdated: boolean;
  /** The discarded states may have added partitions to the producer's current transaction. */
  mayLackPartitions: boolean;
  /** The marker of a prepared transaction, until the partitions have it and the completion is committed. */
  txnMarker: TxnMarker | null;
  /** What the leaders have reported of `txnMarker` so far. */
  written: WrittenMarker[] | null;
  /** The start of the last transaction by the monotonic clock; null if an earlier coordinator started it. */
  startedAtMs: number | null;
  /** Null while no request waits. */
  waiting: Set<WaitingRequest> | null;
  /** The memory that is counted for the transaction's partitions. */
  partitionsBytes: number;
}

/** A transactional id and its state, as listed for admin requests and for expiry. */
export interface ListedTransaction {
  readonly transactionalId: string;
  readonly transaction: Transaction;
  /** The id is being deleted. */
  readonly isExpiring: boolean;
}

/** How long a request waits for the partition to load. Some clients log COORDINATOR_LOAD_IN_PROGRESS as an error. */
const LOAD_WAIT_MS_MAX = 1000;
/** Kafka's clients retry after 20 to 100 ms. Most transactions are complete sooner. */
const WAIT_MS_MAX = 100;
const WRITE_RETRY_MS = 500;
/**
 * How long a coordinator waits after its marker was fenced. By then this broker has learned of any newer coordinator.
 * If there is none, the markers are resent.
 */
const FENCED_MS = 30_000;
/** Above this share of the memory limit, states list no markers: ids and open transactions need the rest. */
const MARKERS_MEMORY_SHARE = 0.5;

/**
 * The transactional ids of one partition of `__transaction_state`, while this broker leads it in one leader epoch. It
 * serves no request until it has loaded all ids (`isLoaded`). A state takes effect once its record is committed.
 */
export class TransactionPartition extends KeyedPartition<TransactionPartitionPorts, StoredTransactions> {
  override memoryBytes = 0;
  protected override readonly stateName = "transactions";
  protected override readonly unreadMessage = "cannot read some transaction state records; keeping them unchanged";
  readonly #entries = new Map<string, Entry>();
  readonly #idLimit = new TransactionalIdLimit(() => this.ports.idsMax());
  /** Requests that arrived before the ids were loaded. */
  readonly #early = new Set<WaitingRequest>();
  /** The ids whose records are being synced for a commit. */
  readonly #syncing = new Set<Entry>();
  #unreadable: ReadonlySet<string> = new Set();

  /**
   * Responds once the request's change is committed. A request that arrives while another change is in progress waits
   * briefly for that change, and then gets CONCURRENT_TRANSACTIONS.
   * @param waitsForMarkers  if false, the request waits neither for the last transaction's markers nor for loading.
   *   Both may take long, and would block the requests of other transactions on the same connection.
   */
  ask(
    transactionalId: string,
    event: TransactionRequest,
    { waitsForMarkers, reply }: Pick<Request, "waitsForMarkers" | "reply">,
  ): void {
    const waitsUntilMs = this.ports.clock.monotonic() + WAIT_MS_MAX;
    this.#handle({ transactionalId, event, reply, waitsUntilMs, waitsForMarkers, newProducerId: null });
  }

  /** Calls `reply` with Kafka's code for each partition: 0 if the producer's open transaction includes it. */
  verify(
    transactionalId: string,
    { producer, partitions }: { readonly producer: Producer; readonly partitions: readonly TopicPartition[] },
    reply: (errorCodes: readonly number[]) => void,
  ): void {
    const all = (errorCode: number): void => reply(partitions.map(() => errorCode));
    if (!this.isLoaded) return all(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS);
    if (this.#unreadable.has(transactionalId)) return all(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    const errorCodes = verified(this.#entries.get(transactionalId)?.transaction ?? null, producer, partitions);
    this.whenNewest((errorCode) => (errorCode === 0 ? reply(errorCodes) : all(errorCode)));
  }

  find(transactionalId: string): ListedTransaction | null {
    const entry = this.#entries.get(transactionalId);
    return entry === undefined ? null : this.#listed(transactionalId, entry);
  }

  /** The state of every id, for metrics. */
  *transactions(): Generator<Transaction> {
    for (const { transaction } of this.#entries.values()) if (transaction !== null) yield transaction;
  }

  /** A transaction that is missing from `states` does not belong to this partition, or is lost. */
  get knowsAllIds(): boolean {
    return this.isLoaded && this.#unreadable.size === 0 && !this.mayLackRecords;
  }

  /** The state of every id, including the markers that are written but not stored in the state yet. */
  *states(): Generator<SearchedState> {
    const isLatest = this.knowsAllIds;
    for (const [transactionalId, { transaction, written }] of this.#entries) {
      if (transaction === null) continue;
      yield {
        transaction: withWritten(transaction, written),
        isLatest,
        isSynced: () => this.ports.sync.isRequired(transaction),
        abort: () => this.#abortAmbiguous(transactionalId),
      };
    }
  }

  #abortAmbiguous(transactionalId: string): void {
    const message = "transaction may include aborted records after a lossy election; aborting it";
    this.#abort(transactionalId, ({ errorCode }) => {
      if (errorCode === 0) this.ports.logger.warn(message, { transactionalId });
    });
  }

  *list(): Generator<ListedTransaction> {
    for (const [transactionalId, entry] of this.#entries) {
      const listed = this.#listed(transactionalId, entry);
      if (listed !== null) yield listed;
    }
  }

  /** Aborts the transactions that have exceeded their timeout. */
  abortOverdue(): void {
    const nowMs = this.ports.clock.now();
    for (const [transactionalId, entry] of this.#entries) {
      const { transaction } = entry;
      if (transaction === null || isBusy(entry) || !isOverdue(transaction, nowMs)) continue;
      this.#abort(transactionalId, ({ errorCode }) => {
        if (errorCode !== 0) return;
        this.ports.onTimedOut();
        this.ports.logger.info("transaction timed out; aborting it", { transactionalId });
      });
    }
  }

  #abort(transactionalId: string, reply: Request["reply"]): void {
    const noWait = { waitsUntilMs: Number.NEGATIVE_INFINITY, waitsForMarkers: false };
    this.#handle({ transactionalId, event: { kind: "timeOut" }, newProducerId: null, reply, ...noWait });
  }

  /** Deletes the ids that have been unused for `expirationMs`. */
  expire(expirationMs: number): void {
    const nowMs = this.ports.clock.now();
    for (const [transactionalId, entry] of this.#entries) {
      const { transaction } = entry;
      if (transaction === null || isBusy(entry) || !isExpired(transaction, { nowMs, expirationMs })) continue;
      this.#write(transactionalId, entry, { next: null, done: () => {} });
    }
  }

  /**
   * Deletes ids that have been idle for `restMs`, oldest first, when the id limit is nearly reached.
   * @param part  the fraction of the ids to delete even below that limit, to free memory for new ids.
   */
  makeRoom(restMs: number, part: number): void {
    const { clock, logger, exchange } = this.ports;
    const surplus = this.#idLimit.surplus(this.list(), { nowMs: clock.now(), restMs, part });
    if (surplus.length === 0 && !this.#idLimit.isFull) return;
    logger.warn("too many transactional ids: use fewer, or raise transactional.id.slots and the broker's memory", {
      forgotten: surplus.length,
      refusesNew: this.#idLimit.isFull,
    });
    for (const transactionalId of surplus) {
      const entry = this.#entries.get(transactionalId)!;
      if (isBusy(entry)) continue;
      const done = (errorCode: number): void => {
        if (errorCode === 0 && part > 0) exchange.onExpired(idBytes(transactionalId));
      };
      this.#write(transactionalId, entry, { next: null, done });
    }
  }

  #listed(transactionalId: string, { transaction, txnMarker, write }: Entry): ListedTransaction | null {
    if (transaction === null) return null;
    const isExpiring = write !== null && write.next === null;
    if (txnMarker === null) return { transactionalId, transaction, isExpiring };
    const left = new Map<string, Set<number>>();
    for (const { topic, partition } of this.ports.markers.partitionsOf(txnMarker)) {
      left.set(topic, (left.get(topic) ?? new Set<number>()).add(partition));
    }
    return { transactionalId, transaction: { ...transaction, partitions: left }, isExpiring };
  }

  #handle(request: Request): void {
    const { transactionalId, event, reply, newProducerId } = request;
    if (this.hasEnded) return reply(refusal(kafkaErrors.NOT_COORDINATOR));
    if (!this.isLoaded) return this.#holdEarly(request);
    if (this.#unreadable.has(transactionalId)) return reply(refusal(kafkaErrors.COORDINATOR_NOT_AVAILABLE));
    const entry = this.#entries.get(transactionalId);
    if (entry === undefined && event.kind === "init" && !this.#admitsId(transactionalId)) {
      return reply(refusal(kafkaErrors.THROTTLING_QUOTA_EXCEEDED));
    }
    const state = {
      transaction: entry?.transaction ?? null,
      isChanging: entry !== undefined && isBusy(entry),
      mayBeOutdated: entry?.mayBeOutdated ?? false,
    };
    const decision = decide(state, event, { nowMs: this.ports.clock.now(), newProducerId });
    if (decision.kind === "takesProducerId") return void this.#withProducerId(request);
    const { answer } = decision;
    if (decision.kind === "change") {
      const next = stateToStore(decision.next, entry, this.epoch);
      const isUnsyncedCommit = next.status === "PrepareCommit" && request.synced !== state.transaction;
      if (isUnsyncedCommit && this.ports.sync.isRequired(next)) return void this.#syncAndCommit(request, entry!);
      const growth = partitionsBytes(next) - (entry?.partitionsBytes ?? 0);
      // Producers retry after this error, and other transactions end meanwhile.
      if (!this.ports.memory.admitsToLimit(growth)) return reply(refusal(kafkaErrors.COORDINATOR_NOT_AVAILABLE));
      return this.#write(transactionalId, entry ?? this.#add(transactionalId, null), {
        next,
        done: (errorCode) => this.#answer(request, errorCode === 0 ? answer : refusal(errorCode)),
      });
    }
    // The client retries after this error, so the broker need not confirm that it is still the coordinator.
    if (answer.errorCode === kafkaErrors.CONCURRENT_TRANSACTIONS) return this.#answer(request, answer);
    if (answer.errorCode !== 0 || entry?.isInDoubt !== true) {
      return this.whenNewest((errorCode) => reply(errorCode === 0 ? answer : refusal(errorCode)));
    }
    // The log may have a newer state than this response reflects, so the current state is written again.
    this.#write(transactionalId, entry, {
      next: entry.transaction,
      done: (errorCode) => this.#answer(request, errorCode === 0 ? answer : refusal(errorCode)),
    });
  }

  /** Once PrepareCommit is appended, it may reach the disk at any time. The records must be there first. */
  async #syncAndCommit(request: Request, entry: Entry): Promise<void> {
    const { transactionalId, reply } = request;
    if (this.#syncing.has(entry)) return reply(refusal(kafkaErrors.CONCURRENT_TRANSACTIONS));
    const transaction = entry.transaction!;
    this.#syncing.add(entry);
    const result = entry.mayLackPartitions
      ? "lossy"
      : await this.ports.sync.syncRecords(transaction, entry.startedAtMs);
    this.#syncing.delete(entry);
    const retry = (): void => reply(refusal(kafkaErrors.COORDINATOR_NOT_AVAILABLE));
    if (result === "failed" || entry.transaction !== transaction) return retry();
    if (result === "synced") return this.#handle({ ...request, synced: transaction });
    this.ports.logger.warn("transaction may have lost records in a lossy election; aborting it", { transactionalId });
    this.#abort(transactionalId, ({ errorCode }) => (errorCode === 0 ? this.#handle(request) : retry()));
  }

  #admitsId(transactionalId: string): boolean {
    const { memory, exchange } = this.ports;
    return this.#idLimit.isFull ? memory.reject() : exchange.admits(idBytes(transactionalId));
  }

  #holdEarly(request: Request): void {
    const refuse = (): void => request.reply(refusal(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS));
    if (!request.waitsForMarkers) return refuse();
    const early: WaitingRequest = {
      request,
      deadline: this.ports.deadlines.after(LOAD_WAIT_MS_MAX, () => {
        this.#early.delete(early);
        refuse();
      }),
    };
    this.#early.add(early);
  }

  async #withProducerId(request: Request): Promise<void> {
    const newProducerId = await this.ports.takeProducerId();
    if (newProducerId === null) request.reply(refusal(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS));
    else this.#handle({ ...request, newProducerId });
  }

  /** Responds, unless the request can wait for the change that is in progress. */
  #answer(request: Request, answer: TransactionAnswer): void {
    const entry = this.#entries.get(request.transactionalId);
    const leftMs = request.waitsUntilMs - this.ports.clock.monotonic();
    const mayRetry = answer.errorCode === kafkaErrors.CONCURRENT_TRANSACTIONS && leftMs > 0;
    if (!mayRetry || entry === undefined || !isWorthWaiting(entry, request)) return request.reply(answer);
    const waiting: WaitingRequest = {
      request: { ...request, newProducerId: null },
      deadline: this.ports.deadlines.after(leftMs, () => {
        entry.waiting?.delete(waiting);
        request.reply(answer);
      }),
    };
    entry.waiting = (entry.waiting ?? new Set()).add(waiting);
  }

  #add(transactionalId: string, transaction: Transaction | null): Entry {
    const entry: Entry = {
      transaction,
      write: null,
      isInDoubt: false,
      mayBeOutdated: false,
      mayLackPartitions: false,
      txnMarker: null,
      written: null,
      startedAtMs: null,
      waiting: null,
      partitionsBytes: 0,
    };
    this.#entries.set(transactionalId, entry);
    this.#idLimit.add(transactionalId);
    this.memoryBytes += idBytes(transactionalId);
    this.#countPartitions(entry, transaction);
    return entry;
  }

  #countPartitions(entry: Entry, transaction: Transaction | null): void {
    const bytes = partitionsBytes(transaction);
    this.memoryBytes += bytes - entry.partitionsBytes;
    entry.partitionsBytes = bytes;
  }

  /** Calls `done` with 0 once `next` is committed and in effect, otherwise with the error code for a client. */
  #write(
    transactionalId: string,
    entry: Entry,
    { next, done }: { next: Transaction | null; done: (errorCode: number) => void },
  ): void {
    if (this.log === null || this.hasEnded) return done(kafkaErrors.NOT_COORDINATOR);
    assert(entry.write === null, "a transactional id has one write at a time");
    entry.write = { next };
    this.#countPartitions(entry, next);
    const onWritten = (errorCode: number): void => {
      if (this.hasEnded) return done(kafkaErrors.NOT_COORDINATOR);
      entry.write = null;
      entry.isInDoubt = errorCode !== 0;
      if (errorCode === 0) apply(entry, next, this.ports.clock.monotonic());
      else this.#countPartitions(entry, entry.transaction);
      if (errorCode === 0 && next !== null && isPrepared(next)) this.#sendMarkers(transactionalId, entry, next);
      done(errorCode);
      this.#settle(transactionalId, entry);
    };
    const records = [transactionRecord(transactionalId, next)];
    const { sync } = this.ports;
    const mustSync = sync.isRequired(next) || sync.isRequired(entry.transaction) || isAbortInSameEpoch(next);
    if (mustSync) this.log.appendSynced(records, onWritten);
    else this.log.append(records, onWritten);
    this.rewriteIfDue();
  }

  /** Resumes the requests whose wait has ended, and removes the entry of a deleted id. */
  #settle(transactionalId: string, entry: Entry): void {
    if (this.hasEnded) return;
    const over = [...(entry.waiting ?? [])].filter(({ request }) => !isWorthWaiting(entry, request));
    for (const one of over) {
      one.deadline.cancel();
      entry.waiting?.delete(one);
    }
    if (entry.waiting?.size === 0) entry.waiting = null;
    const isGone = entry.transaction === null && !isBusy(entry);
    if (isGone && this.#entries.delete(transactionalId)) {
      this.#idLimit.remove(transactionalId);
      this.memoryBytes -= idBytes(transactionalId);
    }
    for (const request of mergeAdditions(over.map((one) => one.request))) this.#handle(request);
  }

  #sendMarkers(transactionalId: string, entry: Entry, transaction: Transaction): void {
    assert(entry.transaction === transaction && isPrepared(transaction), "markers follow a committed outcome");
    const { producerId, producerEpoch, status, version, partitions } = transaction;
    const isCommit = status === "PrepareCommit";
    const mustSync = this.ports.sync.isRequired(transaction);
    const txnMarker: TxnMarker = {
      producerId,
      producerEpoch,
      isCommit,
      coordinatorEpoch: this.epoch,
      version,
      mustSync,
    };
    entry.txnMarker = txnMarker;
    if (partitions.size === 0) return this.#complete(transactionalId, entry);
    const written: WrittenMarker[] = [];
    entry.written = written;
    const done = (outcome: MarkerOutcome): void => {
      if (this.hasEnded) return;
      if (outcome === "written") return this.#complete(transactionalId, entry);
      this.ports.logger.warn("transaction marker fenced by a newer epoch; retrying in 30 s", { transactionalId });
      this.ports.deadlines.after(FENCED_MS, () => {
        if (!this.hasEnded) this.#sendMarkers(transactionalId, entry, transaction);
      });
    };
    this.ports.markers.send(txnMarker, partitionsIn(partitions), { onWritten: (one) => written.push(one), done });
  }

  /** Continues a prepared transaction. No marker may be written before its outcome is synced, if it has to be. */
  #resume(transactionalId: string, entry: Entry, transaction: Transaction): void {
    if (this.hasEnded) return;
    if (!entry.isInDoubt) return this.#sendMarkers(transactionalId, entry, transaction);
    this.#write(transactionalId, entry, {
      next: transaction,
      done: (errorCode) => {
        if (errorCode === 0) return;
        this.ports.deadlines.after(WRITE_RETRY_MS, () => this.#resume(transactionalId, entry, transaction));
      },
    });
  }

  /** Every partition has its marker. Only now may the transaction's partitions be dropped from its state. */
  #complete(transactionalId: string, entry: Entry): void {
    if (this.hasEnded) return;
    const state = { transaction: entry.transaction, isChanging: false };
    const decision = decide(state, { kind: "complete" }, { nowMs: this.ports.clock.now(), newProducerId: null });
    assert(decision.kind === "change", "a prepared transaction can always be completed");
    const completed = stateToStore(decision.next, entry, this.epoch);
    const withEvidence = (hasRoom: boolean): Transaction => {
      const options = { isAbortInSameEpoch: isAbortInSameEpoch(entry.transaction), hasRoom };
      return { ...completed, ...evidenceAfter(completed, entry.written ?? [], options) };
    };
    const next = withEvidence(true);
    const { usedBytes, limitBytes } = this.ports.memory;
    const fits = usedBytes + partitionsBytes(next) - entry.partitionsBytes <= limitBytes * MARKERS_MEMORY_SHARE;
    this.#write(transactionalId, entry, {
      next: fits ? next : withEvidence(false),
      done: (errorCode) => {
        if (errorCode === 0) entry.txnMarker = null;
        else this.ports.deadlines.after(WRITE_RETRY_MS, () => this.#complete(transactionalId, entry));
      },
    });
  }

  protected override *currentRecords(): Generator<StoredRecord> {
    for (const [transactionalId, { transaction, write }] of this.#entries) {
      // A change that is being written is already in the log, so a record of the old state must not be appended after
      // it.
      yield transactionRecord(transactionalId, write === null ? transaction : write.next);
    }
  }

  protected override abandonRequests(): void {
    const entries = [...this.#entries.values()];
    this.#entries.clear();
    for (const { txnMarker } of entries) if (txnMarker !== null) this.ports.markers.drop(txnMarker);
    for (const { request, deadline } of [...this.#early, ...entries.flatMap(({ waiting }) => [...(waiting ?? [])])]) {
      deadline.cancel();
      request.reply(refusal(kafkaErrors.NOT_COORDINATOR));
    }
  }

  protected override newStored(): StoredTransactions {
    return new StoredTransactions();
  }

  protected override restore(stored: StoredTransactions): void {
    this.#unreadable = stored.unreadable;
    for (const [transactionalId, transaction] of stored.transactions) this.#add(transactionalId, transaction);
    stored.transactions.clear();
    for (const [transactionalId, entry] of [...this.#entries]) {
      const { transaction } = entry;
      if (transaction === null) continue;
      const mustSync = this.ports.sync.isRequired(transaction);
      entry.isInDoubt = mustSync || isAbortInSameEpoch(transaction);
      // The state that follows a synced one is synced too, so it cannot have been lost.
      entry.mayBeOutdated = !mustSync && (transaction.coordinatorEpoch ?? -1) < this.lossyEpoch;
      entry.mayLackPartitions = entry.mayBeOutdated || transaction.mayLackPartitions === true;
      // The previous coordinator may have died between the end of a transaction and its last marker.
      if (isPrepared(transaction)) this.#resume(transactionalId, entry, transaction);
    }
    for (const { request, deadline } of this.#early) {
      deadline.cancel();
      this.#handle({ ...request, waitsUntilMs: this.ports.clock.monotonic() + WAIT_MS_MAX });
    }
    this.#early.clear();
  }
}

const endsTransaction = (next: Transaction): boolean => next.status === "Empty" || isPrepared(next);

/** The new epoch hides a lossy election from the next coordinator, so the state includes `mayLackPartitions`. */
function stateToStore(next: Transaction, entry: Entry | undefined, coordinatorEpoch: number): Transaction {
  if (entry?.mayLackPartitions !== true) return { ...next, coordinatorEpoch };
  const { mayLackPartitions: _, ...rest } = next;
  return { ...rest, coordinatorEpoch, ...(endsTransaction(next) ? {} : { mayLackPartitions: true }) };
}

function apply(entry: Entry, next: Transaction | null, monotonicMs: number): void {
  if (next?.status === "Ongoing" && entry.transaction?.status !== "Ongoing") entry.startedAtMs = monotonicMs;
  if (next === null || !isPrepared(next)) entry.written = null;
  if (next?.producerId !== entry.transaction?.producerId) entry.mayBeOutdated = false;
  if (next === null || endsTransaction(next)) entry.mayLackPartitions = false;
  entry.transaction = next;
}

const withWritten = (transaction: Transaction, written: readonly WrittenMarker[] | null): Transaction =>
  written === null
    ? transaction
    : { ...transaction, writtenMarkers: [...written, ...(transaction.writtenMarkers ?? [])] };

const isBusy = ({ write, txnMarker }: Entry): boolean => write !== null || txnMarker !== null;

const isWorthWaiting = (entry: Entry, { waitsForMarkers }: Request): boolean =>
  isBusy(entry) && (waitsForMarkers || entry.txnMarker === null);

/**
 * Merges the requests that add partitions to the same transaction. The leaders of its partitions send them at the same
 * time, and each write would otherwise wait for the previous write.
 */
function mergeAdditions(requests: readonly Request[]): readonly Request[] {
  const additions = Map.groupBy(requests.filter(isAddition), ({ event: { producer, version } }) =>
    [producer.producerId, producer.producerEpoch, version].join(" "),
  );
  const together = Array.from(additions.values(), (same): Request => {
    const first = same[0]!;
    const partitions = same.flatMap(({ event }) => event.partitions);
    const replyToAll = (answer: TransactionAnswer): void => {
      for (const { reply } of same) reply(answer);
    };
    return { ...first, event: { ...first.event, partitions }, reply: replyToAll };
  });
  return [...together, ...requests.filter((request) => !isAddition(request))];
}

const isAddition = (request: Request): request is Request & { readonly event: { readonly kind: "add" } } =>
  request.event.kind === "add";

const refusal = (errorCode: number): TransactionAnswer => ({ errorCode, producerId: -1, producerEpoch: -1 });
