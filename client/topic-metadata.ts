import { kafkaErrors } from "#base/error-codes.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { KafkaError, throwIfError } from "./errors.ts";
import type { Address } from "./network/dial.ts";
import type { KafkaClient } from "./kafka-client.ts";
import { int64Of } from "./messages.ts";
import { byTopic, type TopicPartition } from "./topic-partition.ts";

/** Kafka's timestamps for the log start offset, and for the end of a log. */
export const EARLIEST = -2n;
export const LATEST = -1n;
const CONSUMER_REPLICA_ID = -1;

export interface TopicMetadata {
  readonly id: string;
  readonly isInternal: boolean;
  /** The leader's broker id by partition; −1 without a leader. */
  readonly leaders: readonly number[];
  readonly brokers: ReadonlyMap<number, Address>;
}

/** @throws KafkaError if the topic does not exist, or the client may not describe it. */
export async function topicMetadata(
  kafka: KafkaClient,
  name: string,
  options: { readonly createsTopics: boolean },
): Promise<TopicMetadata> {
  const { brokers, topics } = await kafka.metadata([name], options);
  const [topic] = topics;
  if (topic?.errorCode !== 0) throw new KafkaError(topic?.errorCode ?? kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION);
  return {
    id: topic.topicId,
    isInternal: topic.isInternal,
    leaders: topic.partitions.sort((a, b) => a.partitionIndex - b.partitionIndex).map(({ leaderId }) => leaderId),
    brokers: new Map(brokers.map((broker) => [broker.nodeId, broker])),
  };
}

interface OffsetQuery {
  readonly partitions: readonly TopicPartition[];
  /** A time, `EARLIEST` or `LATEST`. */
  readonly timestamp: bigint;
  /** Makes `LATEST` the last stable offset instead of the high watermark. */
  readonly isCommittedOnly: boolean;
}

/** Each partition's first offset at or after the timestamp; −1 if there is none. Sends one request to their leader. */
export async function offsetsOnLeader(
  kafka: KafkaClient,
  leader: Address,
  { partitions, timestamp, isCommittedOnly }: OffsetQuery,
): Promise<(TopicPartition & { readonly offset: bigint })[]> {
  const response = await kafka.send(leader, listOffsets, {
    replicaId: CONSUMER_REPLICA_ID,
    isolationLevel: isCommittedOnly ? 1 : 0,
    timeoutMs: 30_000,
    topics: [...byTopic(partitions)].map(([name, ofTopic]) => ({
      name,
      partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition, timestamp: int64Of(timestamp) })),
    })),
  });
  return throwIfError(response).topics.flatMap(({ name: topic, partitions: found }) =>
    found.map(({ partitionIndex: partition, offset }) => ({ topic, partition, offset: BigInt(offset) })),
  );
}
