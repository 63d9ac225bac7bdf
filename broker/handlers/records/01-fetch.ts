import { sleep } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicRow } from "#contract/rows.ts";
import { type Lease, releaseAll } from "#base/slab-pool.ts";
import type { Deadline } from "../../replication/deadlines.ts";
import type { ReadOptions } from "../../replication/replica-answers.ts";
import { type FetchRequest, type FetchResponse, fetch } from "#protocol/apis/01-fetch.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { FetchSession, SessionUser } from "../../fetch-sessions/fetch-session.ts";
import {
  type FetchedPartition,
  isObstacle,
  type PartitionAnswer,
  type PartitionOwner,
  partitionsOf,
  responsesOf,
  type TopicName,
} from "../../fetch-sessions/fetched-partition.ts";
import type { FullFetch, LastFetch } from "../../fetch-sessions/last-fetch.ts";
import { type Call, handler, NO_LISTENER, REREAD_MS } from "../handler.ts";
import { findReplica, type TargetTopic, topicByIdFor, topicByNameFor } from "../shared/leaders.ts";
import { addLeaderHints, logReadError, TOPIC_IDS_SINCE } from "./fetch-errors.ts";
import { preferredReplica, type ReadRole, readRoleFor } from "./read-replica.ts";
import type { HostedReplica } from "../../replication/hosted-replica.ts";
import { nextFirstPartition, positionOf } from "./fetch-rotation.ts";
import { isWithoutRecord, sizeOf, withoutEmptyRuns } from "./fetched-batches.ts";
import { BLOCK_BYTES, isPromise, PartitionRead, type ReadBudget } from "./partition-read.ts";
import { type PartitionResponses, partitionResponsesFor, type ReadRecords } from "./partition-responses.ts";

/*
 * Fetch: 4–18.
 *
 * Behaviour: a partition's response has complete batches, from the batch that contains the fetch offset up to the high
 * watermark. A `read_committed` client gets them up to the last stable offset, where the oldest open transaction
 * starts. The response then lists the aborted transactions among them, and the client drops their records. The first
 * partition with records returns at least one batch, however large; the others share the remaining bytes. The broker
 * responds when it has min.bytes, or after max.wait. A partition with more records than fit counts with its whole
 * limit, because Kafka fills that limit with a partial batch. These rules hold for memory and disk, on every replica.
 * The broker responds immediately when a partition has an error, when a client's log has diverged, when the memory
 * budget allows no further disk read, and, as in Kafka, when the client is at least one segment behind.
 *
 * A saturated broker may delay the first poll of a consumer that has caught up (docs/adr/0086).
 *
 * Responses are smaller for a slow client, and while memory is short. If even the first batch does not fit, the request
 * waits for memory, also beyond max.wait (docs/adr/0038).
 *
 * Compaction leaves placeholders: batches without records that cover the removed offsets. Placeholders before a record
 * are skipped. When no record follows, they do not end the wait, and are sent when it expires: clients that can skip
 * them do so, and other clients do not refetch in a tight loop. Transaction markers count as records: all clients skip
 * them, and treat a producer's later records as aborted if they miss the preceding marker.
 *
 * Records below the local log start come from the object store. While they are downloaded, the partition counts as one
 * without new records, so it delays no other partition. Downloaded records end the wait, as in Kafka.
 *
 * Record bytes go from the log's memory to the socket without a copy, and from the page cache too where the connection
 * allows it (docs/adr/0050). v7 has fetch sessions (KIP-227), v13 topic ids, v16 the addresses of new leaders
 * (KIP-951). The requests of one session are handled sequentially, whichever connections they use: a later request ends
 * the wait of an earlier one. A request without a session polls only what has changed since its connection's last
 * fetch (`LastFetch`).
 *
 * With RackAwareReplicaSelector in `replica.selector.class`, the leader redirects a consumer that sends its rack (v11)
 * to an in-sync follower in that rack. The follower serves it up to its own high watermark (KIP-392).
 *
 * Not supported: fetches by replicas. Followers replicate by another protocol, so a replica id and a replica's high
 * watermark (v18) are ignored.
 */

/** When a partition has changed and there is still too little data, the request polls again after this pause. */
const WAKE_PAUSE_MS = 5;
/** A request with more partitions than this polls them in steps. */
const STEP_PARTITIONS = 1000;
const SESSIONS_SINCE = 7;
/** First version whose clients can read zstd. */
const ZSTD_SINCE = 10;
/** Earlier versions get no adjacent empty batches. The mirror and `set-aside export` use their headers. */
const EMPTY_RUNS_SINCE = 12;
/** Session epochs of full fetch requests. 0 opens a session with their partitions; −1 closes the session. */
const OPENING_EPOCH = 0;
const CLOSING_EPOCH = -1;
const NO_SESSION = 0;
const NO_ENDPOINTS: readonly never[] = [];
/** Isolation level of clients that want no record of an open or aborted transaction. */
const READ_COMMITTED = 1;

/** A request quota would miss the time of a delayed poll, and brokers fetch for many HTTP clients on one connection. */
const mayModerate = ({ sharesWithProducer, quotaCharge, listener }: Call<FetchResponse>): boolean =>
  sharesWithProducer !== true && quotaCharge?.hasOwnQuota !== true && listener !== NO_LISTENER;

/** One fetch request in flight. It polls its partitions, and again those that change while it waits. */
class FetchOperation implements PartitionOwner, SessionUser, FullFetch, ReadBudget {
  readonly #request: FetchRequest;
  readonly #call: Call<FetchResponse>;
  readonly #broker: BrokerContext;
  /** The limit of the request, its quota and the broker's config. */
  readonly #allowedBytes: number;
  /** The size for which the request has waited for memory; 0 if it has not waited. */
  #reservedBytes = 0;
  /** The limit of the current poll. */
  #bytesMax = 0;
  /** With this many bytes, the broker responds immediately. */
  #bytesMin = 0;
  readonly #readRole: ReadRole;
  readonly #readsCommitted: boolean;
  readonly #build: PartitionResponses;
  #session: FetchSession | null;
  readonly #lastFetch: LastFetch | null;
  /** The partitions to poll. For a session this is its queue, which grows when other partitions change. */
  readonly #wanted: readonly FetchedPartition[];
  /** The position in `#wanted` where polls start. Always 0 in a session, which rotates its queue. */
  readonly #start: number;
  /** The broker's own limit has left a partition out. */
  #isLimited = false;
  /** The responses for a prefix of `#wanted`: the partitions that were polled and fit into the response. */
  readonly #answers: PartitionAnswer[];
  /** The leases on the records in `#answers`. They are released only between polls, when no read is in flight. */
  readonly #leases: Lease[] | undefined;
  /** The reads that the next poll resumes. Null until a request with a min.bytes above 1 has found a batch. */
  #reads: Map<FetchedPartition, PartitionRead> | null = null;
  #bytes = 0;
  /** Batches that did not fit. They count for max.bytes: otherwise each further partition could be read in vain. */
  #discardedBytes = 0;
  /** The unused limits of the partitions whose next batch does not fit. They count for min.bytes. */
  #unusedBytes = 0;
  /** The response has records from disk or the object store, which take memory of their own. */
  #isCharged = false;
  #hasErrors = false;
  /** The request has found something that the client must be sent immediately. */
  #isImmediate = false;
  /** `over`: the response is complete, the request has failed, or the client has disconnected. */
  #phase: "firstLook" | "waiting" | "waitingForMemory" | "lookingAgain" | "over" = "firstLook";
  /** A partition has changed since the last poll started. */
  #isWoken = false;
  /** Another request of the session is waiting for this request to complete. */
  #isHurried = false;
  /** The max.wait deadline; null when it has passed, and during the first poll. */
  #deadline: Deadline | null = null;
  /** Spaces out the polls while partitions change continuously. */
  #pause: Deadline | null = null;

  /** @param session  the session whose queue is polled; null for a full fetch request. */
  constructor(
    request: FetchRequest,
    { call, broker, session }: { call: Call<FetchResponse>; broker: BrokerContext; session: FetchSession | null },
  ) {
    this.#request = request;
    this.#call = call;
    this.#broker = broker;
    this.#session = session;
    this.#leases = call.acceptsSlabs ? [] : undefined;
    const quotaBytes = call.quotaCharge?.bytesToFetch() ?? Number.POSITIVE_INFINITY;
    const ownMax = Math.min(broker.config().fetchMaxBytes, broker.memory.fetchBytesMax);
    this.#allowedBytes = Math.max(0, Math.min(request.maxBytes, ownMax, quotaBytes));
    this.#readRole = readRoleFor(broker, request.rackId);
    this.#readsCommitted = request.isolationLevel === READ_COMMITTED;
    this.#build = partitionResponsesFor(this.#readsCommitted);
    this.#lastFetch = request.sessionEpoch === CLOSING_EPOCH ? this.#useLastFetch() : null;
    this.#wanted = session?.queue ?? this.#lastFetch?.partitions ?? partitionsOf(request, this);
    this.#answers = this.#lastFetch?.answers ?? [];
    const first = session === null ? (call.connection?.firstPartition ?? null) : null;
    this.#start = first === null ? 0 : positionOf(first, this.#wanted);
  }

  #useLastFetch(): LastFetch | null {
    const { connection, header } = this.#call;
    // These responses also depend on the topic's config, or on other brokers. No replica reports such a change.
    if (connection === undefined || header.apiVersion < ZSTD_SINCE || this.#readRole === "sendsAway") return null;
    const mode = {
      hasTopicIds: header.apiVersion >= TOPIC_IDS_SINCE,
      readsCommitted: this.#readsCommitted,
      readsFollowers: this.#readRole === "servesAsFollower",
    };
    return this.#broker.fetchSessions.lastFetches.use(connection, { request: this.#request, mode }, this);
  }

  readableRow(topic: TopicName): TopicRow | undefined {
    return this.#readable(topic).topic;
  }

  start(): void {
    // An arrow function here would keep the response until the whole heap is collected (docs/adr/0009).
    this.#call.onGone = this.#abandon.bind(this);
    this.#poll();
  }

  onPartitionChange(): void {
    this.wake();
  }

  wake(): void {
    if (this.#isWoken) return;
    this.#isWoken = true;
    // One poll, and one response, covers all partitions that change in this turn of the event loop.
    if (this.#pause === null) this.#broker.clock.soon(() => this.#pollAgain());
  }

  hurry(): void {
    this.#isHurried = true;
    if (this.#phase === "waiting" || this.#phase === "waitingForMemory") this.#answer();
  }

  onMemoryGranted(): void {
    if (this.#phase !== "waitingForMemory") return;
    this.#waitFor(REREAD_MS);
    this.#phase = "waiting";
    this.#isWoken = true;
    this.#pollAgain();
  }

  charge(partitionBytes: number): void {
    this.#isCharged = true;
    this.#call.expectResponse(this.#bytes + this.#discardedBytes + partitionBytes);
  }

  /** The first block is always allowed, because the request has already waited for that much memory. */
  isExhaustedAt(partitionBytes: number): boolean {
    const heldBytes = this.#bytes + this.#discardedBytes + partitionBytes;
    if (!this.#isCharged || heldBytes < BLOCK_BYTES) return false;
    const { usedBytes, limitBytes } = this.#broker.memory.responses;
    // Other responses may have taken memory since the poll started.
    const bytesMax = this.#currentBytesMax();
    const isOverShare = bytesMax < this.#bytesMax && heldBytes >= bytesMax;
    return usedBytes >= limitBytes || isOverShare || this.#phase === "over";
  }

  #currentBytesMax(): number {
    const memoryBytes = this.#reservedBytes || this.#call.recordBytesMax?.(this.#request.minBytes);
    return Math.min(this.#allowedBytes, memoryBytes ?? this.#allowedBytes);
  }

  #pollAgain(): void {
    if (this.#phase !== "waiting" || !this.#isWoken) return;
    this.#phase = "lookingAgain";
    this.#isWoken = false;
    try {
      this.#poll();
    } catch (error) {
      this.#fail(error);
    }
  }

  #poll(): void {
    if (this.#reads?.values().every((read) => read.isCurrent) !== true) {
      // Every partition that had records is read again.
      releaseAll(this.#leases);
      this.#reads = null;
    }
    this.#bytesMax = this.#currentBytesMax();
    this.#bytesMin = this.#reservedBytes > 0 ? 1 : Math.min(this.#request.minBytes, Math.max(1, this.#bytesMax));
    this.#bytes = 0;
    this.#discardedBytes = 0;
    this.#unusedBytes = 0;
    this.#isImmediate = this.#request.maxWaitMs <= 0 || (this.#session === null && this.#wanted.length === 0);
    this.#pollFrom(0);
  }

  /** Polls the partitions after the first `at`, and waits for each partition that is read from disk. */
  #pollFrom(at: number): void {
    if (this.#phase === "over") return releaseAll(this.#leases);
    const startMs = this.#wanted.length > STEP_PARTITIONS ? this.#broker.clock.monotonic() : null;
    for (let step = at; step < this.#wanted.length; step++) {
      if (startMs !== null && step - at === STEP_PARTITIONS) return this.#continueAt(step, startMs);
      const next = this.#start === 0 ? step : (this.#start + step) % this.#wanted.length;
      if (this.#lastFetch?.isIdleAt(next) === true) continue;
      if (this.#session !== null && this.#isFull()) {
        // The other partitions stay in the session's queue for a later request.
        this.#answers.length = next;
        break;
      }
      const partition = this.#wanted[next]!;
      if (!partition.hasChanged && this.#answers[next]?.records.length === 0 && !this.#reads?.has(partition)) continue;
      const result = this.#pollPartition(partition, next);
      if (result === null) continue;
      result
        .catch((error: unknown) => this.#unreadable(partition, error))
        .then((answer) => this.#accept(next, answer))
        .then(() => this.#pollFrom(step + 1))
        .catch((error: unknown) => this.#fail(error));
      return;
    }
    this.#decide();
    if (startMs !== null) this.#broker.slices.spendSince(startMs);
  }

  /** Ends one step of polling many partitions. The next step runs immediately, or in the next time slice. */
  #continueAt(next: number, startMs: number): void {
    const { slices } = this.#broker;
    slices.spendSince(startMs);
    if (!slices.isUsedUp) return this.#pollFrom(next);
    slices
      .wait()
      .then(() => this.#pollFrom(next))
      .catch((error: unknown) => this.#fail(error));
  }

  /** Whether the response has no space for more records. */
  #isFull(): boolean {
    return this.#bytes > 0 && (this.#bytes + this.#discardedBytes >= this.#bytesMax || this.isExhaustedAt(0));
  }

  /** Polls one partition. Returns a promise when its records come from disk. */
  #pollPartition(partition: FetchedPartition, at: number): Promise<PartitionAnswer> | null {
    const { index, leaderEpoch } = partition;
    partition.hasChanged = false;
    const found = findReplica(this.#broker, this.#readable(partition), { partition: index, leaderEpoch });
    if (found.kind === "refused") return this.#accept(at, this.#build.refusal(index, found.errorCode));
    const { replica, topic } = found;
    const { role } = replica;
    // The broker may have been demoted while this request waited.
    const servesAsFollower =
      role === "follower" && readRoleFor(this.#broker, this.#request.rackId) === "servesAsFollower";
    if (role !== "leader" && !servesAsFollower)
      return this.#accept(at, this.#build.refusal(index, kafkaErrors.NOT_LEADER_OR_FOLLOWER));
    if (this.#call.header.apiVersion < ZSTD_SINCE && this.#broker.topicConfig(topic).compressionType === "zstd") {
      return this.#accept(at, this.#build.refusal(index, kafkaErrors.UNSUPPORTED_COMPRESSION_TYPE));
    }
    // Before the read, because more records may be appended while the disk reads.
    partition.watch(replica);
    const redirect = this.#readRole === "sendsAway" ? this.#redirect(partition, topic, replica) : null;
    if (redirect !== null) return this.#accept(at, redirect);
    const divergence = this.#build.divergence(replica, partition);
    if (divergence !== null) return this.#accept(at, divergence);
    return this.#read(partition, replica, at);
  }

  #read(partition: FetchedPartition, replica: HostedReplica, at: number): Promise<PartitionAnswer> | null {
    const room = Math.min(partition.bytesMax, this.#bytesMax - this.#bytes);
    // A batch that cannot fit is not read from disk, unless the fetch still has to count it for min.bytes.
    const batchBytes = this.#bytes >= this.#bytesMin ? replica.reads.batchBytesAt(partition.fetchOffset) : 0;
    const hasRoom = this.#bytes === 0 || (room >= Math.max(1, batchBytes) && !this.#isFull());
    if (!hasRoom) this.#noteLeftOut(partition, room);
    if (!hasRoom) return this.#accept(at, this.#build.boundsOnly(replica, partition));
    const options: ReadOptions = {
      maxBytes: Math.max(1, room),
      ofFollower: true,
      // Brokers fetch for HTTP clients, which cannot check CRCs.
      skipsRecentCrc: this.#call.listener !== NO_LISTENER,
      acceptsRange: this.#call.acceptsRanges,
      leases: this.#leases,
      upTo: this.#readsCommitted ? "stable" : "highWatermark",
    };
    let read = this.#reads?.get(partition);
    let filling: Promise<unknown> | null;
    if (read?.canResume(replica, options) === true) filling = read.fill(options, null);
    else {
      const first = replica.read(partition.fetchOffset, options);
      // The usual read at the log end is complete, and is never resumed.
      const isFromMemory = !isPromise(first) && first.kind === "records" && first.next === undefined;
      if (isFromMemory && (this.#bytesMin <= 1 || first.chunks.length === 0)) {
        return this.#accept(at, this.#answerOf(partition, first, room));
      }
      read = new PartitionRead(replica, partition.fetchOffset, this);
      filling = read.fill(options, first);
    }
    if (filling === null) return this.#accept(at, this.#finishRead(partition, read, room));
    return filling.then(this.#finishRead.bind(this, partition, read, room));
  }

  #finishRead(partition: FetchedPartition, read: PartitionRead, room: number): PartitionAnswer {
    if (read.errorCode !== 0) return this.#build.refusal(partition.index, read.errorCode);
    const answer = this.#answerOf(partition, read, room);
    if (read.isFinal) this.#isImmediate = true;
    if (this.#bytesMin <= 1 || read.chunks.length === 0) return answer;
    if (read.isInOlderSegment) this.#isImmediate = true;
    this.#reads ??= new Map();
    this.#reads.set(partition, read);
    if (read.hasMore || answer.records.length === 0) this.#unusedBytes += Math.max(0, room - sizeOf(answer.records));
    return answer;
  }

  #noteLeftOut(partition: FetchedPartition, room: number): void {
    const isResponseLimit = room < partition.bytesMax || this.#isFull();
    this.#isLimited ||= isResponseLimit && (this.#bytesMax < this.#request.maxBytes || this.isExhaustedAt(0));
  }

  #answerOf(partition: FetchedPartition, read: ReadRecords, room: number): PartitionAnswer {
    const { index } = partition;
    const { chunks } = read;
    // Only the first partition may exceed the size limit.
    if (this.#bytes > 0 && sizeOf(chunks) > room) {
      this.#discardedBytes += sizeOf(chunks);
      this.#noteLeftOut(partition, room);
      return this.#build.records(index, read, null);
    }
    const allowsEmptyRuns = this.#call.header.apiVersion >= EMPTY_RUNS_SINCE;
    return this.#build.records(index, read, allowsEmptyRuns ? chunks : withoutEmptyRuns(chunks));
  }

  /** The partition's topic, if the client is authorized to read it. */
  #readable({ topic, topicId }: TopicName): TargetTopic {
    const purpose = { broker: this.#broker, call: this.#call, operation: "READ" } as const;
    const hasIds = this.#call.header.apiVersion >= TOPIC_IDS_SINCE;
    return hasIds ? topicByIdFor(purpose, topicId) : topicByNameFor(purpose, topic);
  }

  #accept(at: number, answer: PartitionAnswer): null {
    this.#answers[at] = answer;
    if (!isWithoutRecord(answer.records)) this.#bytes += sizeOf(answer.records);
    if (answer.errorCode !== 0) this.#hasErrors = true;
    if (isObstacle(answer)) this.#isImmediate = true;
    return null;
  }

  #unreadable(partition: FetchedPartition, error: unknown): PartitionAnswer {
    logReadError({ broker: this.#broker, call: this.#call }, partition, error);
    return this.#build.refusal(partition.index, kafkaErrors.KAFKA_STORAGE_ERROR);
  }

  /** Redirects the client to a follower in its rack. Null when there is none, so that the leader serves it. */
  #redirect(partition: FetchedPartition, topic: TopicRow, replica: HostedReplica): PartitionAnswer | null {
    const { index, fetchOffset } = partition;
    const place = { rack: this.#request.rackId, listener: this.#call.listener, from: fetchOffset };
    const preferredReadReplica = preferredReplica(this.#broker, { topic, index, replica }, place);
    if (preferredReadReplica === null) return null;
    return { ...this.#build.empty(replica, index), preferredReadReplica };
  }

  /** After a poll: responds, or waits for more records. */
  #decide(): void {
    const isFirst = this.#phase === "firstLook";
    const isDue = this.#isHurried || (!isFirst && this.#deadline === null);
    const isEnough = this.#bytes + this.#unusedBytes >= this.#bytesMin || this.#isFull();
    if (this.#isImmediate || isDue || isEnough || this.#session?.isClosed === true) return this.#answer();
    // A waiting request is charged only for the records that it holds.
    if (this.#isCharged) this.charge(0);
    if (!isFirst || this.#isWoken) {
      this.#pause ??= this.#broker.deadlines.after(WAKE_PAUSE_MS, () => {
        this.#pause = null;
        this.#pollAgain();
      });
    }
    this.#phase = "waiting";
    if (isFirst) this.#waitFor(this.#request.maxWaitMs);
  }

  #waitFor(waitMs: number): void {
    this.#call.onHurry = this.hurry.bind(this);
    this.#deadline = this.#broker.deadlines.after(waitMs, () => {
      this.#deadline = null;
      this.#isWoken = true;
      this.#pollAgain();
    });
  }

  /** Drops the records, so that the request holds no memory while it waits. */
  #waitForMemory(): void {
    for (const [at, answer] of this.#answers.entries()) {
      if (answer.records.length === 0) continue;
      this.#answers[at] = { ...answer, records: [], abortedTransactions: answer.abortedTransactions && [] };
      this.#wanted[at]!.hasChanged = true;
    }
    releaseAll(this.#leases);
    this.#reads = null;
    this.#reservedBytes = this.#bytes;
    this.#bytes = 0;
    this.#call.expectResponse(0);
    this.#deadline?.cancel();
    this.#phase = "waitingForMemory";
    this.#call.onHurry = this.hurry.bind(this);
    if (this.#isHurried) this.#answer();
  }

  #answer(): void {
    if (this.#call.reserveResponse?.(this.#bytes, this) === false) return this.#waitForMemory();
    const { connection } = this.#call;
    if (connection !== undefined && this.#session === null && this.#bytes > 0) {
      connection.firstPartition = this.#isLimited ? nextFirstPartition(this.#wanted, this.#answers, this.#start) : null;
    }
    if (connection !== undefined && this.#bytes > 0 && mayModerate(this.#call)) {
      const sent = { partitions: this.#wanted, answers: this.#answers, sizeBytes: this.#bytes };
      this.#broker.fetchModerator.onResponse(connection, sent);
    }
    const isIncremental = this.#session !== null;
    const sessionId = this.#sessionId();
    const responses =
      this.#lastFetch?.responsesFor(this.#request) ??
      responsesOf(this.#wanted, this.#answers, { hasSession: this.#session !== null, isIncremental });
    const nodeEndpoints = this.#hasErrors
      ? addLeaderHints({ broker: this.#broker, call: this.#call }, this.#wanted, this.#answers)
      : NO_ENDPOINTS;
    this.#call.quotaCharge?.fetched(this.#bytes);
    this.#call.answer({ throttleTimeMs: 0, errorCode: 0, sessionId, responses, nodeEndpoints }, !this.#hasErrors);
    releaseAll(this.#leases);
    if (this.#session?.isClosed === false) this.#session.settle(this.#answers);
    this.#end();
  }

  /** The id of the session with which the client may continue. A full fetch request may open a session. */
  #sessionId(): number {
    const { sessionEpoch } = this.#request;
    if (this.#session !== null) return this.#session.isClosed ? NO_SESSION : this.#session.id;
    const { apiVersion } = this.#call.header;
    if (apiVersion < SESSIONS_SINCE || sessionEpoch !== OPENING_EPOCH || this.#wanted.length === 0) return NO_SESSION;
    const hasTopicIds = apiVersion >= TOPIC_IDS_SINCE;
    this.#session = this.#broker.fetchSessions.open(this.#wanted, { hasTopicIds });
    this.#session?.readAt(this.#request.isolationLevel);
    return this.#session?.id ?? NO_SESSION;
  }

  /** The client has disconnected. A poll in progress releases the leases when it ends. */
  #abandon(): void {
    if (this.#phase === "waiting") releaseAll(this.#leases);
    this.#end();
  }

  /** The leases leak: after a bug, the disk may still be reading into their slabs. */
  #fail(error: unknown): void {
    this.#end();
    this.#call.fail(error);
  }

  #end(): void {
    if (this.#phase === "over") return;
    this.#phase = "over";
    this.#deadline?.cancel();
    this.#pause?.cancel();
    const session = this.#session;
    const keeper = session ?? this.#lastFetch;
    if (keeper === null || keeper.isClosed) for (const partition of this.#wanted) partition.unwatch();
    keeper?.release();
  }
}

/** Whether the client has exceeded its quota. The response is then empty, and has a throttle time (KIP-219). */
const isOverQuota = ({ quotaCharge }: Call<FetchResponse>): boolean =>
  quotaCharge !== null && quotaCharge.bytesToFetch() === 0;

const IDLE: SessionUser = { wake: () => {}, hurry: () => {} };

/** Handles an incremental fetch request: it lists only the differences from the session's previous request. */
function fetchIncrementally(
  session: FetchSession,
  request: FetchRequest,
  on: { call: Call<FetchResponse>; broker: BrokerContext },
) {
  const { call, broker } = on;
  const respond = (errorCode: number): void =>
    call.answer({ throttleTimeMs: 0, errorCode, sessionId: NO_SESSION, responses: [] });
  if (session.isClosed) return respond(kafkaErrors.FETCH_SESSION_ID_NOT_FOUND);
  if (session.epoch !== request.sessionEpoch) return respond(kafkaErrors.INVALID_FETCH_SESSION_EPOCH);
  if (session.hasTopicIds !== call.header.apiVersion >= TOPIC_IDS_SINCE) {
    return respond(kafkaErrors.FETCH_SESSION_TOPIC_ID_ERROR);
  }
  const outcome = broker.fetchSessions.update(session, request);
  // An empty session has nothing to wait for. If a larger session does not fit, the client opens a new session.
  if (outcome === "empty") return respond(kafkaErrors.NONE);
  if (outcome === "full") return respond(kafkaErrors.FETCH_SESSION_ID_NOT_FOUND);
  session.readAt(request.isolationLevel);
  if (isOverQuota(call)) {
    // The client has seen the change of its session, and sends the next epoch in its next request.
    broker.fetchSessions.use(session, IDLE);
    call.answer({ throttleTimeMs: 0, errorCode: 0, sessionId: session.id, responses: [] });
    return session.release();
  }
  const fetching = new FetchOperation(request, { call, broker, session });
  broker.fetchSessions.use(session, fetching);
  fetching.start();
}

function startFetch(request: FetchRequest, call: Call<FetchResponse>, broker: BrokerContext): void {
  const { sessionId, sessionEpoch } = request;
  const { fetchSessions } = broker;
  call.countBytes?.(broker.consumerRacks.counterFor(request.rackId, call.header.clientId));
  const session = sessionId === NO_SESSION ? undefined : fetchSessions.get(sessionId);
  if (sessionEpoch === OPENING_EPOCH || sessionEpoch === CLOSING_EPOCH) {
    if (session !== undefined) fetchSessions.close(session);
    if (isOverQuota(call)) {
      return call.answer({ throttleTimeMs: 0, errorCode: 0, sessionId: NO_SESSION, responses: [] });
    }
    return new FetchOperation(request, { call, broker, session: null }).start();
  }
  if (session === undefined) {
    const errorCode = kafkaErrors.FETCH_SESSION_ID_NOT_FOUND;
    return call.answer({ throttleTimeMs: 0, errorCode, sessionId: NO_SESSION, responses: [] });
  }
  session.whenFree(() => {
    if (call.isOpen) fetchIncrementally(session, request, { call, broker });
  });
}

export const fetchHandler = handler(fetch, { served: { min: 4, max: 18 } }, (request, call, broker) => {
  const delayMs = call.connection === undefined ? 0 : broker.fetchModerator.delayMsOf(call.connection, request);
  if (delayMs === 0) return startFetch(request, call, broker);
  return sleep(broker.clock, delayMs).then(() => (call.isOpen ? startFetch(request, call, broker) : undefined));
});
