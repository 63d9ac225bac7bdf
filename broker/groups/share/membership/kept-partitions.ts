import type { TopicId } from "#base/ids.ts";
import type { KeptPartitions, NamedPartitions } from "./share-group-changes.ts";

export const NOTHING_KEPT: KeptPartitions = { initializing: new Map(), initialized: new Map(), deleting: new Map() };

type ByTopic = ReadonlyMap<TopicId, NamedPartitions>;

/** Partitions with those of another map. */
function withAll(known: ByTopic, more: ByTopic): ByTopic {
  const all = new Map(known);
  for (const [topic, { name, partitions }] of more) {
    all.set(topic, { name, partitions: new Set([...(known.get(topic)?.partitions ?? []), ...partitions]) });
  }
  return all;
}

const withoutTopics = <T>(known: ReadonlyMap<TopicId, T>, topics: ReadonlySet<TopicId>): ReadonlyMap<TopicId, T> =>
  new Map([...known].filter(([topic]) => !topics.has(topic)));

/** The group's coordinator is about to have states begun for these partitions. */
export const withInitializing = (kept: KeptPartitions, more: ByTopic): KeptPartitions => ({
  ...kept,
  initializing: withAll(kept.initializing, more),
});

/** There are states for these partitions. */
export function withInitialized(kept: KeptPartitions, more: ByTopic): KeptPartitions {
  const initializing = new Map(kept.initializing);
  for (const [topic, { partitions }] of more) {
    const known = initializing.get(topic);
    if (known === undefined) continue;
    const left = [...known.partitions].filter((partition) => !partitions.has(partition));
    if (left.length === 0) initializing.delete(topic);
    else initializing.set(topic, { ...known, partitions: new Set(left) });
  }
  return { ...kept, initializing, initialized: withAll(kept.initialized, more) };
}

/** The states of these topics are about to be deleted. */
export function withDeleting(kept: KeptPartitions, topics: ReadonlyMap<TopicId, string>): KeptPartitions {
  const ids = new Set(topics.keys());
  return {
    initializing: withoutTopics(kept.initializing, ids),
    initialized: withoutTopics(kept.initialized, ids),
    deleting: new Map([...kept.deleting, ...topics]),
  };
}

/** There is nothing more to say of these topics. */
export const without = (kept: KeptPartitions, topics: ReadonlySet<TopicId>): KeptPartitions => ({
  initializing: withoutTopics(kept.initializing, topics),
  initialized: withoutTopics(kept.initialized, topics),
  deleting: withoutTopics(kept.deleting, topics),
});

export const isKept = ({ initializing, initialized, deleting }: KeptPartitions, topic: TopicId): boolean =>
  initializing.has(topic) || initialized.has(topic) || deleting.has(topic);
