import { expect, test } from "@jest/globals";
import { configSources, describeTopicConfig } from "#contract/config-description.ts";
import { type ConfigMap, NO_BROKER_CONFIG } from "#contract/config-values.ts";
import { deletionRisks } from "#contract/record-deletion-risk.ts";
import { changedValues } from "./changed-values.ts";
import type { ConfigEntry } from "./config-requests.ts";

const entriesOf = (topic: ConfigMap, { started = {}, isTiered = false } = {}): ConfigEntry[] =>
  describeTopicConfig(topic, { ...NO_BROKER_CONFIG, static: started }, isTiered).map(
    ({ name, value, source, synonyms }) => ({
      name,
      value,
      configSource: source,
      synonyms: [...synonyms],
      readOnly: false,
      isSensitive: false,
      configType: 0,
      documentation: null,
    }),
  );

const risksOfUnsetting = (key: string, entries: readonly ConfigEntry[]) =>
  deletionRisks(changedValues(entries, { changes: [[key, null]], source: configSources.topic }));

test("an unset key takes the brokers' default, in the unit of the topic key", () => {
  const entries = entriesOf({ "retention.ms": "5000000" }, { started: { "log.retention.hours": "1" } });
  expect(risksOfUnsetting("retention.ms", entries)).toEqual([{ key: "retention.ms", value: "3600000" }]);
});

test("a default that the brokers do not list is unknown", () => {
  const entries = entriesOf({ "retention.ms": "1" }).map((one) => ({ ...one, synonyms: one.synonyms.slice(0, 1) }));
  expect(risksOfUnsetting("retention.ms", entries)).toEqual([{ key: "retention.ms", value: null }]);
});

test("unsetting remote.storage.enable ends tiering only if the topic has set it", () => {
  const key = "remote.storage.enable";
  expect(risksOfUnsetting(key, entriesOf({ [key]: "true" }, { isTiered: true }))).toHaveLength(1);
  expect(risksOfUnsetting(key, entriesOf({}, { isTiered: true }))).toEqual([]);
});
