import { CONSUMER, readAssignment } from "#protocol/subscription.ts";
import type { TopicPartition } from "../topic-partition.ts";

/**
 * The partitions of a member of a classic group. Brokers store whatever bytes the group's leader sends: Kafka Connect
 * and schema registries have formats of their own, and a member has none during a rebalance.
 */
export function assignedPartitions(protocolType: string, assignment: Uint8Array): TopicPartition[] {
  if (protocolType !== CONSUMER) return [];
  return (readAssignment(assignment) ?? []).flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}
