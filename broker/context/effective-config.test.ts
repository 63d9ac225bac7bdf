import { expect, test } from "@jest/globals";
import { brokerId, controllerEpoch } from "#base/ids.ts";
import { ABILITIES, SYNCS_BY_DEFAULT } from "#contract/abilities.ts";
import { configSources, describeTopicConfig } from "#contract/config-description.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { BrokerRow, MetadataRows, TopicRow } from "#contract/rows.ts";
import { UNSYNCED } from "#contract/sync-default.ts";
import { MetadataImage } from "../control/metadata-image.ts";
import { EMPTY } from "../testing/played-controller.ts";
import { EffectiveConfig } from "./effective-config.ts";

const TOPIC = { name: "t", config: {} } as TopicRow;
const current = (id: number) => ({ id, epoch: 1, abilities: ABILITIES }) as unknown as BrokerRow;
const released = (id: number) => ({ ...current(id), abilities: ABILITIES.filter((one) => one !== SYNCS_BY_DEFAULT) });

function brokerWith(staticConfig: ConfigMap) {
  const image = new MetadataImage();
  const config = new EffectiveConfig(brokerId(1), image, staticConfig);
  let sequence = 0;
  /** Whether the topic is synced afterwards, and whether the replicas were told of new settings. */
  const apply = (rows: Partial<MetadataRows>) => {
    const change = image.applyDelta(
      { ...EMPTY, ...rows },
      { controllerEpoch: controllerEpoch(1), sequence: ++sequence },
    );
    return { syncs: config.ofTopic(TOPIC).flushMessages === 1, isNews: change.rows.brokerConfigs.length > 0 };
  };
  return { config, apply };
}

test("topics are synced by default exactly while no broker's row is that of 0.7.0", () => {
  const { apply } = brokerWith({});
  expect(apply({ brokers: [current(1), released(2)] })).toEqual({ syncs: false, isNews: true });
  expect(apply({ brokers: [{ ...released(2), isFenced: true }] })).toEqual({ syncs: false, isNews: false });
  expect(apply({ brokers: [current(2)] })).toEqual({ syncs: true, isNews: true });
  expect(apply({ brokers: [released(3)] })).toEqual({ syncs: false, isNews: true });
  expect(apply({ removedBrokers: [brokerId(3)] })).toEqual({ syncs: true, isNews: true });
});

test("a static setting takes precedence over either default", () => {
  expect(brokerWith(UNSYNCED).apply({ brokers: [current(1)] }).syncs).toBe(false);
  expect(brokerWith({ "log.flush.interval.messages": "1" }).apply({ brokers: [released(2)] }).syncs).toBe(true);
});

test("DescribeConfigs shows Kafka's default while a broker runs 0.7.0", () => {
  const { config, apply } = brokerWith({});
  apply({ brokers: [current(1), released(2)] });
  const described = describeTopicConfig({}, config.layersOf("1")).find(({ name }) => name === "flush.messages");
  const setting = { value: "9223372036854775807", source: configSources.default };
  expect(described).toMatchObject({ ...setting, synonyms: [setting] });
});
