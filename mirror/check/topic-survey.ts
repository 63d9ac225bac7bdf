import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import { type Operation, operations } from "#contract/acls.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { isExclusion } from "#contract/name-patterns.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { MAGIC_V2, magicOf } from "#protocol/records/record-batch.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import type { ConfigEntry } from "../../client/admin/config-requests.ts";
import { type KnownOffsets, knownOffsets } from "../../client/admin/known-offsets.ts";
import { TransactionAdmin } from "../../client/admin/transaction-admin.ts";
import { KafkaError, throwIfError } from "../../client/errors.ts";
import type { Broker, ClusterMetadata } from "../../client/kafka-client.ts";
import { type TopicPartition, topicPartitionKey } from "../../client/topic-partition.ts";
import { BatchReader, CONCURRENT_READS } from "../batch-reader.ts";
import { chunksOf } from "../metadata/clusters.ts";
import { isSelectedTopic } from "../metadata/topic-plan.ts";

/** Runs `read`. If it fails, records that `subject` was not read, for lack of `permission` or not, and returns null. */
export type Attempt = <T>(subject: string, permission: string, read: () => Promise<T>) => Promise<T | null>;

export interface SurveyedTopic {
  readonly name: string;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** The end offsets minus the start offsets. Null if a partition is unavailable. */
  readonly records: number | null;
  /** On the leaders' disks, so without remote segments. */
  readonly sizeBytes: number | null;
  /** All effective settings; null if the source does not describe them. */
  readonly config: ConfigMap | null;
  /** The settings that the topic or the brokers override. */
  readonly nonDefaultConfig: ConfigMap;
  /** The settings that the topic itself overrides. */
  readonly ownConfig: ConfigMap;
  readonly deniedOperations: readonly Operation[];
  /** The oldest format at the start of any partition; null if none was read. */
  readonly messageFormat: number | null;
}

export interface IdleTransaction extends TopicPartition {
  readonly startOffset: number;
  /** No coordinator lists it. Null if the user may not ask the coordinators. */
  readonly isHanging: boolean | null;
}

export interface TopicSurvey {
  readonly clusterId: string;
  readonly brokerCount: number;
  readonly hasTopicIds: boolean;
  /** The selected topics, by name. */
  readonly topics: readonly SurveyedTopic[];
  /** Selected topics that the user may not describe, as far as the patterns or the log directories name them. */
  readonly hiddenTopics: readonly string[];
  /** Topics that are not selected, and look like the state of Kafka Connect. */
  readonly omittedConnectTopics: readonly string[];
  readonly hasSeveralLogDirs: boolean;
  /** The transactions that are open and have had no write for longer than `transaction.max.timeout.ms`. */
  readonly idleTransactions: readonly IdleTransaction[];
}

type ListedTopic = ClusterMetadata["topics"][number] & { readonly name: string };

const TOPICS_PER_REQUEST = 200;
const FIRST_BATCH_BYTES = 16 * 1024;
const NEEDED: readonly Operation[] = ["READ", "DESCRIBE_CONFIGS"];
const TRANSACTION_TIMEOUT_MS = 900_000;
/** Kafka's numbers for where a setting comes from. */
const [FROM_TOPIC, FROM_DEFAULT] = [1, 5];

export const settingsOf = (entries: readonly ConfigEntry[]): ConfigMap =>
  Object.fromEntries(entries.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])));

export const nonDefaultSettings = (entries: readonly ConfigEntry[]): ConfigMap =>
  Object.fromEntries(
    entries.flatMap((one) => (one.configSource === FROM_DEFAULT ? [] : [[one.name, one.value ?? ""]])),
  );

const metadataOf = (source: AdminClient, names: readonly string[] | null): Promise<ClusterMetadata> =>
  source.requestUnchecked(metadata, (version) => ({
    topics: names?.map((name) => ({ name })) ?? null,
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: version >= 8,
  }));

/** The bits are negative if the broker does not report them. */
const deniedOperationsOf = ({ topicAuthorizedOperations: bits }: ListedTopic): Operation[] =>
  bits < 0 ? [] : NEEDED.filter((operation) => (bits & (1 << operations[operation])) === 0);

/** Omits the topics that the cluster does not describe. */
export async function configsByTopic(
  source: AdminClient,
  names: readonly string[],
): Promise<Map<string, ConfigEntry[]>> {
  const found = new Map<string, ConfigEntry[]>();
  for (const chunk of chunksOf(names, TOPICS_PER_REQUEST)) {
    const resources = chunk.map((name) => ({
      resourceType: resourceTypes.topic,
      resourceName: name,
      configurationKeys: null,
    }));
    const request = { resources, includeSynonyms: false, includeDocumentation: false };
    const { results } = await source.requestUnchecked(describeConfigs, request);
    for (const { resourceName, errorCode, configs } of results) if (errorCode === 0) found.set(resourceName, configs);
  }
  return found;
}

interface Disks {
  /** By topic, and then by "BROKER/PARTITION". */
  readonly sizes: Map<string, Map<string, number>>;
  readonly hasSeveralLogDirs: boolean;
}

export async function disksOf(source: AdminClient, brokers: readonly Broker[]): Promise<Disks> {
  const sizes: Disks["sizes"] = new Map();
  let hasSeveralLogDirs = false;
  for (const broker of brokers) {
    const { results } = await source.call(async (kafka) => {
      const response = await kafka.withRetries(() => kafka.send(broker, describeLogDirs, { topics: null }));
      throwIfError({ errorCode: response.errorCode });
      // Before version 3, an empty list is the only sign of a denial.
      if (response.results.length === 0) throw new KafkaError(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED);
      return response;
    });
    hasSeveralLogDirs ||= results.length > 1;
    for (const { name, partitions } of results.flatMap(({ topics }) => topics)) {
      const ofTopic = sizes.get(name) ?? new Map<string, number>();
      for (const { partitionIndex, partitionSize, isFutureKey } of partitions) {
        if (!isFutureKey) ofTopic.set(`${broker.nodeId}/${partitionIndex}`, partitionSize);
      }
      sizes.set(name, ofTopic);
    }
  }
  return { sizes, hasSeveralLogDirs };
}

const sumIfKnown = (values: readonly (number | null | undefined)[]): number | null =>
  values.every((value) => typeof value === "number") ? values.reduce((sum, value) => sum + value, 0) : null;

const countOf = (offsets: KnownOffsets | undefined): number | null =>
  offsets === undefined || offsets.end === null || offsets.beginning === null
    ? null
    : Number(offsets.end - offsets.beginning);

/** Adds the oldest message format of each topic to `formats`. Older formats precede format 2 in a log. */
async function readMessageFormats(
  reader: BatchReader,
  topics: readonly ListedTopic[],
  { offsets, formats }: { offsets: ReadonlyMap<string, KnownOffsets>; formats: Map<string, number> },
): Promise<void> {
  const ids = new Map(topics.map(({ name, topicId }) => [name, topicId]));
  const readFirst = async ({ topic, partition, beginning, end }: KnownOffsets): Promise<void> => {
    const read = { topic, topicId: ids.get(topic)!, partition, maxBytes: FIRST_BATCH_BYTES, isCommittedOnly: false };
    // Retention may delete the first batch before it is read.
    for (let offset = Number(beginning); offset < Number(end);) {
      const { batches, logStart } = await reader.read({ ...read, offset });
      for (const batch of batches) formats.set(topic, Math.min(formats.get(topic) ?? MAGIC_V2, magicOf(batch, 0)));
      offset = logStart > offset ? logStart : Infinity;
    }
  };
  const slots = new Semaphore(CONCURRENT_READS);
  const filled = [...offsets.values()].filter((known) => ids.has(known.topic) && countOf(known));
  const results = await Promise.allSettled(filled.map((known) => slots.pass(() => readFirst(known))));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

async function idleTransactionsOf(
  source: AdminClient,
  topics: readonly string[],
  { timeoutMs, attempt }: { readonly timeoutMs: number; readonly attempt: Attempt },
): Promise<IdleTransaction[]> {
  const [admin, options] = [new TransactionAdmin(source), { skipsOffline: true }];
  const open = await attempt("open transactions", "Read on the topics", () => admin.openIn(topics, options));
  const idle = (open ?? []).filter(({ lastWriteMs }) => source.clock.now() - lastWriteMs > timeoutMs);
  if (idle.length === 0) return [];
  // Producers set the timestamps, so an old one proves nothing by itself.
  const search = await attempt("transaction coordinators", "Describe on the topic __transaction_state", () =>
    admin.findHanging([...new Set(idle.map(({ topic }) => topic))], options),
  );
  return idle.map(({ topic, partition, producerId, startOffset }) => {
    const isHanging = search?.hanging.some(
      (one) => one.topic === topic && one.partition === partition && one.producerId === producerId,
    );
    return { topic, partition, startOffset: Number(startOffset), isHanging: isHanging ?? null };
  });
}

/** Those of `candidates` that the user may not describe. */
export async function hiddenTopicsOf(source: AdminClient, candidates: readonly string[]): Promise<string[]> {
  const { topics } = await metadataOf(source, [...new Set(candidates)]);
  return topics.flatMap(({ name, errorCode }) => (errorCode === kafkaErrors.TOPIC_AUTHORIZATION_FAILED && name) || []);
}

/** Workers choose the names of their topics, so this is a heuristic. A topic with unknown settings counts too. */
async function connectTopicsOf(source: AdminClient, topics: ClusterMetadata["topics"]): Promise<string[]> {
  const names = topics.flatMap(({ name, isInternal }) =>
    name && /(configs?|offsets?|status(es)?)$/i.test(name) && isSelectedTopic(["*"], { name, isInternal }) ? name : [],
  );
  const configs = await configsByTopic(source, names);
  return names.filter((name) => (settingsOf(configs.get(name) ?? [])["cleanup.policy"] ?? "compact") === "compact");
}

interface SurveyOptions {
  readonly patterns: readonly string[];
  readonly brokerConfig: ConfigMap | null;
  readonly attempt: Attempt;
  readonly clock: Clock;
}

export async function surveyTopics(source: AdminClient, options: SurveyOptions): Promise<TopicSurvey> {
  const { patterns, brokerConfig, attempt } = options;
  const { clusterId, brokers, topics: all } = await metadataOf(source, null);
  const listed = all
    .flatMap(({ name, ...topic }) => (name && isSelectedTopic(patterns, { name, ...topic }) ? { name, ...topic } : []))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const names = new Set(listed.map(({ name }) => name));
  const configs = await configsByTopic(source, [...names]);
  const disks = await attempt("sizes", "Describe on the cluster", () => disksOf(source, brokers));
  const placesOf = ({ name: topic, partitions }: ListedTopic): TopicPartition[] =>
    partitions.map(({ partitionIndex: partition }) => ({ topic, partition }));
  const offsets = await knownOffsets(source, listed.flatMap(placesOf));
  const readable = listed.filter((topic) => !deniedOperationsOf(topic).includes("READ"));
  const formats = new Map<string, number>();
  await attempt("message formats", "Read on the topics", () =>
    readMessageFormats(new BatchReader(source, options.clock, "source"), readable, { offsets, formats }),
  );
  const topics = listed.map((topic): SurveyedTopic => {
    const { name, partitions } = topic;
    const entries = configs.get(name);
    const sizes = disks?.sizes.get(name);
    return {
      name,
      partitionCount: partitions.length,
      // A partition that is being reassigned lists its old and its new replicas.
      replicationFactor: partitions.map(({ replicaNodes }) => replicaNodes.length).sort((a, b) => a - b)[0] ?? 1,
      records: sumIfKnown(placesOf(topic).map((place) => countOf(offsets.get(topicPartitionKey(place))))),
      sizeBytes: sumIfKnown(
        partitions.map(({ leaderId, partitionIndex }) => sizes?.get(`${leaderId}/${partitionIndex}`)),
      ),
      config: entries === undefined ? null : settingsOf(entries),
      nonDefaultConfig: nonDefaultSettings(entries ?? []),
      ownConfig: settingsOf(entries?.filter(({ configSource }) => configSource === FROM_TOPIC) ?? []),
      deniedOperations: deniedOperationsOf(topic),
      messageFormat: formats.get(name) ?? null,
    };
  });
  const named = [...patterns.filter((one) => !isExclusion(one) && !one.includes("*")), ...(disks?.sizes.keys() ?? [])];
  const unlisted = named.filter((name) => !names.has(name) && isSelectedTopic(patterns, { name, isInternal: false }));
  const timeoutMs = Number(brokerConfig?.["transaction.max.timeout.ms"] ?? TRANSACTION_TIMEOUT_MS);
  const readableNames = readable.map(({ name }) => name);
  return {
    clusterId: clusterId ?? "",
    brokerCount: brokers.length,
    hasTopicIds: listed.every(({ topicId }) => topicId !== NO_TOPIC_ID),
    topics,
    hiddenTopics: (await hiddenTopicsOf(source, unlisted)).sort(),
    omittedConnectTopics: (await connectTopicsOf(source, all)).filter((name) => !names.has(name)).sort(),
    hasSeveralLogDirs: disks?.hasSeveralLogDirs ?? false,
    idleTransactions: await idleTransactionsOf(source, readableNames, { timeoutMs, attempt }),
  };
}
