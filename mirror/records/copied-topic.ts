import { NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import type { MirrorFailure } from "#contract/mirror.ts";
import type { ClusterMetadata } from "../../client/kafka-client.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { failures } from "./failures.ts";

export type TopicMetadata = ClusterMetadata["topics"][number];

/** A mirrored topic, as far as its partitions need to know it. */
export interface CopiedTopic {
  readonly name: string;
  /** The target's topic. */
  readonly topicId: TopicId;
  /** As in the target's row. `NO_TOPIC_ID` if the source had no topic ids then. */
  readonly sourceTopicId: TopicId;
  partitionCount: number;
  /** The source's `delete.retention.ms`; null unless the topic is compacted. */
  deleteRetentionMs: number | null;
}

/** The failure of `topic` if this source broker's metadata is current. Null also while the metadata has an error. */
export function identityFailure(topic: CopiedTopic, found: TopicMetadata): MirrorFailure | null {
  if (found.errorCode === kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION) return failures.topicDeleted();
  if (found.errorCode !== 0) return null;
  const hasIds = topic.sourceTopicId !== NO_TOPIC_ID && found.topicId !== NO_TOPIC_ID;
  const isOther = hasIds ? found.topicId !== topic.sourceTopicId : found.partitions.length < topic.partitionCount;
  return isOther ? failures.topicRecreated() : null;
}
