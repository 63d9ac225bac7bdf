import type { BrokerId, LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import { type Chunk, isInMemory } from "#base/file-range.ts";
import { offsetAfter } from "../replication/batch-walk.ts";
import type { ReplicaListener } from "../replication/replica.ts";
import type { AbortedTransaction } from "../replication/replica-answers.ts";
import type { FetchRequest } from "#protocol/apis/01-fetch.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";

type Topic = FetchRequest["topics"][number];
type RequestedPartition = Topic["partitions"][number];
/** A topic as a request identifies it. */
export type TopicName = Readonly<Pick<Topic, "topic" | "topicId">>;
export type PartitionName = TopicName & { readonly index: PartitionIndex };

/** The response for one partition. */
export interface PartitionAnswer {
  readonly partitionIndex: PartitionIndex;
  readonly errorCode: number;
  readonly highWatermark: Offset;
  readonly lastStableOffset: Offset;
  readonly logStartOffset: Offset;
  readonly divergingEpoch?: { readonly epoch: LeaderEpoch; readonly endOffset: Offset };
  currentLeader?: { leaderId: BrokerId; leaderEpoch: LeaderEpoch } | undefined;
  /** Null unless the client reads committed records. */
  readonly abortedTransactions: readonly AbortedTransaction[] | null;
  /** The follower to which the client is redirected. Absent when this broker serves the client. */
  readonly preferredReadReplica?: BrokerId;
  readonly records: readonly Chunk[];
}

/** The responses for consecutive partitions of one topic. */
export type TopicAnswer = TopicName & { readonly partitions: PartitionAnswer[] };

/** Whether the client has to act before it can continue. The broker then responds immediately. */
export const isObstacle = (answer: PartitionAnswer): boolean =>
  answer.errorCode !== 0 || answer.divergingEpoch !== undefined || answer.preferredReadReplica !== undefined;

/** A request, or the session that it belongs to. */
export interface PartitionOwner {
  /** The partition has changed since its last poll. Called at least once after each poll. */
  onPartitionChange(partition: FetchedPartition): void;
}

const NOTHING_TOLD = -1 as Offset;

/**
 * One partition that a client fetches: the client's offset, and in a session also the state that the client last
 * received. It listens to the replica until two changes occur without a poll between them: a client that keeps up
 * stays registered, and a client that never returns adds no cost to a busy partition.
 */
export class FetchedPartition implements ReplicaListener {
  /** "" when the client identifies topics by id. */
  readonly topic: string;
  /** NO_TOPIC_ID when the client identifies topics by name. */
  readonly topicId: TopicId;
  readonly index: PartitionIndex;
  owner: PartitionOwner;
  leaderEpoch: LeaderEpoch;
  fetchOffset: Offset;
  lastFetchedEpoch: LeaderEpoch;
  bytesMax: number;
  /** The replica has changed since the last poll, or was not polled yet. */
  hasChanged = true;
  /** The partition is in the queue of its session. */
  isQueued = true;
  #sentHighWatermark = NOTHING_TOLD;
  #sentLogStart = NOTHING_TOLD;
  #watched: HostedReplica | null = null;

  constructor(topic: TopicName, requested: RequestedPartition, owner: PartitionOwner) {
    this.topic = topic.topic;
    this.topicId = topic.topicId;
    this.index = requested.partition;
    this.owner = owner;
    this.leaderEpoch = requested.currentLeaderEpoch;
    this.fetchOffset = requested.fetchOffset;
    this.lastFetchedEpoch = requested.lastFetchedEpoch;
    this.bytesMax = requested.partitionMaxBytes;
  }

  /** Whether the client has listed the partition exactly as before. */
  isAt(requested: RequestedPartition): boolean {
    return (
      this.fetchOffset === requested.fetchOffset &&
      this.leaderEpoch === requested.currentLeaderEpoch &&
      this.lastFetchedEpoch === requested.lastFetchedEpoch &&
      this.bytesMax === requested.partitionMaxBytes
    );
  }

  /** The client has listed the partition again, with another offset. */
  update(requested: RequestedPartition): void {
    this.leaderEpoch = requested.currentLeaderEpoch;
    this.fetchOffset = requested.fetchOffset;
    this.lastFetchedEpoch = requested.lastFetchedEpoch;
    this.bytesMax = requested.partitionMaxBytes;
    this.hasChanged = true;
  }

  /** Notifies the owner of the next change of `replica`. */
  watch(replica: HostedReplica): void {
    if (this.#watched === replica) return;
    this.unwatch();
    this.#watched = replica;
    replica.listen(this);
  }

  unwatch(): void {
    this.#watched?.unlisten(this);
    this.#watched = null;
  }

  onReplicaChange(): void {
    if (this.hasChanged) this.unwatch();
    this.hasChanged = true;
    this.owner.onPartitionChange(this);
  }

  /**
   * Whether a response must be sent to the client of a session: it has records, another high watermark or log start, or
   * an obstacle (`isObstacle`). Records the state that the client has from then on. After an obstacle, the high
   * watermark is sent again. The last stable offset changes only together with one of the others. Source: KIP-227.
   */
  noteResponse(answer: PartitionAnswer): boolean {
    if (isObstacle(answer)) {
      this.#sentHighWatermark = NOTHING_TOLD;
      return true;
    }
    const { highWatermark, logStartOffset, records } = answer;
    const hasNewBounds = highWatermark !== this.#sentHighWatermark || logStartOffset !== this.#sentLogStart;
    this.#sentHighWatermark = highWatermark;
    this.#sentLogStart = logStartOffset;
    return hasNewBounds || records.length > 0;
  }

  /** Whether the client is up to date after this response, until the replica changes. */
  isQuietAfter(answer: PartitionAnswer): boolean {
    return !this.hasChanged && answer.records.length === 0 && this.isCaughtUpAfter(answer);
  }

  /** Whether the response has all records that the client could read. False for a file range, whose end is unknown. */
  isCaughtUpAfter(answer: PartitionAnswer): boolean {
    if (isObstacle(answer)) return false;
    const { abortedTransactions, highWatermark, lastStableOffset, records } = answer;
    const end = abortedTransactions === null ? highWatermark : lastStableOffset;
    const last = records.at(-1);
    if (last === undefined) return this.fetchOffset >= end;
    return isInMemory(last) && offsetAfter(last) >= end;
  }
}

export function partitionsOf({ topics }: FetchRequest, owner: PartitionOwner): FetchedPartition[] {
  const partitions: FetchedPartition[] = [];
  for (const topic of topics) {
    for (const requested of topic.partitions) partitions.push(new FetchedPartition(topic, requested, owner));
  }
  return partitions;
}

/** The responses for a prefix of `partitions`, by topic. An incremental response omits what the client already has. */
export function responsesOf(
  partitions: readonly FetchedPartition[],
  answers: readonly PartitionAnswer[],
  { hasSession, isIncremental }: { hasSession: boolean; isIncremental: boolean },
): TopicAnswer[] {
  const responses: TopicAnswer[] = [];
  let last: TopicAnswer | undefined;
  for (let at = 0; at < answers.length; at++) {
    const answer = answers[at]!;
    const partition = partitions[at]!;
    if (hasSession && !partition.noteResponse(answer) && isIncremental) continue;
    const { topic, topicId } = partition;
    if (last?.topic === topic && last.topicId === topicId) last.partitions.push(answer);
    else {
      last = { topic, topicId, partitions: [answer] };
      responses.push(last);
    }
  }
  return responses;
}
