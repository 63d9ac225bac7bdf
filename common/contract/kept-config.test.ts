import { expect, test } from "@jest/globals";
import { topicId } from "../base/ids.ts";
import { type ConfigMap, NO_BROKER_CONFIG } from "./config-values.ts";
import { withKeptConfig } from "./kept-config.ts";

test.each<[ConfigMap, ConfigMap, boolean]>([
  [{ "retention.ms": "-1" }, {}, true],
  [{ "retention.ms": "3600000" }, {}, false],
  [{ "retention.ms": "3600000" }, { "log.retention.minutes": "5" }, true],
  [{ "retention.ms": "-1" }, { "log.retention.ms": "-1" }, true],
  [{ "retention.ms": "999999999" }, { "log.retention.ms": "-1" }, false],
  [{ "retention.bytes": "-1" }, {}, false],
  [{ "retention.bytes": "-1" }, { "log.retention.bytes": "5" }, true],
  [{ "cleanup.policy": "compact" }, {}, true],
  [{ "cleanup.policy": "" }, {}, true],
  [{ "cleanup.policy": "delete" }, {}, false],
  [{ "cleanup.policy": "delete" }, { "log.cleanup.policy": "compact" }, true],
  [{ "min.compaction.lag.ms": "5" }, {}, true],
  [{ "remote.storage.enable": "true" }, {}, true],
  [{ "flush.messages": "1" }, {}, true],
  [{ "flush.ms": "1000" }, { "log.flush.interval.ms": "10" }, false],
  [{ "min.insync.replicas": "3" }, { "min.insync.replicas": "2" }, true],
  [{ "min.insync.replicas": "1" }, { "min.insync.replicas": "2" }, false],
  [{ "unclean.leader.election.enable": "false" }, { "unclean.leader.election.enable": "true" }, true],
  [{ "unclean.leader.election.enable": "true" }, {}, false],
  [{ "segment.ms": "999999999999" }, {}, false],
])("%j with the defaults %j is kept: %s", (config, cluster, isKept) => {
  const topic = { topicId: topicId("a".repeat(32)), name: "orders", config, partitionCount: 1 };
  expect(withKeptConfig(topic, [{ ...NO_BROKER_CONFIG, cluster }]).copiedConfig).toEqual(isKept ? config : undefined);
});
