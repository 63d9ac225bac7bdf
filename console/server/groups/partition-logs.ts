import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import { type Operation, operations } from "#contract/acls.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { type LagBounds, type LagQuery, type ListOffsets, readLagBounds } from "#protocol/lag.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import type { Address } from "../../../client/network/dial.ts";
import { type TopicPartition, topicPartitionKey } from "../../../client/topic-partition.ts";

export interface VisibleTopic {
  readonly id: string;
  readonly mayRead: boolean;
  /** By partition; null without a leader. Partitions of one leader have the same object. */
  readonly leaders: ReadonlyMap<number, Address | null>;
}

export type LogOffsets = Pick<LagBounds, "start" | "stable" | "end">;

export interface PartitionLog extends TopicPartition, LagBounds {
  readonly topicId: string;
  readonly leader: Address;
}

const TIMEOUT_MS = 5000;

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
  places: readonly LagQuery[],
): Promise<Map<string, PartitionLog>> {
  const logs = new Map<string, PartitionLog>();
  const byLeader = Map.groupBy(places, ({ topic, partition }) => topics.get(topic)?.leaders.get(partition) ?? null);
  const askLeader = async (leader: Address, led: readonly LagQuery[]): Promise<void> => {
    const list: ListOffsets = (request) =>
      admin.call((kafka) => kafka.send(leader, listOffsets, request)).catch(nullIfUnreachable);
    for (const [index, bounds] of (await readLagBounds(list, led, TIMEOUT_MS)).entries()) {
      if (typeof bounds === "number") continue;
      const { topic, partition } = led[index]!;
      logs.set(topicPartitionKey(led[index]!), { topic, partition, topicId: topics.get(topic)!.id, leader, ...bounds });
    }
  };
  await Promise.all([...byLeader].flatMap(([leader, led]) => (leader === null ? [] : [askLeader(leader, led)])));
  return logs;
}

/** A broker that is down must not hide what the other brokers know. */
export function nullIfUnreachable(error: unknown): null {
  if (isTidemarkError(error) && error.isRetriable) return null;
  throw error;
}
