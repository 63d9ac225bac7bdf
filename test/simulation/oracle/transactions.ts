import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import type { MarkOffsets, PositionObserver } from "../clients/assigned-copier.ts";
import type { CommittedReading } from "../clients/consumer.ts";
import type { CopyObserver, Move } from "../clients/copier.ts";
import type { Ack } from "../clients/producer.ts";
import type { TransactionRequest } from "../clients/transaction-reactions.ts";
import type { IdHolder, TransactionalObserver } from "../clients/transactional-producer.ts";
import { CopiedTransactions } from "./copied-transactions.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { committedReads } from "./invariant-6-committed-reads.ts";
import { AllOrNone } from "./invariant-11-all-or-none.ts";
import { stableOffsetAsSeen } from "./invariant-12-stable-offset.ts";
import { checkNoOrphans, transactionsLeftOpen } from "./invariant-13-no-orphans.ts";
import { CommittedOffsets } from "./invariant-14-committed-offsets.ts";
import { EpochsWithCause } from "./invariant-15-epochs-with-cause.ts";

/** What no copier may ever hear: its requests are right, and of versions that know no member epochs. */
const neverTold: ReadonlySet<number> = new Set([
  kafkaErrors.UNKNOWN_SERVER_ERROR,
  kafkaErrors.UNSUPPORTED_VERSION,
  kafkaErrors.INVALID_REQUEST,
  kafkaErrors.STALE_MEMBER_EPOCH,
  kafkaErrors.INVALID_TRANSACTION_TIMEOUT,
]);

export interface AskedTransaction {
  readonly moves: readonly Move[];
  /** The coordinator's response; null without one. */
  ending: { readonly isCommitted: boolean; readonly atMs: number } | null;
}

export interface TransactionOracleParts {
  acked(ack: Ack): void;
  said(text: () => string): void;
  misbehaved(what: string): void;
}

/** Hears what copiers and readers of their outputs are told, and holds it against the invariants of transactions. */
export class TransactionOracle implements TransactionalObserver, CopyObserver, PositionObserver {
  /** By name: the transactions that copiers have asked to commit. */
  readonly asked = new Map<string, AskedTransaction>();
  readonly #facts: Facts;
  readonly #parts: TransactionOracleParts;
  readonly #transactions: CopiedTransactions;
  readonly #six: ReturnType<typeof committedReads>;
  readonly #eleven: AllOrNone;
  readonly #twelve: ReturnType<typeof stableOffsetAsSeen>;
  readonly #fourteen: CommittedOffsets;
  readonly #fifteen: EpochsWithCause;

  constructor(facts: Facts, parts: TransactionOracleParts) {
    this.#facts = facts;
    this.#parts = parts;
    const transactions = new CopiedTransactions(facts);
    this.#transactions = transactions;
    this.#six = committedReads(transactions);
    this.#eleven = new AllOrNone(facts, transactions);
    this.#twelve = stableOffsetAsSeen(facts);
    this.#fourteen = new CommittedOffsets(facts);
    this.#fifteen = new EpochsWithCause(facts);
  }

  acked(ack: Ack): void {
    this.#transactions.excuses.acked(ack);
    this.#parts.acked(ack);
  }

  said(text: () => string): void {
    this.#parts.said(text);
  }

  refused(client: IdHolder, request: TransactionRequest, errorCode: number): void {
    const { counters } = this.#facts;
    if (errorCode === kafkaErrors.PRODUCER_FENCED || errorCode === kafkaErrors.INVALID_PRODUCER_EPOCH) {
      counters.fencedRequests++;
    }
    if (errorCode === kafkaErrors.INVALID_PRODUCER_ID_MAPPING) this.#fifteen.toldUnknown(client, request);
    if (!neverTold.has(errorCode)) return;
    this.#parts.misbehaved(`${client.transactionalId}: ${request} was answered ${kafkaErrorName(errorCode)}`);
  }

  usedEpochs(client: IdHolder, count: number): void {
    this.#fifteen.usedEpochs(client, count);
  }

  toldEpoch(client: IdHolder, session: { producerId: number; epoch: number }): void {
    this.#transactions.excuses.toldSession(client, { producerId: session.producerId, producerEpoch: session.epoch });
    this.#fifteen.toldEpoch(client, session);
  }

  began(transaction: string, client: IdHolder, moves: readonly Move[]): void {
    this.#transactions.excuses.began(transaction, client, moves);
    this.#eleven.began(transaction, moves);
  }

  committing(transaction: string, moves: readonly Move[]): void {
    this.#transactions.ask(transaction);
    this.asked.set(transaction, { moves, ending: null });
    this.#eleven.committing(transaction, moves);
  }

  ended(transaction: string, isCommitted: boolean): void {
    const asked = this.asked.get(transaction);
    if (asked !== undefined) asked.ending = { isCommitted, atMs: this.#facts.nowMs };
    const text = `its coordinator says that it was ${isCommitted ? "committed" : "aborted"}`;
    this.#transactions.settle(transaction, { isCommitted, witness: "coordinator", text });
  }

  positioning(group: string, partition: number): (offset: number) => void {
    return this.#eleven.positioning(group, partition);
  }

  /** No broker tells a position in partition 0 that the group had passed when it was asked. */
  watching({ group, topic }: { group: string; topic: string }): (offset: number) => void {
    const passed = this.consumedTo(group, 0);
    const isUndone = this.#eleven.watchLosses(group, 0);
    return (offset) => {
      if (Math.max(0, offset) >= passed || isUndone()) return;
      const input = [...this.#facts.topics.values()].find(({ name }) => name === topic);
      if (input === undefined || this.#mayHaveRewound(group, this.#facts.partition(input.topicId, 0))) return;
      this.#facts.fail(9, `group ${group} is told to go on at ${offset}, after ${passed} was committed`);
    };
  }

  consumedTo(group: string, partition: number): number {
    return this.#eleven.consumedTo(group, partition);
  }

  marking(group: string, offsets: MarkOffsets): (isConfirmed: boolean) => void {
    return this.#fourteen.marking(group, offsets);
  }

  askingMark(group: string): (offset: number) => void {
    return this.#fourteen.askingMark(group);
  }

  /** A client has read the committed records up to `end`. */
  read(partition: PartitionFacts, reading: CommittedReading, end: number): void {
    this.#twelve(partition, reading, end);
    this.#six(partition, reading);
  }

  /** A copier returns to the log start if its input has lost the records before its position. */
  #mayHaveRewound(group: string, { partition, lossyElections }: PartitionFacts): boolean {
    return this.asked
      .values()
      .flatMap(({ moves }) => moves)
      .filter((move) => move.group === group && move.partition === partition && move.to < move.from)
      .some(({ from }) => lossyElections.some(({ keptTo }) => keptTo < from));
  }

  /** By name: the moves of the transactions that had lost a record by that time. */
  excusedAt(timeMs: number): Map<string, readonly Move[]> {
    return this.#transactions.excuses.at(timeMs);
  }

  /** The transaction that is still open after all producers have stopped; null if there is none. */
  leftOpen(): string | null {
    for (const { partition, producerId, firstOffset } of transactionsLeftOpen(this.#facts)) {
      return `${partition.name} has a transaction of producer ${producerId} open since offset ${firstOffset}`;
    }
    return null;
  }

  /** Call it at the end of a run: until then, a late replica may restore a lost record. */
  checkSyncedOutput(): void {
    for (const name of this.#transactions.excuses.withLostOutput()) {
      if (this.#transactions.isCommitted(name) !== true) continue;
      this.#facts.fail(11, `transaction ${name} is synced and committed, but a power loss took a part of its output`);
    }
  }

  checkNoOrphans(of: { sinceMs: number; limitMs: number }): void {
    checkNoOrphans(this.#facts, of);
  }
}
