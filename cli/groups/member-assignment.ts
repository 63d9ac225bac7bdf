import { decodeConsumerProtocolAssignment } from "@platformatic/kafka";
import type { TopicPartition } from "../client/topic-partition.ts";

/**
 * The partitions of a member of a classic group. Brokers store whatever bytes the group's leader sends: Kafka Connect
 * and schema registries have formats of their own, and a member has none during a rebalance.
 */
export function assignedPartitions(protocolType: string, assignment: Buffer): TopicPartition[] {
  if (protocolType !== "consumer") return [];
  try {
    return decodeConsumerProtocolAssignment(assignment).assignedPartitions.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    );
  } catch {
    return [];
  }
}
