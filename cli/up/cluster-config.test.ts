import { expect, test } from "@jest/globals";
import { effectiveTopicConfig, NO_BROKER_CONFIG } from "#contract/config-values.ts";
import { clusterConfig } from "./cluster-config.ts";

test.each([
  ["a lasting cluster syncs", {}, { isForTests: false }, true],
  ["a container syncs", {}, { isForTests: true }, true],
  ["a temporary cluster does not sync", {}, { isForTests: true, isTemporary: true }, false],
  [
    "a temporary cluster syncs on request",
    { "log.flush.interval.messages": "1" },
    { isForTests: true, isTemporary: true },
    true,
  ],
])("%s", (_, own, kind, syncs) => {
  const layers = { ...NO_BROKER_CONFIG, static: clusterConfig(own, { brokers: 3, ...kind }) };
  expect(effectiveTopicConfig({}, layers).flushMessages === 1).toBe(syncs);
});
