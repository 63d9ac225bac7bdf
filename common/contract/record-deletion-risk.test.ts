import { expect, test } from "@jest/globals";
import { type ConfigMap, NO_BROKER_CONFIG, topicValue } from "./config-values.ts";
import { deletionRisks, PROTECTING_KEYS, retainsLess } from "./record-deletion-risk.ts";

const effective = (topic: ConfigMap): ConfigMap =>
  Object.fromEntries(PROTECTING_KEYS.map((key) => [key, topicValue(key, topic, NO_BROKER_CONFIG)]));
const COMPACT = { "cleanup.policy": "compact" };
const UNLIMITED = { "retention.ms": "-1" };

test.each<[ConfigMap, ConfigMap, string[]]>([
  [{}, { "retention.ms": "1000" }, ["retention.ms"]],
  [{}, { "retention.ms": "0" }, ["retention.ms"]],
  [UNLIMITED, {}, ["retention.ms"]],
  [{}, { "retention.bytes": "1000" }, ["retention.bytes"]],
  [{}, COMPACT, ["cleanup.policy"]],
  [COMPACT, {}, ["retention.ms"]],
  [COMPACT, { "cleanup.policy": "compact, delete" }, ["retention.ms"]],
  [{ "cleanup.policy": "" }, { ...UNLIMITED, "retention.bytes": "1" }, ["retention.bytes"]],
  [COMPACT, { ...COMPACT, "delete.retention.ms": "0" }, ["delete.retention.ms"]],
  [{ ...COMPACT, "min.compaction.lag.ms": "1000" }, COMPACT, ["min.compaction.lag.ms"]],
  [{ "remote.storage.enable": "true" }, {}, ["remote.storage.enable"]],
])("a change from %j to %j deletes records by %j", (before, after, keys) => {
  expect(deletionRisks({ before: effective(before), after: effective(after) }).map(({ key }) => key)).toEqual(keys);
});

test.each<[ConfigMap, ConfigMap]>([
  [{}, UNLIMITED],
  [{ "retention.ms": "1000" }, {}],
  [UNLIMITED, { "retention.ms": "9223372036854775807" }],
  [{}, { "retention.bytes": "-5" }],
  [COMPACT, { ...COMPACT, "retention.ms": "1" }],
  [COMPACT, UNLIMITED],
  [{ "cleanup.policy": "compact,delete" }, COMPACT],
  [{}, { "cleanup.policy": "" }],
  [{}, { "delete.retention.ms": "0", "segment.ms": "1", "local.retention.ms": "1" }],
  [{}, { "remote.storage.enable": "true" }],
])("a change from %j to %j deletes no record", (before, after) => {
  expect(deletionRisks({ before: effective(before), after: effective(after) })).toEqual([]);
});

test("a value that is unknown before or after the change is a risk, unless the new value is unlimited", () => {
  const { "retention.ms": _unknown, ...others } = effective({});
  expect(deletionRisks({ before: effective({}), after: others })).toEqual([{ key: "retention.ms", value: null }]);
  expect(deletionRisks({ before: others, after: effective({}) })).toHaveLength(1);
  expect(deletionRisks({ before: others, after: effective(UNLIMITED) })).toEqual([]);
  expect(deletionRisks({ before: others, after: others })).toEqual([]);
});

test("a shorter retention retains less even while the policy does not apply it", () => {
  const change = { before: effective({ ...COMPACT, ...UNLIMITED }), after: effective(COMPACT) };
  expect([retainsLess("retention.ms", change), retainsLess("cleanup.policy", change)]).toEqual([true, false]);
});
