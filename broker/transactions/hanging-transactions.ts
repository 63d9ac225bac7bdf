import type { AttemptSeries } from "#base/attempt-series.ts";
import type { Clock } from "#base/clock.ts";
import { higherOffset, NO_EPOCH, type TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { CoordinatorTopic } from "../coordination/led-partitions.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { RetryStreak } from "../replication/transport/retry-streak.ts";
import { findTxnOutcomes } from "#protocol/apis/32021-find-txn-outcomes.ts";
import type { AskBroker } from "#protocol/question.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import { type OpenTransaction, Outcome, prevailing } from "./outcome-state.ts";
import type { TopicPartition } from "./partition-set.ts";

export interface HostedPartition extends TopicPartition {
  readonly topicId: TopicId;
  readonly replica: HostedReplica;
}

export interface HangingPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ask: AskBroker;
  /** Stamps FindTxnOutcomes, because a late copy could make a coordinator abort the producer's next transaction. */
  readonly outcomeAttempts: AttemptSeries;
  /** `__transaction_state`. */
  readonly topic: CoordinatorTopic;
  /** The partitions that this broker leads and whose last stable offset is below the high watermark. */
  unstablePartitions(): Iterable<HostedPartition>;
  /** Appends synchronously. Calls `done` with 0 once the marker is committed. */
  appendMarker(at: HostedPartition, end: TransactionEnd, done: (errorCode: number) => void): void;
}

interface Candidate extends OpenTransaction, HostedPartition {
  /** Changes with the leader epoch, and with every batch of the producer. */
  readonly key: string;
  readonly coordinatorEpoch: number;
}

const RESPONSE_MS_MAX = 10_000;
const CANDIDATES_MAX = 10_000;
/** A check visits every partition of the broker, and rejected requests are retried much more often than this. */
const EARLY_CHECK_INTERVAL_MS = 500;

/**
 * Ends the transactions that are open in this leader's partitions although no coordinator will send their marker. A
 * lossy election leaves them behind when it takes a marker or a coordinator's state.
 *
 * A coordinator lists a partition before the transaction's first record, and until its marker is committed. So a
 * transaction hangs if no coordinator lists it, and it was open and unchanged from before the request until after.
 */
export class HangingTransactions {
  readonly #ports: HangingPorts;
  /** The keys of the transactions that were open in the previous round. */
  #seen: ReadonlySet<string> = new Set();
  /** Consecutive checks that left a producer blocked. */
  readonly #undecided = new RetryStreak();
  #earlyCheckAtMs = Number.NEGATIVE_INFINITY;
  #isAsking = false;
  #isStopped = false;

  constructor(ports: HangingPorts) {
    this.#ports = ports;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** One round. Only transactions that are unconfirmed, or idle since the previous round, cost a request. */
  async check(): Promise<void> {
    if (this.#isAsking || this.#ports.topic.rows().length === 0) return;
    const open = [...this.#ports.unstablePartitions()].flatMap(openIn);
    const idle = open.filter(({ key, isUnconfirmed }) => isUnconfirmed || this.#seen.has(key));
    this.#seen = new Set(open.map(({ key }) => key));
    await this.#resolve(idle);
  }

  /** A request was rejected because of an unconfirmed transaction, and must not wait for the next round. */
  async checkUnconfirmed(): Promise<void> {
    const nowMs = this.#ports.clock.monotonic();
    if (this.#isAsking || nowMs - this.#earlyCheckAtMs < EARLY_CHECK_INTERVAL_MS) return;
    this.#earlyCheckAtMs = nowMs;
    const open = [...this.#ports.unstablePartitions()].flatMap(openIn);
    await this.#resolve(open.filter(({ isUnconfirmed }) => isUnconfirmed));
  }

  async #resolve(open: readonly Candidate[]): Promise<void> {
    this.#isAsking = true;
    const blocked: Candidate[] = [];
    for (let from = 0; from < open.length; from += CANDIDATES_MAX) {
      const candidates = open.slice(from, from + CANDIDATES_MAX);
      const outcomes = await this.#outcomesOf(candidates);
      if (this.#isStopped) break;
      candidates.forEach((candidate, at) => {
        const outcome = outcomes[at] ?? Outcome.undecided;
        if (outcome === Outcome.pending) confirm(candidate);
        else if (outcome !== Outcome.undecided) this.#end(candidate, { isCommit: outcome === Outcome.committed });
        else if (candidate.isUnconfirmed) blocked.push(candidate);
      });
    }
    this.#isAsking = false;
    this.#warnOf(blocked);
  }

  #warnOf(blocked: readonly Candidate[]): void {
    const [first] = blocked;
    if (first === undefined) return this.#undecided.reset();
    if (!this.#undecided.add(this.#ports.clock.monotonic())) return;
    const { topic, partition, producerId } = first;
    const fields = { topic, partition, producerId, count: blocked.length };
    this.#ports.logger.warn("rejecting a producer until all transaction coordinators have responded", fields);
  }

  /**
   * Batches have no transactional id, so every coordinator is asked. An outcome is undecided if it may be known only to
   * a partition of `__transaction_state` that was not searched.
   */
  async #outcomesOf(transactions: OpenTransaction[]): Promise<number[]> {
    const rows = this.#ports.topic.rows();
    const coordinators = [...new Set(rows.map(({ leader }) => leader))].filter((broker) => broker >= 0);
    const stamp = this.#ports.outcomeAttempts.stampFor(NO_EPOCH);
    const body = { transactions: transactions.map((one) => ({ ...one, lastTimestampMs: -1 })), stamp };
    const question = {
      api: findTxnOutcomes,
      version: 0,
      body,
      timeoutMs: RESPONSE_MS_MAX,
      lane: "transaction outcomes",
    };
    const asked = await Promise.all(coordinators.map((broker) => this.#ports.ask(broker, question)));
    if (asked.some(({ kind }) => kind === "lost")) this.#ports.outcomeAttempts.giveUp();
    const responses = asked.flatMap((one) => (one.kind === "answered" ? [one.body] : []));
    const searched = new Set(responses.flatMap(({ searchedPartitions }) => searchedPartitions));
    if (responses.length === 0) return [];
    return transactions.map((_, at) => {
      const outcome = responses.map(({ outcomes }) => outcomes[at] ?? Outcome.undecided).reduce(prevailing);
      return outcome === Outcome.abortedOrUnknown && searched.size < rows.length ? Outcome.undecided : outcome;
    });
  }

  #end(candidate: Candidate, { isCommit }: { isCommit: boolean }): void {
    const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = candidate;
    candidate.replica.writes.whenReleased(() => {
      if (!isUnchanged(candidate)) return;
      this.#ports.appendMarker(candidate, { producerId, producerEpoch, coordinatorEpoch, isCommit }, (errorCode) => {
        const fields = { topic, partition, producerId, producerEpoch, outcome: isCommit ? "commit" : "abort" };
        if (errorCode === 0) this.#ports.logger.warn("hanging transaction ended by the partition leader", fields);
      });
    });
  }
}

const isUnchanged = (candidate: Candidate): boolean =>
  candidate.replica.isReadyAsLeader && keyOf(candidate, candidate.producerId) === candidate.key;

function confirm(candidate: Candidate): void {
  if (candidate.isUnconfirmed && isUnchanged(candidate)) candidate.replica.writes.confirm(candidate.producerId);
}

function keyOf({ topicId, partition, replica }: HostedPartition, producerId: number): string {
  const { producers } = replica.log;
  const offsets = [producers.openTransactionOf(producerId)?.firstOffset, producers.lastOffsetOf(producerId)];
  return [topicId, partition, replica.leaderEpoch, replica.lossyEpoch, producerId, ...offsets].join(" ");
}

function openIn(hosted: HostedPartition): Candidate[] {
  const { isReadyAsLeader, log, writes } = hosted.replica;
  if (!isReadyAsLeader) return [];
  const open = log.producers.describe().filter(({ openSince }) => openSince >= 0);
  return Array.from(open, ({ producerId, epoch, openSince, coordinatorEpoch }) => ({
    ...hosted,
    key: keyOf(hosted, producerId),
    producerId,
    producerEpoch: epoch,
    firstOffset: openSince,
    firstLeaderEpoch: log.epochAt(openSince),
    // A producer snapshot has no last offset for batches without a sequence.
    lastLeaderEpoch: log.epochAt(higherOffset(openSince, log.producers.lastOffsetOf(producerId))),
    coordinatorEpoch: Math.max(0, coordinatorEpoch),
    isUnconfirmed: writes.isUnconfirmed(producerId),
  }));
}
