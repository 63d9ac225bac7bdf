import type { BrokerConfig, ConfigMap } from "./config-values.ts";
import type { NewTopic } from "./admin-calls.ts";

/** The topic in which coordinators store groups and committed offsets. */
export const OFFSETS_TOPIC = "__consumer_offsets";

/** The topic in which coordinators store transactions. */
export const TRANSACTIONS_TOPIC = "__transaction_state";

/** The topic in which coordinators store what share groups have done with records. */
export const SHARES_TOPIC = "__share_group_state";

/** The topic in which the schema registry stores schemas and settings (docs/adr/0072). */
export const SCHEMAS_TOPIC = "__tidemark_schemas";

const SCHEMAS_SEGMENT_BYTES_MAX = 16 * 1024 * 1024;

const internalTopics: ReadonlySet<string> = new Set([OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARES_TOPIC, SCHEMAS_TOPIC]);

/** Only brokers write to internal topics. Clients may read them. */
export const isInternalTopic = (name: string): boolean => internalTopics.has(name);

/** Reserved names cannot be given to new topics. Kafka stores its metadata under the last of them. */
export const isReservedTopic = (name: string): boolean => isInternalTopic(name) || name === "__cluster_metadata";

/**
 * Settings of coordinators' topics that cannot be changed. Only the coordinators may delete records, after they have
 * written the current ones again (docs/adr/0014). Retention or compaction would delete their state.
 */
const keptConfig: ConfigMap = { "cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": "-1" };

const fixedConfigs: ReadonlyMap<string, ConfigMap> = new Map([
  [OFFSETS_TOPIC, keptConfig],
  // A transaction that was lost with its end would hold back the readers of its partitions.
  [TRANSACTIONS_TOPIC, { ...keptConfig, "unclean.leader.election.enable": "false" }],
  // Records that were acknowledged would come again.
  [SHARES_TOPIC, { ...keptConfig, "unclean.leader.election.enable": "false" }],
  // A schema's id must survive a power loss on all replicas.
  [SCHEMAS_TOPIC, { ...keptConfig, "unclean.leader.election.enable": "false", "flush.messages": "1" }],
]);

const hasFixedConfig = (topic: string, config: ConfigMap): boolean =>
  Object.entries(fixedConfigOf(topic)).every(([key, value]) => config[key] === value);

/**
 * Whether an application created a topic with the registry's name, which releases before 0.4.0 allowed. The topic keeps
 * its settings and clients, and can be deleted. The registry never loads it.
 */
export const isUserTopic = (topic: { readonly name: string; readonly config: ConfigMap } | null | undefined): boolean =>
  topic?.name === SCHEMAS_TOPIC && !hasFixedConfig(topic.name, topic.config);

/** Coordinators keep their state in this topic. Brokers have it made when it is first needed; nobody deletes it. */
export const isCoordinatorTopic = (name: string): boolean => fixedConfigs.has(name);

/** What is looked for when a coordinators' topic is made, and what would be lost with it. */
const told: ReadonlyMap<string, { readonly first: string; readonly lost: string }> = new Map([
  [OFFSETS_TOPIC, { first: "the first group", lost: "every group would lose its committed offsets" }],
  [TRANSACTIONS_TOPIC, { first: "the first transaction", lost: "open transactions would never complete" }],
  [SHARES_TOPIC, { first: "the first share group", lost: "share groups would lose their delivery state" }],
  [SCHEMAS_TOPIC, { first: "the schema registry", lost: "records that name its schemas could not be decoded" }],
]);

/** The error message for creating a topic with a reserved name. */
export function reservedTopicProblem(name: string): string {
  const first = told.get(name)?.first;
  return first === undefined
    ? `${name} is reserved by Kafka; choose another name`
    : `${name} is an internal topic; it is created automatically when ${first} needs it`;
}

/** The error message for a change of a coordinators' topic that would lose their state. */
export const keptTopicProblem = (name: string, done: string): string =>
  `${name} cannot be ${done}: ${told.get(name)?.lost}`;

const NOTHING: ConfigMap = {};

/** The settings of a topic that cannot be changed. */
export const fixedConfigOf = (topic: string): ConfigMap => fixedConfigs.get(topic) ?? NOTHING;

/** A topic's settings, with the fixed ones in place. Returns `config` itself when nothing differs. */
export function withFixedConfig(topic: string, config: ConfigMap): ConfigMap {
  const isKept = hasFixedConfig(topic, config) || isUserTopic({ name: topic, config });
  return isKept ? config : { ...config, ...fixedConfigOf(topic) };
}

/** The request that creates a coordinators' topic. */
export function newCoordinatorTopic(name: string, config: BrokerConfig): NewTopic {
  switch (name) {
    case TRANSACTIONS_TOPIC:
      return newStateTopic(name, {
        partitionCount: config.transactionsTopicPartitions,
        replicationFactor: config.transactionsTopicReplicationFactor,
        minIsr: config.transactionsTopicMinIsr,
        segmentBytes: config.transactionsTopicSegmentBytes,
      });
    case SHARES_TOPIC:
      return newStateTopic(name, {
        partitionCount: config.sharesTopicPartitions,
        replicationFactor: config.sharesTopicReplicationFactor,
        minIsr: config.sharesTopicMinIsr,
        segmentBytes: config.sharesTopicSegmentBytes,
      });
    case SCHEMAS_TOPIC:
      return newStateTopic(name, {
        partitionCount: 1,
        replicationFactor: config.offsetsTopicReplicationFactor,
        minIsr: 2,
        segmentBytes: Math.min(config.offsetsTopicSegmentBytes, SCHEMAS_SEGMENT_BYTES_MAX),
      });
    default:
      return newOffsetsTopic(config);
  }
}

const newOffsetsTopic = (config: BrokerConfig): NewTopic => ({
  name: OFFSETS_TOPIC,
  partitionCount: config.offsetsTopicPartitions,
  replicationFactor: config.offsetsTopicReplicationFactor,
  assignments: null,
  config: { ...fixedConfigOf(OFFSETS_TOPIC), "segment.bytes": String(config.offsetsTopicSegmentBytes) },
});

function newStateTopic(
  name: string,
  of: {
    readonly partitionCount: number;
    readonly replicationFactor: number;
    readonly minIsr: number;
    readonly segmentBytes: number;
  },
): NewTopic {
  const { partitionCount, replicationFactor, minIsr, segmentBytes } = of;
  return {
    name,
    partitionCount,
    replicationFactor,
    assignments: null,
    config: {
      ...fixedConfigOf(name),
      // Of one or two brokers one has to do, or the coordinators would stop with the first that does.
      "min.insync.replicas": String(replicationFactor < 3 ? 1 : minIsr),
      "segment.bytes": String(segmentBytes),
    },
  };
}
