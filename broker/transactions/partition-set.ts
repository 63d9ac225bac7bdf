/** A partition by its topic's name. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Partitions by topic. Sets are replaced, never changed. */
export type PartitionSet = ReadonlyMap<string, ReadonlySet<number>>;

export const NO_PARTITIONS: PartitionSet = new Map();

export const hasPartition = (set: PartitionSet, { topic, partition }: TopicPartition): boolean =>
  set.get(topic)?.has(partition) ?? false;

/** `set` with more partitions; `set` itself when it has them all. */
export function withPartitions(set: PartitionSet, added: readonly TopicPartition[]): PartitionSet {
  const fresh = added.filter((one) => !hasPartition(set, one));
  if (fresh.length === 0) return set;
  const next = new Map<string, Set<number>>();
  for (const { topic, partition } of fresh) {
    const known = next.get(topic);
    if (known === undefined) next.set(topic, new Set(set.get(topic)).add(partition));
    else known.add(partition);
  }
  return new Map([...set, ...next]);
}

export function* partitionsIn(set: PartitionSet): Generator<TopicPartition> {
  for (const [topic, partitions] of set) for (const partition of partitions) yield { topic, partition };
}
