import type { PartitionIndex } from "#base/ids.ts";
import type { TopicPartition } from "./partition-set.ts";

/** Partitions as requests name them. */
export function byTopic(partitions: Iterable<TopicPartition>): { name: string; partitions: PartitionIndex[] }[] {
  const topics = new Map<string, PartitionIndex[]>();
  for (const { topic, partition } of partitions) {
    const known = topics.get(topic);
    if (known === undefined) topics.set(topic, [partition as PartitionIndex]);
    else known.push(partition as PartitionIndex);
  }
  return Array.from(topics, ([name, indexes]) => ({ name, partitions: indexes }));
}
