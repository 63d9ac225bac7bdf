import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { type DeleteTopicsRequest, type DeleteTopicsResponse, deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { isAllowedOnCluster } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { adopted, askController } from "../../context/controller-calls.ts";
import { decideEach, refused } from "../shared/decide-each.ts";
import { type Call, handler } from "../handler.ts";
import { MutationQuota } from "./mutation-quota.ts";

/*
 * DeleteTopics: 1–6, at any broker. The controller decides. From v6 on a topic may be named by its id.
 *
 * Behaviour: one result for each topic. This broker answers when its metadata no longer has the topics. Their data is
 * deleted after that. Topics beyond the client's quota have THROTTLING_QUOTA_EXCEEDED from v5 on.
 */

const QUOTA_ERRORS_SINCE = 5;

interface Doomed {
  readonly name: string | null;
  readonly topicId: TopicId;
}

async function remove(
  request: DeleteTopicsRequest,
  call: Call<DeleteTopicsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const asked: readonly Doomed[] = [
    ...request.topics,
    ...request.topicNames.map((name) => ({ name, topicId: NO_TOPIC_ID })),
  ];
  const mayDeleteAll = isAllowedOnCluster(call, "DELETE");
  const quota = new MutationQuota(call, QUOTA_ERRORS_SINCE);
  const outcomes = await decideEach(asked, {
    keyOf,
    namedTwice: "the topic appears more than once in the request",
    proposalOf: (topic) => {
      const proposal = proposalOf(topic);
      if ("errorCode" in proposal) return proposal;
      const denial = mayDeleteAll ? null : denialOf({ broker, call }, topic);
      return denial ?? quota.refusal(keyOf(topic), () => partitionsOf(broker, topic)) ?? proposal;
    },
    decide: async (topics) => {
      const changed = { operation: "DELETE", topics: topics.flatMap(({ name }) => name ?? []) } as const;
      const requester = mayDeleteAll ? undefined : broker.access?.requesterOf(call.client, changed);
      const response = await askController(broker, { kind: "deleteTopics", topics, requester }, request.timeoutMs);
      return response.kind === "failed" ? response : response.topics;
    },
  });
  quota.settle(outcomes);
  const deleted = [...outcomes.values()].flatMap(({ errorCode, topicId }) => (errorCode === 0 ? topicId! : []));
  await adopted(broker, () => deleted.every((topicId) => broker.image.topic(topicId) === undefined));
  const topics = new Map(asked.map((topic) => [keyOf(topic), topic]));
  const responses = Array.from(topics, ([key, topic]) => {
    const { name, topicId = topic.topicId, errorCode, errorMessage } = outcomes.get(key)!;
    return { name: name ?? topic.name, topicId, errorCode, errorMessage };
  });
  call.answer({ throttleTimeMs: 0, responses });
}

function partitionsOf({ image }: BrokerContext, { name, topicId }: Doomed): number {
  const topic = name === null ? image.topic(topicId) : image.topicByName(name);
  return topic === undefined ? 0 : image.partitions(topic.topicId).length;
}

/**
 * Null when the client may delete the topic. As in Kafka, a deletion by name also requires Describe, because its result
 * shows whether the topic exists. The client learns no name of an id whose topic it may not describe.
 */
function denialOf(
  { broker, call }: { broker: BrokerContext; call: Call<unknown> },
  { name, topicId }: Doomed,
): (Outcome & Doomed) | null {
  const known = name ?? broker.image.topic(topicId)?.name;
  // The controller may know the id already, but cannot authorize the client.
  if (known === undefined)
    return { name, topicId, ...refused(kafkaErrors.UNKNOWN_TOPIC_ID, "the topic id does not exist") };
  if (call.may("DELETE", "TOPIC", known) && (name === null || call.may("DESCRIBE", "TOPIC", name))) return null;
  const mayDescribe = call.sees("DESCRIBE", "TOPIC", known);
  if (mayDescribe && broker.image.topicByName(known) === undefined) {
    return { name, topicId, ...refused(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, `topic ${known} does not exist`) };
  }
  const isShown = name !== null || mayDescribe;
  const errorMessage = "Authorization failed.";
  return { name: isShown ? known : null, topicId, errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED, errorMessage };
}

const keyOf = ({ name, topicId }: Doomed): string => name ?? `id ${topicId}`;

/** The topic that the controller is asked to delete, or why this broker refuses. */
function proposalOf({ name, topicId }: Doomed): { name: string | null; topicId: TopicId | null } | Outcome {
  const hasId = topicId !== NO_TOPIC_ID;
  if (name === null && !hasId) return refused(kafkaErrors.INVALID_REQUEST, "a topic name or a topic id is required");
  if (name !== null && hasId) {
    return refused(kafkaErrors.INVALID_REQUEST, "specify either the topic name or the topic id, not both");
  }
  return { name, topicId: hasId ? topicId : null };
}

export const deleteTopicsHandler = handler(deleteTopics, { served: { min: 1, max: 6 } }, remove);
