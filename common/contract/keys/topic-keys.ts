import type { ConfigKeyDrafts } from "../config-key.ts";
import { HOUR_MS, LONG_MAX, MINUTE_MS, RECORD_BYTES_MAX, TIMESTAMP_AFTER_MAX_MS } from "./constants.ts";
import { deadLetterTopicKeys } from "./dead-letter-keys.ts";
import { hintKeys } from "./hint-keys.ts";
import { tieringTopicKeys } from "./tiering-keys.ts";

// The broker keys that give a topic key its default, in order of precedence.
export const retentionMs = [
  "log.retention.ms",
  ["log.retention.minutes", MINUTE_MS],
  ["log.retention.hours", HOUR_MS],
] as const;
export const rollMs = ["log.roll.ms", ["log.roll.hours", HOUR_MS]] as const;
export const rollJitterMs = ["log.roll.jitter.ms", ["log.roll.jitter.hours", HOUR_MS]] as const;
const flushMs = ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"] as const;

/** All topic keys of Kafka. Each can be changed while the topic is in use. */
export const topicKeys: ConfigKeyDrafts = {
  ...deadLetterTopicKeys,
  ...hintKeys,
  ...tieringTopicKeys,
  "cleanup.policy": {
    type: "list",
    defaultValue: "delete",
    oneOf: ["delete", "compact"],
    synonyms: ["log.cleanup.policy"],
    doc:
      "What happens to old records: delete (by retention.ms and retention.bytes), compact (keep the latest " +
      "record of each key), both, or nothing if the list is empty.",
  },
  "compression.gzip.level": {
    type: "int",
    defaultValue: "-1",
    least: -1,
    most: 9,
    except: 0,
    synonyms: ["compression.gzip.level"],
    doc: "Compression level for compression.type gzip: 1 (fastest) to 9 (smallest). -1: gzip's default, 6.",
  },
  "compression.type": {
    type: "string",
    defaultValue: "producer",
    oneOf: ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"],
    synonyms: ["compression.type"],
    doc: "Codec of stored batches. producer keeps the producer's codec; other values recompress batches.",
  },
  "compression.zstd.level": {
    type: "int",
    defaultValue: "3",
    least: -131_072,
    most: 22,
    synonyms: ["compression.zstd.level"],
    doc: "Compression level for compression.type zstd: lower is faster, 22 gives the smallest batches.",
  },
  "delete.retention.ms": {
    type: "long",
    defaultValue: "86400000",
    least: 0,
    synonyms: ["log.cleaner.delete.retention.ms"],
    doc: "How long a tombstone is retained after its first compaction.",
  },
  "file.delete.delay.ms": {
    type: "long",
    defaultValue: "60000",
    least: 0,
    synonyms: ["log.segment.delete.delay.ms"],
    doc: "How long the files of a deleted segment stay on disk.",
  },
  "flush.messages": {
    type: "long",
    defaultValue: "1",
    least: 1,
    synonyms: ["log.flush.interval.messages"],
    doc:
      "Number of records between fsyncs. 1: every in-sync replica syncs a record before it is acknowledged. With a " +
      `higher value, a power loss can lose acknowledged records. Kafka's default is ${LONG_MAX}.`,
  },
  "flush.ms": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    synonyms: flushMs,
    doc: "Maximum time before a record is synced to disk.",
  },
  "follower.replication.throttled.replicas": {
    type: "list",
    defaultValue: "",
    isOfReplicas: true,
    doc:
      "Replicas that follower.replication.throttled.rate throttles while they catch up: PARTITION:BROKER of the " +
      "follower, or * for the whole topic. If no topic lists any, all replicas are throttled.",
  },
  "index.interval.bytes": {
    type: "int",
    defaultValue: "4096",
    least: 0,
    synonyms: ["log.index.interval.bytes"],
    doc: "Bytes of log between two entries of the offset index.",
  },
  "internal.segment.bytes": {
    type: "int",
    defaultValue: null,
    least: 1,
    doc: "Overrides segment.bytes. Kafka uses it for tests, and describes it only when it is set.",
  },
  "leader.replication.throttled.replicas": {
    type: "list",
    defaultValue: "",
    isOfReplicas: true,
    doc:
      "Replicas that leader.replication.throttled.rate throttles: PARTITION:BROKER of the leader, or * for the " +
      "whole topic. If no topic lists any, all replicas are throttled.",
  },
  "max.compaction.lag.ms": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 1,
    synonyms: ["log.cleaner.max.compaction.lag.ms"],
    doc:
      "Maximum time until a record is compacted, regardless of the dirty ratio and segment.ms. " +
      "Each compaction may rewrite the whole partition.",
  },
  "max.decompressed.message.bytes": {
    type: "int",
    defaultValue: String(RECORD_BYTES_MAX),
    least: 1,
    most: RECORD_BYTES_MAX,
    synonyms: ["max.decompressed.message.bytes"],
    doc: "Maximum decompressed size of a record. Setting it below the default makes brokers decompress every batch.",
  },
  "max.message.bytes": {
    type: "int",
    defaultValue: "1048588",
    least: 0,
    synonyms: ["message.max.bytes"],
    doc: "Maximum size of a record batch, both as sent and as stored.",
  },
  "message.timestamp.after.max.ms": {
    type: "long",
    defaultValue: String(TIMESTAMP_AFTER_MAX_MS),
    least: 0,
    synonyms: ["log.message.timestamp.after.max.ms"],
    doc:
      "How far ahead of the broker's clock a record's timestamp may be (CreateTime only). " +
      "Setting it below the default makes brokers decompress every batch.",
  },
  "message.timestamp.before.max.ms": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    synonyms: ["log.message.timestamp.before.max.ms"],
    doc:
      "How far behind the broker's clock a record's timestamp may be (CreateTime only). " +
      "Setting it makes brokers decompress every batch.",
  },
  "message.timestamp.type": {
    type: "string",
    defaultValue: "CreateTime",
    oneOf: ["CreateTime", "LogAppendTime"],
    synonyms: ["log.message.timestamp.type"],
    doc: "Whether a record keeps the producer's timestamp or gets the broker's append time.",
  },
  "min.cleanable.dirty.ratio": {
    type: "double",
    defaultValue: "0.5",
    least: 0,
    most: 1,
    synonyms: ["log.cleaner.min.cleanable.ratio"],
    doc: "Fraction of uncompacted bytes in a partition's closed segments that triggers compaction.",
  },
  "min.compaction.lag.ms": {
    type: "long",
    defaultValue: "0",
    least: 0,
    synonyms: ["log.cleaner.min.compaction.lag.ms"],
    doc: "Minimum time that a record is retained before compaction may remove it.",
  },
  "min.insync.replicas": {
    type: "int",
    defaultValue: "1",
    least: 1,
    synonyms: ["min.insync.replicas"],
    doc:
      "Minimum number of in-sync replicas, capped at the replication factor. With fewer, acks=all is rejected " +
      "and nothing is committed. New topics get 2 if default.replication.factor is 3 or more. Scaling keeps " +
      "the value of existing partitions.",
  },
  "retention.bytes": {
    type: "long",
    defaultValue: "-1",
    synonyms: ["log.retention.bytes"],
    doc: "Size above which a partition's oldest segments are deleted. Below 0: no limit.",
  },
  "retention.ms": {
    type: "long",
    defaultValue: "604800000",
    least: -1,
    synonyms: retentionMs,
    doc: "Age at which segments are deleted. -1: no limit.",
  },
  "segment.bytes": {
    type: "int",
    defaultValue: "1073741824",
    least: 1024,
    synonyms: ["log.segment.bytes"],
    doc: "Size at which a new segment is rolled; also the largest batch that a partition accepts.",
  },
  "segment.index.bytes": {
    type: "int",
    defaultValue: "10485760",
    least: 4,
    synonyms: ["log.index.size.max.bytes"],
    doc: "Index size at which a new segment is rolled; values below 24 are treated as 24.",
  },
  "segment.jitter.ms": {
    type: "long",
    defaultValue: "0",
    least: 0,
    synonyms: rollJitterMs,
    doc: "Maximum random time subtracted from segment.ms, so that partitions do not all roll segments at once.",
  },
  "segment.ms": {
    type: "long",
    defaultValue: "604800000",
    least: 1,
    synonyms: rollMs,
    doc: "Segment age at which a new segment is rolled.",
  },
  "unclean.leader.election.enable": {
    type: "boolean",
    defaultValue: "false",
    synonyms: ["unclean.leader.election.enable"],
    doc: "Whether a replica that may lack acknowledged records can be elected leader as a last resort.",
  },
};
