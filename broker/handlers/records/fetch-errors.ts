import type { BrokerContext } from "../../context/context.ts";
import type { FetchedPartition, PartitionAnswer } from "../../fetch-sessions/fetched-partition.ts";
import type { Call } from "../handler.ts";
import { isLeaderChange, LeaderHints, type TargetTopic, topicById, topicByName } from "../shared/leaders.ts";

export const TOPIC_IDS_SINCE = 13;
const HINTS_SINCE = 16;

interface FetchContext {
  readonly broker: BrokerContext;
  readonly call: Call<unknown>;
}

function topicOf({ broker, call }: FetchContext, { topic, topicId }: FetchedPartition): TargetTopic {
  return call.header.apiVersion >= TOPIC_IDS_SINCE ? topicById(broker, topicId) : topicByName(broker, topic);
}

export function logReadError(context: FetchContext, partition: FetchedPartition, error: unknown): void {
  const fields = { topic: topicOf(context, partition).topic?.name, partition: partition.index, error: String(error) };
  context.broker.logger.error("fetch failed to read records", fields);
}

/** Adds the new leaders to the partitions that have errors (KIP-951). Returns the endpoints of those brokers. */
export function addLeaderHints(
  context: FetchContext,
  partitions: readonly FetchedPartition[],
  answers: readonly PartitionAnswer[],
): ReturnType<LeaderHints["endpoints"]> {
  if (context.call.header.apiVersion < HINTS_SINCE) return [];
  const hints = new LeaderHints(context.broker, context.call.listener);
  for (const [at, answer] of answers.entries()) {
    if (!isLeaderChange(answer.errorCode)) continue;
    const partition = partitions[at]!;
    answer.currentLeader = hints.leaderFor(answer.errorCode, topicOf(context, partition).topic, partition.index);
  }
  return hints.endpoints();
}
