import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID, type PartitionIndex } from "#base/ids.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import { lastKnownElrOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import {
  type DescribeTopicPartitionsRequest,
  type DescribeTopicPartitionsResponse,
  describeTopicPartitions,
} from "#protocol/apis/75-describe-topic-partitions.ts";
import { describePartition } from "../cluster/03-metadata.ts";
import { operationsOn } from "../shared/authorized-operations.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";

/*
 * DescribeTopicPartitions: 0, at any broker (KIP-966).
 *
 * Behaviour: pages of at most 2,000 partitions, with topics in the order of their names. A request without topics gets
 * all. The eligible leader replicas of a partition have left the ISR and may still lead. The last known ones might
 * have, but have lost their page cache.
 */

type TopicAnswer = DescribeTopicPartitionsResponse["topics"][number];
type PartitionAnswer = TopicAnswer["partitions"][number];
type Cursor = { topicName: string; partitionIndex: PartitionIndex };

const PAGE_PARTITIONS_MAX = 2000;

function describe(
  request: DescribeTopicPartitionsRequest,
  call: Call<unknown>,
  broker: BrokerContext,
): DescribeTopicPartitionsResponse {
  const { cursor } = request;
  const { listener } = call;
  const asked =
    request.topics.length === 0
      ? broker.image.topics().filter(({ name }) => call.sees("DESCRIBE", "TOPIC", name))
      : request.topics;
  const names = [...new Set(asked.map(({ name }) => name))].sort().filter((name) => name >= (cursor?.topicName ?? ""));
  let room = Math.max(1, Math.min(request.responsePartitionLimit, PAGE_PARTITIONS_MAX));
  const topics: TopicAnswer[] = [];
  for (const name of names) {
    const first = cursor?.topicName === name ? Math.max(0, cursor.partitionIndex) : 0;
    if (!call.may("DESCRIBE", "TOPIC", name)) {
      topics.push(refused(name, kafkaErrors.TOPIC_AUTHORIZATION_FAILED));
      continue;
    }
    const topic = broker.image.topicByName(name);
    if (topic === undefined) {
      topics.push(missing(name));
      continue;
    }
    const rows = broker.image.partitions(topic.topicId);
    if (room === 0) return page(topics, { topicName: name, partitionIndex: first as PartitionIndex });
    const shown = rows.slice(first, first + room);
    const { topicId } = topic;
    const partitions = shown.map((row) => describeWithCandidates(row, broker, listener));
    topics.push({
      errorCode: 0,
      name,
      topicId,
      isInternal: isInternalTopic(name),
      partitions,
      topicAuthorizedOperations: operationsOn(call, "TOPIC", name),
    });
    room -= shown.length;
    const next = first + shown.length;
    if (next < rows.length) return page(topics, { topicName: name, partitionIndex: next as PartitionIndex });
  }
  return page(topics, null);
}

const page = (topics: TopicAnswer[], nextCursor: Cursor | null): DescribeTopicPartitionsResponse => ({
  throttleTimeMs: 0,
  topics,
  nextCursor,
});

function missing(name: string): TopicAnswer {
  const isValid = topicNameProblem(name) === null;
  return refused(name, isValid ? kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION : kafkaErrors.INVALID_TOPIC_EXCEPTION);
}

const refused = (name: string, errorCode: number): TopicAnswer => ({
  errorCode,
  name,
  topicId: NO_TOPIC_ID,
  partitions: [],
});

function describeWithCandidates(row: PartitionRow, broker: BrokerContext, listener: string): PartitionAnswer {
  return {
    ...describePartition(row, broker, listener),
    eligibleLeaderReplicas: row.elr,
    lastKnownElr: lastKnownElrOf(row),
  };
}

export const describeTopicPartitionsHandler = handler(
  describeTopicPartitions,
  { served: { min: 0, max: 0 } },
  (request, call, broker) => call.answer(describe(request, call, broker)),
);
