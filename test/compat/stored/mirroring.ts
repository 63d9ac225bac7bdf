import { leaderEpoch, offset } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { topicCreated, topicIdOf } from "../../../operator/adapters/kubernetes/testing/commits.ts";

/* The stored metadata of a mirrored topic, before and after its promotion. */

const source = { sourceClusterId: "old", sourceTopicId: topicIdOf(99) };
const copiedConfig = { "retention.ms": "-1" };
const topic = { topicId: topicIdOf(1), name: "topic-1", config: copiedConfig, partitionCount: 1, copiedConfig };

export const MIRRORED_ROW: TopicRow = {
  ...topic,
  mirror: { ...source, state: "closing", failure: { reason: "SourceTruncated", message: "promote it" } },
};
export const PROMOTED_ROW: TopicRow = { ...topic, closedLogs: [{ leaderEpoch: leaderEpoch(2), logEnd: offset(7) }] };
export const PROMOTION = { ...source, name: topic.name, topicId: topic.topicId, timeMs: 1000, isForced: true };

export const MIRRORING: readonly Change[] = [...topicCreated(1, 1).slice(0, -1), { kind: "topic", row: MIRRORED_ROW }];
