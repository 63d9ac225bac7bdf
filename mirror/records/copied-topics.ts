import type { TopicId } from "#base/ids.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import { isInShard, type MirrorSettings } from "../settings.ts";
import type { CopiedTopic } from "./copied-topic.ts";
import { PartitionCopy } from "./partition-copy.ts";

/** Kafka's default. */
const DELETE_RETENTION_MS = 86_400_000;

export interface TopicCopy {
  readonly topic: CopiedTopic;
  /** This shard's partitions, by number. */
  readonly partitions: Map<number, PartitionCopy>;
  /** The topic has failed. It stays until the target's row says so too. */
  isStopped: boolean;
}

/** Whether leaders accept batches for the topic, and the patterns select it. */
export const isCopied = ({ name, mirror }: MirroredTopic, settings: MirrorSettings): boolean =>
  (mirror?.state === "copying" || mirror?.state === "draining") &&
  mirror.failure === undefined &&
  matchesAny(settings.topics, name);

const deleteRetentionMsOf = (config: ConfigMap): number | null =>
  config["cleanup.policy"]?.includes("compact") ? Number(config["delete.retention.ms"] ?? DELETE_RETENTION_MS) : null;

export function stopTopic(copy: TopicCopy): void {
  copy.isStopped = true;
  for (const partition of copy.partitions.values()) partition.stop();
}

/** Makes `copies` follow the target's rows. Returns whether partitions were added. */
export function followRows(
  copies: Map<TopicId, TopicCopy>,
  rows: readonly MirroredTopic[],
  settings: MirrorSettings,
): boolean {
  const ids = new Set(rows.map(({ topicId }) => topicId));
  for (const [topicId, copy] of copies) {
    if (ids.has(topicId)) continue;
    stopTopic(copy);
    copies.delete(topicId);
  }
  let hasGrown = false;
  for (const { name, topicId, mirror, partitionCount, copiedConfig } of rows) {
    const { topic, partitions, isStopped } = copies.get(topicId) ?? {
      topic: { name, topicId, sourceTopicId: mirror!.sourceTopicId, partitionCount: 0, deleteRetentionMs: null },
      partitions: new Map<number, PartitionCopy>(),
      isStopped: false,
    };
    if (isStopped) continue;
    if (!copies.has(topicId)) copies.set(topicId, { topic, partitions, isStopped });
    topic.deleteRetentionMs = deleteRetentionMsOf(copiedConfig);
    for (; topic.partitionCount < partitionCount; topic.partitionCount++) {
      const partition = topic.partitionCount;
      if (isInShard(settings.shard, { topic: name, partition }))
        partitions.set(partition, new PartitionCopy(topic, partition));
      hasGrown = true;
    }
  }
  return hasGrown;
}
