import { type Broker, kGetApi, kGetConnection, Producer } from "@platformatic/kafka";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { RecordBatchWriter } from "../../broker/wire/records/record-batch-writer.ts";
import type { BrokerAccess } from "../client/access.ts";
import { denialIn, denialText, reasons, refusalIn, throwIfPermanent } from "../client/client-errors.ts";
import { RetryBudget } from "../client/retry-budget.ts";
import { reroute } from "../client/reroute.ts";
import type { CodecName } from "../terminal/command-options.ts";
import type { NewRecord } from "./new-record.ts";
import { sendProduce, writeBatches } from "./produce-request.ts";
import { type Part, SharedRequests } from "./shared-requests.ts";

export interface TopicProducerOptions {
  readonly topic: string;
  readonly acks: Acks;
  readonly compression: CodecName;
  /** Called when records have waited for seconds, with the reason. */
  readonly onWait?: (why: string) => void;
}

/** Kafka's numbers: −1 for all in-sync replicas. */
export type Acks = -1 | 0 | 1;

/** How long a leader may wait for its in-sync replicas before it says so. */
const ACKS_MS_MAX = 5000;
/** A broker that has not answered by then may be frozen: the current leader is looked up and asked. */
const ANSWER_MS_MAX = ACKS_MS_MAX + 1000;
/** Records are sent again for this long, over changes of leaders. Kafka's clients take the same time. */
const DELIVERY_MS = 120_000;
/** Leaders change in less, frozen ones too. After that the user is told what the command waits for. */
const SILENT_MS = 10_000;
/** How long a topic may be unknown that was just made, by us or by others. */
const UNKNOWN_MS = 5000;

const NO_NAME = "invalid topic name; use up to 249 ASCII letters, digits, '.', '_' and '-'";

/** An idempotent producer, as brokers know it. */
interface Identity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** Sequences begin anew behind the largest number of 32 bits. */
const SEQUENCES = 2 ** 31;

interface Leaders {
  readonly partitions: readonly { readonly leader: number }[];
  readonly brokers: ReadonlyMap<number, Broker>;
}

/**
 * Writes to one topic, also while leaders change or brokers are frozen. A batch without an answer is sent again to the
 * current leader under the same sequence, so that with acks=all each record is written once.
 */
export class TopicProducer {
  readonly #client: Producer<Buffer, Buffer, Buffer, Buffer>;
  readonly #options: TopicProducerOptions;
  #identity: Promise<Identity> | null = null;
  /** Of the next record, by partition. */
  readonly #sequences = new Map<number, number>();
  readonly #requests = new SharedRequests();
  /** As they were looked up last. */
  #leaders: Leaders | null = null;
  #hasToldWait = false;

  private constructor(client: Producer<Buffer, Buffer, Buffer, Buffer>, options: TopicProducerOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** @throws TidemarkError PEER_UNREACHABLE */
  static async connected(access: BrokerAccess, options: TopicProducerOptions): Promise<TopicProducer> {
    const client = new Producer({
      clientId: "tidemark-produce",
      bootstrapBrokers: [...access.brokers],
      ...access.security,
      connectTimeout: 3000,
      requestTimeout: ANSWER_MS_MAX,
      retries: 5,
      retryDelay: 100,
    });
    reroute(client.connections, access);
    try {
      await client.listApis();
    } catch (cause) {
      await client.close(true).catch(() => {});
      throwIfPermanent(cause);
      const says = `no broker can be reached at ${access.name} (${reasons(cause).at(-1)}); is the cluster running?`;
      throw new TidemarkError("PEER_UNREACHABLE", says, { cause });
    }
    return new TopicProducer(client, options);
  }

  /** Leaders by partition, −1 without one. Has the topic made, if brokers do so. @throws TidemarkError */
  leaders(): Promise<readonly number[]> {
    const attempt = async (): Promise<readonly number[]> =>
      (await this.#metadata({ isFresh: false })).partitions.map(({ leader }) => leader);
    return this.#withRetries(attempt, { unknownMs: UNKNOWN_MS });
  }

  /** Resolves once they are acknowledged. @throws TidemarkError that says why they are not. */
  async send(partition: number, records: readonly NewRecord[]): Promise<void> {
    for (const written of writeBatches(records, Date.now())) await this.#sendBatch(partition, written);
  }

  async #sendBatch(partition: number, written: RecordBatchWriter): Promise<void> {
    const sequence = this.#sequences.get(partition) ?? 0;
    const identity = this.#options.acks === -1 ? await this.#identified() : null;
    const producer = identity && {
      id: Number(identity.producerId),
      epoch: identity.producerEpoch,
      baseSequence: sequence,
    };
    const batch = written.batch({ compression: this.#options.compression, ...(producer && { producer }) });
    // The leader of a new topic may have yet to hear of it, and would drop what wants no answer.
    const isFirst = !this.#sequences.has(partition);
    const acks = this.#options.acks === 0 && isFirst ? 1 : this.#options.acks;
    let isFresh = false;
    await this.#withRetries(
      async () => {
        const { partitions, brokers } = (isFresh ? null : this.#leaders) ?? (await this.#metadata({ isFresh }));
        isFresh = true;
        const leader = brokers.get(partitions[partition]?.leader ?? -1);
        if (leader === undefined) throw new Error(`partition ${partition} has no leader`);
        const receiver = `${leader.host}:${leader.port} ${acks}`;
        await this.#requests.write(receiver, { partition, batch }, (parts) => this.#produce(leader, parts, acks));
      },
      { unknownMs: DELIVERY_MS },
    );
    this.#sequences.set(partition, (sequence + written.count) % SEQUENCES);
  }

  async close(): Promise<void> {
    await this.#client.close(true).catch(() => {});
  }

  async #metadata({ isFresh }: { isFresh: boolean }): Promise<Leaders> {
    const { topic } = this.#options;
    const { topics, brokers } = await this.#client.metadata({
      topics: [topic],
      autocreateTopics: true,
      forceUpdate: isFresh,
    });
    const found = topics.get(topic);
    // Of a topic that does not exist brokers say so: this one the library passes over.
    if (found === undefined)
      throw new TidemarkError("BAD_INPUT", "it is an internal topic; this command cannot write to it");
    this.#leaders = { partitions: found.partitions, brokers };
    return this.#leaders;
  }

  #identified(): Promise<Identity> {
    this.#identity ??= this.#withRetries(() => this.#client.initIdempotentProducer({}), { unknownMs: DELIVERY_MS });
    return this.#identity;
  }

  #produce(leader: Broker, parts: readonly Part[], acks: Acks): Promise<void> {
    const { topic } = this.#options;
    return new Promise((resolve, reject) => {
      const done = (error: Error | null | undefined): void => (error ? reject(error) : resolve());
      this.#client[kGetConnection](leader, (failure, connection) => {
        if (failure) return done(failure);
        this.#client[kGetApi]("Produce", (error, api) => {
          if (error) return done(error);
          sendProduce(connection!, { versionMax: api!.version, topic, acks, timeoutMs: ACKS_MS_MAX, parts }, done);
        });
      });
    });
  }

  /** Tries again as long as that may help. @param unknownMs  how long the topic may be unknown */
  async #withRetries<T>(attempt: () => Promise<T>, { unknownMs }: { unknownMs: number }): Promise<T> {
    const startedAtMs = performance.now();
    const result = await new RetryBudget(DELIVERY_MS).with(attempt, (error, isOver) => {
      const waitedMs = performance.now() - startedAtMs;
      this.#judge(error, isOver || (isUnknownTopic(error) && waitedMs > unknownMs));
      if (this.#hasToldWait || waitedMs < SILENT_MS) return;
      this.#hasToldWait = true;
      this.#options.onWait?.(refusalIn(error)?.meaning ?? reasons(error).at(-1) ?? "no reason given");
    });
    this.#hasToldWait = false;
    return result;
  }

  /** Throws what will not get better by waiting. */
  #judge(error: unknown, isOver: boolean): void {
    if (isTidemarkError(error)) throw error;
    throwIfPermanent(error);
    // Brokers deny a producer id as an operation on the cluster, but Write on any topic allows it.
    if (denialIn(error) !== null) {
      throw new TidemarkError("REFUSED", denialText("TOPIC_AUTHORIZATION_FAILED") ?? "", { cause: error });
    }
    const refusal = refusalIn(error);
    if (isUnknownTopic(error)) {
      if (isOver) {
        const remedy = `tidemark topics create ${this.#options.topic}`;
        const says = `it does not exist and is not created automatically; run \`${remedy}\``;
        throw new TidemarkError("BAD_INPUT", says, { cause: error });
      }
      return;
    }
    if (!isOver && (refusal === null || refusal.isRetriable)) return;
    if (refusal === null) {
      throw new TidemarkError("PEER_UNREACHABLE", reasons(error).at(-1) ?? "no reason given", { cause: error });
    }
    const { error: name, text, meaning } = refusal;
    if (name === "INVALID_TOPIC_EXCEPTION") throw new TidemarkError("BAD_INPUT", NO_NAME, { cause: error });
    throw new TidemarkError("REFUSED", text === name ? meaning : text, { cause: error });
  }
}

const isUnknownTopic = (error: unknown): boolean => reasons(error).some((one) => one.startsWith("Unknown topic"));
