/*
 * What a request names several times is answered once. Otherwise a request of some kilobytes that repeats a large topic
 * or group would have an answer of gigabytes.
 */

/** One item for each key, in their order. `merge` gets those that share a key; left out, the first counts. */
export const askedOnce = <T>(
  items: readonly T[],
  keyOf: (item: T) => string | null,
  merge = (same: readonly T[]): T => same[0]!,
): T[] => Array.from(Map.groupBy(items, keyOf).values(), merge);

/** Each topic once, with each of its partitions once. */
export const partitionsAskedOnce = <T extends { readonly partitionIndexes: readonly number[] }>(
  topics: readonly T[],
  keyOf: (topic: T) => string,
): T[] =>
  askedOnce(topics, keyOf, (same) => ({
    ...same[0]!,
    partitionIndexes: [...new Set(same.flatMap(({ partitionIndexes }) => partitionIndexes))],
  }));
