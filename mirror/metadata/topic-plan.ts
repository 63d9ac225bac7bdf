import { NO_TOPIC_ID } from "#base/ids.ts";
import { canonicalTopicConfig, validateTopicConfig } from "#contract/config-validation.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { isReservedTopic } from "#contract/internal-topics.ts";
import { promotionKey, type SourceTopic } from "#contract/mirror.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import type { MirroredTopic, MirrorStatus } from "../../client/admin/mirror-status.ts";

/** With the local default in place of one of these, the target could delete records that the source keeps. */
const REQUIRED_KEYS = ["cleanup.policy", "retention.bytes", "retention.ms"];
const TIMESTAMP_LIMITS = ["message.timestamp.after.max.ms", "message.timestamp.before.max.ms"];
/** Kafka before 3.6 has this key in place of both timestamp limits. */
const OLD_TIMESTAMP_LIMIT = "message.timestamp.difference.max.ms";

/** Replication, flush and tiering settings describe a cluster rather than its data, and stay local. */
export const COPIED_KEYS: readonly string[] = [
  ...REQUIRED_KEYS,
  ...TIMESTAMP_LIMITS,
  "compression.type",
  "delete.retention.ms",
  "max.compaction.lag.ms",
  "max.message.bytes",
  "message.timestamp.type",
  "min.cleanable.dirty.ratio",
  "min.compaction.lag.ms",
  "segment.bytes",
  "segment.ms",
];

export const DESCRIBED_KEYS: readonly string[] = [...COPIED_KEYS, OLD_TIMESTAMP_LIMIT];

export const isSelectedTopic = (patterns: readonly string[], topic: { name: string; isInternal: boolean }): boolean =>
  !topic.isInternal && !isReservedTopic(topic.name) && matchesAny(patterns, topic.name);

export interface CopiedConfig {
  /** Null if the topic must not be mirrored, because its retention is unknown. */
  readonly config: ConfigMap | null;
  /** One line for each value that cannot be copied. */
  readonly problems: readonly string[];
}

/** The settings to copy, out of a topic's effective settings at the source. */
export function copiedConfigOf(effective: ConfigMap): CopiedConfig {
  const config: Record<string, string> = {};
  const problems: string[] = [];
  for (const key of COPIED_KEYS) {
    const value = effective[key] ?? (TIMESTAMP_LIMITS.includes(key) ? effective[OLD_TIMESTAMP_LIMIT] : undefined);
    if (value === undefined) {
      if (REQUIRED_KEYS.includes(key)) problems.push(`the source does not report ${key}`);
      continue;
    }
    const problem = validateTopicConfig({ [key]: value });
    if (problem === null) config[key] = value;
    else problems.push(problem);
  }
  return { config: REQUIRED_KEYS.every((key) => key in config) ? canonicalTopicConfig(config) : null, problems };
}

type Identity = Omit<SourceTopic, "config">;

/** The source's topics that are still followed: not promoted, closing or failed, and not re-created at the source. */
export function followedTopics<T extends Identity>(sources: readonly T[], status: MirrorStatus): T[] {
  const promoted = new Set(status.promotions.map(promotionKey));
  const mirrors = new Map(status.topics.map(({ name, mirror }) => [name, mirror]));
  return sources.filter((source) => {
    if (promoted.has(promotionKey(source))) return false;
    const mirror = mirrors.get(source.name) ?? null;
    // The controller rejects a mirror of another cluster, and its message is logged.
    if (mirror === null || mirror.sourceClusterId !== source.sourceClusterId) return true;
    return mirror.sourceTopicId === source.sourceTopicId && mirror.state !== "closing" && !mirror.failure;
  });
}

/** The source had no topic ids when mirroring started. Records are still copied then, so the topic does not fail. */
export const hasGainedTopicId = (source: Identity, local: MirroredTopic | undefined): boolean =>
  local?.mirror?.sourceClusterId === source.sourceClusterId &&
  local.mirror.sourceTopicId === NO_TOPIC_ID &&
  source.sourceTopicId !== NO_TOPIC_ID;

/** Whether mirroring `source` again would change nothing. */
export function isUpToDate(source: SourceTopic, local: MirroredTopic | undefined): boolean {
  if (!local?.mirror || local.mirror.state === "checking") return false;
  if (local.mirror.sourceClusterId !== source.sourceClusterId) return false;
  const isCopied = COPIED_KEYS.every((key) => source.config[key] === local.copiedConfig[key]);
  return isCopied && local.partitionCount >= source.partitionCount;
}
