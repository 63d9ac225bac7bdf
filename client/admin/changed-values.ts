/* Predicts the effective values after a change of configs, from the synonyms that DescribeConfigs lists. */
import { type ConfigSource, configSources } from "#contract/config-description.ts";
import { type ConfigMap, topicValue } from "#contract/config-values.ts";
import {
  defaultKeysOf,
  type EffectiveChange,
  PROTECTING_KEYS,
  type ProtectingKey,
} from "#contract/record-deletion-risk.ts";
import { REMOTE_STORAGE_KEY } from "#contract/tiering-conflict.ts";
import type { ConfigChanges, ConfigEntry } from "./config-requests.ts";

type Synonym = ConfigEntry["synonyms"][number];

/** Valid changes, and the level at which they are made. */
interface ScopedChanges {
  readonly changes: ConfigChanges;
  readonly source: ConfigSource;
}

/** Undefined without a synonym: Apache Kafka does not list every default. */
function valueOf(key: ProtectingKey, synonyms: readonly Synonym[]): string | undefined {
  if (synonyms.length === 0) return undefined;
  const layer = (level: ConfigSource): ConfigMap =>
    Object.fromEntries(
      synonyms.flatMap(({ name, value, source }) => (source === level && value !== null ? [[name, value]] : [])),
    );
  return topicValue(key, layer(configSources.topic), {
    broker: layer(configSources.dynamicBroker),
    cluster: layer(configSources.dynamicDefaultBroker),
    static: { ...layer(configSources.default), ...layer(configSources.staticBroker) },
  });
}

/** Null if the changes leave the key's synonyms as they are. */
function changedSynonyms(key: ProtectingKey, synonyms: readonly Synonym[], scoped: ScopedChanges): Synonym[] | null {
  const { source } = scoped;
  const changes = new Map(scoped.changes.filter(([name]) => name === key || defaultKeysOf(key).includes(name)));
  const kept = synonyms.filter((one) => one.source !== source || !changes.has(one.name));
  const added = [...changes].flatMap(([name, value]) => (value === null ? [] : [{ name, value, source }]));
  return added.length === 0 && kept.length === synonyms.length ? null : [...kept, ...added];
}

/**
 * The values of the protecting keys before and after the changes. An unknown value is absent.
 * @param entries  With synonyms: a topic's configs, or a broker's for the defaults of its topics.
 */
export function changedValues(entries: readonly ConfigEntry[], scoped: ScopedChanges): EffectiveChange {
  const isTopic = scoped.source === configSources.topic;
  const before: Record<string, string> = {};
  const after: Record<string, string> = {};
  // A tiered topic stays tiered when the default is turned off.
  for (const key of PROTECTING_KEYS.filter((one) => isTopic || one !== REMOTE_STORAGE_KEY)) {
    const entry = entries.find(({ name }) => name === (isTopic ? key : defaultKeysOf(key)[0]));
    const synonyms = entry?.synonyms ?? [];
    const changed = changedSynonyms(key, synonyms, scoped);
    const from = entry?.value ?? valueOf(key, synonyms);
    const to = changed === null ? from : valueOf(key, changed);
    if (from !== undefined) before[key] = from;
    if (to !== undefined) after[key] = to;
  }
  return { before, after };
}
