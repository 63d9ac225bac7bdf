import { type BrokerConfigLayers, NO_BROKER_CONFIG } from "./config-values.ts";
import { PROTECTING_KEYS, type ProtectingKey, protectingValues, retainsLess } from "./record-deletion-risk.ts";
import type { TopicRow } from "./rows.ts";

/*
 * The settings that protect a topic's records outlive a change of its owner (docs/adr/0034). They are stored in
 * `copiedConfig`, because no operator since 0.4.0 resets a key that is listed there.
 */

/** Whether the topic is mirrored or promoted, so that `copiedConfig` has the settings of its source. */
export const hasSource = ({ mirror, closedLogs }: TopicRow): boolean =>
  mirror !== undefined || closedLogs !== undefined;

function protectsRecords({ config }: TopicRow, key: ProtectingKey, defaults: readonly BrokerConfigLayers[]): boolean {
  const own = config[key];
  if (own === undefined) return false;
  const before = { [key]: own };
  return defaults.some((layers) => {
    const after = protectingValues({}, layers);
    // The brokers may not have a changed default yet, so a value that equals it is compared with Kafka's default.
    return retainsLess(key, { before, after: after[key] === own ? protectingValues({}, NO_BROKER_CONFIG) : after });
  });
}

/**
 * Keeps each of the topic's own settings that retains more than a default.
 * @param defaults  the configuration of every broker that may have other defaults.
 * @returns the same row if nothing changes.
 */
export function withKeptConfig(topic: TopicRow, defaults: readonly BrokerConfigLayers[]): TopicRow {
  const { config, copiedConfig = {} } = topic;
  const added = PROTECTING_KEYS.filter((key) => !(key in copiedConfig) && protectsRecords(topic, key, defaults));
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
  if (hasSource(topic) || !keys.some((key) => Object.hasOwn(copiedConfig, key))) return topic;
  const left = Object.entries(copiedConfig).filter(([key]) => !keys.includes(key));
  return left.length === 0 ? row : { ...row, copiedConfig: Object.fromEntries(left) };
}
