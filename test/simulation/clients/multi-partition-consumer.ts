import { isRetriableCode, kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import type { ClusterClient, PartitionView } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";
import { type ConsumerObserver, FETCH_VERSIONS, type FetchedRecords, reportRecords, resetOffset } from "./consumer.ts";
import { ReaderSession } from "./reader-session.ts";

const RETRY_MS = 60;
const TICK_MS = 250;
/** Of the responses with records. A rewind mixes reads from the disk or the object store with reads from memory. */
const REWIND_SHARE = 0.01;
const REWIND_RECORDS_MAX = 300;
/** Of the limits for a response and for a partition. A small limit ends the response after one batch. */
const SMALL_LIMIT_SHARE = 0.1;

export interface MultiPartitionOptions {
  readonly topics: readonly { readonly name: string; readonly partitionCount: number }[];
  readonly keepsSession: boolean;
  readonly isCommitted: boolean;
  readonly observer: ConsumerObserver;
  readonly counters: { multiPartitionFetches: number };
}

interface Cursor {
  /** The oracle follows each partition of the consumer under its own name. */
  readonly reader: string;
  readonly topic: string;
  readonly partition: number;
  position: number;
  /** Changes only with the position, so that the broker can repeat its response for an idle partition. */
  maxBytes: number;
  /** The partition is in a request, or waits for a retry. */
  isBusy: boolean;
}

interface Requested extends PartitionView {
  readonly cursor: Cursor;
  readonly fetchOffset: number;
  readonly maxBytes: number;
}

/** The consumer's state for one broker. */
interface Fetcher {
  readonly broker: number;
  readonly session: ReaderSession | null;
  /** The partitions of the previous request. */
  previous: readonly Requested[];
  isBusy: boolean;
}

const isSamePartition = (a: Requested, b: Requested): boolean => a.cursor === b.cursor;
const isUnchanged = (a: Requested, b: Requested): boolean =>
  a.cursor === b.cursor &&
  a.fetchOffset === b.fetchOffset &&
  a.leaderEpoch === b.leaderEpoch &&
  a.maxBytes === b.maxBytes;

/** Groups adjacent partitions by topic, so a topic may appear twice, as with the Java client. */
function byTopic<T>(requested: readonly Requested[], entryOf: (one: Requested) => T) {
  const topics: { topic: string; topicId: string; partitions: T[] }[] = [];
  for (const one of requested) {
    const last = topics.at(-1);
    if (last?.topic === one.cursor.topic) last.partitions.push(entryOf(one));
    else topics.push({ topic: one.cursor.topic, topicId: one.topicId, partitions: [entryOf(one)] });
  }
  return topics;
}

/**
 * Reads every partition of some topics, with one request for all partitions that a broker leads. Without a session it
 * lists them all in each request, as librdkafka does. With a session it lists only the changes (KIP-227).
 */
export class MultiPartitionConsumer {
  readonly name: string;
  readonly #client: ClusterClient;
  readonly #options: MultiPartitionOptions;
  readonly #version: number;
  readonly #fetchers = new Map<number, Fetcher>();
  #cursors: Cursor[];

  constructor(name: string, client: ClusterClient, options: MultiPartitionOptions) {
    this.name = name;
    this.#client = client;
    this.#options = options;
    this.#version = client.random.pick(FETCH_VERSIONS);
    this.#cursors = options.topics.flatMap(({ name: topic, partitionCount }) =>
      Array.from({ length: partitionCount }, (_, partition) => {
        const reader = `${name}-${topic}-${partition}`;
        return { reader, topic, partition, position: 0, maxBytes: this.#nextLimit(), isBusy: false };
      }),
    );
    client.onReady = () => this.#fetchAll();
  }

  start(): void {
    this.#fetchAll();
    // A partition may not exist yet, or have no leader.
    const hasLeader = ({ topic, partition }: Cursor): boolean =>
      (this.#client.view(topic, partition)?.leader ?? -1) >= 0;
    if (!this.#cursors.every(hasLeader)) this.#client.refreshSoon();
    this.#client.process.clock.after(TICK_MS, () => this.start());
  }

  /** Undefined if the consumer does not read the partition. */
  positionOf(topic: string, partition: number): number | undefined {
    return this.#cursors.find((one) => one.topic === topic && one.partition === partition)?.position;
  }

  #nextLimit(): number {
    return this.#client.random.chance(SMALL_LIMIT_SHARE) ? 100 : 65_536;
  }

  #fetchAll(): void {
    const ready = this.#cursors.flatMap((cursor): Requested[] => {
      const view = this.#client.view(cursor.topic, cursor.partition);
      if (cursor.isBusy || view === undefined || view.leader < 0) return [];
      return [{ ...view, cursor, fetchOffset: cursor.position, maxBytes: cursor.maxBytes }];
    });
    for (const [broker, requested] of Map.groupBy(ready, ({ leader }) => leader)) {
      const session = this.#options.keepsSession ? new ReaderSession() : null;
      const fetcher = this.#fetchers.get(broker) ?? { broker, session, previous: [], isBusy: false };
      this.#fetchers.set(broker, fetcher);
      const connection = fetcher.isBusy ? null : this.#client.connection(broker);
      if (connection !== null) this.#fetch(fetcher, connection, requested);
    }
  }

  #requestFor({ broker, session, previous }: Fetcher, requested: readonly Requested[]) {
    const { sessionId = 0, sessionEpoch = -1 } = session?.next(broker, "") ?? {};
    const inSession = sessionEpoch > 0 ? previous : [];
    const listed = requested.filter((one) => !inSession.some((other) => isUnchanged(one, other)));
    const forgotten = inSession.filter((one) => !requested.some((other) => isSamePartition(one, other)));
    return {
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: this.#nextLimit(),
      isolationLevel: Number(this.#options.isCommitted),
      sessionId,
      sessionEpoch,
      topics: byTopic(listed, ({ cursor: { partition }, leaderEpoch, fetchOffset, maxBytes }) => {
        return { partition, currentLeaderEpoch: leaderEpoch, fetchOffset, partitionMaxBytes: maxBytes };
      }),
      forgottenTopicsData: byTopic(forgotten, ({ cursor }) => cursor.partition),
      rackId: "",
    };
  }

  #fetch(fetcher: Fetcher, connection: KafkaConnection, requested: readonly Requested[]): void {
    const { observer } = this.#options;
    const body = this.#requestFor(fetcher, requested);
    const sentAtMs = Math.floor(this.#client.process.clock.monotonic());
    fetcher.previous = requested;
    fetcher.isBusy = true;
    for (const { cursor } of requested) cursor.isBusy = true;
    connection.send(fetch, { version: this.#version, body: body as never }, (response) => {
      fetcher.session?.answered(response);
      fetcher.isBusy = false;
      if (response?.errorCode !== 0) return this.#retry(requested.map(({ cursor }) => cursor));
      if (requested.length > 1) this.#options.counters.multiPartitionFetches++;
      const left = new Set(requested);
      for (const { topic, topicId, partitions } of response.responses) {
        const ofTopic = requested.filter((one) => one.cursor.topic === topic || one.topicId === topicId);
        for (const result of partitions) {
          const one = ofTopic.find(({ cursor }) => cursor.partition === result.partitionIndex);
          if (one === undefined || !left.delete(one)) {
            observer.misbehaved(`${this.name} received partition ${result.partitionIndex} twice, or without a request`);
          } else if (result.errorCode !== 0) this.#failed(connection, one, result.errorCode);
          else this.#consume(one, result, sentAtMs);
        }
      }
      for (const { cursor } of left) {
        if (body.sessionEpoch <= 0) observer.misbehaved(`${cursor.reader} is missing in a full fetch response`);
        cursor.isBusy = false;
      }
      this.#reorder();
      this.#fetchAll();
    });
  }

  /** Clients keep the order of their partitions, rotate it, or move single partitions. */
  #reorder(): void {
    const { random } = this.#client;
    if (random.chance(0.5)) this.#cursors.push(...this.#cursors.splice(0, 1));
    else if (random.chance(0.2)) this.#cursors = random.shuffled(this.#cursors);
  }

  #consume(requested: Requested, result: FetchedRecords, sentAtMs: number): void {
    const { cursor, topicId, leader: broker, leaderEpoch, fetchOffset } = requested;
    const [{ reader, partition }, { random }] = [cursor, this.#client];
    const request = { reader, topicId, partition, broker, isOfFollower: false, leaderEpoch, fetchOffset, sentAtMs };
    const { position, isCorrupt } = reportRecords(this.#options, request, result);
    cursor.position = position;
    if (isCorrupt) return this.#retry([cursor]);
    cursor.isBusy = false;
    if (position === fetchOffset) return;
    cursor.maxBytes = this.#nextLimit();
    if (random.chance(REWIND_SHARE)) cursor.position = Math.max(0, position - random.below(REWIND_RECORDS_MAX));
  }

  #failed(connection: KafkaConnection, { cursor, topicId }: Requested, errorCode: number): void {
    const { observer, isCommitted } = this.#options;
    const { reader, topic, partition, position } = cursor;
    if (errorCode !== kafkaErrors.OFFSET_OUT_OF_RANGE) {
      if (!isRetriableCode(errorCode)) observer.misbehaved(`${reader} received ${kafkaErrorName(errorCode)}`);
      return this.#retry([cursor]);
    }
    const to = observer.outOfRange(reader, topicId, partition, position);
    resetOffset(connection, { topic, partition, isCommitted, to }, (offset) => {
      cursor.position = offset ?? position;
      this.#retry([cursor]);
    });
  }

  /** Until the retry, requests omit these partitions. */
  #retry(cursors: readonly Cursor[]): void {
    this.#client.refreshSoon();
    this.#client.process.clock.after(RETRY_MS, () => {
      for (const cursor of cursors) cursor.isBusy = false;
      this.#fetchAll();
    });
  }
}
