import { type ConfigMap, effectiveTopicConfig } from "#contract/config-values.ts";
import { withFixedConfig } from "#contract/internal-topics.ts";
import type { MetadataRows, TopicRow } from "#contract/rows.ts";
import type { EffectiveConfig } from "../context/effective-config.ts";
import type { LogConfig } from "../storage/log-config.ts";

/** Stands for a topic that the metadata does not know (yet): nothing is set on it. */
const UNKNOWN_TOPIC = { topicId: "", name: "", config: {}, partitionCount: 0 } as unknown as TopicRow;

/** A topic's configuration, as its partitions' logs use it: the same object until something changes. */
export const logConfigOf = (config: EffectiveConfig, topic: TopicRow | undefined): LogConfig =>
  config.ofTopic(topic ?? UNKNOWN_TOPIC);

/**
 * The same before the controller sent this process any metadata: from the rows that an earlier process of this broker
 * stored. Recovery must already sync everything where `flush.messages=1` was in force.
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
  const ofTopics = new Map(rows?.topics.map(({ name, config }) => [name, config]));
  // Most topics set the same: they share one object.
  const known = new Map<string, LogConfig>();
  return (topic) => {
    const own = withFixedConfig(topic, ofTopics.get(topic) ?? UNKNOWN_TOPIC.config);
    const key = JSON.stringify(own);
    const config = known.get(key) ?? effectiveTopicConfig(own, layers);
    known.set(key, config);
    return config;
  };
}
