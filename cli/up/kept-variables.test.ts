import { expect, test } from "@jest/globals";
import type { ConfigMap } from "#contract/config-values.ts";
import type { StoredSettings } from "../local/stored-settings.ts";
import { keptVariables } from "./kept-variables.ts";

const start = (variables: ConfigMap, cluster: ConfigMap = {}): StoredSettings => ({
  cluster: { config: cluster },
  variables: { config: variables },
});
const UNLIMITED = { "log.retention.ms": "-1" };

test.each<ConfigMap>([
  UNLIMITED,
  { "log.retention.hours": "1000" },
  { "log.cleanup.policy": "compact" },
  { "log.cleaner.min.compaction.lag.ms": "1000" },
  { "log.flush.interval.ms": "1000" },
  { "offsets.retention.minutes": "100000" },
])("an omitted variable for %j is kept", (config) => {
  expect(keptVariables(start({ ...config, "num.partitions": "3" }), start({ "num.partitions": "2" }))).toEqual(config);
});

test.each<ConfigMap>([{ "log.retention.ms": "1000" }, { "log.retention.bytes": "1000" }, { "num.partitions": "3" }])(
  "an omitted variable for %j is reset",
  (config) => {
    expect(keptVariables(start(config), start({}))).toEqual({});
  },
);

test("a variable or an edit of the Cluster replaces a kept setting, in any unit", () => {
  const hour = { "log.retention.hours": "1" };
  expect(keptVariables(start(UNLIMITED), start(hour))).toEqual({});
  expect(keptVariables(start(UNLIMITED), start({}, hour))).toEqual({});
});

test("a variable that overrode an unchanged Cluster is kept", () => {
  const second = { "log.retention.ms": "1000" };
  expect(keptVariables(start(UNLIMITED, second), start({}, second))).toEqual(UNLIMITED);
});
