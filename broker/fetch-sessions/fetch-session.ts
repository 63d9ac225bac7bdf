import type { TopicId } from "#base/ids.ts";
import type { FetchRequest } from "#protocol/apis/01-fetch.ts";
import { FetchedPartition, type PartitionAnswer, type PartitionOwner } from "./fetched-partition.ts";

/** The session's request in flight. */
export interface SessionUser {
  /** A partition of the session has changed. */
  wake(): void;
  /** Another request of the session has arrived: respond with the data that is available. */
  hurry(): void;
}

/** The content of an incremental fetch request: only the differences from the previous request. */
export type SessionChange = Pick<FetchRequest, "topics" | "forgottenTopicsData">;

const FIRST_EPOCH = 1;
const EPOCH_MAX = 0x7fff_ffff;

/** Estimates of memory. */
const SESSION_BYTES = 600;
const TOPIC_BYTES = 250;
/** Each partition may have its own copy of the topic name, which need not be the name of an existing topic. */
const partitionBytes = ({ topic }: FetchedPartition): number => 200 + 2 * topic.length;

/** The memory of a session with these partitions, which are grouped by topic. */
export function sessionBytes(partitions: readonly FetchedPartition[]): number {
  let bytes = SESSION_BYTES;
  partitions.forEach((partition, at) => {
    const isSameTopic =
      partitions[at - 1]?.topic === partition.topic && partitions[at - 1]?.topicId === partition.topicId;
    bytes += partitionBytes(partition) + (isSameTopic ? 0 : TOPIC_BYTES);
  });
  return bytes;
}

/**
 * The partitions that one client fetches from this broker, cached between its requests (KIP-227). A request lists only
 * what has changed.
 *
 * Only the partitions in the queue are polled: those that have changed since their last poll, those that the request
 * changes, and those that had more records than fit into the last response. The session watches the others, so an idle
 * fetch of a thousand partitions costs as little as an idle fetch of one.
 *
 * Partitions that did not fit into the last response are queued before those that returned records, so no busy
 * partition can starve the others.
 */
export class FetchSession implements PartitionOwner {
  readonly id: number;
  readonly hasTopicIds: boolean;
  readonly createdAtMs: number;
  /** The session epoch that the next request must have. */
  epoch = FIRST_EPOCH;
  lastUsedAtMs: number;
  isClosed = false;
  memoryBytes = SESSION_BYTES;
  /** By topic and partition. The client identifies topics either by id or by name. */
  readonly #partitions = new Map<string, Map<number, FetchedPartition>>();
  #size = 0;
  #queue: FetchedPartition[] = [];
  /** Null until the client has sent an isolation level. */
  #isolationLevel: number | null = null;
  #user: SessionUser | null = null;
  readonly #parked: (() => void)[] = [];

  /** Uses `partitions` as its queue. If the client has listed a partition twice, the second entry takes precedence. */
  constructor(
    of: { readonly id: number; readonly hasTopicIds: boolean; readonly nowMs: number },
    partitions: readonly FetchedPartition[],
  ) {
    this.id = of.id;
    this.hasTopicIds = of.hasTopicIds;
    this.createdAtMs = of.nowMs;
    this.lastUsedAtMs = of.nowMs;
    for (const partition of partitions) {
      this.#remove(this.#keyOf(partition), partition.index);
      this.#add(partition);
    }
  }

  /** Number of partitions. */
  get size(): number {
    return this.#size;
  }

  /** The partitions to poll. The queue may grow while a request iterates over it. */
  get queue(): readonly FetchedPartition[] {
    return this.#queue;
  }

  /** Runs `begin` when no earlier request of the session is in flight. A request that waits for records is hurried. */
  whenFree(begin: () => void): void {
    if (this.#user === null) return begin();
    this.#parked.push(begin);
    this.#user.hurry();
  }

  /** Assigns the session to `user` until `release`. */
  use(user: SessionUser, nowMs: number): void {
    this.#user = user;
    this.lastUsedAtMs = nowMs;
    this.epoch = this.epoch === EPOCH_MAX ? FIRST_EPOCH : this.epoch + 1;
  }

  release(): void {
    this.#user = null;
    while (this.#user === null && this.#parked.length > 0) this.#parked.shift()!();
  }

  /** Adds new partitions, updates the offsets of others, and drops those that the client no longer fetches. */
  update({ topics, forgottenTopicsData }: SessionChange): void {
    for (const topic of topics) {
      const key = this.#keyOf(topic);
      for (const requested of topic.partitions) {
        const partition = this.#partitions.get(key)?.get(requested.partition);
        if (partition === undefined) this.#add(new FetchedPartition(topic, requested, this));
        else {
          partition.update(requested);
          this.#enqueue(partition);
        }
      }
    }
    let isAnyQueued = false;
    for (const topic of forgottenTopicsData) {
      const key = this.#keyOf(topic);
      for (const index of topic.partitions) isAnyQueued = this.#remove(key, index) || isAnyQueued;
    }
    if (isAnyQueued) this.#queue = this.#queue.filter(({ isQueued }) => isQueued);
  }

  /**
   * Called with the responses for a prefix of the queue. Idle partitions leave the queue, and served partitions queue
   * behind unserved ones. Partitions that did not fit into the response are unchanged.
   */
  settle(answers: readonly PartitionAnswer[]): void {
    const unserved: FetchedPartition[] = [];
    const served: FetchedPartition[] = [];
    for (let at = 0; at < answers.length; at++) {
      const partition = this.#queue[at]!;
      const answer = answers[at]!;
      if (!partition.isQueued) continue;
      if (partition.isQuietAfter(answer)) partition.isQueued = false;
      else (answer.records.length > 0 ? served : unserved).push(partition);
    }
    const isAllServed = unserved.length === 0 && answers.length === this.#queue.length;
    this.#queue = isAllServed ? served : unserved.concat(this.#queue.slice(answers.length), served);
  }

  /** When the isolation level changes, the client sees other records, so every partition is polled again. */
  readAt(isolationLevel: number): void {
    const hasChanged = this.#isolationLevel !== null && this.#isolationLevel !== isolationLevel;
    this.#isolationLevel = isolationLevel;
    if (!hasChanged) return;
    for (const partitions of this.#partitions.values()) {
      for (const partition of partitions.values()) {
        partition.hasChanged = true;
        this.#enqueue(partition);
      }
    }
  }

  onPartitionChange(partition: FetchedPartition): void {
    this.#enqueue(partition);
    this.#user?.wake();
  }

  /** Drops all partitions. A request in flight still responds for the partitions in the queue. */
  close(): void {
    this.isClosed = true;
    for (const partitions of this.#partitions.values()) for (const one of partitions.values()) one.unwatch();
    this.#partitions.clear();
    this.#size = 0;
    this.#user?.hurry();
  }

  #keyOf({ topic, topicId }: { readonly topic: string; readonly topicId: TopicId }): string {
    return this.hasTopicIds ? topicId : topic;
  }

  #enqueue(partition: FetchedPartition): void {
    if (partition.isQueued) return;
    partition.isQueued = true;
    this.#queue.push(partition);
  }

  #add(partition: FetchedPartition): void {
    const key = this.#keyOf(partition);
    let partitions = this.#partitions.get(key);
    if (partitions === undefined) {
      partitions = new Map();
      this.memoryBytes += TOPIC_BYTES;
      this.#partitions.set(key, partitions);
    }
    partitions.set(partition.index, partition);
    partition.owner = this;
    partition.isQueued = true;
    this.#size++;
    this.memoryBytes += partitionBytes(partition);
    this.#queue.push(partition);
  }

  /** True if the partition was in the queue. The caller must remove it from there. */
  #remove(key: string, index: number): boolean {
    const partitions = this.#partitions.get(key);
    const partition = partitions?.get(index);
    if (partitions === undefined || partition === undefined) return false;
    partition.unwatch();
    partitions.delete(index);
    if (partitions.size === 0 && this.#partitions.delete(key)) this.memoryBytes -= TOPIC_BYTES;
    this.memoryBytes -= partitionBytes(partition);
    this.#size--;
    const wasQueued = partition.isQueued;
    partition.isQueued = false;
    return wasQueued;
  }
}
