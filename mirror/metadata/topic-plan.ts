import { NO_TOPIC_ID } from "#base/ids.ts";
import { canonicalTopicConfig, lagProblem, validateTopicConfig } from "#contract/config-validation.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { isReservedTopic } from "#contract/internal-topics.ts";
import { LONG_MAX } from "#contract/keys/constants.ts";
import { DEAD_LETTER_ENABLE_KEY } from "#contract/keys/dead-letter-keys.ts";
import { isSameTopicId, type PromotionRow, type SourceTopic } from "#contract/mirror.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import type { MirroredTopic, MirrorStatus } from "../../client/admin/mirror-status.ts";

/** The values that delete nothing. With a local default, the target could delete records that the source keeps. */
const SAFE_RETENTION: ConfigMap = { "cleanup.policy": "", "retention.bytes": "-1", "retention.ms": "-1" };
const SAFE_COMPACTION: ConfigMap = { "delete.retention.ms": LONG_MAX, "min.compaction.lag.ms": LONG_MAX };
/** The copy loop sends a heartbeat every second. */
const HEARTBEAT_AGE_MS_MAX = 5000;
const TIMESTAMP_LIMITS = ["message.timestamp.after.max.ms", "message.timestamp.before.max.ms"];
/** Kafka before 3.6 has this key in place of both timestamp limits. */
const OLD_TIMESTAMP_LIMIT = "message.timestamp.difference.max.ms";

/**
 * Replication, flush and tiering settings describe a cluster rather than its data, and stay local. Only
 * `flush.messages=1` is copied, as `SourceTopic.isSynced`.
 */
export const COPIED_KEYS: readonly string[] = [
  ...Object.keys(SAFE_RETENTION),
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

export const DESCRIBED_KEYS: readonly string[] = [
  ...COPIED_KEYS,
  OLD_TIMESTAMP_LIMIT,
  DEAD_LETTER_ENABLE_KEY,
  FLUSH_MESSAGES_KEY,
];

export const isSelectedTopic = (patterns: readonly string[], topic: { name: string; isInternal: boolean }): boolean =>
  !topic.isInternal && !isReservedTopic(topic.name) && matchesAny(patterns, topic.name);

export interface CopiedConfig {
  readonly config: ConfigMap;
  /** One line for each value that cannot be copied, which says what applies in its place. */
  readonly problems: readonly string[];
}

const settingOf = (effective: ConfigMap, key: string): string | undefined =>
  effective[key] ?? (TIMESTAMP_LIMITS.includes(key) ? effective[OLD_TIMESTAMP_LIMIT] : undefined);

export const omitsSettings = (effective: ConfigMap): boolean =>
  COPIED_KEYS.some((key) => settingOf(effective, key) === undefined);

/** The settings to copy, out of a topic's effective settings at the source. `before` are those copied so far. */
export function copiedConfigOf(effective: ConfigMap, before: ConfigMap = {}): CopiedConfig {
  const config: Record<string, string> = {};
  const problems: string[] = [];
  const isCompacted = effective["cleanup.policy"]?.includes("compact") === true;
  for (const key of COPIED_KEYS) {
    const value = settingOf(effective, key);
    const safe = SAFE_RETENTION[key] ?? (isCompacted || value !== undefined ? SAFE_COMPACTION[key] : undefined);
    if (value === undefined && safe === undefined) continue;
    const problem = value === undefined ? `the source does not report ${key}` : validateTopicConfig({ [key]: value });
    const copied = problem === null ? value : safe;
    if (copied !== undefined) config[key] = copied;
    const outcome =
      safe === undefined ? "the setting is not copied" : `the mirror uses "${safe}", which deletes nothing`;
    if (problem !== null) problems.push(`${problem}; ${outcome}`);
  }
  // Kafka before 4.4 lacks this key. Its default is the same everywhere, and is copied only to revoke an opt-in.
  const optIn = effective[DEAD_LETTER_ENABLE_KEY] ?? "false";
  if (optIn === "true" || DEAD_LETTER_ENABLE_KEY in before) config[DEAD_LETTER_ENABLE_KEY] = optIn;
  if (lagProblem(config) !== null) {
    config["max.compaction.lag.ms"] = LONG_MAX;
    problems.push(`max.compaction.lag.ms is below min.compaction.lag.ms; the mirror uses "${LONG_MAX}"`);
  }
  return { config: canonicalTopicConfig(config), problems };
}

type Identity = Omit<SourceTopic, "config">;

const isPromotionOf = (source: Identity, { sourceClusterId, sourceTopicId }: PromotionRow): boolean =>
  isSameTopicId(sourceTopicId, source.sourceTopicId) &&
  (sourceClusterId === source.sourceClusterId ||
    (sourceTopicId !== NO_TOPIC_ID && source.sourceTopicId !== NO_TOPIC_ID));

/**
 * The source's topics that are still followed: not promoted, closing or failed, and not re-created at the source. A
 * mirrored topic keeps the source topic id of its row, also if the source has gained topic ids since.
 */
export function followedTopics<T extends Identity>(sources: readonly T[], status: MirrorStatus): T[] {
  const promotions = Map.groupBy(status.promotions, ({ name }) => name);
  const mirrors = new Map(status.topics.map(({ name, mirror }) => [name, mirror]));
  return sources.flatMap((source) => {
    const mirror = mirrors.get(source.name) ?? null;
    // The controller rejects a mirror of another cluster, and its message is reported.
    if (mirror === null || mirror.sourceClusterId !== source.sourceClusterId) {
      return promotions.get(source.name)?.some((row) => isPromotionOf(source, row)) === true ? [] : [source];
    }
    const { sourceTopicId, state, failure } = mirror;
    if (state === "checking") return [source];
    const isFollowed = isSameTopicId(sourceTopicId, source.sourceTopicId) && state !== "closing" && !failure;
    return isFollowed ? [{ ...source, sourceTopicId }] : [];
  });
}

/**
 * Without a topic id, the name may belong to a re-created topic, whose retention would delete the copied records. A
 * recent heartbeat shows that the copy loop has compared the logs.
 */
export const mayBeAnotherTopic = (source: Identity, local: MirroredTopic | undefined): boolean =>
  local?.mirror?.sourceClusterId === source.sourceClusterId &&
  local.mirror.sourceTopicId === NO_TOPIC_ID &&
  local.mirror.state !== "checking" &&
  !local.partitions.some((one) => one.sourceHighWatermark !== null && one.heartbeatAgeMs < HEARTBEAT_AGE_MS_MAX);

/** Whether mirroring `source` again would change nothing. */
export function isUpToDate(source: SourceTopic, local: MirroredTopic | undefined): boolean {
  if (!local?.mirror || local.mirror.state === "checking") return false;
  if (local.mirror.sourceClusterId !== source.sourceClusterId) return false;
  if (source.isSynced === true && local.flushMessages === "") return false;
  const isCopied = Object.entries(source.config).every(([key, value]) => value === local.copiedConfig[key]);
  return isCopied && local.partitionCount >= source.partitionCount;
}
