import { topicConfigKeys } from "#contract/config-keys.ts";
import {
  type BrokerConfigLayers,
  brokerValue,
  type ConfigMap,
  NO_BROKER_CONFIG,
  topicValue,
} from "#contract/config-values.ts";
import { PROTECTING_KEYS } from "#contract/record-deletion-risk.ts";
import { FLUSH_KEYS, protectsLess } from "#contract/record-protection.ts";
import type { StoredSettings } from "../local/stored-settings.ts";

/** A setting that protects records. */
interface Protection {
  /** The broker keys that set it, in any unit. */
  readonly keys: readonly string[];
  isWeakened(change: { readonly before: BrokerConfigLayers; readonly after: BrokerConfigLayers }): boolean;
}

const brokerKeysOf = (topicKey: string): string[] => topicConfigKeys.get(topicKey)!.synonyms.map(({ key }) => key);

/** A group whose offsets have expired skips records. */
const OFFSETS_RETENTION_KEY = "offsets.retention.minutes";

const protections = (): Protection[] => [
  // The default of `remote.storage.enable` applies only when a topic is created.
  ...[...PROTECTING_KEYS.filter((key) => key !== "remote.storage.enable"), ...FLUSH_KEYS].map(
    (key): Protection => ({
      keys: brokerKeysOf(key),
      isWeakened: ({ before, after }) =>
        protectsLess(key, {
          before: { [key]: topicValue(key, {}, before) },
          after: { [key]: topicValue(key, {}, after) },
        }),
    }),
  ),
  {
    keys: [OFFSETS_RETENTION_KEY],
    isWeakened: ({ before, after }) =>
      Number(brokerValue(OFFSETS_RETENTION_KEY, after)) < Number(brokerValue(OFFSETS_RETENTION_KEY, before)),
  },
];

const layersOf = ({ cluster, variables }: StoredSettings): BrokerConfigLayers => ({
  ...NO_BROKER_CONFIG,
  static: { ...cluster.config, ...variables.config },
});

/**
 * The configs of the previous start's variables that stay although the next start omits them, because records would be
 * less protected without them. A variable or an edit of the Cluster replaces such a config. Every other omitted
 * variable is reset, as in Kafka's images.
 */
export function keptVariables(previous: StoredSettings, next: StoredSettings): ConfigMap {
  const change = { before: layersOf(previous), after: layersOf(next) };
  const isReplaced = (key: string): boolean =>
    key in next.variables.config ||
    (key in next.cluster.config && next.cluster.config[key] !== previous.cluster.config[key]);
  const kept = protections().filter((one) => !one.keys.some(isReplaced) && one.isWeakened(change));
  const keys = kept.flatMap((one) => one.keys);
  return Object.fromEntries(Object.entries(previous.variables.config).filter(([key]) => keys.includes(key)));
}
