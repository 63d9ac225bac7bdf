import { saturated } from "#contract/config-text.ts";
import { isInternalTopic, isUserTopic } from "#contract/internal-topics.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import type { TopicRow } from "#contract/rows.ts";

/** Numbers of user topics. They follow every change, so that no decision reads all topics to find a synced one. */
export interface FlushCounts {
  /** Topics that set `flush.messages=1`. */
  readonly synced: number;
  /** Topics that do not set the key, and so have the cluster's default. */
  readonly unset: number;
}

export const NO_FLUSH_COUNTS: FlushCounts = { synced: 0, unset: 0 };

/** Counts a topic in, or out. */
export function withCounted(counts: FlushCounts, topic: TopicRow | undefined, step: 1 | -1): FlushCounts {
  if (topic === undefined || (isInternalTopic(topic.name) && !isUserTopic(topic))) return counts;
  const own = topic.config[FLUSH_MESSAGES_KEY];
  if (own === undefined) return { ...counts, unset: counts.unset + step };
  return saturated(own) === 1 ? { ...counts, synced: counts.synced + step } : counts;
}
