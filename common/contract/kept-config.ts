import { type BrokerConfigLayers, type ConfigMap, NO_BROKER_CONFIG, topicValue } from "./config-values.ts";
import {
  DURABILITY_KEYS,
  FLUSH_MESSAGES_KEY,
  KEEPABLE_KEYS,
  type KeepableKey,
  protectsLess,
  syncsEachRecord,
} from "./record-protection.ts";
import type { TopicRow } from "./rows.ts";
import { UNSYNCED } from "./sync-default.ts";
import { REMOTE_STORAGE_KEY } from "./tiering-conflict.ts";

/*
 * The settings that protect a topic's records outlive a change of its owner (docs/adr/0034). They are stored in
 * `copiedConfig`, because no operator since 0.4.0 resets a key that is listed there.
 */

/** Whether the topic is mirrored or promoted, so that `copiedConfig` has the settings of its source. */
export const hasSource = ({ mirror, closedLogs }: TopicRow): boolean =>
  mirror !== undefined || closedLogs !== undefined;

/** These keys describe the local replicas. In `copiedConfig` they are kept settings, never those of a source. */
const LOCAL_KEYS: readonly string[] = [...DURABILITY_KEYS, REMOTE_STORAGE_KEY];

/** The part of `copiedConfig` that stands for the settings of the topic's source; empty if it has no source. */
export const sourceConfigOf = (topic: TopicRow): ConfigMap =>
  hasSource(topic)
    ? Object.fromEntries(Object.entries(topic.copiedConfig ?? {}).filter(([key]) => !LOCAL_KEYS.includes(key)))
    : {};

/**
 * A mirrored topic keeps `flush.messages=1` without an entry in `copiedConfig`. After a rollback to 0.7.0, a mirror
 * would send that entry back, and the controller would refuse to resume the topic.
 */
export const isKeptByMirror = ({ mirror, config }: TopicRow, key: string): boolean =>
  key === FLUSH_MESSAGES_KEY && mirror !== undefined && mirror.state !== "checking" && syncsEachRecord(config);

/** For a promotion: lists the setting that `isKeptByMirror` has kept so far. */
export const withListedSync = (topic: TopicRow): TopicRow =>
  isKeptByMirror(topic, FLUSH_MESSAGES_KEY)
    ? { ...topic, copiedConfig: { ...topic.copiedConfig, [FLUSH_MESSAGES_KEY]: "1" } }
    : topic;

function protectsRecords({ config }: TopicRow, key: KeepableKey, defaults: readonly BrokerConfigLayers[]): boolean {
  const own = config[key];
  if (own === undefined) return false;
  return defaults.some((layers) => {
    const value = topicValue(key, {}, layers);
    // The brokers may not have a changed default yet, so a value that equals it is compared with Kafka's default.
    const after = value === own ? topicValue(key, {}, { ...NO_BROKER_CONFIG, defaults: UNSYNCED }) : value;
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
  const added = KEEPABLE_KEYS.filter(
    (key) => !(key in copiedConfig) && !isKeptByMirror(topic, key) && protectsRecords(topic, key, defaults),
  );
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
