import type { TopicRow } from "#contract/rows.ts";
import type { FetchRequest } from "#protocol/apis/01-fetch.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import {
  FetchedPartition,
  type PartitionAnswer,
  type PartitionOwner,
  type TopicAnswer,
  type TopicName,
} from "./fetched-partition.ts";

/** A request is compared with the last one in a single step. */
const PARTITIONS_MAX = 10_000;
/** Last fetches are kept only while they and the sessions together use at most this part of their pool. */
const POOL_SHARE = 0.5;

/** Estimates of memory. */
const FETCH_BYTES = 800;
const TOPIC_BYTES = 400;
const PARTITION_BYTES = 400;

/** The parts of a request, other than its partitions, on which the response for an idle partition depends. */
export interface FetchMode {
  readonly hasTopicIds: boolean;
  readonly readsCommitted: boolean;
  readonly readsFollowers: boolean;
}

/** A full fetch request in flight. */
export interface FullFetch {
  /** The topic's row; undefined if the topic does not exist, or the client is not authorized to read it. */
  readableRow(topic: TopicName): TopicRow | undefined;
  /** One of the request's partitions has changed. */
  wake(): void;
}

/** The part of a client's connection that keeps its last fetch. */
export interface FetchingConnection {
  lastFetch: LastFetch | null;
  readonly atDisconnect: Set<() => void>;
}

class KeptPartition extends FetchedPartition {
  /** The last response, if the client was up to date after it. It is valid until `hasChanged`. */
  idleAnswer: PartitionAnswer | undefined;
  /** The number of the last request that listed the partition, and the partition's position in that request. */
  listedIn = 0;
  position = 0;
}

interface KeptTopic extends TopicName {
  row: TopicRow | undefined;
  readonly partitions: Map<number, KeptPartition>;
}

/**
 * The partitions of a connection's last fetch without a session. Clients such as librdkafka list all their partitions
 * in every request, although few have changed. The partitions keep watching their replicas between requests, so the
 * next request polls only those whose replica, offset or topic has changed, and repeats the response for the others.
 */
export class LastFetch implements PartitionOwner {
  readonly mode: FetchMode;
  memoryBytes = 0;
  isClosed = false;
  /** The partitions of the current request, in its order. */
  partitions: KeptPartition[] = [];
  /** For each of `partitions`, the response that is valid unless the partition has changed. */
  answers: PartitionAnswer[] = [];
  /** 1 at the position of each idle partition, so that a poll skips it without loading it into the CPU's cache. */
  #idle = new Uint8Array(0);
  readonly #topics = new Map<string, KeptTopic>();
  #size = 0;
  #requestCount = 0;
  #user: FullFetch | null = null;

  constructor(mode: FetchMode) {
    this.mode = mode;
  }

  get isInUse(): boolean {
    return this.#user !== null;
  }

  /** Adopts the partitions of a request, until `release`. False if the request lists a partition twice. */
  use(user: FullFetch, { topics }: FetchRequest, partitionCount: number): boolean {
    const request = ++this.#requestCount;
    const partitions = new Array<KeptPartition>(partitionCount);
    const answers = new Array<PartitionAnswer>(partitionCount);
    if (this.#idle.length !== partitionCount) this.#idle = new Uint8Array(partitionCount);
    let at = 0;
    // Clients keep the order of their partitions, or rotate it.
    let expectedAt = 0;
    for (const listed of topics) {
      if (listed.partitions.length === 0) continue;
      const topic = this.#topicFor(listed, user.readableRow(listed));
      for (const requested of listed.partitions) {
        const expected = this.partitions[expectedAt];
        const isExpected = expected?.index === requested.partition && isSameTopic(expected, topic);
        let partition = isExpected ? expected : topic.partitions.get(requested.partition);
        if (partition === undefined) {
          partition = new KeptPartition(topic, requested, this);
          topic.partitions.set(partition.index, partition);
          this.#size++;
        } else if (partition.listedIn === request) return false;
        else if (!partition.isAt(requested)) partition.update(requested);
        expectedAt = partition.position + 1 < this.partitions.length ? partition.position + 1 : 0;
        partition.listedIn = request;
        partition.position = at;
        this.#idle[at] = partition.idleAnswer === undefined || partition.hasChanged ? 0 : 1;
        if (partition.idleAnswer !== undefined) answers[at] = partition.idleAnswer;
        partitions[at++] = partition;
      }
    }
    if (this.#size > partitionCount) this.#dropUnlisted();
    this.partitions = partitions;
    this.answers = answers;
    this.#user = user;
    return true;
  }

  /** Whether `answers[at]` is still valid. */
  isIdleAt(at: number): boolean {
    return this.#idle[at] === 1;
  }

  /** `answers`, grouped like the partitions of the current request. */
  responsesFor({ topics }: FetchRequest): TopicAnswer[] {
    const responses: TopicAnswer[] = [];
    let at = 0;
    for (const listed of topics) {
      const partitions = this.answers.slice(at, at + listed.partitions.length);
      at += partitions.length;
      const last = responses.at(-1);
      if (last !== undefined && isSameTopic(last, listed)) last.partitions.push(...partitions);
      else if (partitions.length > 0) responses.push({ topic: listed.topic, topicId: listed.topicId, partitions });
    }
    return responses;
  }

  /** The request has sent `answers`, or its connection is closing. */
  release(): void {
    const { partitions, answers } = this;
    for (let at = 0; at < partitions.length; at++) {
      const answer = answers[at];
      if (answer === undefined || this.isIdleAt(at)) continue;
      const partition = partitions[at]!;
      partition.idleAnswer = partition.isQuietAfter(answer) ? answer : undefined;
    }
    // The responses refer to records.
    this.answers = [];
    this.#user = null;
  }

  onPartitionChange({ position }: KeptPartition): void {
    this.#idle[position] = 0;
    this.#user?.wake();
  }

  /** A request in flight keeps its partitions, and stops watching them when it ends. */
  close(): void {
    this.isClosed = true;
    if (this.#user !== null) return;
    for (const { partitions } of this.#topics.values()) for (const one of partitions.values()) one.unwatch();
  }

  #topicFor({ topic, topicId }: TopicName, row: TopicRow | undefined): KeptTopic {
    const key = this.mode.hasTopicIds ? topicId : topic;
    let kept = this.#topics.get(key);
    if (kept === undefined) {
      kept = { topic, topicId, row, partitions: new Map() };
      this.#topics.set(key, kept);
    } else if (kept.row !== row) {
      kept.row = row;
      for (const partition of kept.partitions.values()) partition.hasChanged = true;
    }
    return kept;
  }

  #dropUnlisted(): void {
    for (const [key, { partitions }] of this.#topics) {
      for (const partition of partitions.values()) {
        if (partition.listedIn === this.#requestCount) continue;
        partition.unwatch();
        partitions.delete(partition.index);
        this.#size--;
      }
      if (partitions.size === 0) this.#topics.delete(key);
    }
  }
}

/** The last fetches of all connections. They only save work, so they give their memory up to fetch sessions. */
export class LastFetches {
  memoryBytes = 0;
  readonly #pool: StatePool;
  /** Each connection that has a last fetch, with its callback in `atDisconnect`. */
  readonly #connections = new Map<FetchingConnection, () => void>();

  constructor(pool: StatePool) {
    this.#pool = pool;
    pool.add(this);
  }

  /** The connection's last fetch, updated to `request`. Null if the request has to poll all its partitions. */
  use(
    connection: FetchingConnection,
    { request, mode }: { request: FetchRequest; mode: FetchMode },
    user: FullFetch,
  ): LastFetch | null {
    if (connection.lastFetch?.isInUse === true) return null;
    if (connection.lastFetch !== null && !isSameMode(connection.lastFetch.mode, mode)) this.#drop(connection);
    let count = 0;
    let bytes = FETCH_BYTES;
    for (const { topic, partitions } of request.topics) {
      count += partitions.length;
      bytes += TOPIC_BYTES + 2 * topic.length + partitions.length * PARTITION_BYTES;
    }
    const growthBytes = bytes - (connection.lastFetch?.memoryBytes ?? 0);
    if (count > 0 && count <= PARTITIONS_MAX && (growthBytes <= 0 || this.#fits(growthBytes))) {
      const last = connection.lastFetch ?? this.#add(connection, mode);
      last.memoryBytes = bytes;
      this.memoryBytes += growthBytes;
      if (last.use(user, request, count)) return last;
    }
    this.#drop(connection);
    return null;
  }

  /** Sessions are about to take `bytes` more. */
  makeRoom(bytes: number): void {
    for (const connection of this.#connections.keys()) {
      if (this.#fits(bytes)) return;
      this.#drop(connection);
    }
  }

  #fits(bytes: number): boolean {
    return this.#pool.usedBytes + bytes <= this.#pool.limitBytes * POOL_SHARE;
  }

  #add(connection: FetchingConnection, mode: FetchMode): LastFetch {
    const drop = this.#drop.bind(this, connection);
    this.#connections.set(connection, drop);
    connection.atDisconnect.add(drop);
    connection.lastFetch = new LastFetch(mode);
    return connection.lastFetch;
  }

  #drop(connection: FetchingConnection): void {
    const { lastFetch } = connection;
    if (lastFetch === null) return;
    connection.atDisconnect.delete(this.#connections.get(connection)!);
    this.#connections.delete(connection);
    connection.lastFetch = null;
    this.memoryBytes -= lastFetch.memoryBytes;
    lastFetch.close();
  }
}

const isSameTopic = (a: TopicName, b: TopicName): boolean => a.topic === b.topic && a.topicId === b.topicId;

const isSameMode = (a: FetchMode, b: FetchMode): boolean =>
  a.hasTopicIds === b.hasTopicIds && a.readsCommitted === b.readsCommitted && a.readsFollowers === b.readsFollowers;
