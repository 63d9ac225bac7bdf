import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import { isCoordinatorTopic, isUserTopic, keptTopicProblem } from "#contract/internal-topics.ts";
import { brokersWithCopies } from "#contract/replica-standing.ts";
import type { DeletionRow, TopicRow } from "#contract/rows.ts";
import { releasedPins } from "../backup/restore-end.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { type State, topicByName } from "../state.ts";
import { foreignProblem } from "../tenant-checks.ts";
import { purgesOf } from "../tiering/generations.ts";

type Answered = Extract<AdminResponse, { kind: "deleteTopics" }>["topics"][number];
type Asked = { readonly name: string | null; readonly topicId: TopicId | null };

export function decideTopicsDeleteRequested(
  state: State,
  event: Extract<Event, { kind: "topicsDeleteRequested" }>,
): Decision {
  const changes: Change[] = [];
  const deleted = new Set<TopicId>();
  const topics = event.request.topics.map((asked): Answered => {
    const topic = topicOf(state, asked);
    if (typeof topic === "number") return { ...answer(asked), errorCode: topic, errorMessage: messages.get(topic)! };
    const foreign = foreignProblem(state, event.request.requester, topic.name);
    if (foreign !== null) return { ...answer(asked), ...foreign };
    if (isCoordinatorTopic(topic.name) && !isUserTopic(topic)) {
      const errorMessage = keptTopicProblem(topic.name, "deleted");
      return { ...answer(topic), errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, errorMessage };
    }
    if (!deleted.has(topic.topicId)) {
      deleted.add(topic.topicId);
      changes.push({ kind: "topicDeleted", row: deletionOf(state, topic) });
    }
    return { name: topic.name, topicId: topic.topicId, errorCode: kafkaErrors.NONE, errorMessage: null };
  });
  changes.push(
    ...releasedPins(
      state,
      [...deleted].map((topicId) => state.topics.get(topicId)!),
    ),
  );
  return decided(changes, { kind: "admin", response: { kind: "deleteTopics", topics } });
}

const messages: ReadonlyMap<number, string> = new Map([
  [kafkaErrors.INVALID_REQUEST, "Specify either the topic name or the topic ID, not both."],
  [kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, "This server does not host this topic-partition."],
  [kafkaErrors.UNKNOWN_TOPIC_ID, "This server does not host this topic ID."],
]);

const answer = ({ name, topicId }: Asked): { name: string | null; topicId: TopicId } => ({
  name,
  topicId: topicId ?? NO_TOPIC_ID,
});

function topicOf(state: State, { name, topicId }: Asked): TopicRow | number {
  if ((name === null) === (topicId === null)) return kafkaErrors.INVALID_REQUEST;
  if (name !== null) return topicByName(state, name) ?? kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION;
  return state.topics.get(topicId!) ?? kafkaErrors.UNKNOWN_TOPIC_ID;
}

/** The deletion ends once every broker that may hold data of the topic has deleted it, and its objects are gone. */
function deletionOf(state: State, topic: TopicRow): DeletionRow {
  const holders = new Set<BrokerId>();
  for (const row of state.partitions.get(topic.topicId) ?? []) {
    for (const holder of brokersWithCopies(row)) holders.add(holder);
  }
  const waitingFor = [...holders].filter((broker) => state.brokers.has(broker)).sort((a, b) => a - b);
  const purges = purgesOf(topic);
  return { topicId: topic.topicId, name: topic.name, waitingFor, ...(purges.length === 0 ? {} : { purges }) };
}
