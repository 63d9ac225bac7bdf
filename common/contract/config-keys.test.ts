import { describe, expect, test } from "@jest/globals";
import { brokerConfigKeys, groupConfigKeys, topicConfigKeys } from "./config-keys.ts";
import { validateGroupConfig, validateStaticConfig, validateTopicConfig } from "./config-validation.ts";

describe("the table", () => {
  test("every synonym names a broker key, and the last one has a default", () => {
    const all = [...topicConfigKeys.values(), ...groupConfigKeys.values(), ...brokerConfigKeys.values()];
    expect(all.length).toBeGreaterThan(40);
    for (const { synonyms, name } of all) {
      for (const { key } of synonyms) expect([name, brokerConfigKeys.has(key)]).toEqual([name, true]);
      const last = synonyms.at(-1);
      if (last !== undefined) expect(brokerConfigKeys.get(last.key)?.defaultValue).not.toBeNull();
    }
  });

  test("every default is valid", () => {
    const defaultsOf = (keys: typeof topicConfigKeys): [string, string][] =>
      [...keys.values()].flatMap(({ name, defaultValue }) => (defaultValue === null ? [] : [[name, defaultValue]]));
    expect(validateTopicConfig(Object.fromEntries(defaultsOf(topicConfigKeys)))).toBeNull();
    expect(validateGroupConfig(Object.fromEntries(defaultsOf(groupConfigKeys)))).toBeNull();
    expect(validateStaticConfig(Object.fromEntries(defaultsOf(brokerConfigKeys)))).toBeNull();
  });
});

/** Kafka 4.4's own list: `LogConfig.configNames()`. */
const keysOfKafka = [
  "cleanup.policy",
  "compression.gzip.level",
  "compression.lz4.level",
  "compression.type",
  "compression.zstd.level",
  "delete.retention.ms",
  "errors.deadletterqueue.group.enable",
  "file.delete.delay.ms",
  "flush.messages",
  "flush.ms",
  "follower.replication.throttled.replicas",
  "index.interval.bytes",
  "internal.segment.bytes",
  "leader.replication.throttled.replicas",
  "local.retention.bytes",
  "local.retention.ms",
  "max.compaction.lag.ms",
  "max.decompressed.message.bytes",
  "max.message.bytes",
  "message.timestamp.after.max.ms",
  "message.timestamp.before.max.ms",
  "message.timestamp.type",
  "min.cleanable.dirty.ratio",
  "min.compaction.lag.ms",
  "min.insync.replicas",
  "preallocate",
  "remote.copy.lag.bytes",
  "remote.copy.lag.ms",
  "remote.log.copy.disable",
  "remote.log.delete.on.disable",
  "remote.storage.enable",
  "retention.bytes",
  "retention.ms",
  "segment.bytes",
  "segment.index.bytes",
  "segment.jitter.ms",
  "segment.ms",
  "unclean.leader.election.enable",
];

test("topics have every key that they have in Kafka, and no other", () => {
  expect([...topicConfigKeys.keys()]).toEqual(keysOfKafka);
});
