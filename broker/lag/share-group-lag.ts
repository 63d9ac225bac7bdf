import { NO_EPOCH, NO_OFFSET, type TopicId } from "#base/ids.ts";
import type { GroupLag } from "../groups/group-lag.ts";
import { partitionLag, type TopicBounds } from "../groups/partition-lag.ts";
import type { BrokerContext } from "../context/context.ts";

/** One partition, as one share group reads it. */
export interface SharedPartition {
  readonly group: string;
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: number;
}

/** How many records of a partition a share group has finished: all below `startOffset`, and some behind it. */
export type ShareProgress = Omit<SharedPartition, "topicId"> & {
  readonly startOffset: number;
  readonly endedCount: number;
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

/** Asks the share coordinators. What they do not tell is left out. */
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
    if (summary === null || summary.startOffset === NO_OFFSET) return [];
    return [{ group, topic, partition, startOffset: summary.startOffset, endedCount: summary.endedCount }];
  });
  return (await Promise.all(asks)).flat();
}

/** The lag of each share group in each topic. Topics without a known end are left out. */
export function shareLagsOf(progress: readonly ShareProgress[], bounds: TopicBounds): GroupLag[] {
  const lags = new Map<string, GroupLag>();
  for (const { group, topic, partition, startOffset, endedCount } of progress) {
    const log = bounds.get(topic)?.get(partition);
    if (log === undefined) continue;
    const name = JSON.stringify([group, topic]);
    const records = (lags.get(name)?.records ?? 0) + partitionLag(startOffset + endedCount, log);
    lags.set(name, { group, topic, records });
  }
  return [...lags.values()];
}
