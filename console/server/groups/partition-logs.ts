import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import { type Operation, operations } from "#contract/acls.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import type { Address } from "../../../client/network/dial.ts";
import { EARLIEST, LATEST } from "../../../client/topic-metadata.ts";
import { byTopic, type TopicPartition, topicPartitionKey } from "../../../client/topic-partition.ts";

export interface VisibleTopic {
  readonly id: string;
  readonly mayRead: boolean;
  /** By partition; null without a leader. Partitions of one leader have the same object. */
  readonly leaders: ReadonlyMap<number, Address | null>;
}

export interface LogOffsets {
  readonly start: number;
  /** The last stable offset. */
  readonly stable: number;
  readonly end: number;
}

export interface PartitionLog extends TopicPartition, LogOffsets {
  readonly topicId: string;
  readonly leader: Address;
}

/** Whether a bit field of authorized operations (KIP-430) has the operation. True if the broker sent none. */
export const allows = (bits: number, operation: Operation): boolean =>
  bits < 0 || (bits & (1 << operations[operation])) !== 0;

/** The named topics, or all (null). `denied` lists those that the principal may not describe. */
export async function describeTopics(
  admin: AdminClient,
  names: readonly string[] | null,
): Promise<{ topics: Map<string, VisibleTopic>; denied: string[] }> {
  if (names?.length === 0) return { topics: new Map(), denied: [] };
  const response = await admin.requestUnchecked(metadata, (version) => ({
    topics: names?.map((name) => ({ name })) ?? null,
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: version >= 8,
  }));
  const brokers = new Map<number, Address>(response.brokers.map((broker) => [broker.nodeId, broker]));
  const topics = new Map<string, VisibleTopic>();
  const denied: string[] = [];
  for (const { name, errorCode, topicId, partitions, topicAuthorizedOperations } of response.topics) {
    if (typeof name !== "string") continue;
    if (errorCode === kafkaErrors.TOPIC_AUTHORIZATION_FAILED) denied.push(name);
    if (partitions.length === 0) continue;
    const leaders = new Map(partitions.map((one) => [one.partitionIndex, brokers.get(one.leaderId) ?? null]));
    topics.set(name, { id: topicId, mayRead: allows(topicAuthorizedOperations, "READ"), leaders });
  }
  return { topics, denied };
}

/** By partition key. A partition whose leader does not return its offsets is omitted, without a retry. */
export async function partitionLogs(
  admin: AdminClient,
  topics: ReadonlyMap<string, VisibleTopic>,
  places: readonly TopicPartition[],
): Promise<Map<string, PartitionLog>> {
  const logs = new Map<string, PartitionLog>();
  const byLeader = Map.groupBy(places, ({ topic, partition }) => topics.get(topic)?.leaders.get(partition) ?? null);
  const askLeader = async (leader: Address, led: readonly TopicPartition[]): Promise<void> => {
    // A connection's requests are handled in order, so no offset is above the end.
    const [starts, stables, ends] = await Promise.all([
      offsetsOf(admin, leader, { led, timestamp: EARLIEST, isolationLevel: 0 }),
      offsetsOf(admin, leader, { led, timestamp: LATEST, isolationLevel: 1 }),
      offsetsOf(admin, leader, { led, timestamp: LATEST, isolationLevel: 0 }),
    ]);
    for (const { topic, partition } of led) {
      const key = topicPartitionKey({ topic, partition });
      const [start, stable, end] = [starts.get(key), stables.get(key), ends.get(key)];
      if (start === undefined || stable === undefined || end === undefined) continue;
      logs.set(key, { topic, partition, topicId: topics.get(topic)!.id, leader, start, stable, end });
    }
  };
  await Promise.all([...byLeader].flatMap(([leader, led]) => (leader === null ? [] : [askLeader(leader, led)])));
  return logs;
}

async function offsetsOf(
  admin: AdminClient,
  leader: Address,
  query: { readonly led: readonly TopicPartition[]; readonly timestamp: bigint; readonly isolationLevel: number },
): Promise<Map<string, number>> {
  const timestamp = Number(query.timestamp);
  const topics = [...byTopic(query.led)].map(([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition, timestamp })),
  }));
  const request = { replicaId: -1, isolationLevel: query.isolationLevel, timeoutMs: 5000, topics };
  const response = await admin.call((kafka) => kafka.send(leader, listOffsets, request)).catch(nullIfUnreachable);
  const offsets = new Map<string, number>();
  for (const { name: topic, partitions } of response?.topics ?? []) {
    for (const { partitionIndex: partition, errorCode, offset } of partitions) {
      if (errorCode === 0 && offset >= 0) offsets.set(topicPartitionKey({ topic, partition }), offset);
    }
  }
  return offsets;
}

/** A broker that is down must not hide what the other brokers know. */
export function nullIfUnreachable(error: unknown): null {
  if (isTidemarkError(error) && error.isRetriable) return null;
  throw error;
}
