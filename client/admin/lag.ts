import { type LagBounds, type LagQuery, partitionLag } from "#protocol/lag.ts";
import { type TopicPartition, topicPartitionKey } from "../topic-partition.ts";
import type { GroupOffset } from "./group-admin.ts";

/** One query for each of these partitions, whose bounds then serve all of these offsets. */
export function lagQueries(places: readonly TopicPartition[], offsets: readonly GroupOffset[]): LagQuery[] {
  const positions = Map.groupBy(offsets, topicPartitionKey);
  return Array.from(Map.groupBy(places, topicPartitionKey), ([key, [place]]) => {
    const all = positions.get(key)?.map(({ offset }) => Number(offset)) ?? [-1];
    return { topic: place!.topic, partition: place!.partition, from: Math.min(...all) };
  });
}

/** Null if the offset or the bounds are not known. */
export const lagAt = (committed: GroupOffset | undefined, bounds: LagBounds | null | undefined): number | null =>
  committed && bounds ? partitionLag({ ...committed, offset: Number(committed.offset) }, bounds) : null;
