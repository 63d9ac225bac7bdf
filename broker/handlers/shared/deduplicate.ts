/*
 * Duplicate entries of a request get one response entry. Otherwise a request of a few kilobytes that repeats a large
 * topic or group would get a response of gigabytes. All other entries keep their order: some clients read responses by
 * position.
 */

/** Removes the items that have the same key as an earlier item. Items with the key `null` are all kept. */
export function deduplicated<T>(items: readonly T[], keyOf: (item: T) => string | null): T[] {
  const seen = new Set<string>();
  return items.filter((item) => {
    const key = keyOf(item);
    return key === null || isNew(seen, key);
  });
}

/** The same topics, without duplicate partitions. */
export function deduplicatedPartitions<T extends { readonly partitionIndexes: readonly number[] }>(
  topics: readonly T[],
  keyOf: (topic: T) => string,
): T[] {
  const seenByTopic = new Map<string, Set<number>>();
  return topics.map((topic) => {
    const seen = seenByTopic.get(keyOf(topic)) ?? new Set();
    seenByTopic.set(keyOf(topic), seen);
    return { ...topic, partitionIndexes: topic.partitionIndexes.filter((index) => isNew(seen, index)) };
  });
}

function isNew<T>(seen: Set<T>, value: T): boolean {
  if (seen.has(value)) return false;
  seen.add(value);
  return true;
}
