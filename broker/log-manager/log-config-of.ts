import { type ConfigMap, effectiveTopicConfig, type TopicConfig } from "#contract/config-values.ts";
import { withFixedConfig } from "#contract/internal-topics.ts";
import type { MetadataRows, TopicRow } from "#contract/rows.ts";
import { isLimitedByBudget } from "#contract/tenant-storage.ts";
import type { EffectiveConfig } from "../context/effective-config.ts";
import type { LogConfig } from "../storage/log-config.ts";

/** Stands for a topic that the metadata does not know (yet): nothing is set on it. */
const UNKNOWN_TOPIC = { topicId: "", name: "", config: {}, partitionCount: 0 } as unknown as TopicRow;

/** EffectiveConfig creates another TopicConfig whenever a topic's row changes. */
const logConfigs = new WeakMap<TopicConfig, LogConfig>();

function withTiering(config: TopicConfig, { tiering }: TopicRow): LogConfig {
  if (tiering?.isEnabled !== true) return { ...config, tiering: null };
  const { localRetentionMs, localRetentionBytes, isRemoteCopyDisabled: isCopyDisabled } = config;
  const lag = { copyLagMs: config.remoteCopyLagMs, copyLagBytes: config.remoteCopyLagBytes };
  return { ...config, tiering: { localRetentionMs, localRetentionBytes, isCopyDisabled, ...lag } };
}

/** Deleted segments do not count towards a storage budget, so their files must not stay longer than Kafka's default. */
const BUDGET_DELETE_DELAY_MS_MAX = 60_000;

function withBudget(config: LogConfig, topic: TopicRow): LogConfig {
  if (topic.budget === undefined) return config;
  const segmentBytes = Math.min(config.segmentBytes, topic.budget.segmentBytes);
  const fileDeleteDelayMs = Math.min(config.fileDeleteDelayMs, BUDGET_DELETE_DELAY_MS_MAX);
  return { ...config, segmentBytes, fileDeleteDelayMs, ...(isLimitedByBudget(topic) && { isRetentionUrgent: true }) };
}

function withRow(config: TopicConfig, topic: TopicRow): LogConfig {
  const ofLog = withBudget(withTiering(config, topic), topic);
  return topic.isRetentionPaused ? { ...ofLog, retentionMs: -1, retentionBytes: -1, keepsTombstones: true } : ofLog;
}

/** A topic's configuration, as its partitions' logs use it: the same object until something changes. */
export function logConfigOf(config: EffectiveConfig, topic: TopicRow = UNKNOWN_TOPIC): LogConfig {
  const ofTopic = config.ofTopic(topic);
  const ofLog = logConfigs.get(ofTopic) ?? withRow(ofTopic, topic);
  logConfigs.set(ofTopic, ofLog);
  return ofLog;
}

/**
 * The same before the controller sent this process any metadata: from the rows that an earlier process of this broker
 * stored. Recovery must already sync everything where `flush.messages=1` applied. It assumes the synced
 * default, because the stored rows may be older than the upgrade of the last broker.
 */
export function earlierLogConfigs(
  rows: MetadataRows | null,
  of: { broker: string; static: ConfigMap },
): (topic: string) => LogConfig {
  // The function that is returned must not keep all rows alive.
  const brokerConfigs = rows?.brokerConfigs ?? [];
  const set = (broker: string): ConfigMap =>
    brokerConfigs.find((row) => row.broker === broker)?.config ?? UNKNOWN_TOPIC.config;
  const layers = { broker: set(of.broker), cluster: set(""), static: of.static };
  const ofTopics = new Map(rows?.topics.map((row) => [row.name, row]));
  // Most topics set the same: they share one object.
  const known = new Map<string, LogConfig>();
  return (topic) => {
    const row = ofTopics.get(topic) ?? UNKNOWN_TOPIC;
    const own = withFixedConfig(topic, row.config);
    const key = JSON.stringify([own, row.tiering?.isEnabled, row.isRetentionPaused, row.budget]);
    const config = known.get(key) ?? withRow(effectiveTopicConfig(own, layers), row);
    known.set(key, config);
    return config;
  };
}
