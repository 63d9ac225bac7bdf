import { kafkaErrors } from "#base/error-codes.ts";
import {
  type CreatePartitionsRequest,
  type CreatePartitionsResponse,
  createPartitions,
} from "#protocol/apis/37-create-partitions.ts";
import type { BrokerContext } from "../../context/context.ts";
import { adopted, askController } from "../../context/controller-calls.ts";
import { decideEach, refused } from "../shared/decide-each.ts";
import { type Call, handler } from "../handler.ts";
import { MutationQuota } from "./mutation-quota.ts";

/*
 * CreatePartitions: 0–3, at any broker. The controller decides. A topic never loses partitions.
 *
 * Behaviour: one result for each topic. This broker answers when its own metadata has the new partitions. Topics beyond
 * the client's quota have THROTTLING_QUOTA_EXCEEDED from v3 on.
 */

const QUOTA_ERRORS_SINCE = 3;

async function grow(
  request: CreatePartitionsRequest,
  call: Call<CreatePartitionsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { validateOnly, timeoutMs } = request;
  const quota = new MutationQuota(call, QUOTA_ERRORS_SINCE);
  const outcomes = await decideEach(request.topics, {
    keyOf: ({ name }) => name,
    namedTwice: "the topic appears more than once in the request",
    proposalOf: ({ name, count, assignments }) => {
      if (!call.may("ALTER", "TOPIC", name)) {
        return refused(
          kafkaErrors.TOPIC_AUTHORIZATION_FAILED,
          "The request requires the ALTER permission on the topic.",
        );
      }
      const added = (): number => Math.max(0, count - partitionCount(broker, name));
      const proposal = { name, totalCount: count, assignments: assignments?.map(({ brokerIds }) => brokerIds) ?? null };
      return (validateOnly ? null : quota.refusal(name, added)) ?? proposal;
    },
    decide: async (topics) => {
      const changed = { operation: "ALTER", topics: topics.map(({ name }) => name) } as const;
      const requester = broker.access?.requesterOf(call.client, changed);
      const response = await askController(
        broker,
        { kind: "createPartitions", topics, validateOnly, requester },
        timeoutMs,
      );
      return response.kind === "failed" ? response : response.topics;
    },
  });
  quota.settle(outcomes);
  const grown = validateOnly ? [] : request.topics.filter(({ name }) => outcomes.get(name)?.errorCode === 0);
  await adopted(broker, () => grown.every(({ name, count }) => partitionCount(broker, name) >= count));
  const results = Array.from(outcomes, ([name, { errorCode, errorMessage }]) => ({ name, errorCode, errorMessage }));
  call.answer({ throttleTimeMs: 0, results });
}

function partitionCount(broker: BrokerContext, name: string): number {
  const topic = broker.image.topicByName(name);
  return topic === undefined ? 0 : broker.image.partitions(topic.topicId).length;
}

export const createPartitionsHandler = handler(createPartitions, { served: { min: 0, max: 3 } }, grow);
