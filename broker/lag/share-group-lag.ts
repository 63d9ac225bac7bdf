import { NO_EPOCH, type TopicId } from "#base/ids.ts";
import { type GroupPosition, offsetsFrom } from "#protocol/lag.ts";
import type { BrokerContext } from "../context/context.ts";
import type { TopicBounds } from "../handlers/shared/log-bounds.ts";
import type { TopicPositions } from "./group-lag.ts";

/** One partition, as one share group reads it. */
export interface SharedPartition {
  readonly group: string;
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: number;
}

/** How many records of a partition a share group has finished: all below `startOffset`, and some behind it. */
export type ShareProgress = Omit<SharedPartition, "topicId"> & {
  /** Null if the share coordinator did not return it. */
  readonly summary: { readonly startOffset: number; readonly endedCount: number } | null;
};

/** What the share groups read that this broker coordinates. */
export function* sharedPartitions({ groups, image }: BrokerContext): Generator<SharedPartition> {
  for (const led of groups.partitions) {
    for (const group of led.isLoaded ? led.ids : []) {
      for (const [topicId, { partitions }] of led.shares.find(group)?.group.kept.initialized ?? []) {
        const topic = image.topic(topicId)?.name;
        if (topic !== undefined) for (const partition of partitions) yield { group, topic, topicId, partition };
      }
    }
  }
}

/** Each group is a request of its own: thousands at once would take more memory than the groups do. */
const PARTITIONS_AT_ONCE = 500;

/** Asks the share coordinators. */
export async function shareProgress(
  broker: BrokerContext,
  shared: readonly SharedPartition[],
): Promise<readonly ShareProgress[]> {
  const progress: ShareProgress[] = [];
  for (let at = 0; at < shared.length; at += PARTITIONS_AT_ONCE) {
    progress.push(...(await progressOf(broker, shared.slice(at, at + PARTITIONS_AT_ONCE))));
  }
  return progress;
}

async function progressOf(
  { shareStore }: BrokerContext,
  shared: readonly SharedPartition[],
): Promise<readonly ShareProgress[]> {
  const asks = shared.map(async ({ group, topic, topicId, partition }) => {
    const { summary } = await shareStore.summarize({ group, topicId, partition }, NO_EPOCH);
    return { group, topic, partition, summary };
  });
  return Promise.all(asks);
}

export function sharePositions(progress: readonly ShareProgress[], bounds: TopicBounds): TopicPositions[] {
  const positionOf = ({ topic, partition, summary }: ShareProgress): GroupPosition | null => {
    if (summary === null) return null;
    const { startOffset: offset, endedCount } = summary;
    const log = bounds.get(topic)?.get(partition);
    return { offset, lag: log === undefined ? -1 : offsetsFrom(offset + endedCount, log) };
  };
  return Array.from(Map.groupBy(progress, ({ group, topic }) => `${topic} ${group}`).values(), (same) => ({
    group: same[0]!.group,
    topic: same[0]!.topic,
    positions: new Map(same.map((one) => [one.partition, positionOf(one)])),
  }));
}
