import type { Logger } from "#base/logging.ts";
import { hashOf } from "../coordination/key-hash.ts";
import type { Deadline, Deadlines } from "../replication/deadlines.ts";
import type { TopicPartition } from "./partition-set.ts";

/*
 * After AddOffsetsToTxn, librdkafka waits for its cached group coordinator, even if it has discarded that broker. It
 * looks up the coordinator again only when one of its connections opens or closes (docs/adr/0077).
 */

const CHECK_INTERVAL_MS = 1000;
/** A producer whose previous coordinator responds with NOT_COORDINATOR retries after 500 ms. */
const LIKELY_STALL_MS = 1000;
/** librdkafka's default `reconnect.backoff.max.ms`: disconnections this far apart do not increase its backoff. */
const POSSIBLE_STALL_MS = 10_000;
/** Beyond these limits, the least recently used entry is dropped, and its coordinator counts as changed. */
const PRODUCERS_MAX = 10_000;
const GROUPS_PER_PRODUCER_MAX = 16;

export interface ProducerConnection {
  /** The next check for a stalled producer. The connection cancels it when it closes. */
  stallLimit: Deadline | null;
  readonly remote: string;
  close(): void;
}

export interface StalledProducersPorts {
  readonly deadlines: Deadlines;
  readonly logger: Logger;
  /** `__consumer_offsets`. */
  readonly offsetsTopic: {
    readonly name: string;
    rowOf(partition: number): { readonly leader: number; readonly leaderEpoch: number } | undefined;
  };
}

export interface AddedOffsets {
  readonly producerId: number;
  readonly groupId: string;
  /** The group's partition of `__consumer_offsets`. */
  readonly partition: number;
}

/** The TxnOffsetCommit that a producer has announced with AddOffsetsToTxn. */
interface OffsetCommit {
  readonly groupHash: number;
  readonly partition: number;
  /** The partition's leader epoch at the last check, and the time for which the commit has been watched in it. */
  leaderEpoch: number;
  watchedMs: number;
  isVerified: boolean;
}

interface ProducerHistory {
  /** Whether this broker has seen the producer start, so that it has cached no coordinator besides `reachedEpochs`. */
  isComplete: boolean;
  /** For each group, the leader epoch in which the producer last reached its coordinator. Hashes bound the memory. */
  readonly reachedEpochs: Map<number, number>;
  /** A group coordinator verifies its partition only once in each transaction. */
  verifiedPartitions: number[];
  /** The latest offset commit of the open transaction. */
  commit: OffsetCommit | null;
}

/** Disconnects the librdkafka producers of a transaction coordinator that do not reach their group coordinator. */
export class StalledProducers {
  readonly #ports: StalledProducersPorts;
  readonly #producers = new Map<number, ProducerHistory>();

  constructor(ports: StalledProducersPorts) {
    this.#ports = ports;
  }

  /** A new instance of a producer has sent its first InitProducerId. */
  onStarted(producerId: number): void {
    this.#remember(producerId, newHistory({ isComplete: true }));
  }

  /** Watches the producer until its transaction ends, or until it adds offsets again. */
  onOffsetsAdded(connection: ProducerConnection, { producerId, groupId, partition }: AddedOffsets): void {
    const history = this.#producers.get(producerId) ?? newHistory({ isComplete: false });
    this.#remember(producerId, history);
    // A producer continues its transaction only after the previous offset commit has succeeded.
    if (history.commit?.isVerified === false) recordReached(history, history.commit);
    const leaderEpoch = this.#leaderEpochOf(partition);
    const commit = { groupHash: hashOf(groupId), partition, leaderEpoch, watchedMs: 0, isVerified: false };
    const looksUpCoordinator = history.isComplete && !history.reachedEpochs.has(commit.groupHash);
    if (looksUpCoordinator) recordReached(history, commit);
    history.commit = commit;
    connection.stallLimit?.cancel();
    this.#checkLater(connection, { producerId, commit });
  }

  /** A leader has asked whether these partitions are in the producer's transaction. */
  onVerification(producerId: number, partitions: readonly TopicPartition[]): void {
    const history = this.#producers.get(producerId);
    if (history === undefined || history.commit === null) return;
    const { commit, verifiedPartitions } = history;
    const { name } = this.#ports.offsetsTopic;
    if (!partitions.some(({ topic, partition }) => topic === name && partition === commit.partition)) return;
    commit.isVerified = true;
    commit.leaderEpoch = this.#leaderEpochOf(commit.partition);
    recordReached(history, commit);
    if (!verifiedPartitions.includes(commit.partition)) verifiedPartitions.push(commit.partition);
  }

  onTransactionEnded(producerId: number): void {
    const history = this.#producers.get(producerId);
    if (history === undefined) return;
    history.commit = null;
    history.verifiedPartitions = [];
  }

  #checkLater(connection: ProducerConnection, watched: { producerId: number; commit: OffsetCommit }): void {
    const { deadlines, logger } = this.#ports;
    connection.stallLimit = deadlines.after(CHECK_INTERVAL_MS, () => {
      const { producerId, commit } = watched;
      const history = this.#producers.get(producerId);
      if (history?.commit !== commit) return;
      this.#countInterval(commit);
      if (commit.watchedMs < limitMsOf(history, commit)) return this.#checkLater(connection, watched);
      logger.info("librdkafka producer may be waiting for a stopped group coordinator; closing the connection", {
        remote: connection.remote,
      });
      connection.close();
    });
  }

  /** A disconnection causes only one lookup, so every broker must have had the time to learn of the new leader. */
  #countInterval(commit: OffsetCommit): void {
    const row = this.#ports.offsetsTopic.rowOf(commit.partition);
    const hasSameLeader = row !== undefined && row.leader >= 0 && row.leaderEpoch === commit.leaderEpoch;
    commit.watchedMs = hasSameLeader ? commit.watchedMs + CHECK_INTERVAL_MS : 0;
    commit.leaderEpoch = this.#leaderEpochOf(commit.partition);
  }

  #leaderEpochOf(partition: number): number {
    return this.#ports.offsetsTopic.rowOf(partition)?.leaderEpoch ?? -1;
  }

  #remember(producerId: number, history: ProducerHistory): void {
    setAsNewest(this.#producers, producerId, history);
    if (this.#producers.size > PRODUCERS_MAX) deleteOldest(this.#producers);
  }
}

/** How long a producer may be silent before it is disconnected. ADR 77 has this rule as a table. */
function limitMsOf(history: ProducerHistory, commit: OffsetCommit): number {
  const hasCoordinatorChanged = history.reachedEpochs.get(commit.groupHash) !== commit.leaderEpoch;
  if (hasCoordinatorChanged) return commit.isVerified ? POSSIBLE_STALL_MS : LIKELY_STALL_MS;
  return history.verifiedPartitions.includes(commit.partition) ? Infinity : POSSIBLE_STALL_MS;
}

function newHistory({ isComplete }: { isComplete: boolean }): ProducerHistory {
  return { isComplete, reachedEpochs: new Map(), verifiedPartitions: [], commit: null };
}

function recordReached(history: ProducerHistory, { groupHash, leaderEpoch }: OffsetCommit): void {
  setAsNewest(history.reachedEpochs, groupHash, leaderEpoch);
  if (history.reachedEpochs.size <= GROUPS_PER_PRODUCER_MAX) return;
  deleteOldest(history.reachedEpochs);
  history.isComplete = false;
}

function setAsNewest<Value>(map: Map<number, Value>, key: number, value: Value): void {
  map.delete(key);
  map.set(key, value);
}

function deleteOldest(map: Map<number, unknown>): void {
  const [oldest] = map.keys();
  if (oldest !== undefined) map.delete(oldest);
}
