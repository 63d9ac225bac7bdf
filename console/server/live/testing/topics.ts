import { type TopicMetadata, TrackedTopic } from "../tracked-topic.ts";

export interface Placement {
  /** Default: the first replica in the ISR. */
  readonly leader?: number;
  /** Default: 0, 1 and 2. */
  readonly replicas?: readonly number[];
  /** Default: all replicas. */
  readonly isr?: readonly number[];
}

const NOT_REPORTED = -0x8000_0000;

export const topicMetadata = (placements: readonly Placement[]): TopicMetadata => ({
  isInternal: false,
  topicAuthorizedOperations: NOT_REPORTED,
  partitions: placements.map(({ replicas = [0, 1, 2], isr = replicas, leader = isr[0] ?? -1 }, partitionIndex) => {
    return { partitionIndex, leaderId: leader, leaderEpoch: 0, replicaNodes: [...replicas], isrNodes: [...isr] };
  }),
});

export function trackedTopic(name: string, placements: readonly Placement[] = [{}]): TrackedTopic {
  const topic = new TrackedTopic({ name, id: `id of ${name}` });
  topic.applyMetadata(topicMetadata(placements));
  return topic;
}
