import { cleanerKeys } from "./cleaner-keys.ts";
import { scrubKeys } from "./scrub-keys.ts";
import type { ConfigKey, ConfigKeyDraft } from "./config-key.ts";
import { brokerKeysOfGroups, groupKeys } from "./group-keys.ts";
import { hintKeys } from "./hint-keys.ts";
import { transactionKeys } from "./transaction-keys.ts";

/*
 * All configuration keys that exist here. Other keys are refused by name. Topics have all keys of Kafka, brokers some.
 * Keys without an effect are marked as hints. Names, types and defaults are Kafka's; docs/configuration.md lists the
 * differences.
 */

const LONG_MAX = "9223372036854775807";
const INT_MAX = 2 ** 31 - 1;
/** The greatest length of an array in Java. */
export const RECORD_BYTES_MAX = INT_MAX - 8;
const HOUR_MS = 3_600_000;
const MINUTE_MS = 60_000;

function table(drafts: Readonly<Record<string, ConfigKeyDraft>>): ReadonlyMap<string, ConfigKey> {
  const entries = Object.entries(drafts).map(([name, { update, synonyms, ...rest }]): [string, ConfigKey] => [
    name,
    {
      ...rest,
      name,
      update: update ?? "readOnly",
      synonyms: (synonyms ?? []).map((synonym) =>
        typeof synonym === "string" ? { key: synonym, factor: 1 } : { key: synonym[0], factor: synonym[1] },
      ),
    },
  ]);
  return new Map(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

const retentionMs = [
  "log.retention.ms",
  ["log.retention.minutes", MINUTE_MS],
  ["log.retention.hours", HOUR_MS],
] as const;
const rollMs = ["log.roll.ms", ["log.roll.hours", HOUR_MS]] as const;
const rollJitterMs = ["log.roll.jitter.ms", ["log.roll.jitter.hours", HOUR_MS]] as const;
const flushMs = ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"] as const;
const timestampTypes = ["CreateTime", "LogAppendTime"];

/** Keys of topics, by name. All of them can be changed while a topic is in use. */
export const topicConfigKeys: ReadonlyMap<string, ConfigKey> = table({
  ...hintKeys,
  "cleanup.policy": {
    type: "list",
    defaultValue: "delete",
    oneOf: ["delete", "compact"],
    synonyms: ["log.cleanup.policy"],
    doc:
      "What happens to old records: delete (by retention.ms and retention.bytes), compact (the newest of each key " +
      "stays), both, or nothing if it is empty.",
  },
  "compression.gzip.level": {
    type: "int",
    defaultValue: "-1",
    least: -1,
    most: 9,
    except: 0,
    synonyms: ["compression.gzip.level"],
    doc: "Level of compression.type gzip: 1 (fast) to 9 (small). -1: gzip's default, 6.",
  },
  "compression.type": {
    type: "string",
    defaultValue: "producer",
    oneOf: ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"],
    synonyms: ["compression.type"],
    doc: "How batches are stored: as the producer compressed them, or all with this codec.",
  },
  "compression.zstd.level": {
    type: "int",
    defaultValue: "3",
    least: -131_072,
    most: 22,
    synonyms: ["compression.zstd.level"],
    doc: "Level of compression.type zstd: lower is faster, 22 gives the smallest batches.",
  },
  "delete.retention.ms": {
    type: "long",
    defaultValue: "86400000",
    least: 0,
    synonyms: ["log.cleaner.delete.retention.ms"],
    doc: "How long a tombstone stays after its first compaction.",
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
    defaultValue: LONG_MAX,
    least: 1,
    synonyms: ["log.flush.interval.messages"],
    doc: "Records between two syncs to disk. 1: a record is synced on every in-sync replica before it is acknowledged.",
  },
  "flush.ms": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    synonyms: flushMs,
    doc: "How long a record may wait for its sync to disk.",
  },
  "follower.replication.throttled.replicas": {
    type: "list",
    defaultValue: "",
    isOfReplicas: true,
    doc:
      "Replicas that follower.replication.throttled.rate is meant for while they catch up: PARTITION:BROKER of the " +
      "follower, or * for all of the topic. While no topic names any, it is meant for all.",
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
    doc: "Counts instead of segment.bytes where it is set. Kafka has it for tests, and shows it only then.",
  },
  "leader.replication.throttled.replicas": {
    type: "list",
    defaultValue: "",
    isOfReplicas: true,
    doc:
      "Copies that leader.replication.throttled.rate is meant for: PARTITION:BROKER of the leader, or * for all of " +
      "the topic. While no topic names any, it is meant for all.",
  },
  "max.compaction.lag.ms": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 1,
    synonyms: ["log.cleaner.max.compaction.lag.ms"],
    doc: "Longest time until a record in a closed segment is compacted, however little there is to gain.",
  },
  "max.decompressed.message.bytes": {
    type: "int",
    defaultValue: String(RECORD_BYTES_MAX),
    least: 1,
    most: RECORD_BYTES_MAX,
    synonyms: ["max.decompressed.message.bytes"],
    doc: "Largest record in a compressed batch, uncompressed. With less than the default every batch is opened.",
  },
  "max.message.bytes": {
    type: "int",
    defaultValue: "1048588",
    least: 0,
    synonyms: ["message.max.bytes"],
    doc: "Largest record batch, as it is sent and as it is stored.",
  },
  "message.timestamp.after.max.ms": {
    type: "long",
    defaultValue: "3600000",
    least: 0,
    synonyms: ["log.message.timestamp.after.max.ms"],
    doc: "How far ahead of the broker's clock a record's timestamp may be (CreateTime only).",
  },
  "message.timestamp.before.max.ms": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    synonyms: ["log.message.timestamp.before.max.ms"],
    doc: "How far behind the broker's clock a record's timestamp may be (CreateTime only).",
  },
  "message.timestamp.type": {
    type: "string",
    defaultValue: "CreateTime",
    oneOf: timestampTypes,
    synonyms: ["log.message.timestamp.type"],
    doc: "Whether a record keeps its producer's timestamp or gets the time of its append.",
  },
  "min.cleanable.dirty.ratio": {
    type: "double",
    defaultValue: "0.5",
    least: 0,
    most: 1,
    synonyms: ["log.cleaner.min.cleanable.ratio"],
    doc: "Share of uncompacted bytes in a partition's closed segments that triggers compaction.",
  },
  "min.compaction.lag.ms": {
    type: "long",
    defaultValue: "0",
    least: 0,
    synonyms: ["log.cleaner.min.compaction.lag.ms"],
    doc: "How long a record is kept at least before compaction may remove it.",
  },
  "min.insync.replicas": {
    type: "int",
    defaultValue: "1",
    least: 1,
    synonyms: ["min.insync.replicas"],
    doc:
      "In-sync replicas without which acks=all is refused and nothing is committed; at most the number of replicas. " +
      "Clusters are started with 2 if default.replication.factor is 3 or more.",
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
    doc: "Size at which a new segment is begun; also the largest batch a partition takes.",
  },
  "segment.index.bytes": {
    type: "int",
    defaultValue: "10485760",
    least: 4,
    synonyms: ["log.index.size.max.bytes"],
    doc: "Size of a segment's index at which a new segment is begun; less than 24 counts as 24.",
  },
  "segment.jitter.ms": {
    type: "long",
    defaultValue: "0",
    least: 0,
    synonyms: rollJitterMs,
    doc: "Up to so much is taken off segment.ms at random, so that not all partitions begin a segment at once.",
  },
  "segment.ms": {
    type: "long",
    defaultValue: "604800000",
    least: 1,
    synonyms: rollMs,
    doc: "Age of a segment at which a new one is begun.",
  },
  "unclean.leader.election.enable": {
    type: "boolean",
    defaultValue: "false",
    synonyms: ["unclean.leader.election.enable"],
    doc: "Whether a replica that may lack acknowledged records may lead if no other is left.",
  },
});

/** Keys of single consumer groups (KIP-848) and share groups, by name. */
export const groupConfigKeys: ReadonlyMap<string, ConfigKey> = table(groupKeys);

/** The broker's key with the default for a topic's key. */
function defaultOf(topicKey: string): ConfigKeyDraft {
  const key = topicConfigKeys.get(topicKey);
  if (key === undefined) throw new Error(`no topic key ${topicKey}`);
  const { name: _name, synonyms: _synonyms, update: _update, doc, ...rest } = key;
  return { ...rest, update: "clusterWide", doc: `Default of the topics' ${topicKey}. ${doc}` };
}

/** Keys of brokers, by name. */
export const brokerConfigKeys: ReadonlyMap<string, ConfigKey> = table({
  "audit.log.enable": {
    type: "boolean",
    defaultValue: "false",
    update: "clusterWide",
    doc: "Whether brokers log each login and each change by a client, with user and address (docs/security.md).",
  },
  "auto.create.topics.enable": {
    type: "boolean",
    defaultValue: "true",
    doc: "Whether a client that asks for an unknown topic creates it.",
  },
  "auto.leader.rebalance.enable": {
    type: "boolean",
    defaultValue: "true",
    doc: "Whether the first replica of a partition leads again once it is back in sync.",
  },
  "broker.session.timeout.ms": {
    type: "int",
    defaultValue: "4000",
    least: 1000,
    most: INT_MAX,
    doc: "How long the controller waits for a silent broker before it elects other leaders.",
  },
  "compression.gzip.level": defaultOf("compression.gzip.level"),
  "compression.lz4.level": defaultOf("compression.lz4.level"),
  "compression.type": defaultOf("compression.type"),
  "compression.zstd.level": defaultOf("compression.zstd.level"),
  "connections.max.reauth.ms": {
    type: "long",
    defaultValue: "0",
    least: 0,
    doc:
      "How long a client may go on after it has logged in; then it logs in anew on the same connection, or is " +
      "closed. 0: for ever.",
  },
  "connections.max.idle.ms": {
    type: "long",
    defaultValue: "600000",
    least: -1,
    doc: "How long a client connection may be silent before it is closed. -1: for ever.",
  },
  "default.replication.factor": {
    type: "int",
    defaultValue: "1",
    least: 1,
    most: 32767,
    doc:
      "Replicas of a topic whose creator names no number. Clusters are started with 3, or the number of brokers if " +
      "that is lower.",
  },
  "fetch.max.bytes": {
    type: "int",
    defaultValue: "57671680",
    least: 1024,
    doc: "Most bytes of records in one fetch response. The first batch is returned whatever its size.",
  },
  "follower.replication.throttled.rate": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    update: "perBroker",
    doc: "Bytes a second that one broker receives for all its replicas that are not in sync.",
  },
  "group.initial.rebalance.delay.ms": {
    type: "int",
    defaultValue: "3000",
    least: 0,
    most: INT_MAX,
    doc: "How long the first generation of a group waits for more members.",
  },
  "group.max.session.timeout.ms": {
    type: "int",
    defaultValue: "1800000",
    least: 1,
    most: INT_MAX,
    doc: "Longest session timeout that a member of a group may ask for.",
  },
  "group.max.size": {
    type: "int",
    defaultValue: "2147483647",
    least: 1,
    most: INT_MAX,
    doc: "Most members of a group.",
  },
  "group.min.session.timeout.ms": {
    type: "int",
    defaultValue: "6000",
    least: 1,
    most: INT_MAX,
    doc: "Shortest session timeout that a member of a group may ask for.",
  },
  "leader.replication.throttled.rate": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    update: "perBroker",
    doc: "Bytes a second that one broker sends to all replicas that are not in sync.",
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
  "log.min.free.bytes": {
    type: "long",
    defaultValue: "-1",
    least: -1,
    update: "perBroker",
    doc:
      "Free space on a broker's disk below which producers are slowed down; below a quarter of it they are refused. " +
      "-1: 64 MiB, at most 5 % of the disk. 0: never.",
  },
  "log.preallocate": defaultOf("preallocate"),
  "log.remote.copy.lag.bytes": defaultOf("remote.copy.lag.bytes"),
  "log.remote.copy.lag.ms": defaultOf("remote.copy.lag.ms"),
  "log.retention.bytes": defaultOf("retention.bytes"),
  "log.retention.check.interval.ms": {
    type: "long",
    defaultValue: "300000",
    least: 1,
    doc: "How often segments are checked against their retention.",
  },
  "log.retention.hours": {
    type: "int",
    defaultValue: "168",
    least: -1,
    doc: "Default of the topics' retention.ms in hours, if neither minutes nor milliseconds are set.",
  },
  "log.retention.minutes": {
    type: "int",
    defaultValue: null,
    least: -1,
    synonyms: ["log.retention.minutes", ["log.retention.hours", 60]],
    doc: "Default of the topics' retention.ms in minutes, if milliseconds are not set.",
  },
  "log.retention.ms": { ...defaultOf("retention.ms"), defaultValue: null, synonyms: retentionMs },
  "log.roll.hours": {
    type: "int",
    defaultValue: "168",
    least: 1,
    doc: "Default of the topics' segment.ms in hours, if milliseconds are not set.",
  },
  "log.roll.jitter.hours": {
    type: "int",
    defaultValue: "0",
    least: 0,
    doc: "Default of the topics' segment.jitter.ms in hours, if milliseconds are not set.",
  },
  "log.roll.jitter.ms": { ...defaultOf("segment.jitter.ms"), defaultValue: null, synonyms: rollJitterMs },
  "log.roll.ms": { ...defaultOf("segment.ms"), defaultValue: null, synonyms: rollMs },
  "log.segment.bytes": defaultOf("segment.bytes"),
  "log.segment.delete.delay.ms": defaultOf("file.delete.delay.ms"),
  "max.connection.creation.rate": {
    type: "int",
    defaultValue: "2147483647",
    least: 1,
    most: INT_MAX,
    update: "perBroker",
    doc: "Client connections a second that one broker begins to serve; further ones wait for their turn.",
  },
  "max.connections": {
    type: "int",
    defaultValue: "2147483647",
    least: 0,
    most: INT_MAX,
    update: "perBroker",
    doc: "Client connections that one broker accepts; further ones are closed.",
  },
  "max.connections.per.ip": {
    type: "int",
    defaultValue: "2147483647",
    least: 0,
    most: INT_MAX,
    update: "clusterWide",
    doc: "Client connections that one broker accepts from one address; further ones are closed.",
  },
  "max.connections.per.ip.overrides": {
    type: "string",
    defaultValue: "",
    isOfAddresses: true,
    update: "clusterWide",
    doc: "Addresses for which another number counts than max.connections.per.ip: 10.0.0.1:100,10.0.0.2:200.",
  },
  "max.decompressed.message.bytes": defaultOf("max.decompressed.message.bytes"),
  "max.incremental.fetch.session.cache.slots": {
    type: "int",
    defaultValue: "1000",
    least: 0,
    most: INT_MAX,
    doc: "Fetch sessions that one broker keeps; further consumers name every partition in each fetch.",
  },
  "message.max.bytes": defaultOf("max.message.bytes"),
  "min.insync.replicas": defaultOf("min.insync.replicas"),
  "num.partitions": {
    type: "int",
    defaultValue: "1",
    least: 1,
    most: 100_000,
    doc: "Partitions of a topic whose creator names no number.",
  },
  "offset.metadata.max.bytes": {
    type: "int",
    defaultValue: "4096",
    least: 0,
    most: INT_MAX,
    doc: "Most bytes of text that a consumer may commit with an offset.",
  },
  "offsets.retention.check.interval.ms": {
    type: "long",
    defaultValue: "600000",
    least: 1,
    doc: "How often committed offsets are checked against their retention.",
  },
  "offsets.retention.minutes": {
    type: "int",
    defaultValue: "10080",
    least: 1,
    most: INT_MAX,
    doc: "How long offsets are kept after the group lost its last member; without members, after the commit.",
  },
  "offsets.topic.num.partitions": {
    type: "int",
    defaultValue: "50",
    least: 1,
    most: 100_000,
    doc: "Partitions of __consumer_offsets when it is created.",
  },
  "offsets.topic.replication.factor": {
    type: "int",
    defaultValue: "3",
    least: 1,
    most: 32767,
    doc:
      "Replicas of __consumer_offsets when it is created; groups wait until there are that many brokers. Clusters " +
      "are started with 3, or the number of brokers if that is lower.",
  },
  "offsets.topic.segment.bytes": {
    type: "int",
    defaultValue: "104857600",
    least: 1024,
    most: INT_MAX,
    doc: "Size of a segment of __consumer_offsets when it is created; a partition that is larger is rewritten.",
  },
  "producer.id.expiration.ms": {
    type: "int",
    defaultValue: "86400000",
    least: 1,
    doc: "How long a partition remembers an idempotent producer that has stopped writing to it.",
  },
  "replica.alter.log.dirs.io.max.bytes.per.second": {
    type: "long",
    defaultValue: LONG_MAX,
    least: 0,
    update: "perBroker",
    isHint: true,
    doc: "Without effect: a broker has one data folder, so nothing moves between folders.",
  },
  "replica.lag.time.max.ms": {
    type: "long",
    defaultValue: "30000",
    least: 1,
    doc: "How long a follower may lag behind its leader before it leaves the in-sync replicas.",
  },
  "replica.selector.class": {
    type: "string",
    defaultValue: "org.apache.kafka.common.replica.LeaderSelector",
    oneOf: [
      "org.apache.kafka.common.replica.LeaderSelector",
      "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    ],
    doc: "Which replicas consumers read from: leaders only, or in-sync replicas in the rack that a consumer names.",
  },
  "security.inter.broker.protocol": {
    type: "string",
    defaultValue: "PLAINTEXT",
    oneOf: ["PLAINTEXT", "SSL"],
    update: "clusterWide",
    doc:
      "PLAINTEXT: processes of the cluster that do not speak TLS may take part. SSL: they may not. The controller " +
      "sets SSL when all processes speak TLS, unless the key is set.",
  },
  "socket.request.max.bytes": {
    type: "int",
    defaultValue: "104857600",
    least: 1024,
    doc: "Largest request; a connection that announces a larger one is closed.",
  },
  ...brokerKeysOfGroups,
  ...cleanerKeys,
  ...scrubKeys,
  ...transactionKeys,
  "unclean.leader.election.enable": defaultOf("unclean.leader.election.enable"),
  "unclean.recovery.timeout.ms": {
    type: "long",
    defaultValue: "-1",
    least: -1,
    doc:
      "How long a partition whose replicas all lost their page cache waits for the last of them before the best " +
      "one present leads. -1: until all are back or a person decides.",
  },
});
