import { type Clock, sleep } from "#base/clock.ts";
import { isRetriableCode, kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import { isLimitedByBudget, isOverBudget } from "#contract/tenant-storage.ts";
import type { BrokerContext } from "../../../context/context.ts";
import { leaderOf, unlessMoved } from "../../../peers/partition-leader.ts";
import type { Peers } from "../../../peers/peers.ts";
import { BUDGET_FAULT, chargeBudget, UNKNOWN_PRODUCER_FAULT } from "../../../quotas/storage-budget.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import type { RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import { type ProducerSession, SessionPool } from "./producer-sessions.ts";
import type { RecordAccumulator } from "./record-accumulator.ts";

/** The outcome of one batch. */
export type BatchOutcome =
  | { readonly kind: "appended"; readonly baseOffset: number }
  /** `isRetriable`: the client may resend the records. The message says if some may have been appended already. */
  | { readonly kind: "failed"; readonly isRetriable: boolean; readonly message: string };

const PRODUCE_VERSION = 11;
/** Responses are ordered per connection. A produce waits for the ISR, so produces have their own connection. */
const LANE = "produce";
/** How long a leader may wait for its in-sync replicas. */
const ACKS_MS_MAX = 10_000;
const ANSWER_MS_MAX = ACKS_MS_MAX + 5000;
/** How long a batch is retried while its leader changes or does not respond. */
const DELIVERY_MS = 20_000;
const PAUSE_MS = 50;

interface Place {
  readonly topic: TopicRow;
  readonly partition: number;
}

type Attempt =
  | { readonly kind: "done"; readonly outcome: BatchOutcome }
  | {
      readonly kind: "again";
      readonly why: string;
      readonly mayHaveAppended: boolean;
      /** The leader does not know the producer id: the session gets a new producer id. */
      readonly isSessionUnknown?: true;
    };

const failed = (why: string, isRetriable: boolean): BatchOutcome => ({
  kind: "failed",
  isRetriable,
  message: why,
});

/**
 * Appends the records of HTTP requests with acks=all, as an idempotent producer: when the leader changes or a response
 * is lost, the batch is resent and stored only once. Requests run concurrently: a client that needs ordering waits for
 * each response.
 */
export class Producer {
  readonly #clock: Clock;
  readonly #broker: BrokerContext;
  readonly #peers: Peers;
  readonly #pools = new Map<TopicId, Map<number, SessionPool>>();

  constructor({ broker, peers }: { broker: BrokerContext; peers: Peers }) {
    this.#clock = broker.clock;
    this.#broker = broker;
    this.#peers = peers;
  }

  /** Allocates a block of producer ids in advance: the controller may be unavailable when the first records arrive. */
  async prepare(): Promise<void> {
    await this.#broker.producerIds.take();
  }

  /** Sends every batch of `records`. Resolves when each has its outcome. */
  async send(topic: TopicRow, records: RecordAccumulator): Promise<ReadonlyMap<RecordBatchWriter, BatchOutcome>> {
    const outcomes = new Map<RecordBatchWriter, BatchOutcome>();
    const sends = [...records.batches].map(([partition, batches]) =>
      this.#sendInOrder({ topic, partition }, batches, outcomes),
    );
    await Promise.all(sends);
    await this.#throttleFor(topic, records.sizeBytes);
    // A stream of lines passes the row from when it opened, and the verdict may have changed since.
    const current = this.#broker.image.topic(topic.topicId) ?? topic;
    if (isLimitedByBudget(current)) await this.#throttleForBudget(current, records.sizeBytes);
    return outcomes;
  }

  /** Throttles the client while a disk is nearly full, by delaying its response. */
  async #throttleFor({ topicId }: TopicRow, bytes: number): Promise<void> {
    const { space, image } = this.#broker;
    if (space.isEnough) return;
    const replicas = image.partitions(topicId).flatMap(({ isr }) => isr);
    if (space.shortageOf(replicas)?.shortage === "slowed") await sleep(this.#clock, space.charge(bytes));
  }

  /** Above the budget, the leaders charge the tombstones that they accept, and reject what exceeds their rate. */
  async #throttleForBudget(topic: TopicRow, bytes: number): Promise<void> {
    const waitMs = isOverBudget(topic) ? 0 : chargeBudget(this.#broker.quotas, topic, bytes);
    if (waitMs > 0) await sleep(this.#clock, waitMs);
  }

  async #sendInOrder(
    place: Place,
    batches: readonly RecordBatchWriter[],
    outcomes: Map<RecordBatchWriter, BatchOutcome>,
  ): Promise<void> {
    const pool = this.#pool(place);
    const session = await pool.take();
    let given: BatchOutcome | null = null;
    for (const batch of batches) {
      const outcome: BatchOutcome = given ?? (await this.#deliver(place, { session, batch }));
      outcomes.set(batch, outcome);
      // Stop here: if the client resends the failed records, later records must not precede them in the log.
      if (outcome.kind === "failed" && outcome.isRetriable) given = failed("not sent: an earlier batch failed", true);
    }
    pool.release(session);
  }

  async #deliver(
    place: Place,
    { session, batch }: { session: ProducerSession; batch: RecordBatchWriter },
  ): Promise<BatchOutcome> {
    const endMs = this.#clock.monotonic() + DELIVERY_MS;
    let isUnsure = false;
    for (;;) {
      const attempt = await this.#attempt(place, { session, batch, isUnsure });
      if (attempt.kind === "done") {
        if (isUnsure && attempt.outcome.kind === "failed") forget(session);
        return attempt.outcome;
      }
      isUnsure ||= attempt.mayHaveAppended;
      if (attempt.isSessionUnknown) forget(session);
      if (this.#clock.monotonic() >= endMs) {
        // The leader may or may not have recorded this batch's sequence, so the next batch uses a new producer id.
        if (isUnsure) forget(session);
        return failed(isUnsure ? `${attempt.why}; the batch may have been appended` : attempt.why, true);
      }
      await sleep(this.#clock, PAUSE_MS);
    }
  }

  async #attempt(
    place: Place,
    { session, batch, isUnsure }: { session: ProducerSession; batch: RecordBatchWriter; isUnsure: boolean },
  ): Promise<Attempt> {
    const leader = leaderOf(this.#broker, place.topic.topicId, place.partition);
    if (leader === "gone") return { kind: "done", outcome: failed("the topic or partition no longer exists", false) };
    if (leader === null) return again("the partition has no leader", false);
    if (!(await this.#hasId(session))) return again("no controller is reachable to allocate a producer id", false);
    const records = batch.batch({ producer: { id: session.id, epoch: 0, baseSequence: session.sequence } });
    const answer = await this.#produce(leader, place, records);
    switch (answer.kind) {
      case "unsent":
        return again("the partition leader is unreachable", false);
      case "lost":
        return again("the partition leader did not respond", true);
      case "answered": {
        if (answer.errorCode === 0) {
          session.sequence = (session.sequence + batch.count) % 0x8000_0000;
          return { kind: "done", outcome: { kind: "appended", baseOffset: answer.baseOffset } };
        }
        return judged(answer, isUnsure);
      }
    }
  }

  async #produce(
    leader: BrokerId,
    { topic, partition }: Place,
    records: Buffer,
  ): Promise<
    | { kind: "unsent" | "lost" }
    | { kind: "answered"; errorCode: number; errorMessage: string | null; baseOffset: number }
  > {
    const asking = this.#peers.ask(leader, {
      api: produce,
      version: PRODUCE_VERSION,
      timeoutMs: ANSWER_MS_MAX,
      lane: LANE,
      body: {
        transactionalId: null,
        acks: -1,
        timeoutMs: ACKS_MS_MAX,
        topicData: [
          {
            name: topic.name,
            topicId: topic.topicId,
            partitionData: [{ index: partition as PartitionIndex, records }],
          },
        ],
      },
    });
    const asked = await unlessMoved(this.#broker, { topic: topic.topicId, partition, leader }, asking);
    if (asked.kind !== "answered") return asked;
    const [answer] = asked.body.responses[0]?.partitionResponses ?? [];
    if (answer === undefined) return { kind: "lost" };
    const { errorCode, errorMessage = null, baseOffset } = answer;
    return { kind: "answered", errorCode, errorMessage, baseOffset };
  }

  async #hasId(session: ProducerSession): Promise<boolean> {
    if (session.id >= 0) return true;
    const id = await this.#broker.producerIds.take();
    if (id === null) return false;
    session.id = id;
    session.sequence = 0;
    return true;
  }

  #pool({ topic: { topicId }, partition }: Place): SessionPool {
    // Only a new topic makes the map grow, so that is when the deleted topics are removed.
    if (!this.#pools.has(topicId)) {
      for (const id of this.#pools.keys()) if (this.#broker.image.topic(id) === undefined) this.#pools.delete(id);
    }
    const pools = this.#pools.getOrInsertComputed(topicId, () => new Map<number, SessionPool>());
    return pools.getOrInsertComputed(partition, () => new SessionPool());
  }
}

const again = (why: string, mayHaveAppended: boolean): Attempt => ({ kind: "again", why, mayHaveAppended });

function forget(session: ProducerSession): void {
  session.id = -1;
}

/** Errors of a leader that does not know the producer id, or expects another sequence. */
const SESSION_ERRORS: ReadonlySet<number> = new Set([
  kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  kafkaErrors.INVALID_PRODUCER_EPOCH,
  kafkaErrors.UNKNOWN_PRODUCER_ID,
]);
/** Retriable errors of a leader that has appended nothing. */
const NOTHING_APPENDED: ReadonlySet<number> = new Set([
  kafkaErrors.NOT_ENOUGH_REPLICAS,
  kafkaErrors.THROTTLING_QUOTA_EXCEEDED,
  kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION,
  kafkaErrors.LEADER_NOT_AVAILABLE,
  kafkaErrors.FENCED_LEADER_EPOCH,
]);

function judged(
  { errorCode, errorMessage }: { errorCode: number; errorMessage: string | null },
  isUnsure: boolean,
): Attempt {
  const why = errorMessage === null ? kafkaErrorName(errorCode) : `${kafkaErrorName(errorCode)}: ${errorMessage}`;
  if (SESSION_ERRORS.has(errorCode) || errorMessage === UNKNOWN_PRODUCER_FAULT.message) {
    if (!isUnsure) return { kind: "again", why, mayHaveAppended: false, isSessionUnknown: true };
    return { kind: "done", outcome: failed(`${why}; the batch may have been appended`, true) };
  }
  // Retries would load the connection that all HTTP clients share, and a verdict lasts longer than they do.
  if (errorMessage === BUDGET_FAULT.message) {
    return { kind: "done", outcome: failed(isUnsure ? `${why}; the batch may have been appended` : why, true) };
  }
  if (isRetriableCode(errorCode)) return again(why, !NOTHING_APPENDED.has(errorCode));
  return { kind: "done", outcome: failed(why, false) };
}
