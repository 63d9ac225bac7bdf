import type { TopicId } from "#base/ids.ts";
import type { FetchRequest } from "../wire/apis/01-fetch.ts";
import { FetchedPartition, type PartitionAnswer, type PartitionOwner } from "./fetched-partition.ts";

/** The request of a session that is under way. */
export interface SessionUser {
  /** A partition of the session has moved. */
  wake(): void;
  /** Another request of the session has come: answer with what there is. */
  hurry(): void;
}

/** What a request of a session names: only the differences from the request before it. */
export type SessionChange = Pick<FetchRequest, "topics" | "forgottenTopicsData">;

const FIRST_EPOCH = 1;
const EPOCH_MAX = 0x7fff_ffff;

/** Estimates of memory. */
const SESSION_BYTES = 600;
const TOPIC_BYTES = 250;
/** Each partition may have its own copy of the topic's name, which need not be that of any topic. */
const partitionBytes = ({ topic }: FetchedPartition): number => 200 + 2 * topic.length;

/** The memory of a session with these partitions, which stand topic by topic. */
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
 * The partitions that one client fetches from this broker, remembered between its requests (KIP-227). A request names
 * only what has changed.
 *
 * Only the partitions in the queue are looked at: those that have moved since their last look, those that the request
 * changes, and those that had more records than the last answer could take. The session watches the others, so an idle
 * fetch of a thousand partitions costs as little as one of a single partition.
 *
 * Partitions that got no room in the last answer stand in the queue before those that gave records: no busy partition
 * can starve the others.
 */
export class FetchSession implements PartitionOwner {
  readonly id: number;
  readonly hasTopicIds: boolean;
  readonly createdAtMs: number;
  /** The session epoch that the next request has to name. */
  epoch = FIRST_EPOCH;
  lastUsedAtMs: number;
  isClosed = false;
  memoryBytes = SESSION_BYTES;
  /** By topic and partition. The client names topics either by id or by name. */
  readonly #partitions = new Map<string, Map<number, FetchedPartition>>();
  #size = 0;
  #queue: FetchedPartition[] = [];
  /** Null before the client has named one. */
  #isolationLevel: number | null = null;
  #user: SessionUser | null = null;
  readonly #parked: (() => void)[] = [];

  /** Takes over `partitions` as its queue. When the client has named a partition twice, the second one counts. */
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

  /** The partitions to look at. The queue may grow while a request goes through it. */
  get queue(): readonly FetchedPartition[] {
    return this.#queue;
  }

  /** Runs `begin` when no earlier request of the session is under way. One that waits for records is told to hurry. */
  whenFree(begin: () => void): void {
    if (this.#user === null) return begin();
    this.#parked.push(begin);
    this.#user.hurry();
  }

  /** Gives the session to `user` until `release`. */
  use(user: SessionUser, nowMs: number): void {
    this.#user = user;
    this.lastUsedAtMs = nowMs;
    this.epoch = this.epoch === EPOCH_MAX ? FIRST_EPOCH : this.epoch + 1;
  }

  release(): void {
    this.#user = null;
    while (this.#user === null && this.#parked.length > 0) this.#parked.shift()!();
  }

  /** Adds new partitions, moves the offsets of others, and drops those that the client no longer fetches. */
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
   * After an answer for the first of the queue: quiet partitions leave it, and served partitions queue behind unserved
   * ones. Those for which the answer had no room are not touched.
   */
  settle(answers: readonly PartitionAnswer[]): void {
    const unserved: FetchedPartition[] = [];
    const served: FetchedPartition[] = [];
    for (let at = 0; at < answers.length; at++) {
      const partition = this.#queue[at]!;
      const answer = answers[at]!;
      if (!partition.isQueued) continue;
      if (partition.isQuietAfter(answer)) partition.isQueued = false;
      else {
        partition.unwatch();
        (answer.records.length > 0 ? served : unserved).push(partition);
      }
    }
    this.#queue = unserved.concat(this.#queue.slice(answers.length), served);
  }

  /** With another isolation level than before, the client sees other records: every partition is looked at again. */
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

  /** Drops all partitions. A request that is under way still answers for those in the queue. */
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

  /** True when the partition stood in the queue. The caller has to take it out. */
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
