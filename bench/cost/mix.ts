/* The mix: single compressed records on many partitions, and consumers that wait at the tail of all of them. */
import { createHash } from "node:crypto";
import type { LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { compressionCodecs, writeBatchHeader } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { requestError } from "../../test/harness/measurement/leader-change.ts";
import { openConnection } from "../../test/harness/protocol/access.ts";
import { ask } from "../../test/harness/protocol/ask.ts";
import type { Connection } from "../../test/harness/protocol/connection.ts";
import { nextOffset } from "../../test/harness/protocol/requests.ts";
import { makeTopic, produceSurely, type Running, withConnection } from "../../test/harness/systems/system.ts";

/** How a client library sends the mix. */
export interface MixClient {
  /** Records that are sent together. The next step starts when every consumer has fetched them. */
  readonly recordsPerStep: number;
  /** Whether a Produce request has all of a step's records for its broker, or only one. */
  readonly groupsPartitions: boolean;
  readonly hasFetchSessions: boolean;
}

/** Each partition lingers on its own, so a broker receives about two requests at a time. */
export const LIBRDKAFKA: MixClient = { recordsPerStep: 6, groupsPartitions: false, hasFetchSessions: false };
/** A step has the records of `linger.ms=5` at 4,000 records/s. */
export const JAVA_CLIENT: MixClient = { recordsPerStep: 20, groupsPartitions: true, hasFetchSessions: true };

const PARTITIONS = 200;
/** Coprime to the number of partitions, so that the records visit all of them, and not in their order. */
const PARTITION_STRIDE = 73;
const CONSUMERS = 2;
const VERSIONS = { produce: 10, fetch: 16, metadata: 12 };
const FETCH_LIMITS = { maxWaitMs: 500, minBytes: 1, maxBytes: 50 * 1024 * 1024 };
const PARTITION_FETCH_BYTES = 1024 * 1024;
/** 1 KB that lz4 compresses to about half. */
const VALUE = Buffer.alloc(1024, createHash("shake256", { outputLength: 512 }).digest());

interface Partition {
  readonly index: PartitionIndex;
  readonly leaderEpoch: LeaderEpoch;
  /** The producer's connection to the leader. */
  readonly connection: Connection;
  sequence: number;
}

const lz4Batch = (): Buffer => buildBatch([{ value: VALUE, timestamp: Date.now() }], { compression: "lz4" });

function check(what: string, errorCode: number): void {
  if (errorCode !== 0) throw requestError(`a ${what} failed with error code ${errorCode}`, errorCode);
}

export class Mix {
  readonly #topic: string;
  readonly #client: MixClient;
  readonly #connections: Connection[] = [];
  readonly #partitions: Partition[] = [];
  readonly #batch = lz4Batch();
  #records = 0;
  #unfetchedRecords = 0;
  #step = Promise.withResolvers<void>();
  #failure: unknown;

  constructor(topic: string, client: MixClient) {
    this.#topic = topic;
    this.#client = client;
  }

  /** Creates the topic with one record in each partition, and starts the consumers after those records. */
  async start({ brokers }: Running): Promise<void> {
    const topic = this.#topic;
    await makeTopic(brokers[0]!, { name: topic, partitions: PARTITIONS });
    const { topics } = await withConnection(brokers[0]!, (connection) =>
      ask(connection, metadata, VERSIONS.metadata, {
        topics: [{ name: topic }],
        allowAutoTopicCreation: false,
        includeClusterAuthorizedOperations: false,
        includeTopicAuthorizedOperations: false,
      }),
    );
    const { topicId, partitions } = topics[0]!;
    for (const broker of brokers) {
      const connections = await Promise.all(Array.from({ length: 1 + CONSUMERS }, () => openConnection(broker)));
      this.#connections.push(...connections);
      const connection = connections[0]!;
      const led = partitions
        .filter(({ leaderId }) => leaderId === broker.id)
        .map(({ partitionIndex, leaderEpoch }) => ({ index: partitionIndex, leaderEpoch, connection, sequence: 0 }));
      for (const partition of led) {
        // A batch that a new leader rejects would leave a gap in an idempotent producer's sequence.
        await produceSurely(connection, { topic, partition: partition.index, batch: lz4Batch() });
        this.#partitions[partition.index] = partition;
      }
      for (const consumer of connections.slice(1)) {
        this.#consume(consumer, topicId, led).catch((error: unknown) => {
          this.#failure ??= error;
          this.#step.resolve();
        });
      }
    }
  }

  /** Resolves to `records` when they are acknowledged, and every consumer has fetched them. */
  async send(records: number): Promise<number> {
    const { recordsPerStep, groupsPartitions } = this.#client;
    for (let sent = 0; sent < records; sent += recordsPerStep) {
      const next = (): Partition => this.#partitions[(this.#records++ * PARTITION_STRIDE) % PARTITIONS]!;
      const partitions = Array.from({ length: recordsPerStep }, next);
      const requests = Map.groupBy(partitions, (partition) => (groupsPartitions ? partition.connection : partition));
      this.#unfetchedRecords = recordsPerStep * CONSUMERS;
      if (this.#failure === undefined) this.#step = Promise.withResolvers();
      await Promise.all([this.#step.promise, ...requests.values().map((request) => this.#produce(request))]);
      if (this.#failure !== undefined) throw new Error("a consumer has stopped", { cause: this.#failure });
    }
    return records;
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  async #produce(partitions: readonly Partition[]): Promise<void> {
    const nowMs = Date.now();
    const record = { recordsCount: 1, lastOffsetDelta: 0, baseTimestamp: nowMs, maxTimestamp: nowMs };
    const header = { ...record, producerId: 0, producerEpoch: 0, attributes: compressionCodecs.lz4 };
    const partitionData = partitions.map((partition) => {
      const records = Buffer.from(this.#batch);
      writeBatchHeader(records, { ...header, baseSequence: partition.sequence++ });
      return { index: partition.index, records };
    });
    const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: this.#topic, partitionData }] };
    const { responses } = await ask(partitions[0]!.connection, produce, VERSIONS.produce, request);
    for (const { errorCode } of responses[0]!.partitionResponses) check("produce", errorCode);
  }

  /** One consumer's fetches from one broker, until the connection is closed. */
  async #consume(connection: Connection, topicId: TopicId, led: readonly Partition[]): Promise<never> {
    const { hasFetchSessions } = this.#client;
    const all = led.map(({ index, leaderEpoch }) => ({
      partition: index,
      currentLeaderEpoch: leaderEpoch,
      fetchOffset: 1 as Offset,
      partitionMaxBytes: PARTITION_FETCH_BYTES,
    }));
    const positions = new Map(all.map((position) => [position.partition, position]));
    let [partitions, sessionId] = [all, 0];
    for (let epoch = 0; ; epoch++) {
      const session = { sessionId, sessionEpoch: hasFetchSessions ? epoch : -1, forgottenTopicsData: [] };
      const topics = partitions.length > 0 ? [{ topicId, partitions }] : [];
      const response = await ask(connection, fetch, VERSIONS.fetch, { ...FETCH_LIMITS, ...session, topics });
      check("fetch", response.errorCode);
      sessionId = response.sessionId;
      if (hasFetchSessions && sessionId === 0) throw new Error("the broker has not created a fetch session");
      const advanced = [];
      for (const { partitionIndex, errorCode, records } of response.responses[0]?.partitions ?? []) {
        check("fetch", errorCode);
        if (records === null || records.length === 0) continue;
        const position = positions.get(partitionIndex)!;
        const offset = nextOffset(records) as Offset;
        this.#unfetchedRecords -= offset - position.fetchOffset;
        position.fetchOffset = offset;
        advanced.push(position);
      }
      if (this.#unfetchedRecords === 0) this.#step.resolve();
      if (hasFetchSessions) partitions = advanced;
    }
  }
}
