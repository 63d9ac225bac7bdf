import { describe, expect, test } from "@jest/globals";
import { configSources, describeBrokerConfig, describeTopicConfig } from "./config-description.ts";
import { brokerConfigKeys, topicConfigKeys } from "./config-keys.ts";
import { NO_BROKER_CONFIG } from "./config-values.ts";

describe("description", () => {
  test("a topic shows every key with its source and the chain behind it", () => {
    const layers = { ...NO_BROKER_CONFIG, static: { "log.retention.hours": "1" } };
    const all = describeTopicConfig({ "segment.bytes": "2048" }, layers);
    // All but internal.segment.bytes, which Kafka, too, shows only where it is set.
    expect(all.length).toBe(topicConfigKeys.size - 1);
    expect(describeTopicConfig({ "internal.segment.bytes": "7" }, layers).length).toBe(topicConfigKeys.size);
    const segment = all.find(({ name }) => name === "segment.bytes");
    expect(segment).toMatchObject({ value: "2048", source: configSources.topic });
    expect(segment?.synonyms.map(({ name, value }) => [name, value])).toEqual([
      ["segment.bytes", "2048"],
      ["log.segment.bytes", "1073741824"],
    ]);
    const retention = all.find(({ name }) => name === "retention.ms");
    expect(retention).toMatchObject({ value: "3600000", source: configSources.staticBroker });
  });

  test("a broker shows every key; the cluster default shows only what was set there", () => {
    const layers = { ...NO_BROKER_CONFIG, cluster: { "max.connections": "9" } };
    expect(describeBrokerConfig("1", layers).length).toBe(brokerConfigKeys.size);
    expect(describeBrokerConfig("", layers).map(({ name, value, source }) => [name, value, source])).toEqual([
      ["max.connections", "9", configSources.dynamicDefaultBroker],
    ]);
  });
});

test("an unset remote.storage.enable shows whether the topic is tiered, not the default", () => {
  const layers = { broker: {}, cluster: { "log.remote.storage.enable": "true" }, static: {} };
  const shown = (config: Record<string, string>): string | undefined =>
    describeTopicConfig(config, layers, false).find(({ name }) => name === "remote.storage.enable")?.value;
  expect([shown({}), shown({ "remote.storage.enable": "true" })]).toEqual(["false", "true"]);
});
