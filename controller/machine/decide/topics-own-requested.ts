import { kafkaErrors } from "#base/error-codes.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import { isSameOwner } from "#contract/resource-owner.ts";
import type { TopicOwner, TopicRow } from "#contract/rows.ts";
import { applyAll, draftOf } from "../apply.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";

type Answered = Extract<AdminResponse, { kind: "ownTopics" }>["topics"][number];

/**
 * Notes which Topic resource manages a topic, and what happens to the topic when the resource is deleted. Topics are
 * named by id, so that a topic made again under the same name has no owner.
 */
export function decideTopicsOwnRequested(
  state: State,
  event: Extract<Event, { kind: "topicsOwnRequested" }>,
): Decision {
  const draft = draftOf(state);
  const changes: Change[] = [];
  const topics = event.request.topics.map(({ topicId, owner }): Answered => {
    const topic = draft.topics.get(topicId);
    if (topic === undefined) {
      return {
        topicId,
        errorCode: kafkaErrors.UNKNOWN_TOPIC_ID,
        errorMessage: "This server does not host this topic ID.",
      };
    }
    if (!isSameOwner(topic.owner, owner ?? undefined)) {
      const change: Change = { kind: "topic", row: withOwner(topic, owner) };
      applyAll(draft, [change]);
      changes.push(change);
    }
    return { topicId, errorCode: kafkaErrors.NONE, errorMessage: null };
  });
  return decided(changes, { kind: "admin", response: { kind: "ownTopics", topics } });
}

/** The namespace that created a topic has no claim to it once another one has owned it. */
export function withOwner(topic: TopicRow, owner: TopicOwner | null): TopicRow {
  const { owner: _, ...unowned } = topic;
  if (owner === null) return unowned;
  const { madeIn, ...adopted } = unowned;
  return { ...(madeIn === owner.namespace ? unowned : adopted), owner };
}
