import type { ConfigKeyDraft, ConfigKeyDrafts } from "../config-key.ts";
import { retentionMs, rollJitterMs, rollMs, topicKeys } from "./topic-keys.ts";

/** The broker key that sets the default of a topic key. */
function defaultOf(topicKey: string): ConfigKeyDraft {
  const key = topicKeys[topicKey];
  if (key === undefined) throw new Error(`no topic key ${topicKey}`);
  const { synonyms: _synonyms, update: _update, doc, ...rest } = key;
  return { ...rest, update: "clusterWide", doc: `Default for the topic config ${topicKey}. ${doc}` };
}

/** The broker keys for topic creation, and for the defaults of topic keys. */
export const topicDefaultKeys: ConfigKeyDrafts = {
  "auto.create.topics.enable": {
    type: "boolean",
    defaultValue: "true",
    doc: "Whether an unknown topic is created automatically when a client requests it.",
  },
  "compression.gzip.level": defaultOf("compression.gzip.level"),
  "compression.lz4.level": defaultOf("compression.lz4.level"),
  "compression.type": defaultOf("compression.type"),
  "compression.zstd.level": defaultOf("compression.zstd.level"),
  "default.replication.factor": {
    type: "int",
    defaultValue: "1",
    least: 1,
    most: 32767,
    doc:
      "Replication factor of topics created without one. Clusters start with 3, or the number of brokers if " +
      "that is lower.",
  },
  "log.cleaner.delete.retention.ms": defaultOf("delete.retention.ms"),
  "log.cleaner.max.compaction.lag.ms": defaultOf("max.compaction.lag.ms"),
  "log.cleaner.min.cleanable.ratio": defaultOf("min.cleanable.dirty.ratio"),
  "log.cleaner.min.compaction.lag.ms": defaultOf("min.compaction.lag.ms"),
  "log.cleanup.policy": defaultOf("cleanup.policy"),
  "log.flush.interval.messages": defaultOf("flush.messages"),
  "log.flush.interval.ms": {
    ...defaultOf("flush.ms"),
    defaultValue: null,
    synonyms: ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
  },
  "log.flush.scheduler.interval.ms": { ...defaultOf("flush.ms"), update: "readOnly" },
  "log.index.interval.bytes": defaultOf("index.interval.bytes"),
  "log.index.size.max.bytes": defaultOf("segment.index.bytes"),
  "log.local.retention.bytes": defaultOf("local.retention.bytes"),
  "log.local.retention.ms": defaultOf("local.retention.ms"),
  "log.message.timestamp.after.max.ms": defaultOf("message.timestamp.after.max.ms"),
  "log.message.timestamp.before.max.ms": defaultOf("message.timestamp.before.max.ms"),
  "log.message.timestamp.type": defaultOf("message.timestamp.type"),
  "log.preallocate": defaultOf("preallocate"),
  "log.remote.copy.lag.bytes": defaultOf("remote.copy.lag.bytes"),
  "log.remote.copy.lag.ms": defaultOf("remote.copy.lag.ms"),
  "log.retention.bytes": defaultOf("retention.bytes"),
  "log.retention.hours": {
    type: "int",
    defaultValue: "168",
    least: -1,
    doc: "Default for retention.ms, in hours. Applies if neither minutes nor milliseconds are set.",
  },
  "log.retention.minutes": {
    type: "int",
    defaultValue: null,
    least: -1,
    synonyms: ["log.retention.minutes", ["log.retention.hours", 60]],
    doc: "Default for retention.ms, in minutes. Applies if milliseconds are not set.",
  },
  "log.retention.ms": { ...defaultOf("retention.ms"), defaultValue: null, synonyms: retentionMs },
  "log.roll.hours": {
    type: "int",
    defaultValue: "168",
    least: 1,
    doc: "Default for segment.ms, in hours. Applies if milliseconds are not set.",
  },
  "log.roll.jitter.hours": {
    type: "int",
    defaultValue: "0",
    least: 0,
    doc: "Default for segment.jitter.ms, in hours. Applies if milliseconds are not set.",
  },
  "log.roll.jitter.ms": { ...defaultOf("segment.jitter.ms"), defaultValue: null, synonyms: rollJitterMs },
  "log.roll.ms": { ...defaultOf("segment.ms"), defaultValue: null, synonyms: rollMs },
  "log.segment.bytes": defaultOf("segment.bytes"),
  "log.segment.delete.delay.ms": defaultOf("file.delete.delay.ms"),
  "max.decompressed.message.bytes": defaultOf("max.decompressed.message.bytes"),
  "message.max.bytes": defaultOf("max.message.bytes"),
  "min.insync.replicas": defaultOf("min.insync.replicas"),
  "num.partitions": {
    type: "int",
    defaultValue: "1",
    least: 1,
    most: 100_000,
    doc: "Number of partitions of topics created without a partition count.",
  },
  "unclean.leader.election.enable": defaultOf("unclean.leader.election.enable"),
};
