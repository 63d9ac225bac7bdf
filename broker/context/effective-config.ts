import type { BrokerId } from "#base/ids.ts";
import {
  type BrokerConfig,
  type BrokerConfigLayers,
  type ConfigMap,
  effectiveBrokerConfig,
  effectiveTopicConfig,
  type TopicConfig,
} from "#contract/config-values.ts";
import { effectiveGroupConfig, type GroupConfig } from "#contract/group-config.ts";
import type { GroupConfigRow } from "#contract/group-settings.ts";
import { withFixedConfig } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { MetadataImage } from "../control/metadata-image.ts";

/**
 * The effective configuration of one broker: its static configs, overridden by the dynamic configs of brokers and
 * topics. Requests ask for it all the time, so results are kept until the metadata changes them.
 */
export class EffectiveConfig {
  /** The name of this broker's settings in the metadata. */
  readonly #broker: string;
  readonly #image: MetadataImage;
  readonly #staticConfig: ConfigMap;
  #layers: BrokerConfigLayers;
  #ofBroker: BrokerConfig;
  #ofTopics = new WeakMap<TopicRow, TopicConfig>();
  /** Of groups without settings of their own: nearly all. */
  #ofGroups: GroupConfig;
  #ofSingleGroups = new WeakMap<GroupConfigRow, GroupConfig>();

  /** @param staticConfig  what the brokers were started with. */
  constructor(brokerId: BrokerId, image: MetadataImage, staticConfig: ConfigMap) {
    this.#broker = String(brokerId);
    this.#image = image;
    this.#staticConfig = staticConfig;
    this.#layers = this.layersOf(this.#broker);
    this.#ofBroker = effectiveBrokerConfig(this.#layers);
    this.#ofGroups = effectiveGroupConfig(NOTHING, this.#layers);
  }

  ofBroker(): BrokerConfig {
    this.#refresh();
    return this.#ofBroker;
  }

  ofTopic(topic: TopicRow): TopicConfig {
    this.#refresh();
    const known = this.#ofTopics.get(topic);
    if (known !== undefined) return known;
    const config = effectiveTopicConfig(withFixedConfig(topic.name, topic.config), this.#layers);
    this.#ofTopics.set(topic, config);
    return config;
  }

  ofGroup(groupId: string): GroupConfig {
    this.#refresh();
    const row = this.#image.groupConfigs.get(groupId);
    if (row === undefined) return this.#ofGroups;
    const known = this.#ofSingleGroups.get(row);
    if (known !== undefined) return known;
    const config = effectiveGroupConfig(row.config, this.#layers);
    this.#ofSingleGroups.set(row, config);
    return config;
  }

  /** The settings of one broker ("3"), or, with "", those of all brokers alone. */
  layersOf(broker: string): BrokerConfigLayers {
    return {
      broker: broker === "" ? NOTHING : this.#image.brokerConfig(broker),
      cluster: this.#image.brokerConfig(""),
      static: this.#staticConfig,
      defaults: this.#image.defaults,
    };
  }

  /** The metadata replaces the settings of a broker as a whole: the same object means that nothing changed. */
  #refresh(): void {
    const cluster = this.#image.brokerConfig("");
    const broker = this.#image.brokerConfig(this.#broker);
    const { defaults } = this.#image;
    if (cluster === this.#layers.cluster && broker === this.#layers.broker && defaults === this.#layers.defaults)
      return;
    this.#layers = this.layersOf(this.#broker);
    this.#ofBroker = effectiveBrokerConfig(this.#layers);
    this.#ofTopics = new WeakMap();
    this.#ofSingleGroups = new WeakMap();
    this.#ofGroups = effectiveGroupConfig(NOTHING, this.#layers);
  }
}

const NOTHING: ConfigMap = {};
