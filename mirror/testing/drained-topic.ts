import type { TopicId } from "#base/ids.ts";
import type { MirroredPartition, MirroredTopic } from "../../client/admin/mirror-status.ts";

/** A draining topic with one partition, which has all 10 records of the source unless `changes` say otherwise. */
export const drainedTopic = (changes: Partial<MirroredPartition> = {}): MirroredTopic => ({
  name: "orders",
  topicId: "local" as TopicId,
  partitionCount: 1,
  mirror: { sourceClusterId: "old", sourceTopicId: "first" as TopicId, state: "draining" },
  copiedConfig: {},
  partitions: [
    {
      partition: 0,
      logStart: 0,
      logEnd: 10,
      highWatermark: 10,
      sourceHighWatermark: 10,
      lagRecords: 0,
      lagMs: 0,
      heartbeatAgeMs: 500,
      hasOpenTransaction: false,
      ...changes,
    },
  ],
});
