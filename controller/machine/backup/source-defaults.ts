import type { BackedUpTopic, BackupMetadata } from "#contract/backup-metadata.ts";
import { brokerConfigKeys, topicConfigKeys } from "#contract/config-keys.ts";
import { validateStaticConfig, validateTopicConfig } from "#contract/config-validation.ts";
import { type BrokerConfigLayers, brokerValue, type ConfigMap, topicValue } from "#contract/config-values.ts";
import { FIELDS_OF_HTTP_KEYS } from "#contract/keys/http-keys.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import { INTER_BROKER_PROTOCOL_KEY } from "../plaintext.ts";
import { type State, topicLayers } from "../state.ts";

/* A topic's effective settings include the brokers' defaults, which may be others where the topic is restored. */

type Source = Pick<BackupMetadata, "brokerConfigs" | "staticConfig">;

/** They decide which records are deleted, so a restored topic keeps them even against the cluster's own defaults. */
const RETENTION_KEYS = [
  "cleanup.policy",
  "delete.retention.ms",
  "min.compaction.lag.ms",
  "retention.bytes",
  "retention.ms",
];

const UNKNOWN_DEFAULTS =
  "the restore point lacks the source's spec.config, so defaults of retention.ms and other topic configs may differ";

interface Difference {
  /** The topic key, and its broker keys in the order of their precedence. */
  readonly name: string;
  readonly synonyms: readonly string[];
  /** In the source. */
  readonly value: string;
}

const dynamicConfigOf = ({ brokerConfigs }: Source): ConfigMap =>
  brokerConfigs.find(({ broker }) => broker === "")?.config ?? {};

/** The source may have run a later version. */
const validPartOf = (config: ConfigMap): ConfigMap =>
  Object.fromEntries(Object.entries(config).filter(([key, value]) => validateStaticConfig({ [key]: value }) === null));

function differencesOf(source: Source, layers: BrokerConfigLayers): Difference[] {
  const before = {
    ...layers,
    cluster: validPartOf(dynamicConfigOf(source)),
    static: validPartOf(source.staticConfig ?? layers.static),
  };
  return [...topicConfigKeys.values()].flatMap(({ name, synonyms, isHint }) => {
    // The default of `remote.storage.enable` needs an object store, which the cluster may lack.
    if (isHint === true || name === "remote.storage.enable") return [];
    const value = topicValue(name, {}, before);
    if (value === topicValue(name, {}, layers) || validateTopicConfig({ [name]: value }) !== null) return [];
    return [{ name, value, synonyms: synonyms.map(({ key }) => key) }];
  });
}

const configOf = (differences: readonly Difference[]): ConfigMap =>
  Object.fromEntries(differences.map(({ name, value }) => [name, value]));

function warning(says: string, config: ConfigMap): string[] {
  const settings = Object.entries(config).map(([key, value]) => `${key}=${value}`);
  return settings.length === 0 ? [] : [`${says}: ${settings.join(", ")}`];
}

/**
 * The cluster-wide dynamic configs that give topics the source's defaults, where the new cluster sets none. Topic
 * configs would not do, because a Topic resource resets most of those that it does not list.
 */
export function inheritedDefaults(state: State, source: Source): { config: ConfigMap; warnings: string[] } {
  const own = topicLayers(state);
  const layers = { ...own, cluster: { ...dynamicConfigOf(source), ...own.cluster } };
  const differences = differencesOf(source, layers);
  const unset = differences.filter(
    ({ synonyms }) => !synonyms.some((key) => key in layers.cluster || key in layers.static),
  );
  const config = Object.fromEntries(unset.map(({ synonyms, value }) => [synonyms[0]!, value]));
  const ofTopics = new Set(topicConfigKeys.values().flatMap(({ synonyms }) => synonyms.map(({ key }) => key)));
  const omitted = Object.entries(source.staticConfig ?? {}).filter(([key, value]) => {
    const isCovered = ofTopics.has(key) && key !== "log.remote.storage.enable";
    // Unless they are set, these follow from the number of brokers and from their TLS.
    const isDerived = /\.(replication\.factor|min\.isr)$/.test(key) || key === INTER_BROKER_PROTOCOL_KEY;
    if (isCovered || isDerived || key in FIELDS_OF_HTTP_KEYS || key in layers.cluster) return false;
    return !brokerConfigKeys.has(key) || brokerValue(key, layers) !== value;
  });
  const warnings = [
    ...warning(
      "the source's topic defaults are kept as cluster-wide dynamic configs, which override spec.config",
      config,
    ),
    ...warning(
      "these broker configs of the source were not restored; set them in spec.config",
      Object.fromEntries(omitted),
    ),
  ];
  return { config, warnings };
}

/** The topics with the source's retention as their own configs, where this cluster's defaults differ from it. */
export function withSourceRetention(
  state: State,
  source: Source,
  topics: readonly BackedUpTopic[],
): { topics: BackedUpTopic[]; warnings: string[] } {
  const differences = differencesOf(source, topicLayers(state)).filter(({ name }) =>
    topics.some((topic) => !isInternalTopic(topic.name) && !(name in topic.config)),
  );
  const kept = configOf(differences.filter(({ name }) => RETENTION_KEYS.includes(name)));
  const replaced = configOf(differences.filter(({ name }) => !RETENTION_KEYS.includes(name)));
  return {
    topics: topics.map((one) => (isInternalTopic(one.name) ? one : { ...one, config: { ...kept, ...one.config } })),
    warnings: [
      ...(source.staticConfig === undefined ? [UNKNOWN_DEFAULTS] : []),
      ...warning("the restore point's defaults are kept as topic configs", kept),
      ...warning("this cluster's defaults replace those of the restore point, which were", replaced),
    ],
  };
}
