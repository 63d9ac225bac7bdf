import { clusterAdvice, type FragileTopic } from "#contract/fault-tolerance.ts";
import type { TopicState } from "./cluster-state.ts";

type Judged = Pick<TopicState, "name" | "partitions" | "minIsr">;

/** `minIsr` is the highest among the partitions, so it proves a topic fragile only against the most replicas. */
function fragileTopicOf({ name, partitions, minIsr }: Judged): FragileTopic[] {
  const factors = [...new Set(partitions.map(({ replicas, adding = [] }) => replicas.length - adding.length))];
  if (factors.includes(1)) return [{ topic: name, replicationFactor: 1 }];
  const most = Math.max(...factors);
  return factors.length > 0 && most <= (minIsr ?? 0) ? [{ topic: name, replicationFactor: most }] : [];
}

/** Names the topics that one failed broker would block or take offline, and the remedy. */
export const adviceFor = (topics: readonly Judged[], brokers: number): string[] =>
  clusterAdvice(topics.flatMap(fragileTopicOf), brokers);
