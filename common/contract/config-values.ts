import { assert } from "../base/assert.ts";
import type { ConfigKey } from "./config-key.ts";
import { brokerConfigKeys, topicConfigKeys } from "./config-keys.ts";
import { isTrue, listElements, numbersOfAddresses, saturated } from "./config-text.ts";

/** Settings: Kafka's keys with their values as text. */
export type ConfigMap = Readonly<Record<string, string>>;

/** The settings of brokers. The first layer that has a key counts. */
export interface BrokerConfigLayers {
  /** Dynamic settings of one broker. */
  readonly broker: ConfigMap;
  /** Dynamic settings of all brokers. */
  readonly cluster: ConfigMap;
  /** The settings that the brokers were started with. */
  readonly static: ConfigMap;
  /** The defaults that an older broker imposes on its cluster (sync-default.ts). Absent: none. */
  readonly defaults?: ConfigMap;
}

export const NO_BROKER_CONFIG: BrokerConfigLayers = { broker: {}, cluster: {}, static: {} };

/** How batches are stored: as the producer has compressed them, or in one form. */
export type CompressionType = "producer" | "uncompressed" | "gzip" | "snappy" | "lz4" | "zstd";

/** Which ways a group with members may change between the classic protocol and that of KIP-848. */
export type MigrationPolicy = "bidirectional" | "upgrade" | "downgrade" | "disabled";

/** A topic's effective configuration. Numbers are capped at 2^53−1. A retention of −1 means unlimited. */
export interface TopicConfig {
  readonly compressionGzipLevel: number;
  readonly compressionType: CompressionType;
  readonly compressionZstdLevel: number;
  readonly acceptsDeadLetters: boolean;
  /** `cleanup.policy` has `compact`. */
  readonly isCompacted: boolean;
  /** `cleanup.policy` has `delete`. */
  readonly deletesOld: boolean;
  readonly deleteRetentionMs: number;
  readonly fileDeleteDelayMs: number;
  readonly flushMessages: number;
  readonly flushMs: number;
  readonly indexIntervalBytes: number;
  /** This and the other values of tiered storage apply only while `TopicRow.tiering` is enabled. */
  readonly isRemoteCopyDisabled: boolean;
  /** With −2 resolved to the total retention. Below 0: no limit. */
  readonly localRetentionBytes: number;
  readonly localRetentionMs: number;
  readonly maxCompactionLagMs: number;
  readonly maxMessageBytes: number;
  readonly minCleanableDirtyRatio: number;
  readonly minCompactionLagMs: number;
  readonly timestampAfterMaxMs: number;
  readonly timestampBeforeMaxMs: number;
  readonly timestampType: "CreateTime" | "LogAppendTime";
  readonly minInsyncReplicas: number;
  /** The largest decompressed record. `RECORD_BYTES_MAX` when there is no limit. */
  readonly recordBytesMax: number;
  /**
   * KIP-1241, with −1 resolved to the local retention. Records are uploaded once either lag is reached, so 0 in either
   * means no delay. Below 0: this lag is never reached.
   */
  readonly remoteCopyLagBytes: number;
  readonly remoteCopyLagMs: number;
  readonly retentionBytes: number;
  readonly retentionMs: number;
  readonly segmentBytes: number;
  readonly segmentIndexBytes: number;
  readonly segmentJitterMs: number;
  readonly segmentMs: number;
}

/** A broker's effective configuration. Topic defaults are in `TopicConfig`. */
export interface BrokerConfig {
  readonly auditLogEnable: boolean;
  readonly autoCreateTopicsEnable: boolean;
  readonly deadLetterAutoCreateEnable: boolean;
  readonly deadLetterTopicPrefix: string;
  readonly autoLeaderRebalanceEnable: boolean;
  readonly brokerDemotionEnable: boolean;
  readonly brokerDemotionProbationMs: number;
  readonly brokerSessionTimeoutMs: number;
  readonly connectionsMaxIdleMs: number;
  readonly connectionsMaxReauthMs: number;
  readonly defaultReplicationFactor: number;
  readonly fetchMaxBytes: number;
  readonly fetchSessionSlots: number;
  /** Without duplicates. Members that name none get the first. */
  readonly groupConsumerAssignors: readonly string[];
  readonly groupConsumerMaxSize: number;
  readonly groupConsumerMigrationPolicy: MigrationPolicy;
  readonly groupCoordinatorRebalanceProtocols: readonly string[];
  readonly groupInitialRebalanceDelayMs: number;
  readonly groupSessionTimeoutMaxMs: number;
  readonly groupMaxSize: number;
  readonly groupSessionTimeoutMinMs: number;
  readonly groupShareMaxShareSessions: number;
  readonly groupShareMaxSize: number;
  /** The HTTP API has the routes that produce and read records. */
  readonly httpRecordsEnable: boolean;
  readonly leaderReplicationThrottledRate: number;
  readonly logCleanerBackoffMs: number;
  readonly logCleanerDedupeBufferBytes: number;
  readonly logCleanerIoBytesPerSecondMax: number;
  readonly logSendfileEnable: boolean;
  readonly logVerifyAllReadsEnable: boolean;
  readonly logWalEnable: boolean;
  /** −1: no scrub. */
  readonly logScrubIntervalMs: number;
  /** −1: unlimited. */
  readonly logUnsyncedAgeMsMax: number;
  readonly logScrubIoBytesPerSecondMax: number;
  /** −1: the broker decides by the size of its disk. */
  readonly logMinFreeBytes: number;
  readonly logRetentionCheckIntervalMs: number;
  readonly maxConnectionCreationRate: number;
  readonly maxConnections: number;
  readonly maxConnectionsPerIp: number;
  /** By `addressKey`. */
  readonly maxConnectionsPerIpOverrides: ReadonlyMap<string, number>;
  readonly minInsyncReplicas: number;
  readonly numPartitions: number;
  readonly offsetMetadataMaxBytes: number;
  readonly offsetsRetentionCheckIntervalMs: number;
  readonly offsetsRetentionMinutes: number;
  readonly offsetsTopicPartitions: number;
  readonly offsetsTopicReplicationFactor: number;
  readonly offsetsTopicSegmentBytes: number;
  readonly rewriteDeleteDelayMs: number;
  readonly producerIdExpirationMs: number;
  readonly remoteCopyBytesPerSecondMax: number;
  readonly remoteDeleteDelayMs: number;
  readonly remoteFetchBytesPerSecondMax: number;
  readonly remoteOrphanCheckIntervalMs: number;
  readonly remotePendingBytesMax: number;
  readonly remoteSegmentBytes: number;
  readonly remoteSegmentMs: number;
  readonly remoteTaskIntervalMs: number;
  readonly replicaLagTimeMaxMs: number;
  readonly replicaSelector: "leader" | "rackAware";
  /** The processes of the cluster accept TLS only from each other. */
  readonly isPlaintextRefused: boolean;
  readonly schemaRegistryEnable: boolean;
  readonly sharesTopicMinIsr: number;
  readonly sharesTopicPartitions: number;
  readonly sharesTopicReplicationFactor: number;
  readonly sharesTopicSegmentBytes: number;
  readonly shareUpdatesPerSnapshot: number;
  readonly socketRequestMaxBytes: number;
  readonly transactionAbortIntervalMs: number;
  readonly transactionMaxTimeoutMs: number;
  readonly transactionalIdCheckIntervalMs: number;
  readonly transactionalIdExpirationMs: number;
  readonly transactionalIdsMax: number;
  readonly transactionsTopicMinIsr: number;
  readonly transactionsTopicPartitions: number;
  readonly transactionsTopicReplicationFactor: number;
  readonly transactionsTopicSegmentBytes: number;
  readonly uncleanLeaderElectionEnable: boolean;
  readonly uncleanRecoveryTimeoutMs: number;
  readonly logComparisonTimeoutMs: number;
  readonly logComparisonLossTimeoutMs: number;
}

/** An index file has room for at least one entry. */
const INDEX_BYTES_MIN = 24;

export function effectiveTopicConfig(topic: ConfigMap, layers: BrokerConfigLayers): TopicConfig {
  const text = (name: string): string => topicValue(name, topic, layers);
  const number = (name: string): number => saturated(text(name));
  const policies = listElements(text("cleanup.policy"));
  const numberOr = (name: string, unset: number, otherwise: number): number =>
    number(name) === unset ? otherwise : number(name);
  const localRetentionBytes = numberOr("local.retention.bytes", -2, number("retention.bytes"));
  const localRetentionMs = numberOr("local.retention.ms", -2, number("retention.ms"));
  return {
    compressionGzipLevel: number("compression.gzip.level"),
    // Validated when it was set.
    compressionType: text("compression.type") as CompressionType,
    compressionZstdLevel: number("compression.zstd.level"),
    acceptsDeadLetters: isTrue(text("errors.deadletterqueue.group.enable")),
    isCompacted: policies.includes("compact"),
    deletesOld: policies.includes("delete"),
    deleteRetentionMs: number("delete.retention.ms"),
    fileDeleteDelayMs: number("file.delete.delay.ms"),
    flushMessages: number("flush.messages"),
    flushMs: number("flush.ms"),
    indexIntervalBytes: number("index.interval.bytes"),
    isRemoteCopyDisabled: isTrue(text("remote.log.copy.disable")),
    localRetentionBytes,
    localRetentionMs,
    maxCompactionLagMs: number("max.compaction.lag.ms"),
    maxMessageBytes: number("max.message.bytes"),
    minCleanableDirtyRatio: number("min.cleanable.dirty.ratio"),
    minCompactionLagMs: number("min.compaction.lag.ms"),
    timestampAfterMaxMs: number("message.timestamp.after.max.ms"),
    timestampBeforeMaxMs: number("message.timestamp.before.max.ms"),
    timestampType: text("message.timestamp.type") === "LogAppendTime" ? "LogAppendTime" : "CreateTime",
    minInsyncReplicas: number("min.insync.replicas"),
    recordBytesMax: number("max.decompressed.message.bytes"),
    remoteCopyLagBytes: numberOr("remote.copy.lag.bytes", -1, localRetentionBytes),
    remoteCopyLagMs: numberOr("remote.copy.lag.ms", -1, localRetentionMs),
    retentionBytes: number("retention.bytes"),
    retentionMs: number("retention.ms"),
    segmentBytes: number(topic["internal.segment.bytes"] === undefined ? "segment.bytes" : "internal.segment.bytes"),
    segmentIndexBytes: Math.max(INDEX_BYTES_MIN, number("segment.index.bytes")),
    segmentJitterMs: number("segment.jitter.ms"),
    segmentMs: number("segment.ms"),
  };
}

/** The keys for topics that brokers create or write to on their own. */
const automaticTopicValues = (
  layers: BrokerConfigLayers,
): Pick<BrokerConfig, "autoCreateTopicsEnable" | "deadLetterAutoCreateEnable" | "deadLetterTopicPrefix"> => ({
  autoCreateTopicsEnable: isTrue(brokerValue("auto.create.topics.enable", layers)),
  deadLetterAutoCreateEnable: isTrue(brokerValue("errors.deadletterqueue.auto.create.topics.enable", layers)),
  deadLetterTopicPrefix: brokerValue("errors.deadletterqueue.topic.name.prefix", layers).trim(),
});

export function effectiveBrokerConfig(layers: BrokerConfigLayers): BrokerConfig {
  const number = (name: string): number => saturated(brokerValue(name, layers));
  const boolean = (name: string): boolean => isTrue(brokerValue(name, layers));
  const list = (name: string): string[] => listElements(brokerValue(name, layers));
  return {
    ...tieringValues(number),
    ...httpValues(boolean),
    ...automaticTopicValues(layers),
    auditLogEnable: boolean("audit.log.enable"),
    autoLeaderRebalanceEnable: boolean("auto.leader.rebalance.enable"),
    brokerDemotionEnable: boolean("broker.demotion.enable"),
    brokerDemotionProbationMs: number("broker.demotion.probation.ms"),
    brokerSessionTimeoutMs: number("broker.session.timeout.ms"),
    connectionsMaxIdleMs: number("connections.max.idle.ms"),
    connectionsMaxReauthMs: number("connections.max.reauth.ms"),
    defaultReplicationFactor: number("default.replication.factor"),
    fetchMaxBytes: number("fetch.max.bytes"),
    fetchSessionSlots: number("max.incremental.fetch.session.cache.slots"),
    groupConsumerAssignors: list("group.consumer.assignors"),
    groupConsumerMaxSize: number("group.consumer.max.size"),
    // Validated when it was set.
    groupConsumerMigrationPolicy: brokerValue("group.consumer.migration.policy", layers) as MigrationPolicy,
    groupCoordinatorRebalanceProtocols: list("group.coordinator.rebalance.protocols"),
    groupInitialRebalanceDelayMs: number("group.initial.rebalance.delay.ms"),
    groupSessionTimeoutMaxMs: number("group.max.session.timeout.ms"),
    groupMaxSize: number("group.max.size"),
    groupSessionTimeoutMinMs: number("group.min.session.timeout.ms"),
    groupShareMaxShareSessions: number("group.share.max.share.sessions"),
    groupShareMaxSize: number("group.share.max.size"),
    leaderReplicationThrottledRate: number("leader.replication.throttled.rate"),
    ...cleanerValues(number),
    logSendfileEnable: boolean("log.sendfile.enable"),
    logVerifyAllReadsEnable: boolean("log.verify.all.reads.enable"),
    logWalEnable: boolean("log.wal.enable"),
    logUnsyncedAgeMsMax: number("log.unsynced.max.age.ms"),
    logScrubIntervalMs: number("log.scrub.interval.ms"),
    logScrubIoBytesPerSecondMax: number("log.scrub.io.max.bytes.per.second"),
    logMinFreeBytes: number("log.min.free.bytes"),
    logRetentionCheckIntervalMs: number("log.retention.check.interval.ms"),
    maxConnectionCreationRate: number("max.connection.creation.rate"),
    maxConnections: number("max.connections"),
    maxConnectionsPerIp: number("max.connections.per.ip"),
    maxConnectionsPerIpOverrides: numbersOfAddresses(brokerValue("max.connections.per.ip.overrides", layers))!,
    minInsyncReplicas: number("min.insync.replicas"),
    numPartitions: number("num.partitions"),
    offsetMetadataMaxBytes: number("offset.metadata.max.bytes"),
    ...offsetsValues(number),
    rewriteDeleteDelayMs: number("coordinator.rewrite.delete.delay.ms"),
    producerIdExpirationMs: number("producer.id.expiration.ms"),
    replicaLagTimeMaxMs: number("replica.lag.time.max.ms"),
    replicaSelector: brokerValue("replica.selector.class", layers).endsWith(".LeaderSelector") ? "leader" : "rackAware",
    isPlaintextRefused: brokerValue("security.inter.broker.protocol", layers) === "SSL",
    sharesTopicMinIsr: number("share.coordinator.state.topic.min.isr"),
    sharesTopicPartitions: number("share.coordinator.state.topic.num.partitions"),
    sharesTopicReplicationFactor: number("share.coordinator.state.topic.replication.factor"),
    sharesTopicSegmentBytes: number("share.coordinator.state.topic.segment.bytes"),
    shareUpdatesPerSnapshot: number("share.coordinator.snapshot.update.records.per.snapshot"),
    socketRequestMaxBytes: number("socket.request.max.bytes"),
    transactionAbortIntervalMs: number("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
    transactionMaxTimeoutMs: number("transaction.max.timeout.ms"),
    transactionalIdCheckIntervalMs: number("transaction.remove.expired.transaction.cleanup.interval.ms"),
    transactionalIdExpirationMs: number("transactional.id.expiration.ms"),
    transactionalIdsMax: number("transactional.id.slots"),
    transactionsTopicMinIsr: number("transaction.state.log.min.isr"),
    transactionsTopicPartitions: number("transaction.state.log.num.partitions"),
    transactionsTopicReplicationFactor: number("transaction.state.log.replication.factor"),
    transactionsTopicSegmentBytes: number("transaction.state.log.segment.bytes"),
    uncleanLeaderElectionEnable: boolean("unclean.leader.election.enable"),
    ...waitLimits(number),
  };
}

const httpValues = (
  boolean: (name: string) => boolean,
): Pick<BrokerConfig, "httpRecordsEnable" | "schemaRegistryEnable"> => ({
  httpRecordsEnable: boolean("http.records.enable"),
  schemaRegistryEnable: boolean("schema.registry.enable"),
});

/** How long elections wait for absent replicas. */
export type WaitLimits = Pick<
  BrokerConfig,
  "logComparisonTimeoutMs" | "logComparisonLossTimeoutMs" | "uncleanRecoveryTimeoutMs"
>;

const waitLimits = (number: (name: string) => number): WaitLimits => ({
  uncleanRecoveryTimeoutMs: number("unclean.recovery.timeout.ms"),
  logComparisonTimeoutMs: number("log.comparison.timeout.ms"),
  logComparisonLossTimeoutMs: number("log.comparison.loss.timeout.ms"),
});

const offsetsValues = (
  number: (name: string) => number,
): Pick<BrokerConfig, keyof BrokerConfig & `offsets${string}`> => ({
  offsetsRetentionCheckIntervalMs: number("offsets.retention.check.interval.ms"),
  offsetsRetentionMinutes: number("offsets.retention.minutes"),
  offsetsTopicPartitions: number("offsets.topic.num.partitions"),
  offsetsTopicReplicationFactor: number("offsets.topic.replication.factor"),
  offsetsTopicSegmentBytes: number("offsets.topic.segment.bytes"),
});

const cleanerValues = (
  number: (name: string) => number,
): Pick<BrokerConfig, keyof BrokerConfig & `logCleaner${string}`> => ({
  logCleanerBackoffMs: number("log.cleaner.backoff.ms"),
  logCleanerDedupeBufferBytes: number("log.cleaner.dedupe.buffer.size"),
  logCleanerIoBytesPerSecondMax: number("log.cleaner.io.max.bytes.per.second"),
});

const tieringValues = (
  number: (name: string) => number,
): Pick<BrokerConfig, keyof BrokerConfig & `remote${string}`> => ({
  remoteCopyBytesPerSecondMax: number("remote.log.manager.copy.max.bytes.per.second"),
  remoteDeleteDelayMs: number("remote.log.delete.delay.ms"),
  remoteFetchBytesPerSecondMax: number("remote.log.manager.fetch.max.bytes.per.second"),
  remoteOrphanCheckIntervalMs: number("remote.log.orphan.check.interval.ms"),
  remotePendingBytesMax: number("remote.log.pending.max.bytes"),
  remoteSegmentBytes: number("remote.log.segment.bytes"),
  remoteSegmentMs: number("remote.log.segment.ms"),
  remoteTaskIntervalMs: number("remote.log.manager.task.interval.ms"),
});

/** `follower.replication.throttled.rate` of a broker. The leaders that send to it respect it. */
export const followerThrottledRate = (layers: BrokerConfigLayers): number =>
  saturated(brokerValue("follower.replication.throttled.rate", layers));

/** The effective value of a topic's key: the topic's override, or else that of the first synonym that is set. */
export function topicValue(name: string, topic: ConfigMap, layers: BrokerConfigLayers): string {
  const key = topicConfigKeys.get(name);
  assert(key !== undefined, `topic key ${name} exists`);
  return topic[name] ?? (key.synonyms.length > 0 ? firstSynonym(key, layers) : (key.defaultValue ?? ""));
}

/** The effective value of a broker's key. */
export function brokerValue(name: string, layers: BrokerConfigLayers): string {
  const key = brokerConfigKeys.get(name);
  assert(key !== undefined, `broker key ${name} exists`);
  return key.synonyms.length > 0 ? firstSynonym(key, layers) : plainBrokerValue(key, layers)!;
}

const plainBrokerValue = ({ name, defaultValue }: ConfigKey, layers: BrokerConfigLayers): string | null =>
  layers.broker[name] ?? layers.cluster[name] ?? layers.static[name] ?? layers.defaults?.[name] ?? defaultValue;

function firstSynonym(key: ConfigKey, layers: BrokerConfigLayers): string {
  for (const synonym of key.synonyms) {
    const speaker = brokerConfigKeys.get(synonym.key);
    assert(speaker !== undefined, `synonym ${synonym.key} of ${key.name} exists`);
    const value = plainBrokerValue(speaker, layers);
    if (value === null) continue;
    // −1 means "no limit" in every unit.
    return synonym.factor === 1 || value === "-1" ? value : String(saturated(value) * synonym.factor);
  }
  assert(false, `the last synonym of ${key.name} has a default`);
}
