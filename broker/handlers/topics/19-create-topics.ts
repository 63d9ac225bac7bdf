import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import { describeTopicConfig } from "#contract/config-description.ts";
import type { AdminResponse, NewTopic, Outcome } from "#contract/admin-calls.ts";
import { isReservedTopic, reservedTopicProblem } from "#contract/internal-topics.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { type CreateTopicsRequest, type CreateTopicsResponse, createTopics } from "#protocol/apis/19-create-topics.ts";
import { isAllowedOnCluster } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { adopted, askController } from "../../context/controller-calls.ts";
import { CONFIGS_MAX, decideEach, TOO_MANY_CONFIGS, refused } from "../shared/decide-each.ts";
import { type Call, handler } from "../handler.ts";
import { MutationQuota } from "./mutation-quota.ts";

/*
 * CreateTopics: 2–7, at any broker. The controller decides.
 *
 * Behaviour: one result for each name, in the order of the request. This broker refuses invalid, repeated and reserved
 * names, and assignments with gaps, without asking the controller. It answers when its own metadata has the new topics.
 * Topics beyond the client's quota have THROTTLING_QUOTA_EXCEEDED from v6 on.
 */

type Asked = CreateTopicsRequest["topics"][number];
type TopicAnswer = CreateTopicsResponse["topics"][number];
type Created = Extract<AdminResponse, { kind: "createTopics" }>["topics"][number];

const DEFAULT = -1;
const QUOTA_ERRORS_SINCE = 6;

async function create(
  request: CreateTopicsRequest,
  call: Call<CreateTopicsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { validateOnly, timeoutMs } = request;
  const mayCreateAll = isAllowedOnCluster(call, "CREATE");
  const quota = new MutationQuota(call, QUOTA_ERRORS_SINCE);
  const partitionsOf = ({ partitionCount }: NewTopic): number =>
    partitionCount === DEFAULT ? broker.config().numPartitions : Math.max(0, partitionCount);
  const outcomes = await decideEach(request.topics, {
    keyOf: ({ name }) => name,
    namedTwice: "the topic appears more than once in the request",
    proposalOf: (asked) => {
      if (!mayCreateAll && !call.may("CREATE", "TOPIC", asked.name)) {
        return refused(kafkaErrors.TOPIC_AUTHORIZATION_FAILED, "Authorization failed.");
      }
      const proposal = reservedProblem(broker, asked.name) ?? draftOf(asked);
      const isThere = broker.image.topicByName(asked.name) !== undefined;
      if ("errorCode" in proposal || validateOnly || isThere) return proposal;
      return quota.refusal(asked.name, () => partitionsOf(proposal)) ?? proposal;
    },
    decide: async (topics) => {
      const requester = broker.access?.requesterOf(call.client);
      const response = await askController(
        broker,
        { kind: "createTopics", topics, validateOnly, requester },
        timeoutMs,
      );
      return response.kind === "failed" ? response : response.topics;
    },
  });
  quota.settle(outcomes);
  if (!validateOnly) await adopted(broker, () => isAdopted(broker, outcomes));
  const names = [...new Set(request.topics.map(({ name }) => name))];
  call.answer({
    throttleTimeMs: 0,
    topics: names.map((name) => answerOf({ broker, call }, name, outcomes.get(name)!)),
  });
}

/** Refuses to create a topic with a reserved name. When such a topic exists, the controller says that it does. */
const reservedProblem = (broker: BrokerContext, name: string): Outcome | null =>
  isReservedTopic(name) && broker.image.topicByName(name) === undefined
    ? refused(kafkaErrors.INVALID_REQUEST, reservedTopicProblem(name))
    : null;

/** The topic that the controller is asked to create, or why this broker refuses. */
function draftOf({ name, numPartitions, replicationFactor, assignments, configs }: Asked): NewTopic | Outcome {
  const badName = topicNameProblem(name);
  if (badName !== null) return refused(kafkaErrors.INVALID_TOPIC_EXCEPTION, badName);
  if (configs.length > CONFIGS_MAX) return TOO_MANY_CONFIGS;
  const config: Record<string, string> = {};
  for (const { name: key, value } of configs) {
    if (value === null) return refused(kafkaErrors.INVALID_CONFIG, `no value given for ${key}`);
    if (config[key] !== undefined) return refused(kafkaErrors.INVALID_CONFIG, `config ${key} appears more than once`);
    config[key] = value;
  }
  if (assignments.length === 0) {
    return { name, partitionCount: numPartitions, replicationFactor, assignments: null, config };
  }
  if (numPartitions !== DEFAULT || replicationFactor !== DEFAULT) {
    const message = "the partition count and the replication factor must be -1 when a replica assignment is given";
    return refused(kafkaErrors.INVALID_REQUEST, message);
  }
  const placed = inOrder(assignments);
  if (placed === null) {
    const message = "the replica assignment must list consecutive partitions from 0, each once";
    return refused(kafkaErrors.INVALID_REPLICA_ASSIGNMENT, message);
  }
  return {
    name,
    partitionCount: placed.length,
    replicationFactor: placed[0]?.length ?? 0,
    assignments: placed,
    config,
  };
}

function inOrder(assignments: Asked["assignments"]): BrokerId[][] | null {
  const placed: BrokerId[][] = [];
  for (const { partitionIndex, brokerIds } of assignments) {
    if (partitionIndex < 0 || partitionIndex >= assignments.length || placed[partitionIndex] !== undefined) return null;
    placed[partitionIndex] = brokerIds;
  }
  return placed;
}

const isAdopted = (broker: BrokerContext, outcomes: ReadonlyMap<string, Outcome & Partial<Created>>): boolean =>
  [...outcomes.values()].every(
    ({ errorCode, topicId }) => errorCode !== 0 || topicId === undefined || broker.image.topic(topicId) !== undefined,
  );

function answerOf(
  { broker, call }: { broker: BrokerContext; call: Call<unknown> },
  name: string,
  outcome: Outcome & Partial<Created>,
): TopicAnswer {
  const { errorCode, errorMessage } = outcome;
  if (errorCode !== 0) return { name, errorCode, errorMessage, topicId: NO_TOPIC_ID, configs: null };
  const made = { name, topicId: outcome.topicId ?? (NO_TOPIC_ID as TopicId), errorCode, errorMessage: null };
  if (!call.sees("DESCRIBE_CONFIGS", "TOPIC", name)) {
    return { ...made, topicConfigErrorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED, configs: null };
  }
  const row = broker.image.topic(made.topicId);
  const isTiered = row === undefined ? undefined : row.tiering?.isEnabled === true;
  const configs = describeTopicConfig(outcome.config ?? {}, broker.layersOf(String(broker.brokerId)), isTiered);
  return {
    ...made,
    numPartitions: outcome.partitionCount ?? DEFAULT,
    replicationFactor: outcome.replicationFactor ?? DEFAULT,
    configs: configs.map(({ name: key, value, source }) => ({
      name: key,
      value,
      readOnly: false,
      configSource: source,
      isSensitive: false,
    })),
  };
}

export const createTopicsHandler = handler(createTopics, { served: { min: 2, max: 7 } }, create);
