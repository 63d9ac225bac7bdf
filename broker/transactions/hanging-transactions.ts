import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { CoordinatorTopic } from "../coordination/led-partitions.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { findTxnOutcomes } from "#protocol/apis/32021-find-txn-outcomes.ts";
import type { AskBroker } from "#protocol/question.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import { type OpenTransaction, Outcome } from "./outcome-state.ts";
import type { TopicPartition } from "./partition-set.ts";

export interface HostedPartition extends TopicPartition {
  readonly replica: HostedReplica;
}

export interface HangingPorts {
  readonly logger: Logger;
  readonly ask: AskBroker;
  /** `__transaction_state`. */
  readonly topic: CoordinatorTopic;
  /** The broker has the ability SYNCED_TRANSACTIONS. */
  isAble(broker: BrokerId): boolean;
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

/**
 * Ends the transactions that are open in this leader's partitions although no coordinator will send their marker. A
 * power loss leaves them behind when it takes a marker or a coordinator's state.
 *
 * A coordinator lists a partition before the transaction's first record, and until its marker is committed. So a
 * transaction hangs if no coordinator lists it, and it was open and unchanged from before the request until after.
 */
export class HangingTransactions {
  readonly #ports: HangingPorts;
  /** The keys of the transactions that were open in the previous round. */
  #seen: ReadonlySet<string> = new Set();
  #isAsking = false;
  #isStopped = false;

  constructor(ports: HangingPorts) {
    this.#ports = ports;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** One round. Only transactions that have been idle since the previous round cost a request. */
  async check(): Promise<void> {
    if (this.#isAsking || this.#ports.topic.rows().length === 0) return;
    const open = [...this.#ports.unstablePartitions()].flatMap(openIn);
    const idle = open.filter(({ key }) => this.#seen.has(key));
    this.#seen = new Set(open.map(({ key }) => key));
    this.#isAsking = true;
    for (let from = 0; from < idle.length; from += CANDIDATES_MAX) {
      const candidates = idle.slice(from, from + CANDIDATES_MAX);
      const outcomes = await this.#outcomesOf(candidates);
      if (outcomes === null || this.#isStopped) break;
      candidates.forEach((candidate, at) => {
        if (outcomes[at]! < Outcome.pending) this.#end(candidate, { isCommit: outcomes[at] === Outcome.committed });
      });
    }
    this.#isAsking = false;
  }

  /** Batches have no transactional id, so every coordinator is asked. Null unless all partitions were searched. */
  async #outcomesOf(transactions: OpenTransaction[]): Promise<number[] | null> {
    const rows = this.#ports.topic.rows();
    const coordinators = [...new Set(rows.map(({ leader }) => leader))];
    if (rows.length === 0 || !coordinators.every((broker) => this.#ports.isAble(broker))) return null;
    const body = { transactions };
    const question = {
      api: findTxnOutcomes,
      version: 0,
      body,
      timeoutMs: RESPONSE_MS_MAX,
      lane: "transaction outcomes",
    };
    const asked = await Promise.all(coordinators.map((broker) => this.#ports.ask(broker, question)));
    const responses = asked.flatMap((one) => (one.kind === "answered" ? [one.body] : []));
    if (new Set(responses.flatMap(({ searchedPartitions }) => searchedPartitions)).size < rows.length) return null;
    return transactions.map((_, at) => Math.max(...responses.map(({ outcomes }) => outcomes[at] ?? Outcome.pending)));
  }

  #end(candidate: Candidate, { isCommit }: { isCommit: boolean }): void {
    const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = candidate;
    candidate.replica.writes.whenReleased(() => {
      if (!openIn(candidate).some(({ key }) => key === candidate.key)) return;
      this.#ports.appendMarker(candidate, { producerId, producerEpoch, coordinatorEpoch, isCommit }, (errorCode) => {
        const fields = { topic, partition, producerId, producerEpoch, outcome: isCommit ? "commit" : "abort" };
        if (errorCode === 0) this.#ports.logger.warn("hanging transaction ended by the partition leader", fields);
      });
    });
  }
}

function openIn({ topic, partition, replica }: HostedPartition): Candidate[] {
  if (!replica.isReadyAsLeader) return [];
  const open = replica.log.producers.describe().filter(({ openSince }) => openSince >= 0);
  return Array.from(open, ({ producerId, epoch, openSince, lastSequence, lastTimestampMs, coordinatorEpoch }) => ({
    key: [topic, partition, replica.leaderEpoch, producerId, epoch, openSince, lastSequence, lastTimestampMs].join(" "),
    topic,
    partition,
    replica,
    producerId,
    producerEpoch: epoch,
    lastTimestampMs,
    coordinatorEpoch: Math.max(0, coordinatorEpoch),
  }));
}
