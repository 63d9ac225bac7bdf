import type { Clock } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { metadata as metadataApi } from "#protocol/apis/03-metadata.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import type { CompressionName } from "#protocol/records/record-batch.ts";
import type { RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import type { BrokerAccess } from "../access.ts";
import { denialIn, denialText, kafkaErrorIn, reasonOf, isTokenUnavailable, throwIfPermanent } from "../errors.ts";
import type { Connection } from "../network/connection.ts";
import type { Address } from "../network/dial.ts";
import { KafkaClient } from "../kafka-client.ts";
import { RetryBudget } from "../retry-budget.ts";
import { type TopicMetadata, topicMetadata } from "../topic-metadata.ts";
import type { NewRecord } from "./new-record.ts";
import { sendProduce, writeBatches } from "./produce-request.ts";
import { type Part, SharedRequests } from "./shared-requests.ts";

interface TopicProducerOptions {
  readonly topic: string;
  readonly acks: Acks;
  readonly compression: CompressionName;
  /** Whether a missing topic may be created automatically; true by default. */
  readonly createsTopic?: boolean;
  /** Called once if the topic was missing, and has been created automatically. */
  readonly onCreated?: (partitionCount: number) => void;
  /** Called when records have waited for seconds, with the reason. */
  readonly onWait?: (why: string) => void;
}

/** Kafka's numbers: −1 for all in-sync replicas. */
export type Acks = -1 | 0 | 1;

/** The timeout of a produce request on the leader. */
const ACKS_MS_MAX = 5000;
/** A broker that has not responded by then may have stalled, so the batch is retried at the current leader. */
const RESPONSE_TIMEOUT_MS = ACKS_MS_MAX + 1000;
/** The delivery timeout, as in Kafka's clients: batches are retried for this long. */
const DELIVERY_MS = 120_000;
/** A failover takes less, also that of a stalled leader. After this time the command reports why it waits. */
const SILENT_MS = 10_000;
/** How long brokers may report a newly created topic as unknown. */
const UNKNOWN_MS = 5000;
/** New partitions and leaders are noticed within this time. */
const METADATA_AGE_MS_MAX = 5000;

const NO_NAME = "invalid topic name; use up to 249 ASCII letters, digits, '.', '_' and '-'";

/** An idempotent producer, as brokers know it. */
interface Identity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Sequence numbers wrap around after the largest int32. */
const SEQUENCES = 2 ** 31;

/**
 * Writes to one topic, also while leaders change or brokers stall. A batch without a response is retried at the
 * current leader under the same sequence, so that with acks=all each record is written once.
 */
export class TopicProducer {
  readonly #client: KafkaClient;
  readonly #clock: Clock;
  readonly #options: TopicProducerOptions;
  #identity: Promise<Identity> | null = null;
  /** The next sequence number, by partition. */
  readonly #sequences = new Map<number, number>();
  readonly #requests: SharedRequests;
  /** The connection that last carried a request with acks=0 to each leader, by its address. */
  readonly #unacknowledged = new Map<string, Connection>();
  /** The result of the latest metadata request. */
  #leaders: TopicMetadata | null = null;
  #refreshedAtMs = 0;
  #refreshing: Promise<TopicMetadata> | null = null;
  #hasReportedWait = false;
  #isTopicMissing = false;

  private constructor(client: KafkaClient, options: TopicProducerOptions) {
    this.#client = client;
    this.#clock = client.clock;
    this.#options = options;
    this.#requests = new SharedRequests(client.clock);
  }

  /** @throws TidemarkError PEER_UNREACHABLE */
  static async connected(access: BrokerAccess, options: TopicProducerOptions): Promise<TopicProducer> {
    const client = new KafkaClient(access, {
      clientId: "tidemark-produce",
      requestTimeoutMs: RESPONSE_TIMEOUT_MS,
      retries: 5,
      retryDelayMs: 100,
    });
    try {
      await client.withRetries(() => client.anyConnection());
    } catch (cause) {
      client.close();
      throwIfPermanent(cause);
      if (isTokenUnavailable(cause)) throw new TidemarkError("PEER_UNREACHABLE", reasonOf(cause), { cause });
      const says = `no broker can be reached at ${access.name} (${reasonOf(cause)}); is the cluster running?`;
      throw new TidemarkError("PEER_UNREACHABLE", says, { cause });
    }
    return new TopicProducer(client, options);
  }

  get client(): KafkaClient {
    return this.#client;
  }

  /** Leaders by partition, or −1. Creates the topic if auto-creation is enabled. @throws TidemarkError */
  leaders(): Promise<readonly number[]> {
    const attempt = async (): Promise<readonly number[]> => {
      const isCached = this.#leaders !== null && this.#clock.monotonic() - this.#refreshedAtMs < METADATA_AGE_MS_MAX;
      return (isCached ? this.#leaders! : await this.#metadata()).leaders;
    };
    return this.#withRetries(attempt, { unknownMs: UNKNOWN_MS });
  }

  /** Resolves once they are acknowledged. @throws TidemarkError that says why they are not. */
  async send(partition: number, records: readonly NewRecord[]): Promise<void> {
    for (const written of writeBatches(records, this.#clock.now())) await this.#sendBatch(partition, written);
  }

  async #sendBatch(partition: number, written: RecordBatchWriter): Promise<void> {
    const sequence = this.#sequences.get(partition) ?? 0;
    const identity = this.#options.acks === -1 ? await this.#identified() : null;
    const producer = identity && {
      id: identity.producerId,
      epoch: identity.producerEpoch,
      baseSequence: sequence,
    };
    const batch = written.batch({ compression: this.#options.compression, ...(producer && { producer }) });
    // The leader of a new topic may not have its metadata yet, and would drop a request with acks=0.
    const isFirst = !this.#sequences.has(partition);
    const acks = this.#options.acks === 0 && isFirst ? 1 : this.#options.acks;
    let isFresh = false;
    await this.#withRetries(
      async () => {
        const { leaders, brokers } = (isFresh ? null : this.#leaders) ?? (await this.#metadata());
        isFresh = true;
        const leader = brokers.get(leaders[partition] ?? -1);
        if (leader === undefined) throw new Error(`partition ${partition} has no leader`);
        const receiver = `${leader.host}:${leader.port} ${acks}`;
        await this.#requests.write(receiver, { partition, batch }, (parts) => this.#produce(leader, parts, acks));
      },
      { unknownMs: DELIVERY_MS },
    );
    this.#sequences.set(partition, (sequence + written.count) % SEQUENCES);
  }

  /**
   * With acks=0, first waits until the leaders have read every request, or time out. A port-forward relay runs in this
   * process, and would lose what it has not forwarded yet. Never rejects.
   */
  async close(): Promise<void> {
    // A broker reads the requests of a connection in order.
    const probe = { topics: [], includeClusterAuthorizedOperations: false, includeTopicAuthorizedOperations: false };
    await Promise.allSettled(this.#unacknowledged.values().map((connection) => connection.send(metadataApi, probe)));
    this.#client.close();
  }

  /** Partitions that fail together share one request. */
  #metadata(): Promise<TopicMetadata> {
    this.#refreshing ??= this.#refresh().finally(() => (this.#refreshing = null));
    return this.#refreshing;
  }

  async #refresh(): Promise<TopicMetadata> {
    const metadata = await this.#findOrCreateTopic();
    if (metadata.isInternal) {
      throw new TidemarkError("BAD_INPUT", "it is an internal topic; this command cannot write to it");
    }
    this.#leaders = metadata;
    this.#refreshedAtMs = this.#clock.monotonic();
    return metadata;
  }

  /** A response does not say whether it has created the topic, so the first request creates none. */
  async #findOrCreateTopic(): Promise<TopicMetadata> {
    const { topic, createsTopic = true, onCreated } = this.#options;
    if (!this.#isTopicMissing) {
      try {
        return await topicMetadata(this.#client, topic, { createsTopics: createsTopic && this.#leaders !== null });
      } catch (error) {
        if (!createsTopic || this.#leaders !== null || !isUnknownTopic(error)) throw error;
        this.#isTopicMissing = true;
      }
    }
    const metadata = await topicMetadata(this.#client, topic, { createsTopics: true });
    this.#isTopicMissing = false;
    onCreated?.(metadata.leaders.length);
    return metadata;
  }

  #identified(): Promise<Identity> {
    const request = { transactionalId: null, transactionTimeoutMs: DELIVERY_MS };
    this.#identity ??= this.#withRetries(() => this.#client.request(initProducerId, request), {
      unknownMs: DELIVERY_MS,
    });
    return this.#identity;
  }

  async #produce(leader: Address, parts: readonly Part[], acks: Acks): Promise<Map<number, Error>> {
    const { topic } = this.#options;
    const connection = await this.#client.connection(leader);
    if (acks === 0) this.#unacknowledged.set(`${leader.host}:${leader.port}`, connection);
    return sendProduce(connection, { topic, acks, timeoutMs: ACKS_MS_MAX, parts });
  }

  /** Retries after retriable errors. @param unknownMs  how long the topic may be unknown */
  async #withRetries<T>(attempt: () => Promise<T>, { unknownMs }: { unknownMs: number }): Promise<T> {
    const startedAtMs = this.#clock.monotonic();
    const result = await new RetryBudget(DELIVERY_MS, this.#clock).with(attempt, (error, isOver) => {
      const waitedMs = this.#clock.monotonic() - startedAtMs;
      this.#judge(error, isOver || (isUnknownTopic(error) && waitedMs > unknownMs));
      if (this.#hasReportedWait || waitedMs < SILENT_MS) return;
      this.#hasReportedWait = true;
      this.#options.onWait?.(kafkaErrorIn(error)?.description ?? reasonOf(error));
    });
    this.#hasReportedWait = false;
    return result;
  }

  /** Throws the errors that are not retriable. */
  #judge(error: unknown, isOver: boolean): void {
    if (isTidemarkError(error)) throw error;
    throwIfPermanent(error);
    // Brokers deny a producer id as an operation on the cluster, but Write on any topic allows it.
    if (denialIn(error) !== null) {
      throw new TidemarkError("REFUSED", denialText("TOPIC_AUTHORIZATION_FAILED") ?? "", { cause: error });
    }
    const kafkaError = kafkaErrorIn(error);
    if (isUnknownTopic(error)) {
      if (isOver) {
        const remedy = shellCommand(["topics", "create"], [this.#options.topic]);
        const says = `it does not exist and is not created automatically; run \`${remedy}\``;
        throw new TidemarkError("BAD_INPUT", says, { cause: error });
      }
      return;
    }
    if (!isOver && (kafkaError === null || kafkaError.isRetriable)) return;
    if (kafkaError === null) {
      throw new TidemarkError("PEER_UNREACHABLE", reasonOf(error), { cause: error });
    }
    if (kafkaError.errorName === "INVALID_TOPIC_EXCEPTION")
      throw new TidemarkError("BAD_INPUT", NO_NAME, { cause: error });
    throw new TidemarkError("REFUSED", kafkaError.description, { cause: error });
  }
}

const isUnknownTopic = (error: unknown): boolean => reasonOf(error) === "UNKNOWN_TOPIC_OR_PARTITION";
