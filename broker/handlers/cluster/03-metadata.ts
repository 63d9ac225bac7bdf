import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import { isInternalTopic, isReservedTopic, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { type MetadataRequest, type MetadataResponse, metadata } from "#protocol/apis/03-metadata.ts";
import { deduplicated } from "../shared/deduplicate.ts";
import { NOT_REQUESTED, operationsOn, operationsOnCluster } from "../shared/authorized-operations.ts";
import { isAllowedOnCluster } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { controllerOf, listedBrokers, reachableLeader } from "../shared/leaders.ts";
import { mustRedirect, redirected } from "./stale-metadata.ts";

/*
 * Metadata: 0–13.
 *
 * Behaviour: lists the live brokers, with their addresses on the client's listener. If librdkafka asks for no topic,
 * it also gets the brokers that have just crashed. Every broker accepts administrative requests, so each names itself
 * as the controller. A partition without a reachable leader has LEADER_NOT_AVAILABLE.
 * A broker with suspended partitions omits itself, and then closes the connection (stale-metadata.ts).
 *
 * Unknown topics that a client names are created when `auto.create.topics.enable` and the request's own flag allow it.
 * The answer waits up to a second for them. Topics that take longer have LEADER_NOT_AVAILABLE, and the client asks
 * again. `__consumer_offsets` is created too, as for the first group, and `__transaction_state` once the cluster serves
 * transactions; other reserved names are not.
 */

type TopicAnswer = MetadataResponse["topics"][number];
type PartitionAnswer = TopicAnswer["partitions"][number];
type Asked = NonNullable<MetadataRequest["topics"]>[number];

/** From this version on, an empty list asks for no topic and null for all. Before, an empty list asks for all. */
const NULL_IS_ALL_SINCE = 1;

export const metadataHandler = handler(metadata, { served: { min: 0, max: 13 } }, (request, call, broker) => {
  const unknown = namesToCreate(request, call, broker);
  const denied = new Map(unknown.filter((name) => !mayCreate(call, name)).map((name) => [name, DENIED]));
  const wanted = unknown.filter((name) => !denied.has(name));
  if (wanted.length === 0) return answer(request, call, { broker, creationErrors: denied });
  call.quotaCharge?.mutates(wanted.length * broker.config().numPartitions, { isStrict: false });
  return broker.autoCreator
    .create(wanted, broker.access?.requesterOf(call.client))
    .then((errors) => answer(request, call, { broker, creationErrors: new Map([...denied, ...errors]) }));
});

const DENIED = kafkaErrors.TOPIC_AUTHORIZATION_FAILED;

const mayCreate = (call: Call<unknown>, name: string): boolean =>
  isAllowedOnCluster(call, "CREATE") || call.may("CREATE", "TOPIC", name);

function namesToCreate(request: MetadataRequest, call: Call<unknown>, broker: BrokerContext): string[] {
  const { topics, allowAutoTopicCreation } = request;
  if (isForAll(topics, call.header.apiVersion) || !allowAutoTopicCreation || !broker.config().autoCreateTopicsEnable)
    return [];
  const names = new Set<string>();
  for (const { name, topicId } of topics ?? []) {
    if (name === null || topicId !== NO_TOPIC_ID || broker.image.topicByName(name) !== undefined) continue;
    const isMade = name === OFFSETS_TOPIC || name === TRANSACTIONS_TOPIC;
    if ((isMade || !isReservedTopic(name)) && call.sees("DESCRIBE", "TOPIC", name)) names.add(name);
  }
  return [...names];
}

const isForAll = (topics: MetadataRequest["topics"], version: number): boolean =>
  topics === null || (version < NULL_IS_ALL_SINCE && topics.length === 0);

function answer(
  request: MetadataRequest,
  call: Call<MetadataResponse>,
  { broker, creationErrors }: { broker: BrokerContext; creationErrors: ReadonlyMap<string, number> },
): void {
  // Producers and consumers name their topics. They wait for a frozen leader until Metadata omits it.
  const listsFenced = call.connection?.isLibrdkafka === true && request.topics?.length === 0;
  const listed = listedBrokers(broker, call.listener).filter(({ row }) => !row.isFenced || listsFenced);
  const describe = (topic: TopicRow): TopicAnswer =>
    describeTopic(topic, {
      broker,
      listener: call.listener,
      operations: request.includeTopicAuthorizedOperations ? operationsOn(call, "TOPIC", topic.name) : NOT_REQUESTED,
    });
  const topics = isForAll(request.topics, call.header.apiVersion)
    ? broker.image
        .topics()
        .filter(({ name }) => call.sees("DESCRIBE", "TOPIC", name))
        .map(describe)
    : deduplicated(request.topics ?? [], keyOf).map((asked) =>
        describeAsked(asked, { broker, call, describe, creationErrors }),
      );
  const response: MetadataResponse = {
    throttleTimeMs: 0,
    brokers: listed.map(({ row, host, port }) => ({ nodeId: row.id, host, port, rack: row.rack })),
    clusterId: broker.clusterId,
    controllerId: controllerOf(broker, listed),
    topics,
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations ? operationsOnCluster(call) : NOT_REQUESTED,
  };
  if (mustRedirect(response, broker)) call.answerLast(redirected(response, broker.brokerId));
  else call.answer(response);
}

/** No topic has a space in its name. */
const keyOf = ({ name, topicId }: Asked): string | null => (topicId === NO_TOPIC_ID ? name : `id ${topicId}`);

function describeAsked(
  { name, topicId }: Asked,
  by: {
    broker: BrokerContext;
    call: Call<unknown>;
    describe: (topic: TopicRow) => TopicAnswer;
    creationErrors: ReadonlyMap<string, number>;
  },
): TopicAnswer {
  if (topicId !== NO_TOPIC_ID) {
    const topic = by.broker.image.topic(topicId);
    if (topic === undefined) return missing(null, topicId, kafkaErrors.UNKNOWN_TOPIC_ID);
    return by.call.may("DESCRIBE", "TOPIC", topic.name) ? by.describe(topic) : missing(null, topicId, DENIED);
  }
  if (name === null) return missing("", topicId, kafkaErrors.INVALID_TOPIC_EXCEPTION);
  // A client that may not see a topic is not told whether there is one.
  if (!by.call.may("DESCRIBE", "TOPIC", name)) return missing(name, topicId, DENIED);
  const topic = by.broker.image.topicByName(name);
  if (topic !== undefined) return by.describe(topic);
  const error =
    topicNameProblem(name) === null ? kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION : kafkaErrors.INVALID_TOPIC_EXCEPTION;
  return missing(name, topicId, by.creationErrors.get(name) ?? error);
}

const missing = (name: string | null, topicId: TopicId, errorCode: number): TopicAnswer => ({
  errorCode,
  name,
  topicId,
  partitions: [],
});

function describeTopic(
  topic: TopicRow,
  { broker, listener, operations }: { broker: BrokerContext; listener: string; operations: number },
): TopicAnswer {
  return {
    errorCode: 0,
    name: topic.name,
    topicId: topic.topicId,
    isInternal: isInternalTopic(topic.name),
    partitions: broker.image.partitions(topic.topicId).map((row) => describePartition(row, broker, listener)),
    topicAuthorizedOperations: operations,
  };
}

export function describePartition(row: PartitionRow, broker: BrokerContext, listener: string): PartitionAnswer {
  const leaderId = reachableLeader(broker, row, listener);
  return {
    errorCode: leaderId < 0 ? kafkaErrors.LEADER_NOT_AVAILABLE : 0,
    partitionIndex: row.partition,
    leaderId,
    leaderEpoch: row.leaderEpoch,
    replicaNodes: row.replicas,
    isrNodes: row.isr,
    offlineReplicas: offlineReplicas(row, broker),
  };
}

/** The replicas on brokers without a session. */
const offlineReplicas = (row: PartitionRow, broker: BrokerContext): BrokerId[] =>
  row.replicas.filter((id) => !broker.image.isAlive(id));
