/*
 * What a request names several times is answered once. Otherwise a request of some kilobytes that repeats a large topic
 * or group would have an answer of gigabytes. Everything else keeps its place: some clients read answers by position.
 */

/** Without the items whose key an earlier one has. Those with the key `null` all stay. */
export function askedOnce<T>(items: readonly T[], keyOf: (item: T) => string | null): T[] {
  const seen = new Set<string>();
  return items.filter((item) => {
    const key = keyOf(item);
    return key === null || isNew(seen, key);
  });
}

/** The same topics, without the partitions that were named before. */
export function partitionsAskedOnce<T extends { readonly partitionIndexes: readonly number[] }>(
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
