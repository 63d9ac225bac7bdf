import { sumOf } from "#base/partial-sum.ts";
import { type GroupPosition, type LagQuery, partitionLag } from "#protocol/lag.ts";
import type { TopicBounds } from "../handlers/shared/log-bounds.ts";
import type { GroupLag } from "../http/group-metrics.ts";

/** The positions of a group in the partitions of one topic. Null: the position could not be read. */
export interface TopicPositions {
  readonly group: string;
  readonly topic: string;
  readonly positions: ReadonlyMap<number, GroupPosition | null>;
}

/**
 * One query for each partition, however many groups read it.
 * @param shared  The partitions of share groups, whose positions are read later.
 */
export function lagQueriesOf(
  committed: Iterable<TopicPositions>,
  shared: Iterable<Omit<LagQuery, "from">>,
): LagQuery[] {
  const lowest = new Map<string, Map<number, number>>();
  const add = (topic: string, { partition, from }: Omit<LagQuery, "topic">): void => {
    const ofTopic = lowest.get(topic) ?? new Map<number, number>();
    lowest.set(topic, ofTopic.set(partition, Math.min(from, ofTopic.get(partition) ?? from)));
  };
  for (const { topic, positions } of committed) {
    for (const [partition, position] of positions) {
      if (position !== null && position.offset >= 0) add(topic, { partition, from: position.offset });
    }
  }
  for (const { topic, partition } of shared) add(topic, { partition, from: 0 });
  return [...lowest].flatMap(([topic, ofTopic]) =>
    [...ofTopic].map(([partition, from]) => ({ topic, partition, from })),
  );
}

/** The lag of each group in each topic in which it has a position, the greatest first. */
export function lagsOf(all: Iterable<TopicPositions>, bounds: TopicBounds): GroupLag[] {
  const lags: GroupLag[] = [];
  for (const { group, topic, positions } of all) {
    const parts: (number | null)[] = [];
    for (const [partition, position] of positions) {
      const log = bounds.get(topic)?.get(partition);
      if (position !== null && position.offset < 0) continue;
      parts.push(position === null || log === undefined ? null : partitionLag(position, log));
    }
    const unknownPartitions = parts.filter((part) => part === null).length;
    if (parts.length > 0) lags.push({ group, topic, records: sumOf(parts).value, unknownPartitions });
  }
  return lags.sort((a, b) => (b.records ?? 0) - (a.records ?? 0));
}
