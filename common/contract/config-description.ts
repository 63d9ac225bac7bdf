import type { ConfigKey, ConfigType } from "./config-key.ts";
import { brokerConfigKeys, groupConfigKeys, topicConfigKeys } from "./config-keys.ts";
import { type BrokerConfigLayers, brokerValue, type ConfigMap, topicValue } from "./config-values.ts";
import { groupValue } from "./group-limits.ts";
import { REMOTE_STORAGE_KEY } from "./tiering-conflict.ts";

/** Where a value comes from, by Kafka's numbers. */
export const configSources = {
  topic: 1,
  dynamicBroker: 2,
  dynamicDefaultBroker: 3,
  staticBroker: 4,
  default: 5,
  group: 8,
} as const;
export type ConfigSource = (typeof configSources)[keyof typeof configSources];

export interface ConfigSetting {
  readonly name: string;
  readonly value: string;
  readonly source: ConfigSource;
}

/** One key, as DescribeConfigs shows it. */
export interface DescribedConfig extends ConfigSetting {
  readonly key: ConfigKey;
  readonly isReadOnly: boolean;
  /** Every setting that gives the key a value. The first one is in force. */
  readonly synonyms: readonly ConfigSetting[];
}

/**
 * Every key of a topic. Keys without a default are omitted unless they are set.
 * @param isTiered  shown for an unset `remote.storage.enable`: the default skips some topics, and never disables one.
 */
export function describeTopicConfig(
  topic: ConfigMap,
  layers: BrokerConfigLayers,
  isTiered?: boolean,
): DescribedConfig[] {
  const keys = [...topicConfigKeys.values()];
  return keys
    .filter(({ name, defaultValue }) => defaultValue !== null || topic[name] !== undefined)
    .map((key) => {
      const synonyms = [...ownSetting(key, topic, configSources.topic), ...settingsOfBrokers(key, layers)];
      const source = synonyms[0]?.source ?? configSources.default;
      const isState = key.name === REMOTE_STORAGE_KEY && isTiered !== undefined && source !== configSources.topic;
      const value = isState ? String(isTiered) : topicValue(key.name, topic, layers);
      return { key, name: key.name, value, source, isReadOnly: false, synonyms };
    });
}

/** Every key of a group. */
export function describeGroupConfig(group: ConfigMap, layers: BrokerConfigLayers): DescribedConfig[] {
  return [...groupConfigKeys.values()].map((key) => {
    const { name, defaultValue } = key;
    const ofBrokers = settingsOfBrokers(key, layers);
    const others = ofBrokers.length > 0 ? ofBrokers : [{ name, value: defaultValue!, source: configSources.default }];
    const synonyms = [...ownSetting(key, group, configSources.group), ...others];
    return {
      key,
      name,
      value: groupValue(name, group, layers),
      source: synonyms[0]!.source,
      isReadOnly: false,
      synonyms,
    };
  });
}

const ownSetting = ({ name }: ConfigKey, own: ConfigMap, source: ConfigSource): ConfigSetting[] =>
  own[name] === undefined ? [] : [{ name, value: own[name], source }];

const settingsOfBrokers = ({ synonyms }: ConfigKey, layers: BrokerConfigLayers): ConfigSetting[] =>
  synonyms.flatMap(({ key }) => brokerSettings(key, layers));

/** Every key of one broker; or, with `broker` "", the keys that are set dynamically for all brokers. */
export function describeBrokerConfig(broker: string, layers: BrokerConfigLayers): DescribedConfig[] {
  const keys = [...brokerConfigKeys.values()];
  if (broker === "") {
    return keys
      .filter((key) => layers.cluster[key.name] !== undefined)
      .map((key) => {
        const setting = {
          name: key.name,
          value: layers.cluster[key.name]!,
          source: configSources.dynamicDefaultBroker,
        };
        return { ...setting, key, isReadOnly: false, synonyms: [setting] };
      });
  }
  return keys.map((key) => {
    const names = key.synonyms.length > 0 ? key.synonyms.map((synonym) => synonym.key) : [key.name];
    const settings = names.flatMap((name) => brokerSettings(name, layers));
    const source = settings[0]?.source ?? configSources.default;
    const isReadOnly = key.update === "readOnly";
    return { key, name: key.name, value: brokerValue(key.name, layers), source, isReadOnly, synonyms: settings };
  });
}

/** Kafka's numbers for types. */
export const configTypeNumbers: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  long: 5,
  double: 6,
  list: 7,
};

function brokerSettings(name: string, layers: BrokerConfigLayers): ConfigSetting[] {
  const settings: ConfigSetting[] = [];
  const add = (value: string | null | undefined, source: ConfigSource): void => {
    if (value !== undefined && value !== null) settings.push({ name, value, source });
  };
  add(layers.broker[name], configSources.dynamicBroker);
  add(layers.cluster[name], configSources.dynamicDefaultBroker);
  add(layers.static[name], configSources.staticBroker);
  add(layers.defaults?.[name] ?? brokerConfigKeys.get(name)?.defaultValue, configSources.default);
  return settings;
}
