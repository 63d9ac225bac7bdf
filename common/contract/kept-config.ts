import { type BrokerConfigLayers, type ConfigMap, NO_BROKER_CONFIG, topicValue } from "./config-values.ts";
import { DURABILITY_KEYS, KEEPABLE_KEYS, type KeepableKey, protectsLess } from "./record-protection.ts";
import type { TopicRow } from "./rows.ts";
import { REMOTE_STORAGE_KEY } from "./tiering-conflict.ts";

/*
 * The settings that protect a topic's records outlive a change of its owner (docs/adr/0034). They are stored in
 * `copiedConfig`, because no operator since 0.4.0 resets a key that is listed there.
 */

/** Whether the topic is mirrored or promoted, so that `copiedConfig` has the settings of its source. */
export const hasSource = ({ mirror, closedLogs }: TopicRow): boolean =>
  mirror !== undefined || closedLogs !== undefined;

/** No mirror copies these keys, because they describe the local replicas. */
const LOCAL_KEYS: readonly string[] = [...DURABILITY_KEYS, REMOTE_STORAGE_KEY];

/** The part of `copiedConfig` that stands for the settings of the topic's source; empty if it has no source. */
export const sourceConfigOf = (topic: TopicRow): ConfigMap =>
  hasSource(topic)
    ? Object.fromEntries(Object.entries(topic.copiedConfig ?? {}).filter(([key]) => !LOCAL_KEYS.includes(key)))
    : {};

function protectsRecords({ config }: TopicRow, key: KeepableKey, defaults: readonly BrokerConfigLayers[]): boolean {
  const own = config[key];
  if (own === undefined) return false;
  return defaults.some((layers) => {
    const value = topicValue(key, {}, layers);
    // The brokers may not have a changed default yet, so a value that equals it is compared with Kafka's default.
    const after = value === own ? topicValue(key, {}, NO_BROKER_CONFIG) : value;
    return protectsLess(key, { before: config, after: { [key]: after } });
  });
}

/**
 * Keeps each of the topic's own settings that protects records more than a default.
 * @param defaults  the configuration of every broker that may have other defaults.
 * @returns the same row if nothing changes.
 */
export function withKeptConfig(topic: TopicRow, defaults: readonly BrokerConfigLayers[]): TopicRow {
  const { config, copiedConfig = {} } = topic;
  const added = KEEPABLE_KEYS.filter((key) => !(key in copiedConfig) && protectsRecords(topic, key, defaults));
  if (added.length === 0) return topic;
  return {
    ...topic,
    copiedConfig: { ...copiedConfig, ...Object.fromEntries(added.map((key) => [key, config[key]!])) },
  };
}

/**
 * Stops keeping these keys, except for the settings of a source.
 * @returns the same row if nothing changes.
 */
export function withoutKeptKeys(topic: TopicRow, keys: readonly string[]): TopicRow {
  const { copiedConfig = {}, ...row } = topic;
  const listed = keys.filter((key) => Object.hasOwn(copiedConfig, key));
  const released = listed.filter((key) => !hasSource(topic) || LOCAL_KEYS.includes(key));
  if (released.length === 0) return topic;
  const left = Object.entries(copiedConfig).filter(([key]) => !released.includes(key));
  return left.length === 0 ? row : { ...row, copiedConfig: Object.fromEntries(left) };
}
