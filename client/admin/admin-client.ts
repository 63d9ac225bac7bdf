import { randomUUID } from "node:crypto";
import { AttemptSeries } from "#base/attempt-series.ts";
import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import type { Api } from "#protocol/api.ts";
import type { Infer, Shape } from "#protocol/schema.ts";
import type { BrokerAccess } from "../access.ts";
import {
  denialIn,
  denialText,
  KafkaError,
  kafkaErrorIn,
  unreachableText,
  throwIfError,
  throwIfPermanent,
} from "../errors.ts";
import type { Address } from "../network/dial.ts";
import { type ClusterMetadata, KafkaClient } from "../kafka-client.ts";
import type { RequestBody } from "../messages.ts";
import { RetryBudget } from "../retry-budget.ts";
import { type ListedOffset, offsetsOnLeader } from "../topic-metadata.ts";
import { byTopic, type TopicPartition, topicPartitionKey } from "../topic-partition.ts";

/** A partition as brokers see it. */
export interface PartitionView {
  readonly partition: number;
  /** −1 without a leader. */
  readonly leader: number;
  readonly isr: readonly number[];
  readonly replicas: readonly number[];
}

export interface ClusterView {
  readonly brokers: ReadonlyMap<number, Address & { readonly rack: string | null }>;
  /** By name; partitions in the order of their numbers. */
  readonly topics: ReadonlyMap<string, readonly PartitionView[]>;
}

/** How long a broker may take to complete a change. */
export const ADMIN_TIMEOUT_MS = 15_000;
/** Kafka's codes for a topic that does not exist, or cannot. */
const NO_TOPIC = [3, 17];
const LEADER_RETRY_BUDGET_MS = 10_000;
const LEADER_MOVED = ["NOT_LEADER_OR_FOLLOWER", "LEADER_NOT_AVAILABLE", "FENCED_LEADER_EPOCH", "UNKNOWN_LEADER_EPOCH"];

/** Returns a more specific error for the name of a Kafka error, or null. */
export type Explain = (errorName: string) => TidemarkError | null;

/** Administrative requests with retries. Every failure is a TidemarkError with a message for the user. */
export class AdminClient {
  readonly #kafka: KafkaClient;
  /** The cluster's name in messages. */
  readonly name: string;
  /** Stamps the AlterMirror requests. */
  readonly mirrorAttempts = new AttemptSeries(randomUUID());

  /** Connects on first use. */
  constructor(access: BrokerAccess) {
    this.#kafka = new KafkaClient(access, {
      clientId: "tidemark",
      retries: 10,
      retryDelayMs: 200,
      requestTimeoutMs: ADMIN_TIMEOUT_MS + 5000,
    });
    this.name = access.name;
  }

  get clock(): Clock {
    return this.#kafka.clock;
  }

  close(): void {
    this.#kafka.close();
  }

  /** Sends a request to any broker. Fails if the response has an error code. */
  request<Q extends Shape, S extends Shape>(
    api: Api<Q, S>,
    body: RequestBody<Q>,
    explain?: Explain,
  ): Promise<Infer<S>> {
    return this.call((kafka) => kafka.request(api, body), explain);
  }

  /** Sends a request to any broker. The caller checks the error codes, of which each part may have its own. */
  requestUnchecked<Q extends Shape, S extends Shape>(api: Api<Q, S>, body: RequestBody<Q>): Promise<Infer<S>> {
    return this.call((kafka) => kafka.withRetries(() => kafka.sendToAny(api, body)));
  }

  /** Sends a request to every live broker, and returns the responses by broker id. Fails if any has an error code. */
  requestFromAll<Q extends Shape, S extends Shape>(
    api: Api<Q, S>,
    body: RequestBody<Q>,
  ): Promise<Map<number, Infer<S>>> {
    // Each attempt looks the brokers up again, because one that has failed soon leaves the metadata.
    const attempt = async (kafka: KafkaClient): Promise<Map<number, Infer<S>>> => {
      const { brokers } = await kafka.metadataOnce([]);
      const responses = brokers.map(async (to) => [to.nodeId, throwIfError(await kafka.send(to, api, body))] as const);
      return new Map(await Promise.all(responses));
    };
    return this.call((kafka) => kafka.withRetries(() => attempt(kafka)));
  }

  /** Runs `requests`, and translates their failure. */
  async call<T>(requests: (kafka: KafkaClient) => Promise<T>, explain: Explain = () => null): Promise<T> {
    try {
      return await requests(this.#kafka);
    } catch (error) {
      throwIfPermanent(error);
      const denial = denialIn(error);
      if (denial !== null) throw new TidemarkError("REFUSED", denial, { cause: error });
      const kafkaError = kafkaErrorIn(error);
      if (kafkaError !== null) {
        throw explain(kafkaError.errorName) ?? new TidemarkError("REFUSED", kafkaError.description, { cause: error });
      }
      const message = `request to ${this.name} failed: ${unreachableText(error)}`;
      throw new TidemarkError("PEER_UNREACHABLE", message, { cause: error });
    }
  }

  /** The live brokers, and every topic or those of the named topics that exist. */
  async cluster(names: readonly string[] | null): Promise<ClusterView> {
    const { brokers, topics } = await this.call((kafka) => kafka.metadata(names));
    const denied = topics.find(({ errorCode }) => errorCode === kafkaErrors.TOPIC_AUTHORIZATION_FAILED);
    if (denied !== undefined) {
      const cause = new KafkaError(denied.errorCode);
      throw new TidemarkError("REFUSED", `topic ${denied.name}: ${denialText(cause.errorName)}`, { cause });
    }
    const known = topics.filter(({ errorCode, name }) => typeof name === "string" && !NO_TOPIC.includes(errorCode));
    return {
      brokers: new Map(brokers.map(({ nodeId, host, port, rack }) => [nodeId, { host, port, rack: rack ?? null }])),
      topics: new Map(known.map(({ name, partitions }) => [name!, partitionsOf(partitions)])),
    };
  }

  /** By partition: the first offset at or after the timestamp, or −1. Also takes `EARLIEST` and `LATEST`. */
  async offsetsAt(places: readonly TopicPartition[], timestamp: bigint): Promise<Map<string, bigint>> {
    return new Map((await this.listOffsets(places, timestamp)).map((one) => [topicPartitionKey(one), one.offset]));
  }

  /** As `offsetsAt`, with the leader epochs. */
  listOffsets(places: readonly TopicPartition[], timestamp: bigint): Promise<ListedOffset[]> {
    return this.whileLeadersMove(() => this.#listOffsets(places, timestamp));
  }

  /** Retries while leaders move or brokers restart. Each attempt must look the leaders up again. */
  whileLeadersMove<T>(attempt: () => Promise<T>): Promise<T> {
    return new RetryBudget(LEADER_RETRY_BUDGET_MS, this.clock).with(attempt, (error, isOver) => {
      if (isOver || !isTransient(error)) throw error;
    });
  }

  async #listOffsets(places: readonly TopicPartition[], timestamp: bigint): Promise<ListedOffset[]> {
    const topics = byTopic(places);
    if (topics.size === 0) return [];
    const view = await this.cluster([...topics.keys()]);
    const leaderOf = ({ topic, partition }: TopicPartition): number =>
      view.topics.get(topic)?.[partition]?.leader ?? -1;
    const byLeader = Map.groupBy(places, (place) => view.brokers.get(leaderOf(place)));
    const [leaderless] = byLeader.get(undefined) ?? [];
    if (leaderless !== undefined) throw hasNoLeader(leaderless);
    const responses = [...byLeader].map(([leader, partitions]) =>
      this.call((kafka) => offsetsOnLeader(kafka, leader!, { partitions, timestamp, isCommittedOnly: false })),
    );
    return (await Promise.all(responses)).flat();
  }

  /** The partitions of a topic that was just created. Retries until the metadata has reached the broker. */
  createdPartitions(topic: string): Promise<readonly PartitionView[]> {
    const look = async (): Promise<readonly PartitionView[]> => {
      const found = (await this.cluster([topic])).topics.get(topic);
      if (found === undefined) throw noSuchTopic(topic);
      return found;
    };
    return new RetryBudget(LEADER_RETRY_BUDGET_MS, this.clock).with(look, (error, isOver) => {
      if (isOver || (isTidemarkError(error) && error.code === "REFUSED")) throw error;
    });
  }

  /** How many partitions a topic has. @throws TidemarkError BAD_INPUT when it does not exist. */
  async partitionCount(topic: string): Promise<number> {
    const found = (await this.cluster([topic])).topics.get(topic);
    if (found === undefined) throw noSuchTopic(topic);
    return found.length;
  }
}

/** Sorted by partition number. */
const partitionsOf = (partitions: ClusterMetadata["topics"][number]["partitions"]): PartitionView[] =>
  partitions
    .map(({ partitionIndex: partition, leaderId: leader, isrNodes: isr, replicaNodes: replicas }) => {
      return { partition, leader, isr, replicas };
    })
    .sort((a, b) => a.partition - b.partition);

const hasNoLeader = ({ topic, partition }: TopicPartition): TidemarkError =>
  new TidemarkError(
    "PEER_UNREACHABLE",
    `${topic}-${partition} has no leader; see \`${shellCommand(["topics", "show"], [topic])}\``,
  );

/** Whether the error ends when leaders have moved or brokers have restarted. */
function isTransient(error: unknown): boolean {
  if (!isTidemarkError(error)) return false;
  return error.isRetriable || LEADER_MOVED.includes(kafkaErrorIn(error)?.errorName ?? "");
}

export const noSuchTopic = (topic: string): TidemarkError =>
  new TidemarkError("BAD_INPUT", `topic ${topic} does not exist; see \`tidemark topics list\``);

/** Replaces UNKNOWN_TOPIC_OR_PARTITION with a message that names the topic. */
export const explainMissing =
  (topic: string): Explain =>
  (error) =>
    error === "UNKNOWN_TOPIC_OR_PARTITION" ? noSuchTopic(topic) : null;
